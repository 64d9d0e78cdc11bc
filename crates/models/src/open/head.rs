//! The linear layer that makes a quality of what `DINOv2` sees.
//!
//! It was trained on splats with known damage, and its labels were computed from the amount of the damage: nobody has rated
//! anything. So it is a filter for broken objects and no judge of taste.
//!
//! The first edition's layer knows low-poly objects and few generated ones, and marks detail down. The second one's, and its two
//! layers for tricks, were trained on 3,418 views of 287 objects, with tricks as kinds of damage: low-poly models, generated
//! ones, 48 pieces of furniture and 90 photographs made into solids. docs/models.md names their sources.

use serde::Deserialize;

use super::Edition;

#[derive(Clone, Debug, Deserialize)]
pub(super) struct Head {
    pub(super) bias: f32,
    pub(super) weights: Vec<f32>,
}

impl Head {
    /// An edition's, which comes with the program.
    pub(super) fn trained(edition: Edition) -> Self {
        let json = match edition {
            Edition::One => include_str!("quality-head.json"),
            Edition::Two => include_str!("quality-head-2.json"),
        };
        serde_json::from_str(json).expect("the file is a part of the program, and a test reads it")
    }

    /// Those that tell pictures of a thing, and piles, if the edition has rules against tricks.
    pub(super) fn of_tricks(edition: Edition) -> Option<[Self; 2]> {
        let json = match edition {
            Edition::One => return None,
            Edition::Two => include_str!("trick-heads-2.json"),
        };
        Some(serde_json::from_str(json).expect("the file is a part of the program, and a test reads it"))
    }
}
