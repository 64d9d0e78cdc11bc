//! The models of a demo: the open set, if it is there soon enough.

use std::sync::Arc;
use std::time::{Duration, Instant};

use sn17_core::state::ModelSet;
use sn17_models::download::Progress;
use sn17_models::sets;
use sn17_models::{Choice, ProgressLine, SetError};
use sn17_wire::history::MinerVerdict;
use tokio::sync::watch;

/// The longest time that a demo waits for models.
const THERE_WITHIN: Duration = Duration::from_secs(120);
/// After this the speed of a download tells whether waiting is worth it.
const SPEED_KNOWN_AFTER: Duration = Duration::from_secs(10);
const LOOKED_AT_EVERY: Duration = Duration::from_millis(250);

/// Returns the models that the user names, or else the open set once it is here. Offline, or if the download takes too long, the
/// demo runs with synthetic scores. The download then goes on beside it, and the next demo continues with what has come.
pub(super) async fn choose(named: Option<&Choice>) -> anyhow::Result<Choice> {
    let line = Arc::new(ProgressLine::default());
    let (tell, seen) = watch::channel(None);
    let mut download = {
        let (named, line) = (named.cloned(), Arc::clone(&line));
        tokio::spawn(async move {
            let note = |progress| {
                tell.send_replace(Some(progress));
                line.show(progress);
            };
            sets::ready(named.as_ref(), &note).await
        })
    };
    let started = Instant::now();
    let mut looks = tokio::time::interval(LOOKED_AT_EVERY);
    loop {
        tokio::select! {
            ready = &mut download => {
                return match ready? {
                    Err(SetError::Offline(error)) => {
                        println!("{error}. The demo continues with SYNTHETIC scores, which say nothing about quality.");
                        Ok(Choice::Set(ModelSet::Synthetic))
                    }
                    ready => Ok(ready?.models),
                };
            }
            _ = looks.tick() => {}
        }
        let progress = *seen.borrow();
        if named.is_none() && takes_too_long(started.elapsed(), progress) {
            line.mute();
            let there = progress.map(|progress| format!(" ({progress})")).unwrap_or_default();
            println!(
                "The models are still downloading{there}. The demo continues with SYNTHETIC scores while the download runs."
            );
            return Ok(Choice::Set(ModelSet::Synthetic));
        }
    }
}

/// The words that follow a verdict's score.
pub(super) fn score_label(verdict: &MinerVerdict) -> &'static str {
    if verdict.models.as_deref() == Some(ModelSet::Synthetic.name()) { " (synthetic)" } else { "" }
}

/// Whether the models will not be there in time.
fn takes_too_long(waited: Duration, progress: Option<Progress>) -> bool {
    let left = progress.and_then(|progress| progress.time_left).unwrap_or_default();
    waited >= THERE_WITHIN || (waited >= SPEED_KNOWN_AFTER && waited + left > THERE_WITHIN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_demo_waits_two_minutes_and_no_second_for_nothing() {
        let secs = Duration::from_secs;
        let left = |left| {
            Some(Progress {
                bytes_there: 1,
                bytes_total: 2,
                bytes_per_second: Some(1),
                time_left: Some(secs(left)),
                by_another_program: false,
            })
        };
        assert!(!takes_too_long(secs(5), left(900)), "the speed is not known yet");
        assert!(takes_too_long(secs(10), left(111)));
        assert!(!takes_too_long(secs(10), left(110)));
        assert!(!takes_too_long(secs(119), None) && takes_too_long(secs(120), left(1)));
    }
}
