//! People's ratings of miners: a Bradley-Terry model on the scale of the judge's ratings.
//!
//! The prior of each miner is that of a new one in Glicko, so one that has never lost has a finite rating too. Newton's method finds
//! the most likely strengths, and the curvature there gives their covariance (Laplace's approximation).

use std::f64::consts::LN_10;

use sn17_core::Hotkey;
use sn17_core::glicko::GlickoRules;

use crate::model::votes::closeness::Estimate;
use crate::model::votes::tally::{GAME, Tally};

/// A lead of 400 points means odds of ten to one.
const POINTS_PER_LOGIT: f64 = 400.0 / LN_10;
/// A fit usually ends after fewer than ten.
const STEPS_MAX: usize = 50;
/// In logits. Where one side has nearly always won, a longer step can overshoot.
const STEP_LENGTH_MAX: f64 = 1.0;
const STEP_LENGTH_MIN: f64 = 1e-6;

type Matrix = Vec<Vec<f64>>;

/// How much people like the objects that each miner has delivered.
#[derive(Clone, Debug)]
pub struct Ratings {
    /// Sorted.
    miners: Vec<Hotkey>,
    /// In logits; their mean is 0.
    strengths: Vec<f64>,
    covariance: Matrix,
    prior_variance: f64,
    mean_rating: f64,
}

impl Ratings {
    /// The ratings that explain a tally best.
    pub fn fit(tally: &Tally, rules: &GlickoRules) -> Self {
        let miners = Vec::from_iter(tally.miners());
        let prior_deviation = rules.initial.deviation / POINTS_PER_LOGIT;
        let mut ratings = Self {
            strengths: vec![0.0; miners.len()],
            miners,
            covariance: Vec::new(),
            prior_variance: prior_deviation * prior_deviation,
            mean_rating: rules.initial.rating,
        };
        for _ in 0..STEPS_MAX {
            if ratings.newton_step(tally) < STEP_LENGTH_MIN {
                break;
            }
        }
        ratings
    }

    /// None if nobody has compared this miner.
    pub fn of(&self, hotkey: &Hotkey) -> Option<Estimate> {
        let index = self.index_of(hotkey)?;
        // No choice says where the mean of all lies, so that part of the prior never shrinks. It is no doubt about this miner.
        let variance = self.covariance[index][index] - self.prior_variance / self.miners.len() as f64;
        Some(Estimate {
            rating: self.mean_rating + POINTS_PER_LOGIT * self.strengths[index],
            deviation: POINTS_PER_LOGIT * libm::sqrt(variance.max(0.0)),
        })
    }

    /// Whether two ratings differ by more than `certainty` standard deviations of their difference. False if one is missing.
    pub fn tells_apart(&self, one: &Hotkey, other: &Hotkey, certainty: f64) -> bool {
        let Some(one) = self.index_of(one) else { return false };
        let Some(other) = self.index_of(other) else { return false };
        let covariance = &self.covariance;
        let variance = covariance[one][one] + covariance[other][other] - 2.0 * covariance[one][other];
        (self.strengths[one] - self.strengths[other]).abs() > certainty * libm::sqrt(variance)
    }

    /// The probability that people prefer an object of `one` to one of `other`. A miner without a rating counts as average.
    pub fn chance(&self, one: &Hotkey, other: &Hotkey) -> f64 {
        let strength = |hotkey| self.index_of(hotkey).map_or(0.0, |index| self.strengths[index]);
        logistic(strength(one) - strength(other))
    }

    fn index_of(&self, hotkey: &Hotkey) -> Option<usize> {
        self.miners.binary_search(hotkey).ok()
    }

    /// Returns the length of the step.
    fn newton_step(&mut self, tally: &Tally) -> f64 {
        let mut gradient: Vec<f64> =
            self.strengths.iter().map(|strength| -strength / self.prior_variance).collect();
        let mut curvature = diagonal(self.miners.len(), 1.0 / self.prior_variance);
        for pair in &tally.pairs {
            let [Some(first), Some(second)] = pair.hotkeys().map(|hotkey| self.index_of(&hotkey)) else {
                continue;
            };
            let [won, lost] = pair.sides.map(|side| side.points as f64 / GAME as f64);
            let chance = logistic(self.strengths[first] - self.strengths[second]);

            let surprise = won - (won + lost) * chance;
            gradient[first] += surprise;
            gradient[second] -= surprise;

            let information = (won + lost) * chance * (1.0 - chance);
            curvature[first][first] += information;
            curvature[second][second] += information;
            curvature[first][second] -= information;
            curvature[second][first] -= information;
        }
        self.covariance = inverse(curvature);

        let step: Vec<f64> = self.covariance.iter().map(|row| dot(row, &gradient)).collect();
        let length = step.iter().map(|part| part.abs()).fold(0.0, f64::max);
        let damping = STEP_LENGTH_MAX / length.max(STEP_LENGTH_MAX);
        add_multiple(&mut self.strengths, &step, damping);
        length
    }
}

fn logistic(logit: f64) -> f64 {
    1.0 / (1.0 + libm::exp(-logit))
}

fn dot(one: &[f64], other: &[f64]) -> f64 {
    one.iter().zip(other).map(|(one, other)| one * other).sum()
}

fn add_multiple(sum: &mut [f64], addend: &[f64], factor: f64) {
    for (sum, addend) in sum.iter_mut().zip(addend) {
        *sum += factor * addend;
    }
}

fn diagonal(size: usize, value: f64) -> Matrix {
    let mut matrix = vec![vec![0.0; size]; size];
    for (index, row) in matrix.iter_mut().enumerate() {
        row[index] = value;
    }
    matrix
}

/// Gauss-Jordan elimination in place. The matrix is diagonally dominant, so no rows need to be swapped.
fn inverse(mut matrix: Matrix) -> Matrix {
    for column in 0..matrix.len() {
        let mut pivot_row = matrix[column].clone();
        let pivot = std::mem::replace(&mut pivot_row[column], 1.0);
        for value in &mut pivot_row {
            *value /= pivot;
        }
        for row in &mut matrix {
            let factor = std::mem::take(&mut row[column]);
            add_multiple(row, &pivot_row, -factor);
        }
        matrix[column] = pivot_row;
    }
    matrix
}
