//! Fits one linear layer and a sigmoid to values between 0 and 1.

use std::iter::zip;

use fastrand::Rng;
use sn17_score::{Layer, dot, mean};

/// Rounds of stochastic gradient descent, each with a smaller step, and the rows that are drawn in each.
const ROUNDS: u16 = 400;
const ROWS_PER_ROUND: usize = 1000;

pub(crate) struct Row<'a> {
    pub(crate) features: &'a [f32],
    /// The value that it should get, 0 to 1.
    pub(crate) label: f32,
    /// How much it counts, about 1.
    pub(crate) weight: f32,
}

/// The layer that comes closest to the labels of these rows. `penalty` keeps its weights small, since there are more of them than
/// examples of each kind.
pub(crate) fn fit<'a>(rows: impl IntoIterator<Item = Row<'a>>, penalty: f32) -> Layer {
    let rows: Vec<Row<'_>> = rows.into_iter().collect();
    let centre = mean(rows.iter().map(|row| row.features));
    let mut normal: Vec<Vec<f32>> = rows
        .iter()
        .map(|row| zip(row.features, &centre).map(|(value, mean)| value - mean).collect())
        .collect();
    let squares: Vec<Vec<f32>> =
        normal.iter().map(|row| row.iter().map(|value| value * value).collect()).collect();
    let deviation: Vec<f32> =
        mean(squares.iter().map(Vec::as_slice)).iter().map(|square| square.sqrt().max(1e-4)).collect();
    for row in &mut normal {
        zip(row, &deviation).for_each(|(value, deviation)| *value /= deviation);
    }
    let (mut weights, mut bias, mut random) = (vec![0.0; centre.len()], 0.0, Rng::with_seed(1));
    let first_step = 1.0 / centre.iter().fold(100.0, |width, _| width + 1.0);
    for left in (1..=ROUNDS).rev() {
        let step = first_step * (f32::from(left) / f32::from(ROUNDS)).powi(2);
        for at in (0..ROWS_PER_ROUND).filter_map(|_| random.choice(0..rows.len())) {
            let error =
                (1.0 / (1.0 + (-dot(&normal[at], &weights) - bias).exp()) - rows[at].label) * rows[at].weight;
            zip(&mut weights, &normal[at])
                .for_each(|(weight, value)| *weight -= step * (error * value + penalty * *weight));
            bias -= 10.0 * step * error;
        }
    }
    // The layer takes rows as they come.
    let weights: Vec<f32> = zip(&weights, &deviation).map(|(weight, deviation)| weight / deviation).collect();
    Layer { bias: bias - dot(&centre, &weights), weights }
}

/// The same for rows that all count alike.
pub(crate) fn fit_labelled(rows: &[(Vec<f32>, f32)], penalty: f32) -> Layer {
    fit(rows.iter().map(|(features, label)| Row { features, label: *label, weight: 1.0 }), penalty)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_layer_finds_the_column_that_matters() {
        let rows: Vec<_> = (0..200_u16)
            .map(|at| (vec![f32::from(at % 7), f32::from(at % 2), 3.0], f32::from(at % 2)))
            .collect();
        let layer = fit_labelled(&rows, 2e-2);
        assert!(
            layer.likelihood(&[3.0, 1.0, 3.0]) > 0.9 && layer.likelihood(&[3.0, 0.0, 3.0]) < 0.1,
            "{layer:?}"
        );
    }
}
