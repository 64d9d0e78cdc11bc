//! Follows a task for `make`: says how far it is, and stops waiting for one that no miner can serve.

use std::time::Duration;

use anyhow::Context as _;
use sn17_program::terminal::printable;
use sn17_wire::v1::{GeneratorList, MinerState, Status, TaskReply, Waiting};
use tokio::time::Instant;

use crate::api::{Api, blocked, is_open, progress};
use crate::obstacle;
use crate::patience::{Blockage, PATIENCE};

/// The further pause between looks at a task that has been blocked for long. It may stay so for days, and on AWS a request
/// costs money for as long as it is open.
const REST: Duration = Duration::from_secs(10);

/// What the user has asked for.
#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Terms {
    /// To wait as long as the network does.
    pub(crate) waits: bool,
    /// Whether this command has added the task, and so may cancel it.
    pub(crate) is_own: bool,
    /// Whether a refused result will do.
    pub(crate) takes_refused: bool,
}

#[derive(Debug)]
pub(crate) struct Followed {
    /// Still open if it is blocked, and has something to save or may be paid for.
    pub(crate) task: TaskReply,
    /// Why it was blocked, if the wait has ended without a result.
    pub(crate) given_up_for: Option<String>,
    /// Whether the wait has ended early, because of a rejected API key or an empty account.
    pub(crate) is_about_accounts: bool,
}

/// What is done about a task that has been blocked for too long.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Remedy {
    Wait,
    SaveWhatIsThere,
    GiveUp,
}

impl Followed {
    const fn new(task: TaskReply, given_up_for: Option<String>) -> Self {
        Self { task, given_up_for, is_about_accounts: false }
    }
}

impl Terms {
    /// How long the network may fail to answer; none for any time.
    pub(crate) fn outage_max(self) -> Option<Duration> {
        (!self.waits).then_some(PATIENCE)
    }

    fn remedy(self, task: &TaskReply) -> Remedy {
        let has_refused = self.takes_refused && !task.refused.is_empty();
        if self.waits {
            Remedy::Wait
        } else if has_refused || !task.results.is_empty() {
            Remedy::SaveWhatIsThere
        } else if self.is_own {
            Remedy::GiveUp
        } else {
            Remedy::Wait
        }
    }
}

pub(crate) async fn follow(api: &Api, mut task: TaskReply, terms: Terms) -> anyhow::Result<Followed> {
    eprintln!("task {}", printable(&task.id));
    let begun = Instant::now();
    let mut blockage = Blockage::default();
    let mut lines = Lines::default();
    let mut milestones = Milestones::default();
    // The error that a resumed task starts with may be out of date, because the user has corrected the key since.
    let mut is_error_new = false;
    while is_open(&task) {
        let now = begun.elapsed();
        if !blocked(&task).is_some_and(obstacle::is_about_accounts) {
            is_error_new = true;
        } else if is_error_new && terms.remedy(&task) == Remedy::GiveUp {
            return Ok(Followed { is_about_accounts: true, ..give_up(api, task).await? });
        }
        if milestones.advance(&task) {
            blockage.reset();
        }
        match blocked(&task) {
            Some(_) => blockage.note_blocked(now),
            None => blockage.note_clear(now),
        }
        if let Some(line) = lines.next(&task, &blockage, terms) {
            eprintln!("{:>4} s  {}", now.as_secs(), printable(&line));
        }
        if blockage.is_too_long(now) {
            match terms.remedy(&task) {
                Remedy::Wait => tokio::time::sleep(REST).await,
                Remedy::SaveWhatIsThere => return Ok(Followed::new(task, None)),
                Remedy::GiveUp => return give_up(api, task).await,
            }
        }
        let on_failure = || blockage.note_outage(begun.elapsed());
        task = api.task_despite_outage(&task.id, terms.outage_max(), on_failure).await?;
    }
    Ok(Followed::new(task, None))
}

/// Cancels a blocked task if that cannot waste a payment, and otherwise leaves the task open.
async fn give_up(api: &Api, task: TaskReply) -> anyhow::Result<Followed> {
    let reason =
        blocked(&task).map(|waiting| printable(&obstacle::explain(waiting)).into_owned()).unwrap_or_default();
    let generators = api.generators().await.ok();
    if generators.is_none_or(|generators| may_be_paid_for(&task, &generators)) {
        return Ok(Followed::new(task, Some(reason)));
    }
    let ended = api.cancel(&task.id).await;
    let task =
        ended.with_context(|| format!("cannot cancel the task, which no miner can serve ({reason})"))?;
    // It may have ended by itself, or got a result, since it was last seen.
    let is_given_up = task.status == Status::Cancelled && task.results.is_empty();
    Ok(Followed::new(task, is_given_up.then_some(reason)))
}

/// A paid generator counts even while paused or offline: it could take the task before the cancellation arrives.
fn may_be_paid_for(task: &TaskReply, list: &GeneratorList) -> bool {
    if task.cost.is_some() || task.miners_at_work > 0 {
        return true;
    }
    let mut eligible: Vec<_> =
        list.generators.iter().filter(|generator| task.miners.contains(&generator.name)).collect();
    // A chosen generator that is not listed may have been renamed.
    if task.miners.is_empty() || eligible.len() < task.miners.len() {
        eligible = list.generators.iter().collect();
    }
    eligible
        .iter()
        .filter_map(
            |generator| if task.image.is_some() { generator.image_calls } else { generator.text_calls },
        )
        .any(|calls| calls > 0)
}

/// The furthest that a task has come. A task that returns to the queue after each failed attempt makes no progress.
#[derive(Debug, Default)]
struct Milestones {
    objects: usize,
    position: Option<u64>,
}

impl Milestones {
    /// Records the task's state, and returns whether that state shows a generator that works.
    fn advance(&mut self, task: &TaskReply) -> bool {
        let objects = task.results.len() + task.refused.len();
        let has_new_object = objects > self.objects;
        let has_moved_up = task.position.zip(self.position).is_some_and(|(now, best)| now < best);
        self.objects = self.objects.max(objects);
        self.position = self.position.into_iter().chain(task.position).min();
        // A blocked queue also shrinks when other clients give up.
        has_new_object || (has_moved_up && blocked(task).is_none())
    }
}

/// The lines of progress: one for each change that means something.
#[derive(Debug, Default)]
struct Lines {
    /// What the last one was about.
    gist: String,
    has_told_the_end: bool,
}

impl Lines {
    fn next(&mut self, task: &TaskReply, blockage: &Blockage, terms: Terms) -> Option<String> {
        let waiting = blocked(task);
        let gist = waiting.map_or_else(|| progress(task), gist_of);
        if blockage.is_in_doubt() || gist == self.gist {
            return None;
        }
        self.gist = gist;
        let line = progress(task);
        let Some(waiting) = waiting.filter(|_| !self.has_told_the_end) else { return Some(line) };
        self.has_told_the_end = true;
        Some(match (terms.remedy(task), &waiting.fails_at) {
            (Remedy::GiveUp, _) => format!("{line} (giving up in two minutes; use --wait to keep waiting)"),
            (Remedy::SaveWhatIsThere, _) => format!("{line} (saving the available results in two minutes)"),
            (Remedy::Wait, Some(time)) => format!("{line} (the task waits until {time})"),
            (Remedy::Wait, None) => line,
        })
    }
}

/// Why a task is blocked, without the times: a failing generator's pause gets a new end at each try.
fn gist_of(waiting: &Waiting) -> String {
    let of_miner = |MinerState { name, state, cause, .. }: &MinerState| format!("{name} {state} {cause:?}");
    waiting.miners.iter().map(of_miner).chain(["blocked".to_owned()]).collect()
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};
    use sn17_program::trust::Trust;
    use sn17_test_support::mock_server::{Mock, answer};

    use super::*;
    use crate::examples::{paused, result, task};

    const PLAIN: Terms = Terms { waits: false, is_own: true, takes_refused: false };

    #[test]
    fn only_an_own_task_without_results_is_given_up() {
        let empty = task(json!({}));
        let with_result = task(json!({ "results": [result()] }));
        let following = Terms { is_own: false, ..PLAIN };
        let waiting = Terms { waits: true, ..PLAIN };
        assert_eq!(PLAIN.remedy(&empty), Remedy::GiveUp);
        assert_eq!(PLAIN.remedy(&with_result), Remedy::SaveWhatIsThere);
        assert_eq!(following.remedy(&empty), Remedy::Wait);
        assert_eq!(following.remedy(&with_result), Remedy::SaveWhatIsThere);
        assert_eq!(waiting.remedy(&empty), Remedy::Wait);
        assert_eq!(waiting.remedy(&with_result), Remedy::Wait);
    }

    #[test]
    fn a_failing_generator_is_one_line_of_progress_for_each_cause() {
        let mut blockage = Blockage::default();
        let mut lines = Lines::default();
        let mut see = |second, changes: Value| {
            let task = task(changes);
            match blocked(&task) {
                Some(_) => blockage.note_blocked(Duration::from_secs(second)),
                None => blockage.note_clear(Duration::from_secs(second)),
            }
            lines.next(&task, &blockage, PLAIN)
        };
        let working = || json!({ "status": "running", "miners_at_work": 1 });
        let first = see(0, paused("out of memory", "08:00:05")).unwrap();
        assert!(first.contains("out of memory, until 08:00:05") && first.contains("--wait"), "{first}");
        assert_eq!(see(5, working()), None);
        assert_eq!(see(7, paused("out of memory", "08:00:17")), None);
        assert!(see(9, paused("disk full", "08:00:17")).unwrap().contains("disk full"));
        assert_eq!(see(20, working()), None);
        assert_eq!(see(35, working()).unwrap(), "miners at work: 1, results: 0");
        assert_eq!(see(37, working()), None);
    }

    #[test]
    fn only_a_new_object_or_a_new_best_position_is_progress() {
        let mut milestones = Milestones::default();
        let positions = [Some(3), Some(2), None, Some(3), Some(2)];
        let advances = positions.map(|position| milestones.advance(&task(json!({ "position": position }))));
        assert_eq!(advances, [false, true, false, false, false]);
        let mut first_but_blocked = task(paused("out of memory", "08:00:05"));
        first_but_blocked.position = Some(1);
        assert!(!milestones.advance(&first_but_blocked));
        assert!(milestones.advance(&task(json!({ "results": [result()] }))));
    }

    /// A network with the free generator `studio`, and `meshy`, which is paid and takes only texts.
    async fn network(generators_status: u16, after_cancel: Value) -> Mock {
        let generators = json!({ "results_max": 4, "generators": [
            { "name": "studio", "hotkey": "5F", "state": "paused", "rating": 1500, "text_calls": 0, "image_calls": 0 },
            { "name": "meshy", "hotkey": "5G", "state": "away", "rating": 1500, "text_calls": 1 },
        ] });
        let ended = serde_json::to_vec(&task(after_cancel)).unwrap();
        Mock::start(move |asked| match asked.line.as_str() {
            "GET /v1/generators" => answer(generators_status, "", generators.to_string().as_bytes()),
            _ => answer(200, "", &ended),
        })
        .await
    }

    #[tokio::test]
    async fn a_task_that_is_or_may_be_paid_for_is_never_cancelled() {
        for (fields, generators_status, is_cancelled) in [
            (json!({ "miners": ["studio"] }), 200, true),
            (json!({ "image": "/image" }), 200, true),
            (json!({}), 200, false),
            (json!({ "miners": ["studio", "meshy"] }), 200, false),
            (json!({ "miners": ["studio", "renamed"] }), 200, false),
            (json!({ "miners": ["studio"], "cost": { "calls": 1 } }), 200, false),
            (json!({ "miners": ["studio"], "miners_at_work": 1 }), 200, false),
            (json!({ "miners": ["studio"] }), 403, false),
        ] {
            let server = network(generators_status, json!({ "status": "cancelled" })).await;
            let api = Api::new(&server.url(), "key", &Trust::default()).unwrap();
            let followed = give_up(&api, task(fields.clone())).await.unwrap();
            assert!(followed.given_up_for.is_some());
            assert_eq!(
                server.asked().iter().any(|asked| asked.line.ends_with("/cancel")),
                is_cancelled,
                "{fields}"
            );
        }
    }

    #[tokio::test]
    async fn an_account_error_ends_only_a_plain_wait_during_which_it_appears() {
        let refused = || paused("meshy answers with status 402: no credit", "08:00:05");
        for (first, terms, is_given_up) in [
            (json!({}), PLAIN, true),
            (refused(), PLAIN, false),
            (json!({}), Terms { waits: true, ..PLAIN }, false),
            (json!({}), Terms { is_own: false, ..PLAIN }, false),
        ] {
            let has_refused = std::sync::OnceLock::new();
            let server = Mock::start(move |_| {
                let fields = has_refused.set(()).map_or(json!({ "status": "succeeded" }), |()| refused());
                answer(200, "", &serde_json::to_vec(&task(fields)).unwrap())
            })
            .await;
            let api = Api::new(&server.url(), "key", &Trust::default()).unwrap();
            let followed = follow(&api, task(first), terms).await.unwrap();
            assert_eq!(followed.is_about_accounts, is_given_up, "{terms:?}");
            assert!(!server.asked().iter().any(|asked| asked.line.ends_with("/cancel")));
        }
    }

    #[tokio::test]
    async fn a_result_that_beats_the_cancel_is_not_given_up() {
        for (ended, is_given_up) in [
            (json!({ "status": "cancelled" }), true),
            (json!({ "status": "cancelled", "results": [result()] }), false),
            (json!({ "status": "succeeded", "results": [result()] }), false),
            (json!({ "status": "failed" }), false),
        ] {
            let server = network(200, ended).await;
            let api = Api::new(&server.url(), "key", &Trust::default()).unwrap();
            let mut blocked_task = task(paused("no\u{1b}[2J", "08:00:05"));
            blocked_task.miners = vec!["studio".to_owned()];
            let followed = give_up(&api, blocked_task).await.unwrap();
            let reason = "studio is paused: no\\u{1b}[2J, until 08:00:05 UTC";
            assert_eq!(followed.given_up_for.as_deref(), is_given_up.then_some(reason));
            assert!(server.asked()[1].line.ends_with("/cancel"));
        }
    }
}
