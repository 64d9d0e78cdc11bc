//! Fits a perceptron with one hidden layer, so that damaged copies get high logits, and higher ones than their originals.

use std::iter::zip;

use fastrand::Rng;
use sn17_score::damage::Detector;
use sn17_score::{Layer, dot, mean};

const HIDDEN_UNITS: usize = 32;
/// Steps of Adam (Kingma and Ba 2015), each over all rows and shorter than the one before.
const STEPS: u16 = 400;
const FIRST_STEP: f32 = 0.02;
/// The share of the mean gradient, and of the mean squared gradient, that a step keeps.
const MEMORY: [f32; 2] = [0.9, 0.99];
/// Keeps the weights small, and with them the logits of objects that are unlike any training object.
const PENALTY: f32 = 4e-3;
/// A copy's logit should be this much above its original's.
const MARGIN: f32 = 2.0;

pub(super) struct Row<'a> {
    pub(super) features: &'a [f32],
    /// For a damaged copy, the index of its original's row.
    pub(super) original: Option<usize>,
    pub(super) weight: f32,
}

pub(super) fn fit(rows: &[Row<'_>]) -> Detector {
    let scaling = Scaling::of(rows);
    let inputs: Vec<Vec<f32>> = rows.iter().map(|row| scaling.applied(row.features)).collect();
    let input_columns = columns(&inputs);
    let mut random = Rng::with_seed(1);
    let mut hidden: Vec<Unit> =
        (0..HIDDEN_UNITS).map(|_| Unit::random(input_columns.len(), &mut random)).collect();
    let mut output = Unit::random(HIDDEN_UNITS, &mut random);
    for step in 1..=STEPS {
        let activations: Vec<Vec<f32>> =
            hidden.iter().map(|unit| inputs.iter().map(|input| unit.of(input).max(0.0)).collect()).collect();
        let logits: Vec<f32> = columns(&activations).iter().map(|of_row| output.of(of_row)).collect();
        let errors = errors(rows, &logits);
        for (unit, (activations, weight)) in zip(&mut hidden, zip(&activations, &output.layer.weights)) {
            let own = zip(&errors, activations)
                .map(|(error, active)| if *active > 0.0 { error * weight } else { 0.0 });
            unit.learn(&input_columns, &own.collect::<Vec<_>>(), step);
        }
        output.learn(&activations, &errors, step);
    }
    Detector {
        hidden: hidden.iter().map(|unit| scaling.folded_into(&unit.layer)).collect(),
        output: output.layer,
    }
}

/// The derivatives of the loss by the rows' logits. The loss is the weighted cross-entropy, plus the mean softened amount by which a copy
/// misses the [`MARGIN`].
fn errors(rows: &[Row<'_>], logits: &[f32]) -> Vec<f32> {
    let sigmoid = |logit: f32| 1.0 / (1.0 + (-logit).exp());
    let weights: f32 = rows.iter().map(|row| row.weight).sum();
    let copies: f32 = rows.iter().map(|row| f32::from(row.original.is_some())).sum();
    let mut errors = vec![0.0; rows.len()];
    for (at, row) in rows.iter().enumerate() {
        errors[at] += row.weight / weights * (sigmoid(logits[at]) - f32::from(row.original.is_some()));
        if let Some(original) = row.original {
            let pull = sigmoid(MARGIN - logits[at] + logits[original]) / copies;
            errors[at] -= pull;
            errors[original] += pull;
        }
    }
    errors
}

fn columns(rows: &[Vec<f32>]) -> Vec<Vec<f32>> {
    (0..rows[0].len()).map(|column| rows.iter().map(|row| row[column]).collect()).collect()
}

/// Gives each feature the mean 0 and the standard deviation 1.
struct Scaling {
    centre: Vec<f32>,
    deviation: Vec<f32>,
}

impl Scaling {
    fn of(rows: &[Row<'_>]) -> Self {
        let centre = mean(rows.iter().map(|row| row.features));
        let squares =
            |row: &Row<'_>| zip(row.features, &centre).map(|(value, mean)| (value - mean).powi(2)).collect();
        let squares: Vec<Vec<f32>> = rows.iter().map(squares).collect();
        let deviation =
            mean(squares.iter().map(Vec::as_slice)).iter().map(|square| square.sqrt() + 1e-3).collect();
        Self { centre, deviation }
    }

    fn applied(&self, features: &[f32]) -> Vec<f32> {
        zip(features, zip(&self.centre, &self.deviation))
            .map(|(value, (mean, deviation))| (value - mean) / deviation)
            .collect()
    }

    /// The layer that takes features as they come.
    fn folded_into(&self, layer: &Layer) -> Layer {
        let weights: Vec<f32> =
            zip(&layer.weights, &self.deviation).map(|(weight, deviation)| weight / deviation).collect();
        Layer { bias: layer.bias - dot(&self.centre, &weights), weights }
    }
}

/// A layer with one output, and Adam's two means for each weight and for the bias.
struct Unit {
    layer: Layer,
    means: Vec<[f32; 2]>,
}

impl Unit {
    fn random(inputs: usize, random: &mut Rng) -> Self {
        #[expect(clippy::cast_precision_loss, reason = "a unit has few inputs")]
        let range = (12.0 / inputs as f32).sqrt();
        let weights = (0..inputs).map(|_| range * (random.f32() - 0.5)).collect();
        Self { layer: Layer { bias: 0.0, weights }, means: vec![[0.0; 2]; inputs + 1] }
    }

    fn of(&self, input: &[f32]) -> f32 {
        self.layer.bias + dot(&self.layer.weights, input)
    }

    /// `columns` has each input's values in all rows, and `errors` the derivatives of the loss by this unit's outputs.
    fn learn(&mut self, columns: &[Vec<f32>], errors: &[f32], step: u16) {
        let Layer { bias, weights } = &mut self.layer;
        let mut gradients: Vec<f32> =
            zip(columns, &*weights).map(|(column, weight)| dot(column, errors) + PENALTY * weight).collect();
        gradients.push(errors.iter().sum());
        let length = FIRST_STEP * (1.0 - f32::from(step) / f32::from(STEPS + 1));
        for ((parameter, gradient), means) in
            weights.iter_mut().chain([bias]).zip(gradients).zip(&mut self.means)
        {
            let [mean, square] = [(0, gradient), (1, gradient * gradient)].map(|(at, value)| {
                means[at] = MEMORY[at] * means[at] + (1.0 - MEMORY[at]) * value;
                means[at] / (1.0 - MEMORY[at].powi(step.into()))
            });
            *parameter -= length * mean / (square.sqrt() + 1e-8);
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_detector_learns_that_damage_lies_on_both_sides_of_the_intact_objects() {
        let features = [[50.0, 1.0], [40.0, 1.0], [60.0, 1.0], [51.0, 2.0], [41.0, 2.0], [61.0, 2.0]];
        let row = |at: usize| Row {
            features: &features[at],
            original: (!at.is_multiple_of(3)).then_some(at / 3 * 3),
            weight: 1.0,
        };

        let detector = fit(&(0..features.len()).map(row).collect::<Vec<_>>());

        assert_eq!([39.0, 50.5, 62.0].map(|first| detector.logit(&[first, 1.5]) > 0.0), [true, false, true]);
    }
}
