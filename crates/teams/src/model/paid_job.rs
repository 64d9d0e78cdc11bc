//! The states of a job at a hosted generator, and what its miner does in each.

use serde::{Deserialize, Serialize};

/// How far a job has come. A miner writes it to disk before the step that it announces.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum JobState {
    /// All its calls are counted against the day's limit, and none has been sent.
    #[default]
    Reserved,
    /// A paid request is being sent. Whoever finds this state has lost its answer.
    Starting,
    /// The service works on it, or has finished one of its steps.
    Running,
    /// Its file is on the miner's disk.
    Fetched,
    /// The network has its splat, and is yet to confirm the generator's own mesh.
    Submitted,
    /// Nobody wants it, and the service is yet to confirm that it is cancelled.
    Cancelling,
}

/// What the network says of the job's task.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Demand {
    /// Its client waits for it.
    Wanted,
    /// It has succeeded or failed without this miner, and an object would still be added to it.
    Late,
    /// It was cancelled or deleted, or the miner no longer holds it.
    Gone,
}

/// What is left of the job's preset.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Remaining {
    /// The next request is paid.
    PaidNext,
    /// The next request is free, and a later one paid.
    PaidLater,
    /// All is paid for.
    Free,
}

/// What the miner does next.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Action {
    /// Send the paid request, and wait for its answer whatever happens to the task meanwhile.
    Pay,
    /// Send the free request.
    Continue,
    /// Fail the task. The call stays counted, and is never sent again.
    Abandon,
    /// Submit the object.
    HandIn,
    /// Upload the generator's own mesh, and keep it until the network has checked it.
    ConfirmOriginal,
    /// Cancel what runs at the service, give the unsent calls back to the day's limit, and forget the job.
    Cancel,
}

/// What follows in this state. Before [`Action::Pay`] is done, `demand` must be a fresh answer of the network.
pub const fn next(state: JobState, demand: Demand, remaining: Remaining) -> Action {
    use Demand::{Gone, Late, Wanted};
    use JobState::{Cancelling, Fetched, Reserved, Running, Starting, Submitted};

    match (state, demand, remaining) {
        (Submitted, _, _) => Action::ConfirmOriginal,
        (Cancelling, _, _) | (_, Gone, _) => Action::Cancel,
        (Fetched, Wanted | Late, _) => Action::HandIn,
        (Starting, Wanted, _) => Action::Abandon,
        (Reserved | Running, Wanted, Remaining::PaidNext) => Action::Pay,
        (Reserved | Running, Wanted, Remaining::PaidLater | Remaining::Free)
        | (Running, Late, Remaining::Free) => Action::Continue,
        (Reserved | Starting | Running, Late, _) => Action::Cancel,
    }
}
