//! What must hold of a commit, given what clients and miners have sent. It is checked on the state before the commit.

use futures_util::{FutureExt as _, TryStreamExt as _};
use sn17_app::ports::{BlobKey, Blobs as _};
use sn17_app::sha256;
use sn17_core::ledger::{Change, Write};
use sn17_core::scoring::score;
use sn17_core::state::{
    Assignment, Item, Key, Prompt, Submission, SubmissionState, Task, TaskKind, TaskState,
};
use sn17_core::{Hotkey, TaskId, library};
use sn17_wire::consent::verify_submission;

use super::{Commit, Observer};
use crate::plan::{Make, SKEW_MS, STRANGER};
use crate::workers::metrics;
use crate::world::{KEYS, VALIDATOR, World};

/// A miner's cursor passes no task that is younger.
const CURSOR_AGE_MS: u64 = 10_000;

fn blob_hash(world: &World, name: &str) -> Option<[u8; 32]> {
    let read =
        async { world.blobs.get(&BlobKey(name.to_owned())).await?.stream.try_collect::<Vec<_>>().await };
    Some(sha256(&read.now_or_never()?.ok()?.concat()))
}

/// Whether two prompts are the same, though their pictures may be in two blobs.
pub(super) fn is_same(one: &Prompt, other: &Prompt) -> bool {
    match (one, other) {
        (Prompt::Image { sha256: one, .. }, Prompt::Image { sha256: other, .. }) => one == other,
        _ => one == other,
    }
}

impl Observer {
    pub(super) fn check_before(&mut self, world: &World, commit: &Commit) {
        for Write { key, change, .. } in &commit.writes {
            match (*key, change) {
                (Key::Task(id), Change::Put(Item::Task(task), _)) if self.task(id).is_none() => {
                    self.new_task(world, id, task);
                }
                (Key::Task(id), Change::Put(Item::Task(task), _)) => {
                    self.changed_task(world, commit, id, task);
                }
                (Key::Task(id), _) => {
                    self.expect("TK-1", self.deleted.contains(&id), || format!("{id} is deleted"));
                }
                (Key::Session(hotkey), Change::Put(Item::Session(session), _)) => {
                    self.expect("AU-1", hotkey != KEYS[STRANGER].hotkey(), || {
                        "a stranger has a session".to_owned()
                    });
                    let held = self.session(hotkey).and_then(|old| old.assignment.as_ref());
                    if let Some(new) = session.assignment.as_ref().filter(|new| Some(*new) != held) {
                        self.new_assignment(commit, hotkey, session.strong, new);
                    }
                }
                (Key::Session(_), _) => self.count("miners that left"),
                (Key::Submission(task, hotkey), Change::Put(Item::Submission(new), _)) => {
                    self.changed_submission(world, commit, (task, hotkey), new);
                }
                _ => {}
            }
        }
    }

    /// A request makes one task, within its key's quota and with its picture.
    fn new_task(&mut self, world: &World, id: TaskId, task: &Task) {
        let twin =
            self.created.iter().find(|(_, (_, prompt))| is_same(prompt, &task.prompt)).map(|(twin, _)| *twin);
        let is_first = twin.is_none_or(|twin| self.deleted.contains(&twin));
        self.expect("TK-1", is_first, || format!("one request made {twin:?} and {id}"));
        self.created.insert(id, (task.owner, task.prompt.clone()));
        // An id begins with its time. By a clock that is behind, a run begins in the hour before.
        let hour = |id: &TaskId| (id.0 >> 80) / 3_600_000;
        let made = self
            .created
            .iter()
            .filter(|(other, (owner, _))| *owner == task.owner && hour(other) == hour(&id))
            .count();
        let is_within = self.quotas.get(&task.owner).is_none_or(|quota| made <= *quota as usize);
        self.expect("a quota", is_within, || format!("a key has made {made} tasks"));
        if let Prompt::Image { blob, sha256 } = &task.prompt {
            self.expect("TK-1", blob_hash(world, blob) == Some(*sha256), || format!("{id} has no picture"));
        }
        if world.now().plus_ms(SKEW_MS).ms_since(task.created) >= CURSOR_AGE_MS {
            self.late.insert(id);
        }
        if task.is_surplus() {
            self.count("surplus tasks");
        }
    }

    /// BL-1: a task's results are accepted submissions. TK-1: only its client cancels it.
    fn changed_task(&mut self, world: &World, commit: &Commit, id: TaskId, task: &Task) {
        let is_cancelled = matches!(task.state, TaskState::Cancelled { .. });
        self.expect("TK-1", !is_cancelled || self.cancelled.contains(&id), || format!("{id} is cancelled"));
        if task.retention.is_library() {
            self.filed_task(world, commit, id, task);
        }
        for result in &task.results {
            let written = commit.writes.iter().find_map(|write| match &write.change {
                Change::Put(Item::Submission(new), _) if write.key == Key::Submission(id, result.hotkey) => {
                    Some(new)
                }
                Change::Put(..) | Change::Delete => None,
            });
            let is_accepted =
                written.or_else(|| self.submission(id, result.hotkey)).is_some_and(|submission| {
                    matches!(submission.state, SubmissionState::Accepted(_))
                        && submission.blob.as_ref() == Some(&result.blob)
                });
            let is_once = task.results.iter().filter(|other| other.hotkey == result.hotkey).count() == 1;
            let holds = is_once && (is_accepted || self.deleted.contains(&id));
            self.expect("BL-1", holds, || format!("{id} has {result:?}"));
        }
    }

    /// LB-1: a task in the library gets no expiry, and names only whole copies of what its miners have sent.
    fn filed_task(&mut self, world: &World, commit: &Commit, id: TaskId, task: &Task) {
        let expires =
            |write: &Write| write.key == Key::Task(id) && matches!(write.change, Change::Put(_, Some(_)));
        self.expect("LB-1", !commit.writes.iter().any(expires), || format!("{id} expires"));
        if self.deleted.contains(&id) {
            return;
        }
        for result in task.results.iter().filter(|result| result.blob.starts_with(library::FOLDER)) {
            let sent = self.submission(id, result.hotkey).map(|submission| submission.sha256);
            self.expect("LB-1", sent.is_some() && blob_hash(world, &result.blob) == sent, || {
                format!("{id} has lost {result:?}")
            });
            self.count("filed results");
        }
    }

    /// TK-2: no client's task that the miner could have had comes before the one that it gets.
    fn new_assignment(&mut self, commit: &Commit, hotkey: Hotkey, is_strong: bool, new: &Assignment) {
        let is_new = self.assigned.insert((new.task, hotkey), new.prompt.clone()).is_none();
        // A studio's miners give tasks back.
        self.expect("AS-2", is_new || self.is_studio, || format!("{hotkey:?} gets {} again", new.task));
        // There the order depends on who is present, which the tests of `http` play through.
        if self.policy.on_demand.is_some() {
            return self.count("assignments on demand");
        }
        let could_have = |task: &Task| {
            let has_place = task.holders.len() < usize::from(task.copies)
                || is_strong && task.holders.iter().all(|holder| !holder.strong);
            let is_in_time = task
                .clock()
                .is_none_or(|clock| commit.now <= clock.assignable_until && commit.now < clock.due());
            task.state == TaskState::Open && is_in_time && has_place && !task.has_holder(&hotkey)
        };
        let rank = |id: TaskId, task: &Task| (task.is_surplus(), task.created, id);
        let got = self.task(new.task).filter(|_| new.kind == TaskKind::Organic);
        let (was_open, got) = (got.is_none_or(could_have), got.map(|task| rank(new.task, task)));
        let others = self.created.keys().filter(|id| !self.late.contains(id));
        let had_to_get =
            |task: &&Task| could_have(task) && !self.may_pass_over(commit, hotkey, task, new.kind);
        let others = others.filter_map(|id| self.task(*id).filter(had_to_get).map(|task| rank(*id, task)));
        let passed = others.min().filter(|first| got.is_none_or(|got| *first < got));
        self.expect("AS-2", was_open, || format!("{hotkey:?} gets {}, which is not open to it", new.task));
        self.expect("TK-2", passed.is_none(), || format!("{hotkey:?} gets {new:?} instead of {passed:?}"));
    }

    /// DU-4, TK-2: whether a miner may get a task of the kind `instead`, although this client's task comes first.
    fn may_pass_over(&self, commit: &Commit, hotkey: Hotkey, task: &Task, instead: TaskKind) -> bool {
        let (now, policy) = (commit.now, &self.policy);
        let is_extra_copy = !task.results.is_empty() || task.holders.iter().any(|holder| !holder.finished);
        if let Some(duel) = self.session(hotkey).and_then(|session| session.next_duel(now)) {
            let is_overdue = duel.pull_until.ms_since(now) <= policy.duels.pull_secs * 500;
            let is_young = task.clock().is_none_or(|clock| {
                now.ms_since(task.created) * 5 <= clock.assignable_until.ms_since(task.created)
            });
            return is_extra_copy || (is_overdue && is_young);
        }
        // The miners of a plan are few, so other tasks' first copies go ahead of an extra copy.
        is_extra_copy && instead == TaskKind::Organic
    }

    /// A submission is what its miner sent (AU-1), and ends as that deserves (SB-2, SB-4, SB-5).
    fn changed_submission(
        &mut self,
        world: &World,
        commit: &Commit,
        (task, hotkey): (TaskId, Hotkey),
        new: &Submission,
    ) {
        let old = self.submission(task, hotkey).map(|old| old.state.clone());
        if old.as_ref() == Some(&new.state) {
            return;
        }
        let Some(sent) = self.sent.get(&(task, hotkey, new.submit_time)).cloned() else {
            return self.expect("AU-1", false, || format!("{hotkey:?} has not sent {new:?}"));
        };
        let make = (!sent.file.is_empty()).then(|| Make::of(&sent.file));
        let deserved = if let Some(Make::Measured(each)) = make {
            Some(score(&metrics(each), &self.policy.metrics))
        } else {
            None
        };
        let is_good = deserved.is_some_and(|score| score >= self.policy.submissions.threshold);
        let is_stored =
            || new.blob.as_ref().and_then(|blob| blob_hash(world, blob)) == Some(sha256(&sent.file));
        let writes = |key: Key| commit.writes.iter().any(|write| write.key == key);
        let (law, holds) = match &new.state {
            SubmissionState::Submitted { .. } if old.is_some() => {
                self.count("submissions sent again");
                ("SB-1", !self.is_calm)
            }
            SubmissionState::Submitted { .. } => ("BL-1", is_stored() && sent.has_consent),
            SubmissionState::Empty => ("SB-2", make.is_none() && !writes(Key::Record(hotkey))),
            SubmissionState::Accepted(verdict) => {
                self.count("accepted results");
                let prompt = &sent.task.prompt;
                let is_provable = new.prompt_sha256 == sha256(prompt.as_bytes())
                    && new.sha256 == sha256(&sent.file)
                    && verify_submission(
                        prompt,
                        new.submit_time,
                        &new.signature,
                        &VALIDATOR.hotkey(),
                        &hotkey,
                    );
                self.expect("SB-5", is_provable, || format!("no consent is provable for {new:?}"));
                ("SB-4", is_good && Some(verdict.score) == deserved && is_stored())
            }
            SubmissionState::Rejected { reason, verdict, .. } => {
                self.count("refused results");
                let is_miners_fault = !is_good && (deserved.is_some() || make == Some(Make::Invalid));
                let is_just =
                    !sent.has_consent || is_miners_fault && verdict.map(|verdict| verdict.score) == deserved;
                ("SB-4", is_just && !reason.is_empty())
            }
            SubmissionState::Failed { .. } => {
                let has_cause =
                    !self.is_calm || make == Some(Make::Unscorable) || self.deleted.contains(&task);
                ("SB-4", has_cause && !writes(Key::Session(hotkey)) && !writes(Key::Record(hotkey)))
            }
        };
        self.expect(law, holds, || format!("{make:?} of {hotkey:?} for {task} becomes {:?}", new.state));
    }

    /// BL-1: a blob is deleted only if nothing needs it, or its client wants that.
    pub(crate) fn deleting(&mut self, BlobKey(name): &BlobKey) {
        let needs = |(key, item): (&Key, &Item)| match (key, item) {
            (Key::Task(id), Item::Task(task)) if !self.deleted.contains(id) => {
                task.results.iter().any(|result| result.blob == *name)
                    || matches!(&task.prompt, Prompt::Image { blob, .. } if blob == name)
            }
            (Key::Submission(id, _), Item::Submission(submission)) if !self.deleted.contains(id) => {
                submission.blob.as_ref() == Some(name)
            }
            _ => false,
        };
        let needed =
            self.ledger.items().find(|(key, stored)| needs((key, &stored.item))).map(|(key, _)| *key);
        self.expect("BL-1", needed.is_none(), || format!("{name} is deleted, which {needed:?} needs"));
    }
}
