//! Reads the variables that single functions have in common with `sn17 serve`.

use std::str::FromStr;

use sn17_aws::settings::{SettingsError, cleaned};

/// Reads variables one by one, each [`cleaned`], and collects all faults.
pub(crate) struct Variables<F> {
    lookup: F,
    faults: Vec<String>,
}

impl<F: Fn(&str) -> Option<String>> Variables<F> {
    pub(crate) const fn new(lookup: F) -> Self {
        Self { lookup, faults: Vec::new() }
    }

    pub(crate) fn text(&self, name: &str) -> Option<String> {
        (self.lookup)(name).and_then(cleaned)
    }

    /// Off unless it is set.
    pub(crate) fn switch(&mut self, name: &str) -> bool {
        match self.text(name).unwrap_or_default().to_ascii_lowercase().as_str() {
            "1" | "on" | "t" | "true" | "y" | "yes" => true,
            "" | "0" | "off" | "f" | "false" | "n" | "no" => false,
            _ => {
                self.refuse(format!("{name} is neither `true` nor `false`"));
                false
            }
        }
    }

    pub(crate) fn number(&mut self, name: &str) -> Option<u64> {
        self.text(name)?.parse().map_err(|_| self.refuse(format!("{name} is not a whole number"))).ok()
    }

    pub(crate) fn parsed<T: FromStr<Err = String>>(&mut self, name: &str) -> Option<T> {
        T::from_str(&self.text(name)?)
            .map_err(|error| self.refuse(format!("{name} is invalid: {error}")))
            .ok()
    }

    /// Notes a fault, which must name its variable.
    pub(crate) fn refuse(&mut self, fault: String) {
        self.faults.push(fault);
    }

    /// Returns what was read, unless a variable had a fault.
    pub(crate) fn checked<T>(self, read: T) -> Result<T, SettingsError> {
        if self.faults.is_empty() { Ok(read) } else { Err(SettingsError(self.faults)) }
    }
}
