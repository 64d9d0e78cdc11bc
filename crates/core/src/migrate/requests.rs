//! Release 0.1 stored no item for a repeatable request. It derived the task's id from the client's `Idempotency-Key` instead.

use crate::TaskId;
use crate::state::RequestName;

impl RequestName {
    /// The id that release 0.1 gave to the request's task.
    pub const fn task_of_release_0_1(self) -> TaskId {
        self.0
    }
}

impl TaskId {
    /// Whether the id was derived from a request's name (a UUID of version 8). Several tasks can have had such an id, one
    /// after the other.
    pub const fn is_derived(self) -> bool {
        self.0 >> 76 & 0xf == 8
    }
}
