//! Fits one linear layer and a sigmoid to values between 0 and 1.

use std::iter::zip;

/// Steps of the descent; afterwards the error hardly changes.
const STEPS: usize = 800;
/// The size of a step, and how much of the last one each step keeps.
const PACE: f32 = 0.02;
const MOMENTUM: f32 = 0.95;
/// Keeps weights small, since there are more of them than pictures of each kind.
const PENALTY: f32 = 2e-2;

pub(crate) struct Row<'a> {
    pub(crate) features: &'a [f32],
    /// The value that it should get, 0 to 1.
    pub(crate) label: f32,
    /// How much it counts.
    pub(crate) weight: f32,
}

#[derive(Clone, Debug, serde::Serialize)]
pub(crate) struct Head {
    pub(crate) bias: f32,
    pub(crate) weights: Vec<f32>,
}

impl Head {
    /// The layer that comes closest to the labels of these rows.
    pub(crate) fn fit(rows: &[Row<'_>]) -> Self {
        let width = rows.first().map_or(0, |row| row.features.len());
        let (mean, deviation) = scale(rows, width);
        let normal: Vec<Vec<f32>> = rows
            .iter()
            .map(|row| (0..width).map(|at| (row.features[at] - mean[at]) / deviation[at]).collect())
            .collect();
        let (mut weights, mut bias) = (vec![0.0; width], 0.0);
        let (mut pace, mut bias_pace) = (vec![0.0; width], 0.0);
        let share = 1.0 / rows.iter().map(|row| row.weight).sum::<f32>();
        for _ in 0..STEPS {
            let mut slope = weights.iter().map(|weight| PENALTY * weight).collect::<Vec<f32>>();
            let mut bias_slope = 0.0;
            for (row, Row { label, weight, .. }) in zip(&normal, rows) {
                let error = (sigmoid(dot(row, &weights) + bias) - label) * weight * share;
                bias_slope += error;
                zip(&mut slope, row).for_each(|(slope, value)| *slope += error * value);
            }
            for ((weight, pace), slope) in zip(zip(&mut weights, &mut pace), slope) {
                *pace = MOMENTUM * *pace - PACE * slope;
                *weight += *pace;
            }
            bias_pace = MOMENTUM * bias_pace - PACE * bias_slope;
            bias += bias_pace;
        }
        // The layer takes rows as they come.
        let weights: Vec<f32> =
            zip(&weights, &deviation).map(|(weight, deviation)| weight / deviation).collect();
        Self { bias: bias - dot(&mean, &weights), weights }
    }

    /// The value for a row, 0 to 1.
    pub(crate) fn rate(&self, row: &[f32]) -> f32 {
        sigmoid(dot(row, &self.weights) + self.bias)
    }
}

/// Mean and standard deviation of each column.
fn scale(rows: &[Row<'_>], width: usize) -> (Vec<f32>, Vec<f32>) {
    #[expect(clippy::cast_precision_loss, reason = "there are thousands of pictures")]
    let count = rows.len().max(1) as f32;
    let column = |at: usize| rows.iter().map(move |row| row.features[at]);
    let mean: Vec<f32> = (0..width).map(|at| column(at).sum::<f32>() / count).collect();
    let deviation = (0..width).map(|at| {
        let squares = column(at).map(|value| (value - mean[at]) * (value - mean[at]));
        (squares.sum::<f32>() / count).sqrt().max(1e-4)
    });
    let deviation = deviation.collect();
    (mean, deviation)
}

fn dot(one: &[f32], other: &[f32]) -> f32 {
    zip(one, other).map(|(one, other)| one * other).sum()
}

fn sigmoid(logit: f32) -> f32 {
    1.0 / (1.0 + (-logit).exp())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_layer_finds_the_column_that_matters() {
        let rows: Vec<Vec<f32>> =
            (0..200_u16).map(|at| vec![f32::from(at % 7), f32::from(at % 2), 3.0]).collect();
        let rows: Vec<Row<'_>> =
            rows.iter().map(|features| Row { features, label: features[1], weight: 1.0 }).collect();
        let head = Head::fit(&rows);
        assert!(head.rate(&[3.0, 1.0, 3.0]) > 0.9 && head.rate(&[3.0, 0.0, 3.0]) < 0.1, "{head:?}");
    }
}
