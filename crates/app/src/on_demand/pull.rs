//! A pull on demand.

use futures_util::future::{select, try_join};
use sn17_core::ledger::{LoadSpec, Step, View};
use sn17_core::on_demand::attendance::kind_of;
use sn17_core::on_demand::parking::{self, Resumption};
use sn17_core::on_demand::{self, Abilities, Choice, Performance, Presence};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::PullReply;
use sn17_core::state::{Assignment, Key, Session};
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_domain::audience::Audience;
use sn17_domain::giving_back::TaskError;
use sn17_domain::losses;
use sn17_domain::miner::status::{MinerStatus, crowd_of};
use sn17_domain::report::{PARKED_MAX, Report};

use super::arrivals::{Arrival, Arrivals};
use crate::App;
use crate::ports::{Joined, PortResult};
use crate::records::retrying;
use crate::transact::Work;

/// After so many decisions that brought it no task, a miner is told to pull again.
const DECISIONS_MAX: u32 = 8;

/// What a miner says with a pull. Only a network on demand heeds it.
#[derive(Clone, Debug, Default)]
pub struct PullOptions {
    pub abilities: Abilities,
    /// A heartbeat gets no new task, and the one that is held without its prompt.
    pub is_heartbeat: bool,
    pub report: Report,
    /// How long the sender waits for the answer.
    pub timeout_secs: u64,
    /// Whether the platform refuses large results before this host sees them, so that a task may never be answered.
    pub may_lose_results: bool,
}

impl PullOptions {
    fn parked(&self) -> impl Iterator<Item = TaskId> {
        self.report.parked.iter().copied().take(PARKED_MAX).filter(|id| Some(*id) != self.report.resumes)
    }

    fn parks(&self, id: TaskId) -> bool {
        self.parked().any(|parked| parked == id)
    }

    /// Whether the miner still has a job for a task that it had parked.
    fn has_job(&self, id: TaskId) -> bool {
        self.parks(id) || self.report.resumes == Some(id)
    }

    fn keeps(&self, id: TaskId) -> bool {
        self.report.keeps == Some(id) || self.has_job(id)
    }
}

/// The reply to a pull, with what the miner is told of its task besides.
pub(crate) struct Pulled {
    pub(crate) reply: PullReply,
    pub(crate) seed: Option<u32>,
    pub(crate) is_withdrawn: bool,
    /// Whether the task is withdrawn, but would still take an object.
    pub(crate) takes_late_object: bool,
}

impl Pulled {
    const fn without_task(reply: PullReply) -> Self {
        Self { reply, seed: None, is_withdrawn: false, takes_late_object: false }
    }

    const fn come_back_at(secs: u64) -> Self {
        Self::without_task(PullReply::OnCooldown { cooldown_until: secs, violations: 0 })
    }
}

/// A registered miner, after its pull has been noted.
struct CheckedIn {
    attendance: MinerStatus,
    performance: Performance,
    session: Session,
}

impl App {
    /// `lost` is a held task whose prompt no longer exists.
    pub(crate) async fn pull_on_demand(
        &self,
        hotkey: Hotkey,
        options: &PullOptions,
        lost: Option<TaskId>,
        rules: &OnDemandRules,
    ) -> PortResult<Pulled> {
        let patience_secs = options.timeout_secs.saturating_sub(self.policy.submissions.wait_margin_secs);
        let hold_secs = rules.hold_secs.min(patience_secs);
        let hold_until = self.now().plus_secs(hold_secs);
        let mut decisions = 0;
        let mut uncounted = options.report.spent;
        let mut needs_follow_up = !options.is_heartbeat;
        // While this pull is held, a newer pull may resume a task that this report lists as parked.
        let mut is_report_current = true;
        while decisions < DECISIONS_MAX {
            // Before the search, so that no task arrives unseen in between.
            let arrival = self.arrivals.as_ref().filter(|_| hold_secs > 0).map(Arrivals::next);
            let Some(miner) = retrying(|| self.check_in(hotkey, options, rules)).await? else {
                let cooldown_until = self.now().plus_secs(self.policy.miners.unregistered_secs).secs();
                return Ok(Pulled::without_task(PullReply::Unregistered { cooldown_until }));
            };
            if let Some(spent) = uncounted.take() {
                let is_current =
                    miner.session.assignment.as_ref().is_some_and(|held| held.task == spent.task);
                self.count_calls(hotkey, spent.task, Some(spent.calls), is_current).await;
            }
            // They come of a task that was just taken back, or a crash has left them.
            if miner.performance.has_forfeits() {
                self.rate_forfeits(hotkey).await?;
                decisions += 1;
                continue;
            }
            if is_report_current && self.park_or_take_back(&miner, options, rules).await? {
                decisions += 1;
                continue;
            }
            if std::mem::take(&mut needs_follow_up) && self.follow_up(&miner.attendance, options).await? {
                continue;
            }
            if let Some(held) = &miner.session.assignment {
                if let Some(pulled) = self.repeat_or_release(&miner, held, options, lost, rules).await? {
                    return Ok(pulled);
                }
                decisions += 1;
                continue;
            }
            if let Some(id) = options.report.resumes.filter(|_| !options.is_heartbeat) {
                let resumption =
                    retrying(|| self.resume_parked(hotkey, id, &miner.performance, rules)).await?;
                if resumption == Resumption::Withdrawn {
                    return Ok(Pulled { is_withdrawn: true, ..Pulled::come_back_at(self.now().secs()) });
                }
                decisions += 1;
                continue;
            }
            if on_demand::has_impossible_cooldown(&miner.session, self.now(), &self.policy) {
                let decide = move |view: &View| on_demand::lift_cooldown(view, hotkey);
                self.transact(self.now(), LoadSpec::keys([Key::Session(hotkey)]), decide).await?;
                decisions += 1;
                continue;
            }
            if let Some(secs) = miner.attendance.presence.backoff_until() {
                return Ok(Pulled::come_back_at(secs));
            }
            if options.is_heartbeat {
                return Ok(Pulled::come_back_at(self.now().secs()));
            }
            let choice = self.assign_next(&miner, rules).await?;
            is_report_current = choice.task.is_some();
            let now = self.now();
            let pause_secs = if choice.is_deferred { 1 } else { miner.performance.idle_secs(now, rules) };
            match arrival.filter(|_| !self.is_leaving()) {
                _ if choice.task.is_some() => decisions += 1,
                None => return Ok(Pulled::come_back_at(now.secs() + pause_secs)),
                Some(_) if now >= hold_until => break,
                Some(arrival) => self.hold(hotkey, arrival, hold_until.min(now.plus_secs(pause_secs))).await,
            }
        }
        Ok(Pulled::come_back_at(self.now().secs()))
    }

    /// Notes that a miner is present. None if it is not registered.
    async fn check_in(
        &self,
        hotkey: Hotkey,
        options: &PullOptions,
        rules: &OnDemandRules,
    ) -> PortResult<Option<CheckedIn>> {
        // The record is read first. A submission after that changes it, so that the write below cannot bring back an old state.
        let slot = self.miner_slot::<MinerStatus>(hotkey).await?;
        let now = self.now();
        let items = self.ports.ledger.read(now, LoadSpec::keys([Key::Session(hotkey), Key::Record(hotkey)]));
        let (view, performance) = try_join(items, self.miner_slot::<Performance>(hotkey)).await?;
        let performance = performance.value.unwrap_or_default();
        let presence = Presence::of(&view, hotkey, options.abilities, &performance, now, rules);
        let Some((presence, (_, session))) = presence.zip(view.session(&hotkey)) else { return Ok(None) };

        let old = slot.value.clone().unwrap_or_else(|| MinerStatus::unseen(hotkey));
        let mut attendance = old.after_pull(presence, &options.report, now);
        // Tasks leave the list only in the commit that resumes or abandons them.
        for id in options.parked() {
            let is_held = session.assignment.as_ref().is_some_and(|held| held.task == id);
            if !is_held && !attendance.parked.contains(&id) && attendance.parked.len() < PARKED_MAX {
                attendance.parked.push(id);
            }
        }
        if attendance.replaces(&old, rules) {
            self.write_record(slot.put(&attendance)).await?;
        }
        Ok(Some(CheckedIn { attendance, performance, session: session.clone() }))
    }

    /// Frees a miner that parks its task, or is paused without having paid for the task. Returns whether it did.
    async fn park_or_take_back(
        &self,
        miner: &CheckedIn,
        options: &PullOptions,
        rules: &OnDemandRules,
    ) -> PortResult<bool> {
        let Some(held) = &miner.session.assignment else { return Ok(false) };
        let (id, hotkey, report) = (held.task, miner.attendance.presence.hotkey, &options.report);
        let pause = miner.attendance.pause(Audience::OwnerOf(&[id]));
        if options.parks(id) && !options.is_heartbeat {
            // After a lost response, the reason may be about another team's task.
            let reason = report.parked_because.as_ref().filter(|_| report.keeps == Some(id));
            retrying(|| self.park(hotkey, id, reason.cloned(), rules)).await?;
        } else if let Some(pause) =
            pause.filter(|pause| !options.keeps(id) && pause.covers(kind_of(&held.prompt)))
        {
            let error = TaskError { message: pause.cause, is_rejection: report.rejected };
            let error = (report.failed == Some(id)).then_some(error);
            retrying(|| self.take_back(hotkey, id, error.clone(), rules)).await?;
        } else {
            return Ok(false);
        }
        self.review_after_commit(id).await;
        Ok(true)
    }

    /// Handles what an ordinary pull means for the miner's earlier tasks. Returns whether a parked task was dropped.
    ///
    /// A failure in the same report has been noted before: `verified` must not blame a task that was not retried since.
    async fn follow_up(&self, miner: &MinerStatus, options: &PullOptions) -> PortResult<bool> {
        let hotkey = miner.presence.hotkey;
        if let Some(kind) = options.report.verified {
            self.note_verified(hotkey, kind).await?;
        }
        if options.report.verified.is_some() || !losses::load(miner, self.now()).keys.is_empty() {
            self.rate_pending_losses(hotkey).await?;
        }
        let dropped: Vec<TaskId> = miner.parked.iter().copied().filter(|id| !options.has_job(*id)).collect();
        for &id in &dropped {
            retrying(|| self.abandon_parked(hotkey, id)).await?;
            self.review_after_commit(id).await;
        }
        Ok(!dropped.is_empty())
    }

    /// The task that a miner holds (AS-1). None if the miner no longer has it.
    async fn repeat_or_release(
        &self,
        miner: &CheckedIn,
        held: &Assignment,
        options: &PullOptions,
        lost: Option<TaskId>,
        rules: &OnDemandRules,
    ) -> PortResult<Option<Pulled>> {
        let (id, hotkey) = (held.task, miner.attendance.presence.hotkey);
        let is_kept = options.keeps(id);
        let (now, policy) = (self.now(), self.policy);
        let view = self.ports.ledger.read(now, LoadSpec::keys([Key::Task(id)])).await?;
        let task = view.task(id).map(|(_, task)| task);
        let is_wanted = on_demand::is_wanted(&view, id, now);
        let takes_late_object = task.is_some_and(parking::takes_late_object);
        let alone = crowd_of(std::slice::from_ref(&miner.attendance), now, rules, &policy);
        let is_overdue = task.is_some_and(|task| alone.is_overdue(id, task, hotkey));
        let goes_on = if is_kept { is_wanted || takes_late_object } else { is_wanted && !is_overdue };
        let is_lost = lost == Some(id);
        let moved_prompt =
            task.map(|task| &task.prompt).filter(|prompt| is_lost && goes_on && **prompt != held.prompt);
        if moved_prompt.is_some() {
            let decide = move |view: &View| parking::refresh_prompt(view, id, hotkey);
            self.transact(now, parking::load(id, hotkey), decide).await?;
        }
        let can_go_on = goes_on && (!is_lost || moved_prompt.is_some());
        if options.is_heartbeat || can_go_on {
            let reply = PullReply::Task { id, prompt: moved_prompt.unwrap_or(&held.prompt).clone() };
            let seed = task.and_then(|task| task.seed_for(id, &hotkey));
            return Ok(Some(Pulled { reply, seed, is_withdrawn: !is_wanted, takes_late_object }));
        }
        let decide = move |view: &View| on_demand::release(view, id, hotkey, now, &policy);
        self.transact(now, LoadSpec::keys([Key::Session(hotkey), Key::Task(id)]), decide).await?;
        self.review_after_commit(id).await;
        Ok(None)
    }

    /// Tries to assign the chosen task. Whether that has succeeded stands in the miner's session.
    async fn assign_next(&self, miner: &CheckedIn, rules: &OnDemandRules) -> PortResult<Choice> {
        if !miner.attendance.attendance(Audience::Anyone).can_begin() {
            return Ok(Choice::default());
        }
        let search = self.search(&miner.attendance, rules).await?;
        let presence = miner.attendance.presence;
        let hotkey = presence.hotkey;
        let library = search.library();
        let (Some(id), Some(crowd)) = (search.choice.task, search.crowd) else {
            if let Some(cursors) = search.cursors {
                let moved = |stored: Option<MinerStatus>| {
                    let mut stored = stored?;
                    stored.cursors.clone_from(&cursors);
                    Some(stored)
                };
                self.update_record(&sn17_wire::ss58::encode(&hotkey), moved).await?;
            }
            return Ok(search.choice);
        };
        let cursors = search.cursors.as_ref().unwrap_or(&miner.attendance.cursors);
        let assign = || async {
            let slot = self.miner_slot::<MinerStatus>(hotkey).await?;
            let mut stored = slot.value.as_ref().unwrap_or(&miner.attendance).clone();
            stored.cursors.clone_from(cursors);
            let record = slot.put(&stored.working_on(id, &miner.performance, crowd.now, rules));
            let (crowd, now, policy) = (crowd.clone(), crowd.now, self.policy);
            let decide = move |view: &View| {
                // A task that has moved to a team has taken its entry along, so the search may have missed its choice of miners.
                if view.task(id).map(|(_, task)| task.owner) != library {
                    return Step::Reply(Joined::alone(()));
                }
                crowd
                    .assign(view, id, &presence, &policy)
                    .map(|reply| Joined { reply, records: vec![record.clone()] })
            };
            self.transact_joined(
                Work::Other,
                now,
                LoadSpec::keys([Key::Session(hotkey), Key::Task(id)]),
                decide,
            )
            .await
        };
        retrying(assign).await?;
        Ok(search.choice)
    }

    async fn hold(&self, hotkey: Hotkey, arrival: Arrival, until: UnixMs) {
        // The ledger has the only timer here: a watch for a revision that never comes. Its failure shows at the next read.
        let key = Key::Session(hotkey);
        self.leaving.unless(select(arrival, self.ports.ledger.watch(&key, u64::MAX, until))).await;
    }
}
