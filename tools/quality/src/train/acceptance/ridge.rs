//! Ridge regression, solved by conjugate gradients.

use std::iter::zip;

use sn17_score::{Layer, dot};

use crate::train::fit::Row;

const ITERATIONS: usize = 200;
/// The squared length of a residual that counts as 0.
const SOLVED: f32 = 1e-12;

/// The layer with the least weighted squared error, plus `penalty` times its squared weights.
pub(super) fn fit(rows: &[Row<'_>], penalty: f32) -> Layer {
    let width = rows.first().map_or(0, |row| row.features.len());
    let total: f32 = rows.iter().map(|row| row.weight).sum();
    let mean_label = rows.iter().map(|row| row.weight * row.label).sum::<f32>() / total;
    let mut centre = vec![0.0; width];
    rows.iter().for_each(|row| add(&mut centre, row.weight / total, row.features));
    let centred: Vec<Vec<f32>> = rows
        .iter()
        .map(|row| zip(row.features, &centre).map(|(value, mean)| value - mean).collect())
        .collect();

    let (mut weights, mut residual) = (vec![0.0; width], vec![0.0; width]);
    zip(rows, &centred)
        .for_each(|(row, values)| add(&mut residual, row.weight * (row.label - mean_label), values));
    let mut direction = residual.clone();
    for _ in 0..ITERATIONS {
        let before = dot(&residual, &residual);
        if before < SOLVED {
            break;
        }
        let mut product: Vec<f32> = direction.iter().map(|value| penalty * value).collect();
        zip(rows, &centred)
            .for_each(|(row, values)| add(&mut product, row.weight * dot(values, &direction), values));
        let step = before / dot(&direction, &product);
        add(&mut weights, step, &direction);
        add(&mut residual, -step, &product);
        let kept = dot(&residual, &residual) / before;
        zip(&mut direction, &residual).for_each(|(value, residual)| *value = residual + kept * *value);
    }
    Layer { bias: mean_label - dot(&centre, &weights), weights }
}

fn add(sums: &mut [f32], factor: f32, values: &[f32]) {
    zip(sums, values).for_each(|(sum, value)| *sum += factor * value);
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_plane_is_found_and_a_penalty_flattens_it() {
        let points = [[0.0, 0.0], [1.0, 0.0], [0.0, 1.0], [1.0, 1.0]];
        let rows =
            points.each_ref().map(|at| Row { features: at, label: 3.0 + 2.0 * at[0] - at[1], weight: 1.0 });
        assert!((fit(&rows, 0.0).of(&[2.0, 5.0]) - 2.0).abs() < 1e-4);
        assert!((fit(&rows, 1.0).weights[0] - 1.0).abs() < 1e-4);
    }
}
