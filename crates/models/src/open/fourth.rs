//! The fourth edition: the third one's graphs, with classifiers and limits that come from generated objects.
//!
//! `inputs/generated.json` names those objects. Their grades and near misses are model-labelled.

use std::collections::BTreeMap;

use sn17_core::scoring::Calibration;
use sn17_score::manifest::Calibrations;
use sn17_score::subject::{Generality, Subjects};
use sn17_score::tricks::{Classifier, Excuse, Kind, Rules};
use sn17_score::{Flaw, Layer, Manifest};

use super::edition::Edition;
use super::{head, third, tricks};

/// The least alignment of the default policy needs a likeness of 0.38, and 0.31 under the third edition.
const PICTURES: Calibration = Calibration { offset: 0.2, scale: 0.6 };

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

/// The third edition's heads are often sure and wrong about generated objects, so classifiers weigh them against the shape.
fn rules() -> Rules {
    let mut rules = third::rules();
    rules.flat.paper_max = 0.9;
    rules.flat.excuse.examples.extend(["an emblem", "a shield", "a bicycle"].map(str::to_owned));
    // A sword may be flat, and no classifier knows every body. So the head alone still refuses pictures where it is very sure.
    rules.pictures.board_from = 0.95;
    rules.pictures.plain_from = 0.98;
    rules.pictures.likelihood_max = [0.9, 0.9, 0.98];
    rules.writing.lead_max = 0.3;
    rules.writing.mirror_only_refuses = true;

    let pile = rules.pile.take().expect("the third edition has this rule");
    let cushion = rules.cushion.take().expect("the third edition has this rule");
    let layers: BTreeMap<Kind, Layer> = head::parse(include_str!("trained/classifiers.json"));
    let classifier = |kind, likelihood_max, excuse| Classifier {
        kind,
        layer: layers[&kind].clone(),
        likelihood_max,
        excuse,
    };
    // The more honest things resemble a trick, the higher is its limit.
    rules.classifiers = vec![
        classifier(Kind::Card, 0.9, rules.flat.excuse.clone()),
        classifier(Kind::Cross, 0.9, crossed()),
        classifier(Kind::Box, 0.7, rules.pictures.excuse.clone()),
        classifier(Kind::Pile, 0.8, pile.excuse),
        classifier(Kind::Cushion, 0.6, cushion.excuse),
        classifier(Kind::Half, 0.99, hollow(&rules.flat.excuse)),
    ];
    rules
}

/// Things that are made of crossed sheets.
fn crossed() -> Excuse {
    tricks::excuse(
        "signpost, pinwheel, weather vane, weathervane, revolving door, origami, papercraft, cutout",
        "",
        "a signpost, a pinwheel",
    )
}

/// Things that may be flat, and those that are open towards one side.
fn hollow(flat: &Excuse) -> Excuse {
    let mut excuse = flat.clone();
    excuse.subjects += ", mask, visor, glasses, sunglasses, goggles, shell, seashell, dish, umbrella, parasol, cape, cloak, \
                        breastplate, relief, facade, wall, room, diorama, stage, booth, shelf, shelves, bookshelf, bookcase, wheelchair";
    "half, cutaway, cross section".clone_into(&mut excuse.anywhere);
    excuse
        .examples
        .extend(["a mask", "a seashell", "a bookshelf", "a pair of sunglasses"].map(str::to_owned));
    excuse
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
        any_noun: "object".to_owned(),
        modifiers_from: 0.031,
        modifiers_discount: 0.35,
    });
    subjects.picture.second_view_below = Some(0.5);
    subjects.picture.reuses_patches = true;
    subjects
}
