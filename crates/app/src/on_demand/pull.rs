//! A pull on demand.

use futures_util::future::{select, try_join};
use sn17_core::ledger::{LoadSpec, View};
use sn17_core::on_demand::{self, Abilities, Choice, Performance, Presence};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::{self, PullReply};
use sn17_core::state::{Assignment, Key};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::ss58;

use super::arrivals::{Arrival, Arrivals};
use crate::App;
use crate::ports::PortResult;

/// After so many decisions that brought it no task, a miner is told to pull again.
const DECISIONS_MAX: u32 = 8;

/// What a miner says with a pull. Only a network on demand heeds it.
#[derive(Clone, Copy, Debug, Default)]
pub struct PullOptions {
    pub abilities: Abilities,
    /// A heartbeat gets no new task, and the one that is held without its prompt.
    pub is_heartbeat: bool,
    /// How long the sender waits for the answer.
    pub timeout_secs: u64,
    /// Whether the platform refuses large results before this host sees them, so that a task may never be answered.
    pub may_lose_results: bool,
}

/// The reply, the task's seed, and whether the task is withdrawn.
type Pulled = (PullReply, Option<u32>, bool);

const fn come_back_at(secs: u64) -> Pulled {
    (PullReply::OnCooldown { cooldown_until: secs, violations: 0 }, None, false)
}

impl App {
    /// `lost` is a held task whose prompt no longer exists.
    pub(crate) async fn pull_on_demand(
        &self,
        hotkey: Hotkey,
        options: PullOptions,
        lost: Option<TaskId>,
        rules: &OnDemandRules,
    ) -> PortResult<Pulled> {
        let hold_secs = rules
            .hold_secs
            .min(options.timeout_secs.saturating_sub(self.policy.submissions.wait_margin_secs));
        let (hold_until, mut decisions) = (self.now().plus_secs(hold_secs), 0);
        while decisions < DECISIONS_MAX {
            // Before the search, so that no task arrives unseen in between.
            let arrival = self.arrivals.as_ref().filter(|_| hold_secs > 0).map(Arrivals::next);
            let Some((miner, held, performance)) = self.check_in(hotkey, options.abilities, rules).await?
            else {
                let cooldown_until = self.now().plus_secs(self.policy.miners.unregistered_secs).secs();
                return Ok((PullReply::Unregistered { cooldown_until }, None, false));
            };
            if let Some(held) = held {
                if let Some(pulled) = self.repeat_or_release(hotkey, held, options, lost).await? {
                    return Ok(pulled);
                }
                decisions += 1;
                continue;
            }
            if let Some(secs) = miner.backoff_until().or(options.is_heartbeat.then(|| self.now().secs())) {
                return Ok(come_back_at(secs));
            }
            let choice = self.assign_next(miner, rules).await?;
            let now = self.now();
            let pause_secs = if choice.is_deferred { 1 } else { performance.idle_secs(now, rules) };
            match arrival.filter(|_| !self.is_leaving()) {
                _ if choice.task.is_some() => decisions += 1,
                None => return Ok(come_back_at(now.secs() + pause_secs)),
                Some(_) if now >= hold_until => break,
                Some(arrival) => self.hold(hotkey, arrival, hold_until.min(now.plus_secs(pause_secs))).await,
            }
        }
        Ok(come_back_at(self.now().secs()))
    }

    /// Notes that a miner is present, and returns its task too. None if it is not registered.
    async fn check_in(
        &self,
        hotkey: Hotkey,
        abilities: Abilities,
        rules: &OnDemandRules,
    ) -> PortResult<Option<(Presence, Option<Assignment>, Performance)>> {
        let (now, address) = (self.now(), ss58::encode(&hotkey));
        let items = self.ports.ledger.read(now, LoadSpec::keys([Key::Session(hotkey), Key::Record(hotkey)]));
        let (view, performance) = try_join(items, self.record::<Performance>(&address)).await?;
        let performance = performance.unwrap_or_default();
        let Some(new) = Presence::of(&view, hotkey, abilities, &performance, now, rules) else {
            return Ok(None);
        };
        self.update_record(&address, |old| old.is_none_or(|old| new.replaces(&old, rules)).then_some(new))
            .await?;
        Ok(view.session(&hotkey).map(|(_, session)| (new, session.assignment.clone(), performance)))
    }

    /// The task that a miner holds (AS-1). None if it was taken from the miner, since nobody waits for it.
    async fn repeat_or_release(
        &self,
        hotkey: Hotkey,
        Assignment { task: id, prompt, .. }: Assignment,
        options: PullOptions,
        lost: Option<TaskId>,
    ) -> PortResult<Option<Pulled>> {
        let (now, policy) = (self.now(), self.policy);
        let view = self.ports.ledger.read(now, LoadSpec::keys([Key::Task(id)])).await?;
        if options.is_heartbeat || lost != Some(id) && on_demand::is_wanted(&view, id, now) {
            let seed = view.task(id).and_then(|(_, task)| task.extras().seed);
            return Ok(Some((PullReply::Task { id, prompt }, seed, pull::is_withdrawn(&view, id))));
        }
        let decide = move |view: &View| on_demand::release(view, id, hotkey, now, &policy);
        self.transact(now, LoadSpec::keys([Key::Session(hotkey), Key::Task(id)]), decide).await?;
        Ok(None)
    }

    /// Tries to assign the chosen task. Whether that has succeeded stands in the miner's session.
    async fn assign_next(&self, miner: Presence, rules: &OnDemandRules) -> PortResult<Choice> {
        let (policy, mut choice) = (self.policy, Choice::default());
        for limit in [pull::PAGE, pull::SEARCH_MAX] {
            let open = self.oldest_open_tasks(limit).await?;
            let candidates = on_demand::candidates(open.tasks, &miner, self.now(), &policy);
            if !candidates.is_empty() {
                let crowd = self.crowd(rules).await?;
                choice = crowd.choose(&candidates, &miner);
                if let Some(id) = choice.task {
                    let load = LoadSpec::keys([Key::Session(miner.hotkey), Key::Task(id)]);
                    self.transact(crowd.now, load, move |view| crowd.assign(view, id, &miner, &policy))
                        .await?;
                }
            }
            if open.is_complete || choice.task.is_some() {
                break;
            }
        }
        Ok(choice)
    }

    async fn hold(&self, hotkey: Hotkey, arrival: Arrival, until: UnixMs) {
        // The ledger has the only timer here: a watch for a revision that never comes. Its failure shows at the next read.
        let key = Key::Session(hotkey);
        self.leaving.unless(select(arrival, self.ports.ledger.watch(&key, u64::MAX, until))).await;
    }
}
