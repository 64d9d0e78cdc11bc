//! Keeps a worker from working for a stack of another release.

use std::time::Duration;

use anyhow::Context as _;
use sn17_aws::stack_settings::{OtherRelease, SettingsRow, check_release};

const COMPONENT: &str = "worker";
const CHECK_EVERY: Duration = Duration::from_secs(5);

/// How a worker learns the release of its stack.
pub(crate) enum StackRelease {
    /// The stack's own container is told by its template. During an update, the table may still name the previous release,
    /// and a container that exited for that reason would roll the update back.
    Named(String),
    /// Any other worker reads the table.
    Published(SettingsRow),
}

impl StackRelease {
    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        let row = match self {
            Self::Named(release) => return Ok(check_release(COMPONENT, Some(release.as_str()))?),
            Self::Published(row) => row,
        };
        let settings = Box::pin(row.read())
            .await
            .context("cannot learn the stack's release; check that this worker may read the table's row X#settings")?
            .context("the table names no release; deploy the stack with this release, or wait for its sweeper")?;
        Ok(check_release(COMPONENT, settings.release())?)
    }

    /// Waits until the stack runs another release. An outage of the table does not end the wait.
    pub(crate) async fn changed(&self) -> anyhow::Error {
        loop {
            tokio::time::sleep(CHECK_EVERY).await;
            match self.check().await {
                Ok(()) => {}
                Err(error) if error.is::<OtherRelease>() => return error,
                Err(error) => tracing::warn!("{error:#}"),
            }
        }
    }
}
