//! All that a network on demand remembers of a miner's pulls, also while the miner is away.

use alloc::string::String;

use serde::{Deserialize, Serialize};

use super::performance::Performance;
use super::presence::{Activity, Kinds, Presence};
use super::suspects::Suspects;
use crate::index::OpenPosition;
use crate::policy::OnDemandRules;
use crate::scoring::PromptKind;
use crate::state::{Prompt, Task, TaskState};
use crate::{Hotkey, TaskId, UnixMs, pull};

/// A task that moves to another queue while these are read can be missed, so a cursor holds only so long.
const CURSOR_SECS: u64 = 600;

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

/// A miner's record. Release 0.5 stored only its presence, and let that expire.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Attendance {
    /// As of its last pull.
    #[serde(flatten)]
    pub presence: Presence,
    /// About when that was.
    #[serde(default)]
    pub seen: Option<UnixMs>,
    /// What it said then.
    #[serde(default)]
    pub pause: Option<Pause>,
    /// The tasks that its generator has failed on.
    #[serde(default)]
    pub suspects: Suspects,
    #[serde(default)]
    cursor: Option<Cursor>,
}

/// No task up to here suits the miner, so that its pulls need not read those again.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Cursor {
    after: OpenPosition,
    /// The kinds that the miner could take when it passed them.
    kinds: Kinds,
    until: UnixMs,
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
        Self {
            presence: Presence::unseen(hotkey),
            seen: None,
            pause: None,
            suspects: Suspects::default(),
            cursor: None,
        }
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
        is_clock_set_back || self.pause != old.pause || self.presence.replaces(&old.presence, rules)
    }

    /// Whether it can begin any task now.
    pub const fn can_begin(&self) -> bool {
        let kinds = self.presence.kinds_now();
        kinds.texts || kinds.pictures
    }

    /// The place in line behind which its search for a task begins.
    pub fn cursor(&self, now: UnixMs) -> Option<OpenPosition> {
        self.live_cursor(now).map(|cursor| cursor.after)
    }

    /// Moves the cursor behind the leading tasks that do not suit the miner. `open` are the tasks behind the cursor in their order,
    /// and none is missing up to `seen_to`. None if it stays where it is.
    pub fn passing<'a>(
        &self,
        open: impl Iterator<Item = (&'a OpenPosition, &'a Task)>,
        seen_to: Option<OpenPosition>,
        now: UnixMs,
    ) -> Option<Self> {
        let is_passed = |(position, task): &(&OpenPosition, &Task)| {
            task.state == TaskState::Open
                && !self.presence.suits(task, now)
                && pull::may_pass(**position, seen_to, now)
        };
        let (after, _) = open.take_while(is_passed).last()?;
        let until = self.live_cursor(now).map_or_else(|| now.plus_secs(CURSOR_SECS), |cursor| cursor.until);
        let cursor = Cursor { after: *after, kinds: self.presence.kinds_now(), until };
        Some(Self { cursor: Some(cursor), ..self.clone() })
    }

    /// With the cursor that [`Self::passing`] has given another copy of the record.
    #[must_use]
    pub fn with_cursor_of(self, other: &Self) -> Self {
        Self { cursor: other.cursor, ..self }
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
                    cause: "its last results were refused or empty".into(),
                    until: Some(UnixMs::from_secs(until_secs)),
                    ..Pause::default()
                })
            }
            (None, Activity::BackingOff { .. } | Activity::Free | Activity::Expected { .. }) => {
                Availability::Ready
            }
        }
    }

    fn live_cursor(&self, now: UnixMs) -> Option<Cursor> {
        self.cursor.filter(|cursor| now < cursor.until && cursor.kinds == self.presence.kinds_now())
    }
}
