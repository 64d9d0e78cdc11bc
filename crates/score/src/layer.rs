//! A trained linear layer with one output.

use serde::{Deserialize, Serialize};

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Layer {
    pub bias: f32,
    pub weights: Vec<f32>,
}

impl Layer {
    pub fn of(&self, features: &[f32]) -> f32 {
        self.bias + self.weights.iter().zip(features).map(|(weight, figure)| weight * figure).sum::<f32>()
    }

    /// The output after a sigmoid, 0 to 1.
    pub fn likelihood(&self, features: &[f32]) -> f32 {
        1.0 / (1.0 + (-self.of(features)).exp())
    }
}

/// The dot product, in eight sums that the compiler can vectorise.
pub fn dot(one: &[f32], other: &[f32]) -> f32 {
    let ((one, rest), (other, other_rest)) = (one.as_chunks::<8>(), other.as_chunks::<8>());
    let mut sums = [0.0; 8];
    for (one, other) in one.iter().zip(other) {
        sums = std::array::from_fn(|lane| sums[lane] + one[lane] * other[lane]);
    }
    sums.into_iter().chain(rest.iter().zip(other_rest).map(|(one, other)| one * other)).sum()
}

/// The mean of some rows; empty if there is none.
pub fn mean<'a>(rows: impl IntoIterator<Item = &'a [f32]>) -> Vec<f32> {
    let (mut sums, mut count) = (Vec::new(), 0.0_f32);
    for row in rows {
        sums.resize(row.len(), 0.0);
        sums.iter_mut().zip(row).for_each(|(sum, figure)| *sum += figure);
        count += 1.0;
    }
    sums.into_iter().map(|sum| sum / count).collect()
}
