//! Decides which pauses of a stack's generator need the operator, and so raise an alarm.

use std::time::Duration;

use crate::model::category::Category;
use crate::model::pause::Pause;

/// The log field that the template's metric filter matches. Its value is [`Intervention::code`].
pub const LOG_FIELD: &str = "needs_operator";
/// A generator that needs the operator takes a step this often even without tasks. Otherwise the alarm would end before the pause.
pub const REMIND_EVERY: Duration = Duration::from_secs(120);

/// Why a generator stays paused until the operator acts.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Intervention {
    /// The key is missing or rejected.
    AccessDenied,
    OutOfCredit,
    Retired,
    Misconfigured,
    /// Several paid files in a row were unusable, so nothing more is bought.
    UnusableFiles,
    /// One object needs more calls than the daily limit allows.
    LimitTooLow,
}

impl Intervention {
    /// For a pause that the miner reports. `None` if the pause can end by itself.
    pub fn for_pause(pause: &Pause) -> Option<Self> {
        if pause.until.is_some() {
            return None;
        }
        // A pause that names a task is the backoff after that task's failure.
        let is_backoff = pause.task.is_some();
        match Category::from_code(&pause.category) {
            Category::AccessDenied => Some(Self::AccessDenied),
            Category::OutOfCredit => Some(Self::OutOfCredit),
            Category::Retired => Some(Self::Retired),
            Category::UnusableOutput => (!is_backoff).then_some(Self::UnusableFiles),
            Category::DailyLimit => (!is_backoff).then_some(Self::LimitTooLow),
            Category::Unreachable
            | Category::Busy
            | Category::Timeout
            | Category::LocalStorage
            | Category::GeneratorError => None,
        }
    }

    /// For the pause of a generator that cannot be built from its definition and its keys.
    pub fn for_failed_setup(pause: &Pause) -> Self {
        Self::for_pause(pause).unwrap_or(Self::Misconfigured)
    }

    pub const fn code(self) -> &'static str {
        match self {
            Self::AccessDenied => "access_denied",
            Self::OutOfCredit => "out_of_credit",
            Self::Retired => "retired",
            Self::Misconfigured => "misconfigured",
            Self::UnusableFiles => "unusable_files",
            Self::LimitTooLow => "limit_too_low",
        }
    }
}

#[cfg(test)]
mod tests {
    use sn17_core::{TaskId, UnixMs};

    use super::*;

    const TEMPLATE: &str = include_str!("../../../../../template.yaml");
    const SWEEP_SECS: u64 = 60;

    fn pause(category: Category) -> Pause {
        Pause { category: category.code().to_owned(), ..Pause::default() }
    }

    fn backoff(category: Category) -> Pause {
        Pause { task: Some(TaskId(1)), ..pause(category) }
    }

    #[test]
    fn a_refused_account_or_model_needs_the_operator() {
        for (category, expected) in [
            (Category::AccessDenied, Intervention::AccessDenied),
            (Category::OutOfCredit, Intervention::OutOfCredit),
            (Category::Retired, Intervention::Retired),
        ] {
            assert_eq!(Intervention::for_pause(&pause(category)), Some(expected));
            assert_eq!(Intervention::for_pause(&backoff(category)), Some(expected));
        }
    }

    #[test]
    fn an_outage_or_throttling_needs_nobody() {
        for category in [Category::Unreachable, Category::Busy, Category::Timeout, Category::GeneratorError] {
            assert_eq!(Intervention::for_pause(&pause(category)), None, "{category:?}");
        }
        assert_eq!(Intervention::for_pause(&Pause { is_backlog: true, ..Pause::default() }), None);
    }

    #[test]
    fn only_a_daily_limit_that_midnight_does_not_lift_needs_the_operator() {
        let too_low = pause(Category::DailyLimit);
        assert_eq!(Intervention::for_pause(&too_low), Some(Intervention::LimitTooLow));
        assert_eq!(Intervention::for_pause(&Pause { until: Some(UnixMs(1)), ..too_low }), None);
        assert_eq!(Intervention::for_pause(&backoff(Category::DailyLimit)), None);
    }

    #[test]
    fn unusable_files_need_the_operator_once_nothing_more_is_bought() {
        assert_eq!(Intervention::for_pause(&backoff(Category::UnusableOutput)), None);
        assert_eq!(
            Intervention::for_pause(&pause(Category::UnusableOutput)),
            Some(Intervention::UnusableFiles)
        );
    }

    #[test]
    fn a_generator_that_cannot_be_built_always_needs_the_operator() {
        assert_eq!(
            Intervention::for_failed_setup(&pause(Category::GeneratorError)),
            Intervention::Misconfigured
        );
        assert_eq!(
            Intervention::for_failed_setup(&pause(Category::AccessDenied)),
            Intervention::AccessDenied
        );
    }

    #[test]
    fn the_templates_alarm_matches_the_field_in_each_of_its_periods() {
        let (_, alarm) =
            TEMPLATE.split_once(&format!("FilterPattern: '{{ $.{LOG_FIELD} = \"*\" }}'")).unwrap();
        let period = alarm.lines().find_map(|line| line.trim().strip_prefix("Period: ")).unwrap();
        // The sweep wakes the generator, and one sweep may be lost.
        assert!(REMIND_EVERY.as_secs() + 2 * SWEEP_SECS < period.parse::<u64>().unwrap());
    }
}
