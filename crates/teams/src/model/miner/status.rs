//! What an on-demand network remembers of a miner's pulls, also while the miner is offline.

use serde::{Deserialize, Serialize};
use sn17_core::policy::{OnDemandRules, Policy};
use sn17_core::scoring::PromptKind;
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::inputs::TaskInputs;

use crate::model::audience::Audience;
use crate::model::category::Category;
use crate::model::concurrency::CONCURRENCY_MAX;
use crate::model::list_prices::ListPrices;
use crate::model::miner::attempts::RecentAttempts;
use crate::model::miner::capabilities::Capabilities;
use crate::model::miner::failures::FailureHistory;
use crate::model::miner::overtaking::Cursors;
use crate::model::pause::Pause;
use crate::model::queue::crowd::Crowd;
use crate::model::queue::performance::Performance;
use crate::model::queue::presence::{Kinds, Presence};
use crate::model::report::Report;
use crate::model::spending::CallsPerTask;

const DAY_SECS: u64 = 24 * 3600;

/// A miner's last known state.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct MinerStatus {
    #[serde(flatten)]
    pub presence: Presence,
    /// The approximate time of the last pull.
    #[serde(default)]
    seen: Option<UnixMs>,
    /// Private because the cause may quote any team's prompt: [`Self::pause`] requires a reader.
    #[serde(default)]
    pause: Option<Pause>,
    #[serde(default, skip_serializing_if = "FailureHistory::is_empty")]
    pub failures: FailureHistory,
    /// The tasks whose paid jobs the miner has set aside.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub parked: Vec<TaskId>,
    /// The parked or held tasks whose jobs have no problem.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub running: Vec<TaskId>,
    /// The number of jobs that the miner runs at once, if that is more than one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<u32>,
    /// The paid calls that the miner needs for a task, if the miner reports them.
    #[serde(default)]
    pub calls: Option<CallsPerTask>,
    /// The miner's limit on paid calls per UTC day, if the miner reports a limit.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub daily_calls: Option<u32>,
    /// The UTC day of the last pull, and the calls that the miner had used by then.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    used_calls: Option<(u64, u32)>,
    #[serde(default, skip_serializing_if = "ListPrices::is_empty")]
    pub list_prices: ListPrices,
    #[serde(default, skip_serializing_if = "RecentAttempts::is_empty")]
    pub attempts: RecentAttempts,
    /// Whether the process that used to run the miner has started without it. The miner's next pull resets this.
    #[serde(default, skip_serializing_if = "std::ops::Not::not")]
    pub is_stopped: bool,
    /// When the miner last submitted an object.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub last_object: Option<UnixMs>,
    /// `None` if the miner has never reported a view or an option, and so cannot hold a task that has one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub capabilities: Option<Capabilities>,
    /// Where the next search for a task starts.
    #[serde(default)]
    pub cursors: Cursors,
}

impl MinerStatus {
    /// The status of a registered miner that has never pulled.
    pub fn unseen(hotkey: Hotkey) -> Self {
        Self {
            presence: Presence::unseen(hotkey),
            seen: None,
            pause: None,
            failures: FailureHistory::default(),
            parked: Vec::new(),
            running: Vec::new(),
            concurrency: None,
            calls: None,
            daily_calls: None,
            used_calls: None,
            list_prices: ListPrices::default(),
            attempts: RecentAttempts::default(),
            is_stopped: false,
            last_object: None,
            capabilities: None,
            cursors: Cursors::default(),
        }
    }

    /// The pause of the last pull, redacted for `reader`.
    pub fn pause(&self, reader: Audience<'_>) -> Option<Pause> {
        self.pause.as_ref().map(|pause| Pause { cause: reader.cause(pause), ..pause.clone() })
    }

    /// The approximate time of the last pull.
    pub(super) const fn seen(&self) -> Option<UnixMs> {
        self.seen
    }

    /// The status after a pull with this report.
    #[must_use]
    pub fn after_pull(&self, presence: Presence, report: &Report, now: UnixMs) -> Self {
        let pause = report.pause.as_ref().map(|pause| self.attribute(pause, report));
        let covers = |kind| pause.as_ref().is_some_and(|pause| pause.covers(kind));
        let paused = Kinds { texts: covers(PromptKind::Text), pictures: covers(PromptKind::Image) };
        let Report { calls, daily_calls, .. } = *report;
        let concurrency = report.concurrency.map(|jobs| jobs.clamp(1, CONCURRENCY_MAX));
        Self {
            presence: Presence { paused, ..presence }.continuing(&self.presence, now),
            seen: Some(now),
            pause,
            calls,
            daily_calls,
            concurrency,
            used_calls: report.calls_today.map(|calls| (now.secs() / DAY_SECS, calls)),
            list_prices: report.list_prices.bounded(),
            is_stopped: false,
            ..self.clone()
        }
    }

    /// How much of the daily limit the miner has reported as used today.
    pub fn calls_today(&self, now: UnixMs) -> Option<u32> {
        self.used_calls.filter(|(day, _)| *day == now.secs() / DAY_SECS).map(|(_, calls)| calls)
    }

    pub fn set_capabilities(&mut self, reported: &Capabilities) {
        if self.capabilities.as_ref().map_or(reported.is_empty(), |known| known == reported) {
            return;
        }
        self.capabilities = Some(reported.clone());
        // The cursors may have passed tasks that the miner supports now.
        self.cursors = Cursors::default();
    }

    /// Whether the miner's generator supports a task's views and options.
    pub fn supports(&self, inputs: &TaskInputs) -> bool {
        inputs.is_empty()
            || self.capabilities.as_ref().is_some_and(|capabilities| capabilities.supports(inputs))
    }

    /// The status after the miner is assigned this task.
    #[must_use]
    pub fn working_on(
        &self,
        task: TaskId,
        performance: &Performance,
        now: UnixMs,
        rules: &OnDemandRules,
    ) -> Self {
        let presence = self.presence.working_on(task, performance, now, rules);
        Self { presence, ..self.without_parked(task) }
    }

    /// The status after the miner submits or returns this task.
    #[must_use]
    pub fn done_with(&self, task: TaskId, now: UnixMs, rules: &OnDemandRules) -> Self {
        let presence = self.presence.after_submitting(task, now, rules).unwrap_or(self.presence);
        let mut status = Self { presence, seen: Some(now), ..self.without_parked(task) };
        status.running.retain(|running| *running != task);
        status
    }

    #[must_use]
    pub fn without_parked(&self, task: TaskId) -> Self {
        let mut status = self.clone();
        status.parked.retain(|parked| *parked != task);
        status
    }

    /// The status with the pause permanently redacted, or `None` if the pause is not about this task.
    pub fn without_message_of(&self, task: TaskId) -> Option<Self> {
        let pause = self.pause(Audience::Anyone).filter(|pause| pause.task == Some(task))?;
        Some(Self { pause: Some(pause), ..self.clone() })
    }

    /// Whether the status differs enough from the stored status to be worth a write.
    pub fn replaces(&self, stored: &Self, rules: &OnDemandRules) -> bool {
        let is_clock_set_back = self.presence.until.plus_secs(rules.absent_secs) < stored.presence.until;
        is_clock_set_back
            || self.pause != stored.pause
            || self.calls != stored.calls
            || self.parked != stored.parked
            || self.running != stored.running
            || self.concurrency != stored.concurrency
            || self.capabilities != stored.capabilities
            || self.daily_calls != stored.daily_calls
            || self.used_calls != stored.used_calls
            || self.list_prices != stored.list_prices
            || self.is_stopped != stored.is_stopped
            || self.presence.replaces(&stored.presence, rules)
    }

    /// Fills in the task and the category of a reported pause.
    ///
    /// Both are optional, and a miner may send `failed` only with the first pull of a pause.
    fn attribute(&self, pause: &Pause, report: &Report) -> Pause {
        let mut task = pause.task.or(report.failed);
        if task.is_none() && pause.category.is_empty() {
            let ongoing = self.pause.as_ref().filter(|earlier| earlier.cause == pause.cause);
            task = ongoing.map_or(report.keeps, |earlier| earlier.task);
        }
        Pause { task, category: Category::from_code(&pause.category).code().to_owned(), ..pause.clone() }
    }
}

/// The miners in the form that the rules of the queue take.
pub fn crowd_of(miners: &[MinerStatus], now: UnixMs, rules: &OnDemandRules, policy: &Policy) -> Crowd {
    let mut crowd = Crowd::of_network(miners.iter().map(|miner| miner.presence), now, *rules, policy);
    for miner in miners {
        let hotkey = miner.presence.hotkey;
        crowd.add_parked(hotkey, &miner.parked);
        crowd.add_running(hotkey, &miner.running, miner.concurrency);
        let Some(pause) = &miner.pause else { continue };
        // A failure reason quotes the generator only in the pause's own task.
        for task in [None, pause.task] {
            crowd.add_pause_cause(hotkey, task, Audience::OwnerOf(task.as_slice()).cause(pause));
        }
    }
    crowd
}
