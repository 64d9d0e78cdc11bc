//! The loops of a miner, one for each validator that it works for.

use anyhow::Context as _;
use sn17_wire::synapse::Axon;
use tokio::sync::watch;
use tokio::task::JoinSet;

/// The loops, and the validators that they work for. `W` starts a loop: it must end when the receiver's sender is dropped,
/// and may end before.
pub(super) struct Crew<W> {
    work_for: W,
    loops: JoinSet<Axon>,
    working: Vec<(Axon, watch::Sender<()>)>,
    /// Validators whose loops have ended by themselves; they are not started again.
    finished: Vec<Axon>,
}

impl<W, F> Crew<W>
where
    W: Fn(Axon, watch::Receiver<()>) -> anyhow::Result<F>,
    F: Future<Output = ()> + Send + 'static,
{
    pub(super) fn new(work_for: W) -> Self {
        Self { work_for, loops: JoinSet::new(), working: Vec::new(), finished: Vec::new() }
    }

    /// Joins the validators that are new, and leaves those that are no longer in the list: their loops end with their
    /// current task.
    pub(super) fn keep_to(&mut self, validators: &[Axon]) -> anyhow::Result<()> {
        self.working.retain(|(axon, _)| validators.contains(axon));
        for axon in validators {
            if self.finished.contains(axon) || self.working.iter().any(|(working, _)| working == axon) {
                continue;
            }
            let (stays, left) = watch::channel(());
            let work = (self.work_for)(axon.clone(), left)?;
            self.working.push((axon.clone(), stays));
            let axon = axon.clone();
            self.loops.spawn(async move {
                work.await;
                axon
            });
        }
        Ok(())
    }

    /// Waits until a loop has ended; `None` if there is none. May be cancelled.
    pub(super) async fn ended(&mut self) -> Option<anyhow::Result<()>> {
        let axon = match self.loops.join_next().await?.context("a miner stopped with an error") {
            Ok(axon) => axon,
            Err(error) => return Some(Err(error)),
        };
        if let Some(at) = self.working.iter().position(|(working, _)| *working == axon) {
            self.working.swap_remove(at);
            self.finished.push(axon);
        }
        Some(Ok(()))
    }

    /// Whether every loop has ended, and at least one of them by itself.
    pub(super) fn is_finished(&self) -> bool {
        self.loops.is_empty() && !self.finished.is_empty()
    }
}

#[cfg(test)]
mod tests {
    use std::sync::{Arc, Mutex};

    use sn17_core::Hotkey;

    use super::*;

    fn axon(number: u8) -> Axon {
        Axon { ip: format!("192.0.2.{number}"), port: 8091, hotkey: Hotkey([number; 32]) }
    }

    #[tokio::test]
    async fn validators_are_joined_once_and_left_when_they_are_gone() {
        let joined = Arc::new(Mutex::new(Vec::new()));
        let log = Arc::clone(&joined);
        let mut crew = Crew::new(move |axon: Axon, mut left| {
            log.lock().unwrap().push(axon.ip.clone());
            // The third one has done its submissions at once.
            Ok(async move {
                if axon.hotkey != Hotkey([3; 32]) {
                    left.changed().await.unwrap_err();
                }
            })
        });
        crew.keep_to(&[axon(1), axon(2)]).unwrap();
        crew.keep_to(&[axon(2), axon(3)]).unwrap();
        assert_eq!(*joined.lock().unwrap(), ["192.0.2.1", "192.0.2.2", "192.0.2.3"]);

        crew.ended().await.unwrap().unwrap();
        crew.ended().await.unwrap().unwrap();
        assert!(!crew.is_finished(), "the second one still works");
        crew.keep_to(&[axon(1), axon(3)]).unwrap();
        crew.ended().await.unwrap().unwrap();
        assert_eq!(joined.lock().unwrap().len(), 4, "the first one is back, the third one has finished");
        crew.keep_to(&[]).unwrap();
        crew.ended().await.unwrap().unwrap();
        assert!(crew.is_finished() && crew.ended().await.is_none());
    }
}
