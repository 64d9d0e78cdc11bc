//! Tells the patches of a picture's subject from those of its background.

#![expect(clippy::cast_precision_loss, reason = "a picture has a few hundred patches")]

use super::rules::PictureRules;
use crate::layer::{dot, mean};

/// Outputs of the quality's graph: a unit vector for each patch, and what the layers for whole views look at.
pub const PATCHES: &str = "patches";
pub const FEATURES: &str = "features";

/// What `DINOv2` sees in one picture.
#[derive(Clone, Debug)]
pub struct Patches {
    whole: Vec<f32>,
    /// Row by row, in a square.
    vectors: Vec<f32>,
}

impl Patches {
    /// Splits the graph's embeddings and [`PATCHES`] of so many pictures.
    pub fn of_each(count: usize, embeddings: &[f32], patches: &[f32]) -> Vec<Self> {
        let [embeddings, patches] =
            [embeddings, patches].map(|all| all.chunks_exact((all.len() / count).max(1)));
        embeddings
            .zip(patches)
            .map(|(whole, vectors)| Self { whole: whole.to_vec(), vectors: vectors.to_vec() })
            .collect()
    }

    /// Patches along a side.
    pub fn side(&self) -> usize {
        self.all().len().isqrt()
    }

    /// The patch in which a pixel lies, both counted row by row.
    pub fn at_pixel(&self, pixel: usize, [width, height]: [usize; 2]) -> usize {
        let side = self.side();
        pixel / width * side / height * side + pixel % width * side / width
    }

    /// For each patch: its vector; its likeness to the whole picture, the border, the middle and all patches; and how far out it is.
    pub fn features(&self) -> Vec<Vec<f32>> {
        let side = self.side();
        let offsets = |at: usize| {
            [at % side, at / side].map(|place| (2.0 * place as f32 / (side - 1) as f32 - 1.0).powi(2))
        };
        let far_out = |at: usize| offsets(at).iter().sum::<f32>();
        let border = self.mean_of(|at| offsets(at).iter().any(|&offset| offset > 0.99));
        let others = [&self.whole, &border, &self.mean_of(|at| far_out(at) < 0.25), &self.mean_of(|_| true)];
        let of_patch = |(at, patch): (usize, &[f32])| {
            [patch, &others.map(|other| dot(patch, other)), &[far_out(at)]].concat()
        };
        self.all().enumerate().map(of_patch).collect()
    }

    /// The patches of each thing that may be the subject, the likeliest first.
    pub(super) fn subjects(&self, rules: &PictureRules) -> Vec<Vec<usize>> {
        let likelihoods: Vec<f32> =
            self.features().iter().map(|patch| rules.layers.patch.likelihood(patch)).collect();
        main_groups(&likelihoods, rules.patch_min, rules.group_min)
    }

    pub(super) fn mean_at(&self, chosen: &[usize]) -> Vec<f32> {
        self.mean_of(|at| chosen.contains(&at))
    }

    pub fn mean_of(&self, is_chosen: impl Fn(usize) -> bool) -> Vec<f32> {
        mean(self.all().enumerate().filter(|(at, _)| is_chosen(*at)).map(|(_, patch)| patch))
    }

    fn all(&self) -> std::slice::ChunksExact<'_, f32> {
        self.vectors.chunks_exact(self.whole.len())
    }
}

/// The largest groups of likely patches that touch each other.
fn main_groups(likelihoods: &[f32], patch_min: f32, group_min: f32) -> Vec<Vec<usize>> {
    let (side, highest) = (likelihoods.len().isqrt(), likelihoods.iter().copied().fold(0.0, f32::max));
    let mut left: Vec<usize> =
        (0..likelihoods.len()).filter(|&at| likelihoods[at] >= patch_min * highest).collect();
    let mut groups: Vec<(f32, Vec<usize>)> = Vec::new();
    while let Some(first) = left.pop() {
        let (mut group, mut done) = (vec![first], 0);
        while let Some(&at) = group.get(done) {
            group.extend(left.extract_if(.., |other| {
                (at / side).abs_diff(*other / side) <= 1 && (at % side).abs_diff(*other % side) <= 1
            }));
            done += 1;
        }
        groups.push((group.iter().map(|&at| likelihoods[at].powi(2)).sum(), group));
    }
    groups.sort_by(|one, other| other.0.total_cmp(&one.0));
    let least = groups.first().map_or(0.0, |(largest, _)| group_min * largest);
    groups.into_iter().filter(|(size, _)| *size >= least).map(|(_, group)| group).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_speck_beside_the_subject_is_left_out_and_a_second_thing_is_not() {
        let kept = |faint, apart| main_groups(&[1.0, 0.0, apart, faint, 0.0, 0.0, 0.0, 0.0, 0.0], 0.25, 0.25);
        assert_eq!(kept(0.25, 0.0), [[3, 0]]);
        assert_eq!(kept(0.24, 0.5), [[0], [2]]);
        assert_eq!(kept(0.0, 0.49), [[0]]);
        assert_eq!(
            main_groups(&[0.0; 4], 0.25, 0.25)[0].len(),
            4,
            "without a subject, the whole picture counts"
        );
    }
}
