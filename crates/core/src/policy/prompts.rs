//! Checks of the prompt parameters, against each other and against those of tasks.

use super::checks::{Limit, setting};
use super::{Policy, PolicyError, TaskRules};
use crate::prompts::{PromptRules, grammar};

/// Maximum length that a filter may allow, in characters: a thousand prompts are read at once, within 2 MiB.
const CHARS_MAX: usize = 2_000;

/// Checks that every prompt which passes the filters is accepted by the network, and that a batch can be filled.
pub(super) fn check(policy: &Policy) -> Result<(), PolicyError> {
    let (chars_min, chars_max) =
        (setting!(policy, tasks.prompt_chars_min), setting!(policy, tasks.prompt_chars_max));
    setting!(policy, prompts.chars_left_min).not_below(chars_min)?;
    setting!(policy, prompts.chars_max).not_above(chars_max)?;
    setting!(policy, prompts.sentence_chars_max).not_above(chars_max)?;
    chars_min.check(
        policy.tasks.prompt_chars_min <= grammar::CHARS_MIN,
        "above the length of the grammar's shortest prompt,",
        Limit::Number(grammar::CHARS_MIN.into()),
    )?;
    chars_max.check(
        grammar::CHARS_MAX <= policy.tasks.prompt_chars_max,
        "below the length of the grammar's longest prompt,",
        Limit::Number(grammar::CHARS_MAX.into()),
    )?;
    setting!(policy, prompts.chars_min).not_above(setting!(policy, prompts.chars_max))?;
    setting!(policy, prompts.chars_min).not_above(setting!(policy, prompts.sentence_chars_max))?;
    setting!(policy, prompts.chars_max).at_most(CHARS_MAX)?;
    setting!(policy, prompts.sentence_chars_max).at_most(CHARS_MAX)?;
    let batch_min = setting!(policy, collector.batch_prompts_min);
    setting!(policy, collector.batch_prompts_max).at_least(1_usize)?;
    batch_min.not_above(setting!(policy, collector.batch_prompts_max))?;
    batch_min.check(
        policy.collector.batch_prompts_min <= grammar::COUNT,
        "more than the built-in grammar can supply for a batch,",
        Limit::Number(grammar::COUNT.into()),
    )?;
    setting!(policy, collector.submission_prompts_max).at_least(1_usize)
}

impl PromptRules {
    /// Whether the network accepts the length of every prompt that passes.
    pub const fn fits(&self, tasks: &TaskRules) -> bool {
        let chars_max =
            if self.chars_max > self.sentence_chars_max { self.chars_max } else { self.sentence_chars_max };
        self.chars_left_min >= tasks.prompt_chars_min && chars_max <= tasks.prompt_chars_max
    }
}
