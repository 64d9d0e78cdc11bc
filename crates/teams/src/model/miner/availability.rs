//! What a miner can work on, and what operators and clients are told about that.

use sn17_core::UnixMs;
use sn17_core::scoring::PromptKind;
use sn17_wire::v1::{MinerState, timestamp};

use crate::model::audience::Audience;
use crate::model::miner::status::MinerStatus;
use crate::model::pause::Pause;
use crate::model::queue::presence::Activity;
use crate::model::spending::MinerBill;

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

impl MinerStatus {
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

    /// What operators and clients are told of the miner, whatever task they ask about.
    pub fn availability(&self, reader: Audience<'_>, now: UnixMs) -> Availability {
        match self.availability_for(None, reader, now) {
            Availability::Ready if !self.running.is_empty() => Availability::Working,
            availability @ (Availability::Ready
            | Availability::Working
            | Availability::Paused(_)
            | Availability::Away { .. }) => availability,
        }
    }

    /// For a task of this kind, or for any task. A pause is redacted for `reader`.
    pub fn availability_for(
        &self,
        kind: Option<PromptKind>,
        reader: Audience<'_>,
        now: UnixMs,
    ) -> Availability {
        if now >= self.presence.until || !self.presence.has_pulled() {
            return Availability::Away { since: self.seen() };
        }
        let stops = |pause: &Pause| kind.map_or(!self.can_begin(), |kind| pause.covers(kind));
        match (self.pause(reader).filter(stops), self.presence.activity) {
            (Some(pause), _) if pause.is_backlog => Availability::Working,
            (Some(pause), _) => Availability::Paused(pause),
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
