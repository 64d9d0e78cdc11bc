//! The clients of the AWS services. A native host configures them from its environment, an edge from its settings.
//!
//! # Retries and time limits
//! A request gets at most 3 attempts, with full jitter between them: up to 50 ms before the second one, up to 100 ms
//! before the third. This is the SDK's standard mode with a first backoff of 50 ms instead of 1 s, since a person or a
//! miner is waiting. If a service throttles for longer than that, it is better to answer 503 with a time to retry.
//!
//! | service | connect | attempt | operation | why |
//! | --- | --- | --- | --- | --- |
//! | DynamoDB | 1 s | 2 s | 5 s | an item is read or written in milliseconds |
//! | SQS | 1 s | 3 s | 7 s | except for a long poll, which gets its waiting time and 5 s more from `queue` |
//! | S3 | 1 s | 15 s | 40 s | a part of 5 MiB at 3 Mbit/s; the body of a blob that is read is not limited, a stalled one ends |
//! | Secrets Manager | 1 s | 3 s | 10 s | read once, at the start of a native host |
//!
//! The HTTP client of an edge has no separate limit for connecting. There the attempt's limit covers both.
//!
//! An emulator on this machine competes with its clients for the CPU, so all of its services get the limits of S3, and
//! 15 s to connect.

use std::time::Duration;

use aws_smithy_async::rt::sleep::{SharedAsyncSleep, default_async_sleep};
use aws_smithy_types::retry::RetryConfig;
use aws_smithy_types::timeout::TimeoutConfig;
use aws_types::SdkConfig;

/// Maximum number of attempts of a request, including the first.
const ATTEMPTS_MAX: u32 = 3;
/// Upper bound of the pause before the second attempt; it doubles before the third.
const BACKOFF: Duration = Duration::from_millis(50);
/// Maximum of that upper bound.
const BACKOFF_MAX: Duration = Duration::from_millis(500);
/// Time limit for opening a connection. After that the request is attempted again.
const CONNECT: Duration = Duration::from_secs(1);
const EMULATOR_ATTEMPT: Duration = Duration::from_secs(15);
const EMULATOR_OPERATION: Duration = Duration::from_secs(40);

/// The clients of the services, made from one configuration and, on a native host, one pool of connections.
#[derive(Clone, Debug)]
pub struct Clients {
    pub(crate) config: SdkConfig,
    /// Whether the URL's path contains the bucket's name. A local engine needs that, as it has no host name for each
    /// bucket.
    path_style: bool,
}

impl Clients {
    /// Creates the clients from a configuration, which MUST have a sleep implementation where there is no tokio.
    /// `path_style` puts the bucket's name into the URL's path.
    pub const fn new(config: SdkConfig, path_style: bool) -> Self {
        Self { config, path_style }
    }

    /// The region and the credentials, for a service that has no client here.
    pub const fn config(&self) -> &SdkConfig {
        &self.config
    }

    pub fn dynamodb(&self) -> aws_sdk_dynamodb::Client {
        let config = aws_sdk_dynamodb::config::Builder::from(&self.config);
        aws_sdk_dynamodb::Client::from_conf(config.timeout_config(self.limits(2, 5)).build())
    }

    pub fn s3(&self) -> aws_sdk_s3::Client {
        let config = aws_sdk_s3::config::Builder::from(&self.config).force_path_style(self.path_style);
        aws_sdk_s3::Client::from_conf(config.timeout_config(self.limits(15, 40)).build())
    }

    #[cfg(not(target_family = "wasm"))]
    pub fn sqs(&self) -> aws_sdk_sqs::Client {
        let config = aws_sdk_sqs::config::Builder::from(&self.config);
        aws_sdk_sqs::Client::from_conf(config.timeout_config(self.limits(3, 7)).build())
    }

    /// Time limits in seconds: of one attempt, and of an operation with its attempts and pauses.
    pub(crate) fn limits(&self, attempt_secs: u64, operation_secs: u64) -> TimeoutConfig {
        let (connect, attempt, operation) = if self.config.endpoint_url().is_some_and(is_loopback) {
            (EMULATOR_ATTEMPT, EMULATOR_ATTEMPT, EMULATOR_OPERATION)
        } else {
            (CONNECT, Duration::from_secs(attempt_secs), Duration::from_secs(operation_secs))
        };
        TimeoutConfig::builder()
            .connect_timeout(connect)
            .operation_attempt_timeout(attempt)
            .operation_timeout(operation)
            .build()
    }

    /// The sleep implementation for the adapters.
    pub fn sleep(&self) -> SharedAsyncSleep {
        let sleep = self.config.sleep_impl().or_else(default_async_sleep);
        sleep.expect("a native host has tokio's, and an edge's configuration names its own")
    }
}

pub(crate) fn retries() -> RetryConfig {
    RetryConfig::standard()
        .with_max_attempts(ATTEMPTS_MAX)
        .with_initial_backoff(BACKOFF)
        .with_max_backoff(BACKOFF_MAX)
}

fn is_loopback(endpoint: &str) -> bool {
    ["http://127.0.0.1:", "http://localhost:", "http://[::1]:"]
        .iter()
        .any(|start| endpoint.starts_with(start))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn only_an_emulator_on_this_machine_gets_longer_timeouts() {
        for (endpoint, secs) in [
            (None, 5),
            (Some("https://dynamodb.example"), 5),
            (Some("http://localhost.example:4566"), 5),
            (Some("http://127.0.0.1:4566"), 40),
        ] {
            let mut config = SdkConfig::builder();
            config.set_endpoint_url(endpoint.map(str::to_owned));
            let limits = Clients::new(config.build(), true).limits(2, 5);
            assert_eq!(limits.operation_timeout(), Some(Duration::from_secs(secs)), "{endpoint:?}");
        }
    }
}
