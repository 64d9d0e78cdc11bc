//! The free disk space of a network on one machine, and what the network refuses as the disk fills up.

use serde::{Deserialize, Serialize};

/// The response to a new task on a full disk. The clients recognise this text.
pub const DISK_FULL: &str = "the network's disk is full: ask its operator to free disk space";

/// With less free space, `status` warns. A full subnet writes this much in a quarter of an hour.
const LOW_BYTES: u64 = 2 << 30;

#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct DiskSpace {
    pub free_bytes: u64,
    /// With less free space, new tasks are refused. The rest is for the results of the tasks that were accepted.
    pub reserved_bytes: u64,
}

impl DiskSpace {
    pub const fn is_full(&self) -> bool {
        self.free_bytes < self.reserved_bytes
    }

    /// The problem and its remedy, for the operator. `None` while there is enough space.
    pub fn warning(&self) -> Option<String> {
        let problem = if self.is_full() {
            "the disk is full, so new tasks are refused"
        } else if self.free_bytes < LOW_BYTES {
            "the disk is nearly full"
        } else {
            return None;
        };
        Some(format!("{problem}: free disk space (docs/runbooks/damaged-store.md)"))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_warning_comes_before_tasks_are_refused() {
        let warning = |free_bytes| DiskSpace { free_bytes, reserved_bytes: 512 }.warning();
        assert_eq!(warning(LOW_BYTES), None);
        assert!(
            [LOW_BYTES - 1, 512]
                .map(warning)
                .iter()
                .all(|text| text.as_ref().unwrap().contains("nearly full"))
        );
        assert!(warning(511).unwrap().contains("new tasks are refused"));
    }
}
