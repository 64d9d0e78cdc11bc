//! Means with their standard errors, and quantiles.

/// A difference counts only beyond this many standard errors. The tournament makes some thirty comparisons.
const NOISE_ERRORS: f64 = 3.0;

/// A measured value with its standard error.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Estimate {
    pub(crate) value: f64,
    pub(crate) error: f64,
}

impl Estimate {
    pub(crate) const fn exact(value: f64) -> Self {
        Self { value, error: 0.0 }
    }

    /// The mean of at least two independent samples.
    pub(crate) fn of_mean(samples: &[f64]) -> Self {
        let (value, count) = (mean(samples.iter().copied()), number(samples.len()));
        let squares: f64 = samples.iter().map(|sample| (sample - value).powi(2)).sum();
        Self { value, error: (squares / (count - 1.0) / count).sqrt() }
    }

    pub(crate) fn divided_by(self, other: Self) -> Self {
        let value = self.value / other.value;
        Self { value, error: self.error.hypot(value * other.error) / other.value }
    }

    /// Whether this is larger beyond the noise. A value that is not a number counts as larger, so it fails a limit.
    pub(crate) fn exceeds(self, other: Self) -> bool {
        let margin = NOISE_ERRORS * self.error.hypot(other.error) - (self.value - other.value);
        margin.is_nan() || margin < 0.0
    }
}

pub(crate) fn number(count: usize) -> f64 {
    f64::from(u32::try_from(count).unwrap_or(u32::MAX))
}

/// Not a number without values.
pub(crate) fn mean(values: impl IntoIterator<Item = f64>) -> f64 {
    let (sum, count) = values.into_iter().fold((0.0, 0.0), |(sum, count), value| (sum + value, count + 1.0));
    sum / count
}

/// The value that `percent` of the values do not exceed. Not a number without values.
pub(crate) fn percentile(values: impl IntoIterator<Item = f64>, percent: usize) -> f64 {
    let mut values: Vec<f64> = values.into_iter().collect();
    values.sort_by(f64::total_cmp);
    let rank = (values.len() * percent).div_ceil(100);
    values.get(rank.saturating_sub(1)).copied().unwrap_or(f64::NAN)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_difference_counts_beyond_three_standard_errors() {
        let measured = Estimate::of_mean(&[1.0, 3.0]);
        assert_eq!(measured, Estimate { value: 2.0, error: 1.0 });
        assert!(measured.exceeds(Estimate::exact(-1.1)) && !measured.exceeds(Estimate::exact(-0.9)));
        assert!(Estimate::of_mean(&[]).exceeds(Estimate::exact(1.0)), "nothing was measured");
    }

    #[test]
    fn a_ratio_has_the_errors_of_both_parts() {
        let ratio = Estimate { value: 2.0, error: 0.6 }.divided_by(Estimate { value: 1.0, error: 0.4 });
        assert!((ratio.value - 2.0).abs() < 1e-12 && (ratio.error - 1.0).abs() < 1e-12, "{ratio:?}");
    }

    #[test]
    fn percentiles_include_both_ends() {
        let found = [0, 50, 100].map(|percent| percentile([3.0, 1.0, 2.0], percent).to_string());
        assert_eq!(found, ["1", "2", "3"]);
    }
}
