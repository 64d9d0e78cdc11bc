//! The layers and limits by which the open set finds the subject of a prompt, and ranks results by its details.

use sn17_score::details::Details;
use sn17_score::subject::{Grammar, Levels, PictureRules, Subjects, TextRules};

use super::head::parse;

const SETTINGS: &str = "surface table tabletop desk counter countertop shelf floor ground wall sky studio room scene setting \
    environment landscape field meadow forest street plane canvas void light";

pub(super) fn rules() -> Subjects {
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
        related_cosine_min: 0.52,
        synonym_cosine_min: [0.5, 0.7],
        // With these limits, cross-validation accepts 98 % of the right objects for English prompts.
        levels: Levels {
            right: parse(include_str!("trained/right-cosine.json")),
            tolerance: 0.1,
            slack: 0.03,
            lead_min: 0.035,
            thing_weight: 0.006,
            clarity_min: 0.03,
        },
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
        second_view_below: 0.5,
        mean_view: parse(include_str!("trained/mean-view.json")),
        layers: parse(include_str!("trained/pictures.json")),
    };
    // `cargo xtask quality details --training` chooses the weight, and `quality generated --training` the limit for warnings.
    let details = Details { weight: 4.0, doubtful_below: 0.5, settings: SETTINGS.to_owned() };
    Subjects { alignment_max: 1.0, text, picture, details }
}

/// The function words by which the open set splits a text.
pub fn grammar() -> Grammar {
    Grammar {
        indefinite: "a an ein eine einen un una une um uma een".to_owned(),
        definite: "the this these those some any each every".to_owned(),
        possessive: "my our your his her their".to_owned(),
        having: "with w has having its whose featuring holding wearing carrying wielding riding made mit con avec met com med dengan \
                 με с з với".to_owned(),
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
