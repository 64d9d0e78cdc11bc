//! Checks of single settings, and the words for what is wrong with one.

use std::fmt;

/// A setting with its value: `setting!(policy, tasks.copies)`.
///
/// An optional section is passed as a variable with the section's name: `setting!(on_demand.idle_secs)`.
macro_rules! setting {
    ($part:ident.$name:ident) => {
        $crate::policy::checks::Setting::new(concat!(stringify!($part), ".", stringify!($name)), $part.$name)
    };
    ($policy:expr, $part:ident$(.$name:ident)+) => {
        $crate::policy::checks::Setting::new(
            concat!(stringify!($part), $(".", stringify!($name)),+),
            $policy.$part$(.$name)+,
        )
    };
}
pub(super) use setting;

/// A policy whose parameters are invalid or contradict each other. The message names the parameters with their values.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("policy: {0}")]
pub struct PolicyError(Fault);

/// A setting that breaks a rule: `tasks.copies is 17, not within 1 and 16`.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
struct Fault {
    setting: Setting,
    /// How the setting relates to the limit.
    relation: &'static str,
    limit: Limit,
}

/// What a setting is compared with.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Limit {
    Number(Number),
    Range(Number, Number),
    Setting(Setting),
    /// The least that two other settings ask for together.
    Needed(u64, [Setting; 2]),
}

/// A setting's name, as `part.name`, and its value.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Setting {
    name: &'static str,
    value: Number,
}

/// The value of a setting.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Number {
    Whole(u64),
    /// The bits of an `f64`, so that errors can be compared.
    Real(u64),
}

impl Setting {
    pub(super) fn new(name: &'static str, value: impl Into<Number>) -> Self {
        Self { name, value: value.into() }
    }

    /// The error that this setting is not as it should be, unless `holds`.
    pub(super) const fn check(
        self,
        holds: bool,
        relation: &'static str,
        limit: Limit,
    ) -> Result<(), PolicyError> {
        if holds { Ok(()) } else { Err(PolicyError(Fault { setting: self, relation, limit })) }
    }

    pub(super) fn at_least(self, least: impl Into<Number>) -> Result<(), PolicyError> {
        let least = least.into();
        self.check(least.is_at_most(self.value), "below", Limit::Number(least))
    }

    pub(super) fn at_most(self, most: impl Into<Number>) -> Result<(), PolicyError> {
        let most = most.into();
        self.check(self.value.is_at_most(most), "above", Limit::Number(most))
    }

    pub(super) fn within(self, least: impl Into<Number>, most: impl Into<Number>) -> Result<(), PolicyError> {
        let (least, most) = (least.into(), most.into());
        let is_within = least.is_at_most(self.value) && self.value.is_at_most(most);
        self.check(is_within, "not within", Limit::Range(least, most))
    }

    /// `least` follows from the two other settings.
    pub(super) fn enough_for(self, least: u64, others: [Self; 2]) -> Result<(), PolicyError> {
        self.check(Number::from(least).is_at_most(self.value), "below", Limit::Needed(least, others))
    }

    /// `year` is the length of one in the setting's unit.
    pub(super) fn at_most_a_year(self, year: u64) -> Result<(), PolicyError> {
        let year = year.into();
        self.check(self.value.is_at_most(year), "longer than a year:", Limit::Number(year))
    }

    pub(super) fn not_above(self, other: Self) -> Result<(), PolicyError> {
        self.check(self.value.is_at_most(other.value), "above", Limit::Setting(other))
    }

    pub(super) fn not_below(self, other: Self) -> Result<(), PolicyError> {
        self.check(other.value.is_at_most(self.value), "below", Limit::Setting(other))
    }
}

impl Number {
    /// False if one of them is not a number, so that it breaks every rule.
    fn is_at_most(self, other: Self) -> bool {
        match (self, other) {
            (Self::Whole(own), Self::Whole(other)) => own <= other,
            (Self::Real(own), Self::Real(other)) => f64::from_bits(own) <= f64::from_bits(other),
            // No rule compares a whole number with a real one.
            (Self::Whole(_), Self::Real(_)) | (Self::Real(_), Self::Whole(_)) => false,
        }
    }
}

macro_rules! from_whole {
    ($($whole:ty),*) => {$(
        impl From<$whole> for Number {
            fn from(value: $whole) -> Self {
                Self::Whole(value.into())
            }
        }
    )*};
}
from_whole!(u8, u32, u64);

impl From<usize> for Number {
    fn from(value: usize) -> Self {
        Self::Whole(u64::try_from(value).unwrap_or(u64::MAX))
    }
}

impl From<f64> for Number {
    fn from(value: f64) -> Self {
        Self::Real(value.to_bits())
    }
}

impl fmt::Display for Fault {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Self { setting: Setting { name, value }, relation, limit } = self;
        write!(formatter, "{name} is {value}, {relation} {limit}")
    }
}

impl fmt::Display for Limit {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Number(number) => number.fmt(formatter),
            Self::Range(least, most) => write!(formatter, "{least} and {most}"),
            Self::Setting(setting) => setting.fmt(formatter),
            Self::Needed(least, [one, other]) => write!(formatter, "{least}, which {one} and {other} need"),
        }
    }
}

impl fmt::Display for Setting {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{} {}", self.name, self.value)
    }
}

impl fmt::Display for Number {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Whole(value) => value.fmt(formatter),
            Self::Real(bits) => f64::from_bits(*bits).fmt(formatter),
        }
    }
}
