//! Figures that say how well two lists are told apart.

/// How often a value of the first list is higher than one of the second: 1 if always, 0.5 if it says nothing.
pub(crate) fn separation(high: &[f64], low: &[f64]) -> f64 {
    let points = high.iter().flat_map(|high| {
        low.iter().map(
            move |low| if high > low { 1.0 } else { f64::from(u8::from(high.total_cmp(low).is_eq())) / 2.0 },
        )
    });
    points.sum::<f64>() / count(high.len() * low.len())
}

pub(crate) fn median(mut list: Vec<f64>) -> f64 {
    list.sort_by(f64::total_cmp);
    list.get(list.len() / 2).copied().unwrap_or(f64::NAN)
}

#[expect(clippy::cast_precision_loss, reason = "lists have thousands of values")]
pub(crate) fn count(length: usize) -> f64 {
    length as f64
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn order_is_what_counts() {
        assert!((separation(&[3.0, 4.0], &[1.0, 3.0]) - 0.875).abs() < 1e-12);
        assert!((median(vec![5.0, 1.0, 2.0]) - 2.0).abs() < 1e-12);
    }
}
