//! Waits for events, so that a demo does the same on a fast and on a busy machine.

use std::time::Duration;

use anyhow::Context as _;

/// Time for each step. It only ends a demo that hangs: on a busy machine loading the models takes minutes.
pub(super) const STEP_WITHIN: Duration = Duration::from_secs(600);
/// Half as often as a network allows on its public routes.
const ASK_EVERY: Duration = Duration::from_millis(200);

/// Asks until there is an answer.
pub(super) async fn until<T>(
    what: &str,
    ask: impl AsyncFn() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    asking_every(ASK_EVERY, what, ask).await
}

/// The same as [`until`], at another pace.
pub(super) async fn asking_every<T>(
    pause: Duration,
    what: &str,
    ask: impl AsyncFn() -> anyhow::Result<Option<T>>,
) -> anyhow::Result<T> {
    within(what, async {
        loop {
            if let Some(answer) = ask().await? {
                return Ok(answer);
            }
            tokio::time::sleep(pause).await;
        }
    })
    .await
}

pub(super) async fn within<T>(
    what: &str,
    step: impl Future<Output = anyhow::Result<T>>,
) -> anyhow::Result<T> {
    let late = || format!("timed out after {} s of waiting until {what}", STEP_WITHIN.as_secs());
    tokio::time::timeout(STEP_WITHIN, step).await.ok().with_context(late)?
}
