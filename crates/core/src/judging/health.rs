//! Notices from its answers that a judge is of no use.

use super::Worst;
use crate::policy::JudgeRules;

/// What is wrong with a judge.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Trouble {
    /// The last question got no answer.
    Silent,
    /// The last answer did not have the form that was asked for.
    Malformed,
    /// It gives the same answer whatever it is shown.
    Constant,
    /// It fails questions whose answers are known.
    Wrong,
}

impl Trouble {
    /// Every kind.
    pub const ALL: [Self; 4] = [Self::Silent, Self::Malformed, Self::Constant, Self::Wrong];

    /// Its name in metrics and JSON.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Silent => "silent",
            Self::Malformed => "malformed",
            Self::Constant => "constant",
            Self::Wrong => "wrong",
        }
    }
}

/// What a judge's answers say about it.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Health {
    last: Option<Worst>,
    /// How often in a row it has given that answer.
    times: u32,
    /// Whether that answer is known to be all that it has.
    is_constant: bool,
    is_wrong: bool,
}

impl Health {
    /// Notes an answer. A sound judge that `sees_both_orders` never names the same place for long. Draws may be right
    /// however many there are, so only a test question tells.
    pub fn answered(&mut self, worst: Worst, sees_both_orders: bool, rules: &JudgeRules) {
        if self.last != Some(worst) {
            *self = Self { last: Some(worst), is_wrong: self.is_wrong, ..Self::default() };
        }
        self.times = self.times.saturating_add(1);
        self.is_constant |= sees_both_orders && worst != Worst::Neither && self.repeats_itself(rules);
    }

    /// Notes whether the last answer was the known one, and the share of such answers so far.
    pub fn tested(&mut self, is_right: bool, accuracy: f64, rules: &JudgeRules) {
        self.is_constant |= !is_right && self.repeats_itself(rules);
        self.is_wrong = accuracy < rules.canary_accuracy_min || (self.is_wrong && !is_right);
    }

    /// Notes the answers about a pair whose second result is plainly the worse one, and about the same pair swapped.
    pub fn tried(&mut self, forward: Worst, swapped: Worst) {
        self.is_constant = forward == swapped;
        self.is_wrong = (forward, swapped) != (Worst::Second, Worst::First);
    }

    /// Whether every comparison should begin with a test question.
    pub const fn is_suspect(&self, rules: &JudgeRules) -> bool {
        rules.canary_share > 0.0 && (self.trouble().is_some() || self.repeats_itself(rules))
    }

    /// What is wrong with the answers, if anything.
    pub const fn trouble(&self) -> Option<Trouble> {
        match (self.is_constant, self.is_wrong) {
            (true, _) => Some(Trouble::Constant),
            (false, true) => Some(Trouble::Wrong),
            (false, false) => None,
        }
    }

    const fn repeats_itself(&self, rules: &JudgeRules) -> bool {
        self.times >= rules.same_answers_max
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn after(worst: Worst, times: usize) -> Health {
        let mut health = Health::default();
        (0..times).for_each(|_| health.answered(worst, true, &JudgeRules::default()));
        health
    }

    #[test]
    fn the_same_place_eight_times_is_constant_until_another_answer_comes() {
        assert_eq!(after(Worst::Second, 7).trouble(), None);
        let mut health = after(Worst::Second, 8);
        assert_eq!(health.trouble(), Some(Trouble::Constant));
        health.answered(Worst::First, true, &JudgeRules::default());
        assert_eq!(health.trouble(), None);
    }

    #[test]
    fn many_draws_are_put_to_the_test() {
        let (mut health, rules) = (after(Worst::Neither, 8), JudgeRules::default());
        assert!(health.trouble().is_none() && health.is_suspect(&rules));
        assert!(!health.is_suspect(&JudgeRules::upstream()), "the original asks no test questions");
        health.tested(false, 0.95, &rules);
        assert_eq!(health.trouble(), Some(Trouble::Constant));
    }

    #[test]
    fn a_failed_trial_counts_until_a_test_is_passed() {
        let (mut health, rules) = (Health::default(), JudgeRules::default());
        health.tried(Worst::First, Worst::Second);
        for (is_right, accuracy, is_wrong) in
            [(false, 0.9, true), (true, 0.9, false), (false, 0.8, false), (true, 0.5, true)]
        {
            health.tested(is_right, accuracy, &rules);
            assert_eq!(health.trouble(), is_wrong.then_some(Trouble::Wrong), "{is_right}, {accuracy}");
        }
    }
}
