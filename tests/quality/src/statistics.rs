//! Figures that say how well one list follows another.

pub(crate) fn rank_correlation(one: &[f64], other: &[f64]) -> f64 {
    let [one, other] = [ranks(one), ranks(other)];
    let mean = |list: &[f64]| list.iter().sum::<f64>() / count(list.len());
    let (mean_one, mean_other) = (mean(&one), mean(&other));
    let product = |a: &[f64], b: &[f64], mean_a: f64, mean_b: f64| -> f64 {
        a.iter().zip(b).map(|(a, b)| (a - mean_a) * (b - mean_b)).sum()
    };
    let together = product(&one, &other, mean_one, mean_other);
    together
        / (product(&one, &one, mean_one, mean_one) * product(&other, &other, mean_other, mean_other)).sqrt()
}

/// Equal values share the mean of their ranks.
fn ranks(list: &[f64]) -> Vec<f64> {
    let rank = |value: &f64| {
        let below = list.iter().filter(|other| *other < value).count();
        let equal = list.iter().filter(|other| other.total_cmp(value).is_eq()).count();
        count(below) + (count(equal) - 1.0) / 2.0
    };
    list.iter().map(rank).collect()
}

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
        assert!((rank_correlation(&[1.0, 2.0, 9.0], &[10.0, 11.0, 12.0]) - 1.0).abs() < 1e-12);
        assert!((rank_correlation(&[1.0, 2.0, 9.0], &[3.0, 2.0, 1.0]) + 1.0).abs() < 1e-12);
        assert!((separation(&[3.0, 4.0], &[1.0, 3.0]) - 0.875).abs() < 1e-12);
        assert!((median(vec![5.0, 1.0, 2.0]) - 2.0).abs() < 1e-12);
    }
}
