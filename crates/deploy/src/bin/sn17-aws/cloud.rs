//! An account with Rust's SDK, which moves many rows and files at once.

use std::sync::Arc;
use std::time::{Duration, SystemTime};

use aws_config::retry::RetryConfig;
use aws_config::timeout::TimeoutConfig;
use aws_config::{BehaviorVersion, Region, SdkConfig};
use aws_credential_types::Credentials;
use aws_credential_types::credential_fn::provide_credentials_fn;
use aws_credential_types::provider::error::CredentialsError;
use aws_smithy_http_client::tls::Provider;
use aws_smithy_http_client::tls::rustls_provider::CryptoMode;
use serde_json::json;
use sn17_aws::clients::Clients;
use sn17_deploy::account::Account;
use sn17_deploy::plan::HOTKEY;
use sn17_deploy::progress::Progress;
use sn17_deploy::sdk;
use sn17_deploy::stack::Stack;
use sn17_deploy::target::Target;
use tokio::runtime::Runtime;

/// A new table throttles until it has grown.
const ATTEMPTS_MAX: u32 = 12;
const FIRST_BACKOFF: Duration = Duration::from_millis(100);
/// Uploads of a bucket's files have a longer timeout.
const ATTEMPT_TIMEOUT: Duration = Duration::from_secs(600);
/// The Python SDK renews credentials at least ten minutes before they expire.
const CREDENTIALS_LIFETIME: Duration = Duration::from_secs(300);

pub(crate) struct Cloud {
    pub(crate) account: Arc<Account>,
    pub(crate) config: SdkConfig,
    pub(crate) runtime: Runtime,
    pub(crate) progress: Progress,
}

impl Cloud {
    pub(crate) fn open(target: &Target) -> anyhow::Result<Self> {
        let (progress, runtime) = (Progress::shown(), Runtime::new()?);
        let account = Arc::new(progress.during(
            "tools",
            "SAM CLI, which is installed at its first use",
            |_| target.open(),
        )?);
        let shared = Arc::clone(&account);
        let provide =
            move || std::future::ready(credentials(&shared).map_err(CredentialsError::provider_error));
        let config = aws_config::defaults(BehaviorVersion::latest())
            .http_client(
                aws_smithy_http_client::Builder::new()
                    .tls_provider(Provider::Rustls(CryptoMode::Ring))
                    .build_https(),
            )
            .region(Region::new(account.region.clone()))
            .credentials_provider(provide_credentials_fn(provide))
            .retry_config(
                RetryConfig::standard().with_max_attempts(ATTEMPTS_MAX).with_initial_backoff(FIRST_BACKOFF),
            )
            .timeout_config(TimeoutConfig::builder().operation_attempt_timeout(ATTEMPT_TIMEOUT).build());
        Ok(Self { config: runtime.block_on(config.load()), account, runtime, progress })
    }

    /// The clients of the network's own adapters.
    pub(crate) fn clients(&self) -> Clients {
        Clients::new(self.config.clone(), self.account.emulator.is_some())
    }

    /// A stack that must be a network's.
    pub(crate) fn network(&self, name: &str) -> anyhow::Result<Stack> {
        let stack = Stack::get(&self.account, name)?;
        anyhow::ensure!(
            stack.parameters.contains_key(HOTKEY),
            "the stack {name} is not an sn17 network: check --stack"
        );
        Ok(stack)
    }
}

/// Those that the SAM CLI uses, so that every kind of profile works for all commands.
fn credentials(account: &Account) -> anyhow::Result<Credentials> {
    let found = account.sdk.call("local", "credentials", json!({}))?;
    let (id, secret, token) = (
        sdk::text(&found, "/access_key")?,
        sdk::text(&found, "/secret_key")?,
        sdk::text(&found, "/token").ok(),
    );
    Ok(Credentials::new(id, secret, token, Some(SystemTime::now() + CREDENTIALS_LIFETIME), "boto3"))
}
