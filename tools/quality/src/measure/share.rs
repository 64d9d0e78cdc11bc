//! Counts accepted results, and the reasons for the others.

use std::collections::BTreeMap;
use std::fmt;

use super::network::Judged;
use crate::statistics::count;

#[derive(Clone, Default)]
pub(crate) struct Share {
    accepted: usize,
    all: usize,
    /// How often each kind of reason was given.
    reasons: BTreeMap<String, usize>,
}

impl Share {
    /// Counts a result, and logs it under this name.
    pub(super) fn add(&mut self, name: &str, judged: &Judged) {
        eprintln!("{name}: {judged}");
        self.count(judged.fault.is_none());
        if let Some(fault) = &judged.fault {
            *self.reasons.entry(fault.split(':').next().unwrap_or(fault).to_owned()).or_default() += 1;
        }
    }

    pub(crate) fn count(&mut self, is_accepted: bool) {
        self.all += 1;
        self.accepted += usize::from(is_accepted);
    }

    /// Prints a row of a table, if there is anything to say.
    pub(super) fn row(&self, what: &str) {
        if self.all > 0 {
            println!("| {what} | {self} | {} |", self.reasons());
        }
    }

    pub(super) fn reasons(&self) -> String {
        let each: Vec<String> =
            self.reasons.iter().map(|(reason, count)| format!("{reason} {count}")).collect();
        each.join(", ")
    }
}

impl fmt::Display for Share {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        if self.all == 0 {
            return Ok(());
        }
        write!(
            formatter,
            "{} of {} ({:.0} %)",
            self.accepted,
            self.all,
            100.0 * count(self.accepted) / count(self.all)
        )
    }
}
