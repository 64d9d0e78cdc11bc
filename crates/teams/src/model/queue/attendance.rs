//! All that a network on demand remembers of a miner's pulls, also while the miner is away.

use serde::{Deserialize, Serialize};
use sn17_core::policy::OnDemandRules;
use sn17_core::scoring::PromptKind;
use sn17_core::state::Prompt;
use sn17_core::{Hotkey, TaskId, UnixMs};
use sn17_wire::v1::{MinerState, timestamp};

use crate::model::queue::performance::Performance;
use crate::model::queue::presence::{Activity, Kinds, Presence};
use crate::model::spending::{CallsPerTask, MinerBill};

/// Why a miner takes no task at the moment, in its own words.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Pause {
    /// Such as "20 of 20 paid calls used".
    pub cause: String,
    /// None if it ends when its cause does.
    pub until: Option<UnixMs>,
    /// The kind of task that it cannot take, if it can take the other one.
    pub only: Option<PromptKind>,
    /// Whether the miner only waits for the network to catch up with it. It counts as working then.
    pub is_backlog: bool,
}

impl Pause {
    /// Whether it keeps the miner from a task of this kind.
    pub fn covers(&self, kind: PromptKind) -> bool {
        self.only.is_none_or(|only| only == kind)
    }
}

/// The kind of a task with this prompt.
pub const fn kind_of(prompt: &Prompt) -> PromptKind {
    match prompt {
        Prompt::Text(_) => PromptKind::Text,
        Prompt::Image { .. } => PromptKind::Image,
    }
}

/// What the rules of the queue need to know of a miner's pulls.
#[derive(Clone, Debug, PartialEq)]
pub struct Attendance {
    /// As of its last pull.
    pub presence: Presence,
    /// About when that was.
    pub seen: Option<UnixMs>,
    /// What it said then.
    pub pause: Option<Pause>,
    /// What it has said of its paid calls, if anything.
    pub calls: Option<CallsPerTask>,
}

/// What operators and clients are told of a miner.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Availability {
    /// It waits for a task.
    Ready,
    /// It has a task, or waits for the network to score its objects.
    Working,
    /// It answers, but cannot work.
    Paused(Pause),
    /// It does not answer.
    Away {
        /// None if it has never pulled.
        since: Option<UnixMs>,
    },
}

impl Attendance {
    /// That of a registered miner that has not pulled. It may turn out to take any task.
    pub fn unseen(hotkey: Hotkey) -> Self {
        Self { presence: Presence::unseen(hotkey), seen: None, pause: None, calls: None }
    }

    /// After a pull, for which `presence` was made.
    #[must_use]
    pub fn after_pull(&self, presence: Presence, pause: Option<Pause>, now: UnixMs) -> Self {
        let covers = |kind| pause.as_ref().is_some_and(|pause| pause.covers(kind));
        let paused = Kinds { texts: covers(PromptKind::Text), pictures: covers(PromptKind::Image) };
        let presence = Presence { paused, ..presence }.continuing(&self.presence, now);
        Self { presence, seen: Some(now), pause, ..self.clone() }
    }

    /// After it has got this task.
    #[must_use]
    pub fn working_on(
        &self,
        task: TaskId,
        performance: &Performance,
        now: UnixMs,
        rules: &OnDemandRules,
    ) -> Self {
        Self { presence: self.presence.working_on(task, performance, now, rules), ..self.clone() }
    }

    /// After it has handed in or given back this task.
    #[must_use]
    pub fn done_with(&self, task: TaskId, now: UnixMs, rules: &OnDemandRules) -> Self {
        let presence = self.presence.after_submitting(task, now, rules).unwrap_or(self.presence);
        Self { presence, seen: Some(now), ..self.clone() }
    }

    /// Whether it is worth a write.
    pub fn replaces(&self, old: &Self, rules: &OnDemandRules) -> bool {
        let is_clock_set_back = self.presence.until.plus_secs(rules.absent_secs) < old.presence.until;
        let has_news = self.pause != old.pause || self.calls != old.calls;
        is_clock_set_back || has_news || self.presence.replaces(&old.presence, rules)
    }

    /// Whether it can begin any task now.
    pub const fn can_begin(&self) -> bool {
        let kinds = self.presence.kinds_now();
        kinds.texts || kinds.pictures
    }

    /// Whether it takes this kind of task when it is not paused.
    pub const fn takes(&self, kind: PromptKind) -> bool {
        match kind {
            PromptKind::Text => self.presence.abilities.texts,
            PromptKind::Image => self.presence.abilities.pictures,
        }
    }

    /// The most paid calls that it makes for a task of this kind. None if it takes none.
    pub fn calls_for(&self, kind: PromptKind, bill: &MinerBill) -> Option<u32> {
        let calls = match (self.calls, kind) {
            (Some(calls), PromptKind::Text) => calls.text,
            (Some(calls), PromptKind::Image) => calls.image,
            (None, _) if self.presence.abilities.paid => 1,
            (None, _) => bill.assumed_calls(),
        };
        self.takes(kind).then_some(calls)
    }

    /// For a task of this kind, or for any.
    pub fn availability(&self, kind: Option<PromptKind>, now: UnixMs) -> Availability {
        if now >= self.presence.until || !self.presence.has_pulled() {
            return Availability::Away { since: self.seen };
        }
        let stops = |pause: &&Pause| kind.map_or(!self.can_begin(), |kind| pause.covers(kind));
        match (self.pause.as_ref().filter(stops), self.presence.activity) {
            (Some(pause), _) if pause.is_backlog => Availability::Working,
            (Some(pause), _) => Availability::Paused(pause.clone()),
            (None, Activity::Working { .. }) => Availability::Working,
            (None, Activity::BackingOff { until_secs }) if now.secs() < until_secs => {
                Availability::Paused(Pause {
                    cause: "its last results were rejected or empty".into(),
                    until: Some(UnixMs::from_secs(until_secs)),
                    ..Pause::default()
                })
            }
            (None, Activity::BackingOff { .. } | Activity::Free | Activity::Expected { .. }) => {
                Availability::Ready
            }
        }
    }
}

impl Availability {
    /// The state of the miner with this name.
    pub fn state_of(&self, name: String) -> MinerState {
        let plain =
            |state: &str| MinerState { name, state: state.to_owned(), cause: None, until: None, since: None };
        match self {
            Self::Ready => plain("ready"),
            Self::Working => plain("working"),
            Self::Paused(pause) => MinerState {
                cause: Some(pause.cause.clone()),
                until: pause.until.map(timestamp),
                ..plain("paused")
            },
            Self::Away { since } => MinerState { since: since.map(timestamp), ..plain("away") },
        }
    }
}
