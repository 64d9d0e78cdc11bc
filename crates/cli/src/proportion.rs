//! A share of trials, with its error.

use std::fmt;

use serde::{Deserialize, Serialize};

/// So many of so many.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Proportion {
    pub(crate) count: u32,
    pub(crate) of: u32,
}

impl Proportion {
    pub(crate) fn note(&mut self, counts: bool) {
        self.count += u32::from(counts);
        self.of += 1;
    }

    /// From 0 to 1; none without trials.
    pub(crate) fn value(self) -> Option<f64> {
        (self.of > 0).then(|| f64::from(self.count) / f64::from(self.of))
    }

    /// The standard error, with two more trials of each outcome (Agresti and Coull), so that five of five is no certainty.
    pub(crate) fn error(self) -> f64 {
        let trials = f64::from(self.of) + 4.0;
        let share = (f64::from(self.count) + 2.0) / trials;
        (share * (1.0 - share) / trials).sqrt()
    }
}

impl fmt::Display for Proportion {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let Some(value) = self.value() else { return formatter.write_str("-") };
        write!(
            formatter,
            "{:.0} % ± {:.0} ({} of {})",
            100.0 * value,
            100.0 * self.error(),
            self.count,
            self.of
        )
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn few_trials_have_a_large_error_even_if_all_agree() {
        let shown = [(50, 100), (5, 5), (0, 0)].map(|(count, of)| Proportion { count, of }.to_string());
        assert_eq!(shown, ["50 % ± 5 (50 of 100)", "100 % ± 14 (5 of 5)", "-"]);
    }
}
