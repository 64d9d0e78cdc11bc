//! Notices when a task is gone, for a paid job in a competition. Else the generator goes on, since a result still earns.

use std::time::Duration;

use sn17_generator::Generator;
use sn17_wire::synapse::ProtocolTask;

use crate::link::{Link, Pulled};

/// A miner that holds a task may pull at any time, and gets the same one.
const ASKED_EVERY: Duration = Duration::from_secs(5);
/// Each answer repeats the prompt, so a large picture is asked for less often.
const BYTES_PER_SEC_MAX: u64 = 100_000;

#[derive(Debug, PartialEq, Eq)]
pub(super) enum Gone {
    /// Nobody waits for it, but the miner holds it until it submits.
    Withdrawn,
    /// The miner no longer holds it.
    Unassigned,
}

/// `is_withdrawn` is what came with the task. A validator that does not tell is not asked again, so then this never returns.
pub(super) async fn until_gone(
    link: &Link,
    generator: &Generator,
    task: &ProtocolTask,
    mut is_withdrawn: Option<bool>,
) -> Gone {
    if is_withdrawn.is_none() {
        return std::future::pending().await;
    }
    while is_withdrawn != Some(true) {
        let usual = ASKED_EVERY.max(Duration::from_secs(task.prompt.len() as u64 / BYTES_PER_SEC_MAX));
        tokio::time::sleep(link.heartbeat_interval().unwrap_or(usual)).await;
        match link.heartbeat(generator, &task.id).await {
            Ok(Pulled { reply, .. }) if reply.task.as_ref().is_none_or(|held| held.id != task.id) => {
                return Gone::Unassigned;
            }
            Ok(pulled) => is_withdrawn = pulled.is_withdrawn,
            // A validator that is away may still want it.
            Err(_) => {}
        }
    }
    Gone::Withdrawn
}
