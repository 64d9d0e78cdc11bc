//! Why a miner is paused, in terms that everybody may read.
//!
//! A generator's error message can quote a prompt, so only that task's team and the operator see the message.

/// The kind of a generator's failure.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum Category {
    Unreachable,
    Busy,
    OutOfCredit,
    AccessDenied,
    DailyLimit,
    Retired,
    Timeout,
    UnusableOutput,
    LocalStorage,
    #[default]
    GeneratorError,
}

impl Category {
    const ALL: [Self; 10] = [
        Self::Unreachable,
        Self::Busy,
        Self::OutOfCredit,
        Self::AccessDenied,
        Self::DailyLimit,
        Self::Retired,
        Self::Timeout,
        Self::UnusableOutput,
        Self::LocalStorage,
        Self::GeneratorError,
    ];

    /// Parses the code in a miner's report. Other versions of the miner may send an unknown code, or none.
    pub fn from_code(code: &str) -> Self {
        Self::ALL.into_iter().find(|category| category.code() == code).unwrap_or_default()
    }

    pub const fn code(self) -> &'static str {
        match self {
            Self::Unreachable => "unreachable",
            Self::Busy => "busy",
            Self::OutOfCredit => "out_of_credit",
            Self::AccessDenied => "access_denied",
            Self::DailyLimit => "daily_limit",
            Self::Retired => "retired",
            Self::Timeout => "timeout",
            Self::UnusableOutput => "unusable_output",
            Self::LocalStorage => "local_storage",
            Self::GeneratorError => "generator_error",
        }
    }

    pub const fn description(self) -> &'static str {
        match self {
            Self::Unreachable => "the generator cannot be reached",
            Self::Busy => "the generator is busy or still loading",
            Self::OutOfCredit => "out of credit",
            Self::AccessDenied => "access denied: invalid API key, or out of credit",
            Self::DailyLimit => "the daily limit of paid calls is reached",
            Self::Retired => "the generator's API or model is retired",
            Self::Timeout => "the generator has not finished in time",
            Self::UnusableOutput => "the generator's output is unusable",
            Self::LocalStorage => "the miner cannot use its journal of paid jobs",
            Self::GeneratorError => "the generator reports an error",
        }
    }
}
