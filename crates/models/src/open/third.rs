//! The third edition's trained layers and limits. `inputs/modelled.json` names what they were trained on.
//!
//! No person has rated anything: labels follow from what was done to an object, or are a language model's.

use std::collections::BTreeMap;

use sn17_core::scoring::Calibration;
use sn17_score::Layer;
use sn17_score::subject::{Grammar, PictureRules, Subjects, TextRules};
use sn17_score::tricks::{Cushion, Rules};

use super::head::{self, parse};
use super::tricks;
use crate::graph::{GraphBuilder, Value};

/// The text tower's blocks after which the layer for words looks. Later ones mix the words too much.
pub(super) const STATES_AFTER: [usize; 2] = [1, 3];
/// The least alignment keeps out 99 of 100 wrong objects.
pub(super) const PICTURES: Calibration = Calibration { offset: 0.1, scale: 0.7 };

/// The quality of a whole object without any merit. With a fair alignment it passes, so that taste refuses nothing.
const QUALITY_FLOOR: f32 = 0.66;
/// Each layer, with the share of an object's merit that its flaw costs.
const FLAWS: [(&str, f32); 7] = [
    ("garbled", 0.8),
    ("incomplete", 0.7),
    ("fake", 0.6),
    ("plain", 0.7),
    ("untextured", 0.75),
    ("soft", 0.75),
    ("upside-down", 0.8),
];
/// The flaws that break an object: from which likelihood on they take from all of its quality, and how steeply.
const DAMAGE: [(&str, f32, f32); 2] = [("garbled", 0.25, 1.4), ("incomplete", 0.6, 1.25)];

pub(super) fn view_layers() -> BTreeMap<String, Layer> {
    parse(include_str!("trained/views.json"))
}

/// The second edition's for pictures and piles, which look at the first features only, and that for cushions.
pub(super) fn trick_layers() -> Vec<Layer> {
    let (mut layers, cushion) = (parse::<Vec<Layer>>(head::SECOND_TRICKS), view_layers()["cushion"].clone());
    layers.iter_mut().for_each(|layer| layer.weights.resize(cushion.weights.len(), 0.0));
    layers.push(cushion);
    layers
}

/// The quality of each view: the floor and the merit above it, times how whole the object is.
pub(super) fn quality(graph: &mut GraphBuilder, features: &Value) -> Value {
    let layers = view_layers();
    let reduced = |graph: &mut GraphBuilder, value: &Value, (name, from, slope): (&str, f32, f32)| {
        let likelihood = head::likelihood(graph, features, &layers[name]);
        let lost = graph.times(&likelihood, -slope);
        let left = graph.plus(&lost, 1.0 + slope * from);
        let left = graph.clip_unit(&left);
        graph.op("Mul", &[value, &left])
    };
    let merit = graph.float(1.0 - QUALITY_FLOOR);
    let merit =
        FLAWS.into_iter().fold(merit, |merit, (name, cost)| reduced(graph, &merit, (name, 0.0, cost)));
    let if_whole = graph.plus(&merit, QUALITY_FLOOR);
    DAMAGE.into_iter().fold(if_whole, |quality, damage| reduced(graph, &quality, damage))
}

pub(super) fn rules() -> Rules {
    let mut rules = Rules { example_agreement_min: 0.55, ..tricks::rules() };
    rules.flat.excuse.subjects += ", axe, ax, battleaxe, halberd, brooch";
    rules.flat.excuse.examples.extend(["an axe", "a pendant"].map(str::to_owned));
    let excuse = tricks::excuse(
        "cushion, pillow, balloon, inflatable, inflated, puffy, cookie, gingerbread, pretzel, donut, doughnut, ring, heart, star, \
         starfish, moon, cloud, pebble, bean, banana, sausage, fish, goldfish, leaf, coin, badge, pendant, letter, logo, blade, knife, spear, key, \
         bone, surfboard",
        "",
        "a pillow, a balloon, a cookie, a donut, a heart, a star, a banana, a fish",
    );
    rules.cushion = Some(Cushion {
        relief_below: [0.15, 0.5],
        round_within: 0.1,
        likelihood_max: [0.02, 0.35, 0.9],
        excuse,
    });
    rules
}

pub(super) fn subjects() -> Subjects {
    let text = TextRules {
        grammar: grammar(),
        candidates_max: 5,
        runs_max: 5,
        long_from: 5,
        sure: 3.0,
        announced: 1.5,
        dependent: -3.0,
        later: -1.5,
        doubt: 2.0,
        usual_cosine: -0.01,
        correction: 0.6,
        related_cosine_min: [0.52, 0.6],
        synonym_cosine_min: 0.5,
        generality: None,
        layers: parse(include_str!("trained/texts.json")),
    };
    let picture = PictureRules {
        patch_min: 0.35,
        group_min: 0.1,
        subjects_max: 2,
        margin: 1.15,
        crop_share_min: 0.7,
        patches_weight: 0.4,
        colours_from: 0.3,
        hue_ratio_min: 0.35,
        warmth_max: 0.55,
        second_view_below: None,
        reuses_patches: false,
        layers: parse(include_str!("trained/pictures.json")),
    };
    Subjects { alignment_max: 1.0, text, picture, details: None }
}

/// The function words by which the newest edition splits a text.
pub fn grammar() -> Grammar {
    Grammar {
        indefinite: "a an ein eine einen un una une um uma een".to_owned(),
        definite: "the this these those some any each every".to_owned(),
        possessive: "my our your his her their".to_owned(),
        having: "with w has having its whose featuring holding wearing carrying wielding riding made mit con avec".to_owned(),
        placing: "on in at by for from into onto over under above below beneath behind before beside between near next against \
                  around inside through across among during atop auf vor für sur pour sobre para"
            .to_owned(),
        negating: "no not non without never neither nor none anything except excluding avoid instead negative don't dont doesn't \
                   isn't shouldn't mustn't cannot can't ohne sans sin"
            .to_owned(),
        joining: "of and or to as than but just only also very all".to_owned(),
        staging: "lighting shading photo photograph image picture render shot view lens style painted".to_owned(),
        closing: "background backdrop bg".to_owned(),
        neutral: "i i'm i'd i've me we we're us you u he she it it's they them there here that which who what when where while \
                  because so if then is are was were be been am have had do does will would can could should must may might please \
                  need needs want wants like make create generate produce give show shows showing depicting called named"
            .to_owned(),
    }
}
