//! Which queue messages are delivered first.

use crate::ledger::{Contest, Effect};
use crate::state::{Item, TaskKind};

/// Within a queue, clients' work is delivered before background work.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum WorkClass {
    Client,
    /// Synthetic results and duels.
    Background,
}

impl WorkClass {
    /// The class of a message, given the item that causes it.
    ///
    /// Only work that is known to be the competition's own is background work. All messages of an on-demand network
    /// therefore have one class and keep their order, even a source mesh whose submission has expired.
    pub fn of(effect: &Effect, cause: Option<&Item>) -> Self {
        match (effect, cause) {
            (Effect::Judge(Contest::Duel(_)), _) => Self::Background,
            (Effect::Score { .. }, Some(Item::Submission(submission)))
                if submission.kind != TaskKind::Organic =>
            {
                Self::Background
            }
            _ => Self::Client,
        }
    }
}
