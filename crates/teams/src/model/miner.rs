//! The model of a miner.

pub mod attempts;
pub mod availability;
pub mod capabilities;
pub mod failures;
pub mod member;
pub mod overtaking;
pub mod pull;
pub mod signers;
pub mod status;
pub mod waiting;

use sn17_core::state::Session;
use sn17_core::{Hotkey, TaskId};

use crate::model::miner::status::MinerStatus;
use crate::model::queue::performance::Performance;

/// In the response to a submission: the sender's identity, if another key has signed for it.
pub const IDENTITY_HEADER: &str = "x-sn17-identity";

/// A registered miner of an on-demand network, as of its current pull.
///
/// Each part is stored separately, so that a pull and a verdict rarely conflict. Only [`crate::decisions::billing`] loads the miner's bill.
#[derive(Clone, Debug)]
pub struct MinerModel {
    pub hotkey: Hotkey,
    /// The current assignment and the cooldown.
    pub session: Session,
    pub status: MinerStatus,
    /// The outcomes of the latest tasks.
    pub performance: Performance,
}

impl MinerModel {
    /// Whether the task is the miner's current assignment.
    pub fn holds(&self, task: TaskId) -> bool {
        self.session.assignment.as_ref().is_some_and(|held| held.task == task)
    }
}
