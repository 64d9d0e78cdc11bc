//! What others know of a miner that has pulled lately.

use serde::{Deserialize, Serialize};
use sn17_core::cooldown::is_on_cooldown;
use sn17_core::ledger::View;
use sn17_core::policy::OnDemandRules;
use sn17_core::scoring::PromptKind;
use sn17_core::state::{Prompt, Task, TaskState};
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::model::queue::performance::Performance;

/// What a miner says of itself with a pull. The default is that of an unmodified miner, which says nothing.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Abilities {
    /// Whether it takes texts.
    pub texts: bool,
    /// Whether it takes pictures.
    pub pictures: bool,
    /// Whether it sends heartbeats while it works.
    pub heartbeats: bool,
    /// Whether its generator's calls cost money.
    #[serde(default)]
    pub paid: bool,
}

impl Default for Abilities {
    fn default() -> Self {
        Self { texts: true, pictures: true, heartbeats: false, paid: false }
    }
}

/// A set of the kinds of tasks.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Kinds {
    pub(crate) texts: bool,
    pub(crate) pictures: bool,
}

impl Kinds {
    const fn has(self, prompt: &Prompt) -> bool {
        match prompt {
            Prompt::Text(_) => self.texts,
            Prompt::Image { .. } => self.pictures,
        }
    }
}

/// A present miner.
#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
#[non_exhaustive]
pub struct Presence {
    /// The miner.
    pub hotkey: Hotkey,
    /// From this instant on it is absent.
    pub until: UnixMs,
    pub(crate) abilities: Abilities,
    pub(crate) rating: f64,
    /// The standard deviation of its rating. A stored record may lack this field.
    #[serde(default)]
    pub(crate) deviation: f64,
    /// Whether a comparison stands behind its rating.
    #[serde(default)]
    pub(crate) is_rated: bool,
    /// Its median time for an object.
    #[serde(default)]
    pub(crate) median_ms: Option<u64>,
    /// Of its latest tasks.
    #[serde(default)]
    pub(crate) accepted_share: Option<f64>,
    pub(crate) activity: Activity,
    /// The kinds that it cannot work on at the moment.
    #[serde(default)]
    pub(crate) paused: Kinds,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) enum Activity {
    /// It has had no time to pull yet, since it or the server is new.
    Expected {
        since: UnixMs,
    },
    Free,
    Working {
        task: TaskId,
        late_at: UnixMs,
        /// Since when it has been at it without being paused or away.
        #[serde(default)]
        since: UnixMs,
    },
    BackingOff {
        until_secs: u64,
    },
}

impl Abilities {
    const fn silence_at_work_secs(self, rules: &OnDemandRules) -> u64 {
        if self.heartbeats { rules.absent_secs } else { rules.silent_secs }
    }
}

impl Activity {
    fn working(task: TaskId, since: UnixMs, performance: &Performance, rules: &OnDemandRules) -> Self {
        Self::Working { task, late_at: since.plus_ms(performance.late_after_ms(rules)), since }
    }
}

impl Presence {
    /// The presence of a miner that pulls now, by its session and record in `view`. None if it is not registered.
    pub fn of(
        view: &View,
        hotkey: Hotkey,
        abilities: Abilities,
        performance: &Performance,
        now: UnixMs,
        rules: &OnDemandRules,
    ) -> Option<Self> {
        let ((_, session), (_, record)) = view.session(&hotkey).zip(view.record(&hotkey))?;
        let until_secs = session.cooldown_until.max(performance.backoff_until(now, rules));
        let (activity, until) = match &session.assignment {
            Some(held) => {
                let working = Activity::working(held.task, held.assigned_at, performance, rules);
                (working, now.plus_secs(abilities.silence_at_work_secs(rules)))
            }
            None if is_on_cooldown(until_secs, now) => (
                Activity::BackingOff { until_secs },
                UnixMs::from_secs(until_secs).plus_secs(rules.absent_secs),
            ),
            None => (Activity::Free, now.plus_secs(rules.absent_secs)),
        };
        Some(Self {
            hotkey,
            until,
            abilities,
            rating: record.rating.rating,
            deviation: record.rating.deviation,
            is_rated: record.duels > 0,
            median_ms: performance.median_ms(),
            accepted_share: performance.accepted_share(),
            activity,
            paused: Kinds::default(),
        })
    }

    /// The presence of a miner that has just been registered, or whose server has just started. `old` is the stored one.
    pub fn expected(old: Option<Self>, hotkey: Hotkey, now: UnixMs, rules: &OnDemandRules) -> Self {
        let (until, activity) = (now.plus_secs(rules.absent_secs), Activity::Expected { since: now });
        let expected = Self { until, activity, ..Self::unseen(hotkey) };
        old.filter(|old| old.until > until).unwrap_or(expected)
    }

    /// The presence after the miner has handed in this task. None if it has pulled again already.
    pub fn after_submitting(self, id: TaskId, now: UnixMs, rules: &OnDemandRules) -> Option<Self> {
        let free = Self { until: now.plus_secs(rules.absent_secs), activity: Activity::Free, ..self };
        matches!(self.activity, Activity::Working { task, .. } if task == id).then_some(free)
    }

    /// Whether it is worth a write: it says something new, or a third of the old one's time has passed.
    pub fn replaces(&self, old: &Self, rules: &OnDemandRules) -> bool {
        // The median and the share move with each verdict, and can wait for the next write.
        *old != (Self {
            until: old.until,
            median_ms: old.median_ms,
            accepted_share: old.accepted_share,
            ..*self
        }) || self.until.ms_since(old.until) * 3 >= rules.absent_secs * 1000
    }

    /// False if it is only [expected](Self::expected).
    pub const fn has_pulled(&self) -> bool {
        !matches!(self.activity, Activity::Expected { .. })
    }

    /// The end of its backoff or cooldown in Unix seconds, if it has one.
    pub const fn backoff_until(&self) -> Option<u64> {
        if let Activity::BackingOff { until_secs } = self.activity { Some(until_secs) } else { None }
    }

    pub(crate) fn unseen(hotkey: Hotkey) -> Self {
        let never = UnixMs(0);
        let activity = Activity::Expected { since: never };
        Self {
            hotkey,
            until: never,
            abilities: Abilities::default(),
            rating: 0.0,
            deviation: 0.0,
            is_rated: false,
            median_ms: None,
            accepted_share: None,
            activity,
            paused: Kinds::default(),
        }
    }

    pub(crate) fn working_on(
        self,
        task: TaskId,
        performance: &Performance,
        now: UnixMs,
        rules: &OnDemandRules,
    ) -> Self {
        let until = now.plus_secs(self.abilities.silence_at_work_secs(rules));
        Self { until, activity: Activity::working(task, now, performance, rules), ..self }
    }

    /// Takes over from `old` since when the miner works. After a pause, or a time without pulls, that is now: neither makes it late.
    pub(crate) fn continuing(self, old: &Self, now: UnixMs) -> Self {
        let Activity::Working { task, late_at, since } = self.activity else { return self };
        let is_same_task =
            matches!(old.activity, Activity::Working { task: old_task, .. } if old_task == task);
        let is_unbroken = now < old.until && old.is_paused() == self.is_paused();
        if is_same_task && is_unbroken {
            return Self { activity: old.activity, ..self };
        }
        let late_at = now.plus_ms(late_at.ms_since(since));
        Self { activity: Activity::Working { task, late_at, since: now }, ..self }
    }

    /// The kinds that it takes, and that it is not paused for.
    pub(crate) const fn kinds_now(&self) -> Kinds {
        Kinds {
            texts: self.abilities.texts && !self.paused.texts,
            pictures: self.abilities.pictures && !self.paused.pictures,
        }
    }

    pub(crate) const fn is_paused(&self) -> bool {
        let kinds = self.kinds_now();
        !kinds.texts && !kinds.pictures
    }

    /// Whether it is free, or works and has not taken much longer than usual.
    pub(crate) fn is_on_schedule(&self, now: UnixMs) -> bool {
        match self.activity {
            Activity::Free => true,
            Activity::Working { late_at, .. } => now < late_at,
            Activity::BackingOff { .. } | Activity::Expected { .. } => false,
        }
    }

    /// Whether it takes the task's kind and has not had its try.
    pub(crate) fn could_ever_take(&self, task: &Task) -> bool {
        let kinds = Kinds { texts: self.abilities.texts, pictures: self.abilities.pictures };
        kinds.has(&task.prompt) && !task.has_holder(&self.hotkey) && !task.has_loan(&self.hotkey)
    }

    /// Whether it could get a task now, if that has a place.
    pub(crate) fn suits(&self, task: &Task, now: UnixMs) -> bool {
        let is_open = task.state_at(now) == TaskState::Open && !task.is_too_old(now);
        is_open && self.could_ever_take(task) && self.kinds_now().has(&task.prompt)
    }
}

/// The kind of a task with this prompt.
pub const fn kind_of(prompt: &Prompt) -> PromptKind {
    match prompt {
        Prompt::Text(_) => PromptKind::Text,
        Prompt::Image { .. } => PromptKind::Image,
    }
}
