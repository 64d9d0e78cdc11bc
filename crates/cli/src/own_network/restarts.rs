//! Starts an own miner again when it has ended, since a network without it would look well and make nothing.

use std::time::Duration;

use sn17_program::backoff;
use tokio::time::Instant;
use tracing::Instrument as _;

const PAUSE_MIN: Duration = Duration::from_secs(1);
/// The pause doubles up to this while a miner ends sooner than that after its start.
const PAUSE_MAX: Duration = Duration::from_secs(60);

/// Returns only when the runtime ends.
pub(super) async fn keep_running<F>(mine: impl Fn() -> F)
where
    F: Future<Output = anyhow::Result<()>> + Send + 'static,
{
    let mut pauses = backoff::doubling(PAUSE_MIN, PAUSE_MAX);
    loop {
        let started = Instant::now();
        // In a task of its own, a panic ends only that task.
        let cause = match tokio::spawn(mine().in_current_span()).await {
            Ok(Ok(())) => "has ended".to_owned(),
            Ok(Err(error)) => format!("has failed: {error:#}"),
            Err(error) if error.is_panic() => "has crashed".to_owned(),
            Err(_cancelled) => return,
        };
        if started.elapsed() >= PAUSE_MAX {
            pauses = backoff::doubling(PAUSE_MIN, PAUSE_MAX);
        }
        let pause = pauses.next().unwrap_or(PAUSE_MAX);
        tracing::error!("the miner {cause}; restarting it in {} s", pause.as_secs());
        tokio::time::sleep(pause).await;
    }
}

#[cfg(test)]
mod tests {
    use std::sync::atomic::{AtomicU32, Ordering};

    use super::*;

    #[tokio::test(start_paused = true)]
    async fn a_miner_that_dies_is_started_again_after_a_growing_pause() {
        let (sender, mut starts) = tokio::sync::mpsc::unbounded_channel();
        let runs = AtomicU32::new(0);
        tokio::spawn(keep_running(move || {
            sender.send(Instant::now()).unwrap();
            let run = runs.fetch_add(1, Ordering::Relaxed);
            async move {
                match run {
                    0 => panic!("a bug"),
                    1 => anyhow::bail!("no link"),
                    8 => tokio::time::sleep(Duration::from_secs(100)).await,
                    _ => {}
                }
                Ok(())
            }
        }));

        let mut before = starts.recv().await.unwrap();
        for gap_secs in [1, 2, 4, 8, 16, 32, 60, 60, 101, 2] {
            let start = starts.recv().await.unwrap();
            assert_eq!((start - before).as_secs(), gap_secs);
            before = start;
        }
    }
}
