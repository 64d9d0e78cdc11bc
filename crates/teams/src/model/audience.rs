//! Who may read the cause of a miner's pause.
//!
//! A generator can quote a prompt in any form, so no filter can clean its message. The message is shown whole or not at all.

use sn17_core::TaskId;

use crate::model::category::Category;
use crate::model::pause::Pause;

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

impl Audience<'_> {
    /// The cause of a pause, or only its category if this reader may not see the cause.
    pub(crate) fn cause(self, pause: &Pause) -> String {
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
