//! Sees every commit and every answer, and checks the invariants (`docs/internals/invariants.md`) on them.
//!
//! It repeats each commit on a ledger of its own, which the store must agree with. The laws of the simulated season are
//! checked there. `commits` adds those that need to know what was sent, `answers` what clients and miners are told, and
//! `money` what a studio gets for its paid calls.

mod answers;
mod commits;
mod money;

use std::collections::{BTreeMap, BTreeSet};

use futures_util::FutureExt as _;
use sn17_app::AssignedTask;
use sn17_app::ports::Ledger as _;
use sn17_app::records::RecordWrite;
use sn17_core::ledger::{DecisionId, Effect, LoadSpec, Write};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, KeyHash, Prompt, Session, Submission, Task};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_model::{Broken, Committed, Laws, MapLedger};
use sn17_store::Embedded;

use crate::digest::Digest;
use crate::plan::{Plan, SKEW_MS};
use crate::run::Outcome;
use crate::world::World;

/// A decision's writes, with the time at which its host made it.
pub(crate) struct Commit {
    pub(crate) id: DecisionId,
    pub(crate) now: UnixMs,
    pub(crate) writes: Vec<Write>,
    pub(crate) records: Vec<RecordWrite>,
}

/// A submission as its miner made it.
#[derive(Clone)]
pub(crate) struct Sent {
    pub(crate) task: AssignedTask,
    pub(crate) hotkey: Hotkey,
    pub(crate) submit_time: i64,
    pub(crate) file: Vec<u8>,
    pub(crate) has_consent: bool,
}

#[derive(Default)]
pub(crate) struct Observer {
    policy: Policy,
    is_calm: bool,
    ledger: MapLedger,
    /// The last write of each record.
    records: BTreeMap<(&'static str, String), RecordWrite>,
    laws: Laws,
    is_studio: bool,
    bills: money::Bills,
    /// What the writer has run and not yet committed.
    staged: Vec<Commit>,
    /// Effects that were committed and have not come out of the queue yet.
    undelivered: Vec<Effect>,
    /// By task, miner and signed time.
    sent: BTreeMap<(TaskId, Hotkey, i64), Sent>,
    /// Every task that a miner has had, with its prompt.
    assigned: BTreeMap<(TaskId, Hotkey), Prompt>,
    /// Every client's task, with its API key and its prompt.
    created: BTreeMap<TaskId, (KeyHash, Prompt)>,
    /// Tasks that were committed so long after their time that a miner's cursor may have passed them.
    late: BTreeSet<TaskId>,
    /// Tasks whose clients have asked to cancel them, and to delete them.
    cancelled: BTreeSet<TaskId>,
    deleted: BTreeSet<TaskId>,
    nonces: BTreeSet<(Hotkey, u64)>,
    pub(crate) quotas: BTreeMap<KeyHash, u32>,
    broken: Option<Broken>,
    pub(crate) digest: Digest,
    tally: BTreeMap<&'static str, u64>,
}

impl Observer {
    pub(crate) fn new(plan: &Plan) -> Self {
        Self {
            policy: plan.policy,
            is_calm: plan.is_calm(),
            is_studio: plan.studio.is_some(),
            ..Self::default()
        }
    }

    pub(crate) fn count(&mut self, what: &'static str) {
        *self.tally.entry(what).or_default() += 1;
    }

    pub(crate) fn expect(&mut self, law: &'static str, holds: bool, what: impl FnOnce() -> String) {
        if !holds {
            self.note(Err(Broken { law, what: what() }));
        }
    }

    fn note(&mut self, checked: Result<(), Broken>) {
        self.broken = self.broken.take().or(checked.err());
    }

    pub(crate) const fn has_failed(&self) -> bool {
        self.broken.is_some()
    }

    pub(crate) fn stage(&mut self, commit: Commit) {
        self.staged.push(commit);
    }

    pub(crate) fn delivered(&mut self, effect: Effect) {
        if let Some(at) = self.undelivered.iter().position(|other| *other == effect) {
            self.undelivered.swap_remove(at);
        }
    }

    /// The writer has made a step. There is no `store` if it has crashed.
    pub(crate) fn stepped(&mut self, world: &World, is_written: bool, store: Option<&Embedded>) {
        let staged = std::mem::take(&mut self.staged);
        if !is_written || staged.is_empty() {
            return;
        }
        for commit in &staged {
            self.repeat(world, commit);
        }
        if let Some(store) = store {
            let written = staged.iter().flat_map(|commit| &commit.writes).map(|write| write.key);
            self.compare(store, world.now(), written.collect());
        }
    }

    fn repeat(&mut self, world: &World, commit: &Commit) {
        let Commit { id, now, writes, records } = commit;
        if !records.iter().all(|record| self.rev_of(record, *now) == record.expect) {
            // If the store has written the items all the same, it no longer agrees with this ledger.
            return self.count("commits with a stale record");
        }
        self.records.extend(records.iter().map(|record| ((record.kind, record.id.clone()), record.clone())));
        if writes.is_empty() {
            return;
        }
        self.count("commits");
        self.check_before(world, commit);
        let before: Vec<_> = writes.iter().map(|write| (write.key, self.item(&write.key).cloned())).collect();
        let committed = self.ledger.commit(*id, *now, writes);
        self.expect("the store", committed == Committed::Now, || format!("{committed:?}: {writes:?}"));
        self.undelivered.extend(writes.iter().flat_map(|write| &write.effects));
        self.note_lawful(|laws, ledger, policy| laws.check_commit(ledger, *now, policy, &before, writes));
        // No host's clock is later than this.
        let latest = world.now().plus_ms(SKEW_MS);
        self.note_lawful(|laws, ledger, policy| laws.check_everybody(ledger, latest, policy));
    }

    fn rev_of(&self, record: &RecordWrite, now: UnixMs) -> Option<u64> {
        let last = self.records.get(&(record.kind, record.id.clone()))?;
        let is_live = last.json.is_some() && last.expires.is_none_or(|expires| now < expires);
        is_live.then(|| last.next_rev())
    }

    fn note_lawful(&mut self, check: impl FnOnce(&mut Laws, &MapLedger, &Policy) -> Result<(), Broken>) {
        let checked = check(&mut self.laws, &self.ledger, &self.policy);
        self.note(checked);
    }

    /// TK-1: all that was committed has outlasted the crash, and nothing else has.
    pub(crate) fn restarted(&mut self, store: &Embedded, now: UnixMs) {
        self.compare(store, now, self.ledger.items().map(|(key, _)| *key).collect());
    }

    /// Each item is read alone, from the store's cache, and with the others, from its rows.
    fn compare(&mut self, store: &Embedded, now: UnixMs, keys: Vec<Key>) {
        let read = |keys: Vec<Key>| store.read(now, LoadSpec::keys(keys)).now_or_never().unwrap().unwrap();
        let together = read([&keys[..], &[Key::Cluster]].concat());
        for key in keys {
            let (alone, expected) = (read(vec![key]), self.ledger.live(now, &key));
            let agrees = alone.get(&key) == expected && together.get(&key) == expected;
            self.expect("the store", agrees, || format!("{key:?} is not as it was committed"));
        }
    }

    /// At the end: nothing waits any more, and no message has vanished.
    pub(crate) fn close(&mut self, now: UnixMs) -> Outcome {
        if self.is_studio {
            self.check_deliveries();
            self.check_bills();
        }
        self.note_lawful(|laws, ledger, _| laws.check_over(ledger, now));
        let vanished = self.undelivered.pop();
        self.expect("TK-1", vanished.is_none(), || format!("{vanished:?} was never delivered"));
        self.tally.extend(
            [
                ("duels judged", self.laws.judged),
                ("ratings on demand", self.laws.rated),
                ("forfeits", self.laws.forfeited),
            ]
            .into_iter()
            .filter(|(_, count)| *count > 0),
        );
        Outcome {
            broken: self.broken.take(),
            digest: self.digest.value(),
            tally: std::mem::take(&mut self.tally),
        }
    }

    /// Nothing expires within a run.
    fn item(&self, key: &Key) -> Option<&Item> {
        self.ledger.live(UnixMs(0), key).map(|stored| &stored.item)
    }

    fn task(&self, id: TaskId) -> Option<&Task> {
        if let Item::Task(task) = self.item(&Key::Task(id))? { Some(task) } else { None }
    }

    pub(crate) fn session(&self, hotkey: Hotkey) -> Option<&Session> {
        if let Item::Session(session) = self.item(&Key::Session(hotkey))? { Some(session) } else { None }
    }

    fn submission(&self, task: TaskId, hotkey: Hotkey) -> Option<&Submission> {
        if let Item::Submission(found) = self.item(&Key::Submission(task, hotkey))? {
            Some(found)
        } else {
            None
        }
    }
}
