//! Who may read the cause of a miner's pause.
//!
//! A generator can quote a prompt in any form, so no filter can clean its message. The message is shown whole or not at all.

use std::collections::BTreeMap;

use sn17_core::on_demand::attendance::{Attendance, Pause, Redact};
use sn17_core::{Hotkey, TaskId};

use crate::category::Category;

/// The causes that sn17's miner writes itself. `#` stands for a number.
const PUBLIC_TEMPLATES: [&str; 6] = [
    "# of # paid calls used",
    "# of # paid calls used, and the next object takes #",
    "an object takes # paid calls, and --calls-per-day allows #",
    "# of its meshes wait for the network to score and check them",
    "# paid jobs are not delivered yet; wait for them, or delete their tasks",
    "the last # paid files were unusable, so nothing more is bought; correct the generator, and restart the miner",
];

/// The reader of a response.
#[derive(Clone, Copy, Debug)]
pub enum Audience<'a> {
    Operator,
    /// The team that owns all of these tasks.
    OwnerOf(&'a [TaskId]),
    Anyone,
}

impl Redact for Audience<'_> {
    fn cause(&self, pause: &Pause) -> String {
        let may_read = match self {
            Self::Operator => true,
            Self::OwnerOf(tasks) => pause.task.is_some_and(|task| tasks.contains(&task)),
            Self::Anyone => false,
        };
        if may_read || PUBLIC_TEMPLATES.iter().any(|template| matches_template(&pause.cause, template)) {
            return pause.cause.clone();
        }
        Category::from_code(&pause.category).description().to_owned()
    }
}

fn matches_template(text: &str, template: &str) -> bool {
    let mut rest = text;
    for (index, literal) in template.split('#').enumerate() {
        if index > 0 {
            let (digits, tail) = rest.split_at(rest.bytes().take_while(u8::is_ascii_digit).count());
            if digits.parse::<u32>().is_err() {
                return false;
            }
            rest = tail;
        }
        let Some(tail) = rest.strip_prefix(literal) else { return false };
        rest = tail;
    }
    rest.is_empty()
}

/// Fills in the task of a reported pause from the report's `failed` and `keeps`.
///
/// Release 0.6.0 sends neither a category nor a task, and sends `failed` only with the first pull of a pause.
pub fn attribute(pause: &Pause, failed: Option<TaskId>, keeps: Option<TaskId>, miner: &Attendance) -> Pause {
    let mut task = pause.task.or(failed);
    if task.is_none() && pause.category.is_empty() {
        let ongoing = miner.pause(&Audience::Operator).filter(|earlier| earlier.cause == pause.cause);
        task = ongoing.map_or(keeps, |earlier| earlier.task);
    }
    Pause { task, category: Category::from_code(&pause.category).code().to_owned(), ..pause.clone() }
}

/// The causes that tasks' failure reasons may quote: a public cause for each paused miner, and the message for the pause's own task.
pub fn pause_causes(miners: &[Attendance]) -> BTreeMap<(Hotkey, Option<TaskId>), String> {
    let mut causes = BTreeMap::new();
    for miner in miners {
        let Some(pause) = miner.pause(&Audience::Operator) else { continue };
        for task in [None, pause.task] {
            causes.insert((miner.presence.hotkey, task), Audience::OwnerOf(task.as_slice()).cause(&pause));
        }
    }
    causes
}
