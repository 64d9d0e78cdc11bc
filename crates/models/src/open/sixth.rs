//! The sixth edition: the fifth one's weights and rules, with less work for each result, a detector of damage, and a rule against
//! near misses (ADR 68).

use sn17_score::Manifest;
use sn17_score::damage::DamageRules;
use sn17_score::tricks::{Rules, WrongSubject};

use super::{Edition, head};

/// The manifest, from one with the sixth edition's files and the fifth one's rules.
pub(super) fn manifest(of_fifth: Manifest) -> Manifest {
    Manifest {
        version: Edition::Six.name().to_owned(),
        tricks: of_fifth.tricks.map(|rules| Rules { wrong_subject: Some(wrong_subject()), ..rules }),
        ssim_step: None,
        own_views_only: true,
        damage: Some(damage()),
        ..of_fifth
    }
}

/// The lowest mean of an honest object for its right prompt is 0.34, for a modelled group of candles.
fn wrong_subject() -> WrongSubject {
    let vague_nouns = "model prop asset object item thing piece design set figure figurine miniature replica ornament decoration \
        textile garment container structure device appliance accessory equipment product";
    WrongSubject { noun_weight: 0.35, mean_min: 0.33, vague_nouns: vague_nouns.to_owned() }
}

/// The limits were chosen on training objects, with detectors that had not seen those objects. A lower `intact_max` costs honest objects
/// much more, and prevents few more wins.
fn damage() -> DamageRules {
    DamageRules {
        intact_max: 0.0,
        certain_from: 4.0,
        clear_lead: 1.0,
        quality_floor: 0.66,
        judged_cost: 0.4,
        detector: head::parse(include_str!("trained/detector.json")),
    }
}

/// What merging blank patches takes from each of `DINOv2`'s features, in the mean. With it, the layers of earlier editions still fit.
pub(super) fn feature_offset() -> Vec<f32> {
    head::parse(include_str!("trained/offset.json"))
}
