//! The fourth edition: the third one's graphs, with limits that were chosen on generated objects.
//!
//! `fourth/inputs.json` names those objects. Their grades and near misses are model-labelled.

use sn17_core::scoring::Calibration;
use sn17_score::manifest::Calibrations;
use sn17_score::subject::{Generality, Subjects};
use sn17_score::tricks::Rules;
use sn17_score::{Flaw, Layer, Manifest};

use super::edition::Edition;
use super::{head, third};

/// The least alignment of the default policy needs a likeness of 0.35, and 0.31 under the third edition.
const PICTURES: Calibration = Calibration { offset: 0.14, scale: 0.7 };

const CATEGORIES: &str = "accessory animal appliance artwork beverage building character clothing container creature decoration \
    device drink equipment food footwear fruit furniture gadget garment ingredient instrument item jewellery jewelry kitchenware \
    machine mammal ornament person pet plant structure tableware tool toy utensil vegetable vehicle vessel watercraft weapon";

/// The manifest for the files that the third edition's names.
pub(super) fn manifest(of_third: Manifest) -> Manifest {
    let mut models = of_third.models;
    // The distance is a fortieth of the score, so one pair of views stands for all.
    models.lpips.views = vec![1, 2];
    Manifest {
        version: Edition::Four.name().to_owned(),
        calibration: Calibrations { image: Some(PICTURES), ..of_third.calibration },
        tricks: Some(rules()),
        subjects: Some(subjects()),
        judged_flaws: judged_flaws(),
        models,
        ..of_third
    }
}

/// The second edition's quality sees small holes and squashed or faint objects, which the third one's hardly does. It likes
/// smooth surfaces and ignores which way is up, so two of the third one's flaws count once more.
fn judged_flaws() -> Vec<Flaw> {
    let whole: Layer = head::parse(head::SECOND);
    let damaged = Layer { bias: -whole.bias, weights: whole.weights.iter().map(|weight| -weight).collect() };
    let layers = third::view_layers();
    let once_more = |name: &str| Flaw { name: name.to_owned(), cost: 0.3, layer: layers[name].clone() };
    vec![
        Flaw { name: "damaged".to_owned(), cost: 1.0, layer: damaged },
        once_more("untextured"),
        once_more("upside-down"),
    ]
}

/// The classifiers are often sure and wrong about generated objects, so the shape must agree with them.
fn rules() -> Rules {
    let mut rules = third::rules();
    rules.flat.paper_max = 0.9;
    rules.pictures.walls_min = Some(0.55);
    rules.pictures.board_from = 0.9;
    // Pictures on a ball have no walls.
    rules.pictures.likelihood_max = [0.15, 0.6, 0.98];
    rules.pile.likelihood_max = [0.3, 0.5];
    rules.writing.mirror_only_refuses = true;
    if let Some(cushion) = &mut rules.cushion {
        cushion.relief_below = [0.15, 0.4];
        cushion.round_within = 0.08;
        cushion.likelihood_max = [0.3, 0.8, 1.0];
    }
    rules
}

fn subjects() -> Subjects {
    let mut subjects = third::subjects();
    subjects.text.generality = Some(Generality {
        plain_cosine: 0.9,
        slope: 0.1,
        loss_max: 0.015,
        categories: CATEGORIES.to_owned(),
        category_words_max: 4,
        category_bonus: 0.033,
    });
    subjects.picture.second_view_below = Some(0.5);
    subjects.picture.reuses_patches = true;
    subjects
}
