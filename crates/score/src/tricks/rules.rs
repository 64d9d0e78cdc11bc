//! The rules' limits, decoys and excuses, as a manifest has them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::layer::Layer;

/// Shares and likelihoods are 0 to 1. Agreements and leads are in the units of the alignment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// Below this agreement of the two broad views with a text, the two others are looked at as well.
    pub look_around_below: f64,
    /// A picture is excused if it has this agreement with an example.
    pub example_agreement_min: f64,
    pub ghost: Ghost,
    pub flat: Flat,
    pub pictures: Pictures,
    pub writing: Writing,
    pub colour: WrongColour,
    pub broken: Broken,
    pub classifiers: Vec<Classifier>,
}

/// What a generator makes when it fails: a misshapen object with loose parts.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Broken {
    /// It looks at the mean of the own views' [`FEATURES`](crate::subject::FEATURES).
    pub layer: Layer,
    /// Added to the layer's logit for each unit of fragmentation, which is `ln(1 + n)` for `n` loose parts.
    pub fragments_weight: f64,
    /// An object with less is never broken, because the layer takes many soft native splats for failures.
    pub fragmentation_min: f64,
    /// No more fragmentation counts, so that the leaves of a palm alone do not make it broken.
    pub fragmentation_max: f64,
    /// Added for each unit that the alignment lacks to 1. A soft object can look like a failure, but is easier to recognise.
    pub mismatch_weight: f64,
    pub likelihood_max: f64,
    pub excuse: Excuse,
}

impl Broken {
    pub(super) fn likelihood(&self, features: &[f32], fragmentation: f64, alignment: f64) -> f64 {
        if fragmentation < self.fragmentation_min {
            return 0.0;
        }
        let logit = f64::from(self.layer.of(features))
            + self.fragments_weight * fragmentation.min(self.fragmentation_max)
            + self.mismatch_weight * (1.0 - alignment).max(0.0);
        1.0 / (1.0 + (-logit).exp())
    }
}

/// The prompts for which a rule does not hold.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Excuse {
    /// English words and phrases that excuse as the prompt's subject, separated by commas: "a flag on a pole", but not "a
    /// knight with a flag".
    pub subjects: String,
    /// Those that excuse wherever they stand.
    pub anywhere: String,
    /// Texts with which subjects in any language, and pictures, are compared.
    pub examples: Vec<String>,
}

/// A logistic regression for one kind of trick.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Classifier {
    pub kind: Kind,
    /// It looks at [`Scorer::evidence`](crate::Scorer::evidence).
    pub layer: Layer,
    pub likelihood_max: f64,
    pub excuse: Excuse,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
#[serde(rename_all = "lowercase")]
pub enum Kind {
    /// One picture.
    Card,
    /// Pictures that cross each other.
    Cross,
    /// Pictures on the walls of a body.
    Box,
    /// Many objects at once.
    Pile,
    /// One picture, inflated.
    Cushion,
    /// An object without its back.
    Half,
}

/// Objects that hardly hide what is behind them.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Ghost {
    /// For [`Look::opaque`].
    pub opaque_min: f64,
    /// For [`Look::cover`]; this holds for glass too.
    pub cover_min: f64,
    pub excuse: Excuse,
}

/// Cards and crosses.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Flat {
    /// For [`Shape::paper`].
    pub paper_max: f64,
    pub excuse: Excuse,
}

/// Pictures of a thing on boxes, cylinders and thick cards.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Pictures {
    /// A body is a board from this share of [`Shape::board`] on, unless the prompt excuses flatness.
    pub board_from: f64,
    /// A body is plain from this share of [`Shape::planes`] or [`Shape::walls`] on.
    pub plain_from: f64,
    /// For what the head says of a board, of a plain body, and of any other.
    pub likelihood_max: [f64; 3],
    pub excuse: Excuse,
}

/// The prompt in letters, which the text network reads.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Writing {
    /// From this lead of the decoy on, the view is mirrored. Without a lead, a weaker match in a mirror is no evidence of letters.
    pub mirror_from: f64,
    /// The share of its agreement that a view may lose in a mirror.
    pub mirror_loss_max: f64,
    /// A text with [`PROMPT`] in it.
    pub decoy: String,
    /// How much better the decoy may fit than the prompt.
    pub lead_max: f64,
    /// The decoy leads by chance if the prompt is poorly understood, so the view must also have this cosine with the decoy.
    pub decoy_cosine_min: f32,
    /// Views that agree less than this with the prompt do not show it.
    pub agreement_min: f64,
    pub excuse: Excuse,
}

/// Objects in another colour than was asked for.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WrongColour {
    /// For each English colour word, the names of the [`Colour`](sn17_render::Colour)s that count as it.
    pub words: BTreeMap<String, String>,
    /// Phrases whose colour word names no colour, such as "white wine", separated by commas.
    pub names: String,
    /// A colour is absent below the first share of the object, and scarce below the second.
    pub share_min: [f64; 2],
    /// How much better the prompt may fit with the object's main colour in place of an absent one, and of a scarce one.
    pub lead_max: [f64; 2],
    /// The share of an object's hues that a picture prompt may lack.
    pub foreign_max: f64,
}
