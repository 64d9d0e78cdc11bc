//! The AWS SDK on native hosts: its configuration, its secrets, and the host's clock and randomness.

use std::sync::Arc;
use std::time::{SystemTime, UNIX_EPOCH};

use aws_config::BehaviorVersion;
use aws_smithy_http_client::Builder;
use aws_smithy_http_client::tls::Provider;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::ports::{PortError, PortErrorKind, PortResult, Queue};
use sn17_app::{App, Host, KeySecret, Ports};
use sn17_core::UnixMs;

use crate::blobs::{BlobOptions, S3Blobs};
use crate::clients::{Clients, retries};
use crate::error::port_error;
use crate::ledger::{DynamoLedger, LedgerOptions};
use crate::queue::SqsQueue;
use crate::queue::consumers::Consumers;
use crate::queue::priority::PriorityQueue;
use crate::settings::{SECRET_CHARS_MIN, Settings, SettingsError};

impl Clients {
    /// Reads the SDK's own variables and profiles; credentials are fetched with the first request.
    pub async fn load() -> Self {
        let http_client = Builder::new().tls_provider(Provider::Rustls(CryptoMode::Ring)).build_https();
        let config = aws_config::defaults(BehaviorVersion::latest())
            .http_client(http_client)
            .retry_config(retries())
            .load()
            .await;
        let is_set = |name| std::env::var(name).is_ok_and(|value| !value.is_empty());
        let path_style = is_set("AWS_ENDPOINT_URL") || is_set("AWS_ENDPOINT_URL_S3");
        Self::new(config, path_style)
    }

    /// Fetches a secret from Secrets Manager by its name or ARN: plain text of at least 32 characters.
    ///
    /// # Errors
    /// When it cannot be fetched, or is no such text.
    pub async fn secret(&self, id: &str) -> PortResult<SecretString> {
        let text = self.any_secret(id).await?;
        if text.chars().count() < SECRET_CHARS_MIN {
            let message = format!("secret `{id}` must be text of at least {SECRET_CHARS_MIN} characters");
            return Err(PortError::new(PortErrorKind::Corrupt, message));
        }
        Ok(text.into())
    }

    /// Fetches a secret of any length, such as the key of somebody else's API.
    pub async fn any_secret(&self, id: &str) -> PortResult<String> {
        let config = aws_sdk_secretsmanager::config::Builder::from(&self.config);
        let config = config.timeout_config(self.limits(3, 10)).build();
        let request = aws_sdk_secretsmanager::Client::from_conf(config).get_secret_value();
        let outcome = request.secret_id(id).send().await;
        let output = outcome.map_err(|error| port_error(&format!("fetch secret `{id}`"), &error))?;
        Ok(output.secret_string.unwrap_or_default())
    }

    /// Fetches the secret that API keys are hashed with.
    pub async fn key_secret(&self, id: &str) -> PortResult<KeySecret> {
        Ok(crate::settings::key_secret(self.secret(id).await?.expose_secret()))
    }
}

/// This machine's clock and the operating system's randomness.
pub fn host() -> Host {
    Host { now: Arc::new(now), random: Arc::new(random) }
}

/// A random secret, for hosts that never hash an API key.
pub fn random_key_secret() -> KeySecret {
    let mut bytes = [0; 32];
    getrandom::fill(&mut bytes).expect("the operating system has randomness");
    KeySecret::new(bytes)
}

/// The use cases of a role that runs any. One that checks no API keys has no `key_secret`, and no key is valid there.
///
/// # Errors
/// For a role that runs none.
pub fn app(
    settings: &Settings,
    clients: &Clients,
    host: &Host,
    key_secret: Option<KeySecret>,
) -> Result<App, SettingsError> {
    let key_secret = key_secret.unwrap_or_else(random_key_secret);
    Ok(settings.deployment()?.app(ports(settings, clients, host)?, host.clone(), key_secret))
}

/// The adapters of a role that runs use cases.
///
/// # Errors
/// For a role that runs none.
pub fn ports(settings: &Settings, clients: &Clients, host: &Host) -> Result<Ports, SettingsError> {
    let network = settings.deployment()?;
    let ledger =
        LedgerOptions::new(&settings.table).with_shards(network.shards, network.policy.on_demand.is_some());
    let ledger = DynamoLedger::new(clients.dynamodb(), ledger, host.clone(), clients.sleep());
    // On demand, all work is for clients.
    let queue: Arc<dyn Queue> = if network.policy.on_demand.is_some() {
        Arc::new(queue(settings, clients, host))
    } else {
        Arc::new(priority_queue(settings, clients, host))
    };
    Ok(Ports { ledger: Arc::new(ledger), blobs: Arc::new(blobs(&network.bucket, clients, host)), queue })
}

/// The blobs alone, for a role that also sweeps them.
pub fn blobs(bucket: &str, clients: &Clients, host: &Host) -> S3Blobs {
    S3Blobs::new(clients.s3(), BlobOptions::new(bucket), host.clone())
}

/// The regular queues together with the clients' queues.
pub fn priority_queue(settings: &Settings, clients: &Clients, host: &Host) -> PriorityQueue {
    let consumers = Consumers::new(clients.dynamodb(), &settings.table, host.clone());
    PriorityQueue::new(clients.sqs(), settings.queues.clone(), consumers, host.clone())
}

/// The regular queues alone.
pub fn queue(settings: &Settings, clients: &Clients, host: &Host) -> SqsQueue {
    SqsQueue::new(clients.sqs(), settings.queues.clone(), host.clone())
}

fn now() -> UnixMs {
    let since_epoch = SystemTime::now().duration_since(UNIX_EPOCH).unwrap_or_default();
    UnixMs(u64::try_from(since_epoch.as_millis()).unwrap_or(u64::MAX))
}

fn random() -> u128 {
    let mut bytes = [0; 16];
    getrandom::fill(&mut bytes).expect("the operating system has randomness");
    u128::from_le_bytes(bytes)
}
