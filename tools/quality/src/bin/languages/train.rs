//! Fits the layer that tells unknown texts, by ridge regression.

use std::path::Path;

use sn17_score::language::Unknown;
use sn17_score::{PromptRef, Scorer, ScorerOptions};

use crate::{Result, dot, rows};

/// Texts in languages that the set reads well, after `known`, and in such that it hardly reads, after `unknown`.
const TEXTS: &str = include_str!("texts.txt");
const LAYER: &str =
    concat!(env!("CARGO_MANIFEST_DIR"), "/../../crates/models/src/open/trained/unknown-texts.json");
const PENALTY: f64 = 0.3;

pub(crate) fn run(models: &Path) -> Result<()> {
    let mut scorer = Scorer::load(models, &ScorerOptions::default())?;
    let (mut vectors, mut labels) = (Vec::new(), Vec::new());
    for (kind, texts) in rows(TEXTS) {
        for text in texts {
            vectors.push(scorer.embedding(PromptRef::Text(text))?);
            labels.push(if kind.starts_with("unknown") { 1.0 } else { -1.0 });
        }
    }
    // There is one equation for each text. The 1 stands for the bias.
    let row = |(place, vector): (usize, &Vec<f32>)| {
        let mut row: Vec<f64> = vectors.iter().map(|other| dot(vector, other) + 1.0).collect();
        row[place] += PENALTY;
        row
    };
    let inverse = inverted(vectors.iter().enumerate().map(row).collect());
    let shares: Vec<f64> = inverse
        .iter()
        .map(|row| row.iter().zip(&labels).map(|(figure, label)| figure * label).sum())
        .collect();

    for (kind, label) in [("known", -1.0), ("unknown", 1.0)] {
        let places: Vec<usize> = (0..labels.len()).filter(|&place| labels[place] * label > 0.0).collect();
        // What a layer that was fitted to all other texts gives for this one.
        let is_right = |&&place: &&usize| (label - shares[place] / inverse[place][place]) * label > 0.0;
        println!(
            "{kind}: {} of {} are told when left out",
            places.iter().filter(is_right).count(),
            places.len()
        );
    }
    let weight =
        |at: usize| vectors.iter().zip(&shares).map(|(vector, share)| f64::from(vector[at]) * share).sum();
    let layer = Unknown {
        bias: rounded(shares.iter().sum()),
        weights: (0..vectors[0].len()).map(weight).map(rounded).collect(),
    };
    Ok(std::fs::write(LAYER, serde_json::to_string(&layer)? + "\n")?)
}

#[expect(clippy::cast_possible_truncation, reason = "the layer has single precision")]
fn rounded(figure: f64) -> f32 {
    ((figure * 1e4).round() / 1e4) as f32
}

/// Gauss-Jordan elimination in place. A positive definite matrix needs no exchange of rows.
fn inverted(mut matrix: Vec<Vec<f64>>) -> Vec<Vec<f64>> {
    for place in 0..matrix.len() {
        let mut pivot_row = std::mem::take(&mut matrix[place]);
        let pivot = std::mem::replace(&mut pivot_row[place], 1.0);
        pivot_row.iter_mut().for_each(|figure| *figure /= pivot);
        for row in matrix.iter_mut().filter(|row| !row.is_empty()) {
            let factor = std::mem::take(&mut row[place]);
            row.iter_mut().zip(&pivot_row).for_each(|(figure, above)| *figure -= factor * above);
        }
        matrix[place] = pivot_row;
    }
    matrix
}
