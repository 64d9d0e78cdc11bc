//! The rules' limits, decoys and excuses, as a manifest has them.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};

use crate::always::Always;
use crate::layer::Layer;

/// Shares and likelihoods are 0 to 1. Agreements and leads are in the units of the alignment.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Rules {
    /// Below this agreement of the two broad views with a text, the two others are looked at as well.
    pub look_around_below: f64,
    /// A prompt in any language is excused if its vector has this cosine with that of an example.
    pub example_cosine_min: f64,
    /// A picture is excused if it has this agreement with an example.
    pub example_agreement_min: f64,
    pub ghost: Ghost,
    pub flat: Flat,
    pub pictures: Pictures,
    pub writing: Writing,
    pub colour: WrongColour,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub wrong_subject: Option<WrongSubject>,
    pub classifiers: Vec<Classifier>,
}

/// Each word that fits raises the alignment, so a grey elephant can pass for "a grey donkey". If an English text says more than its noun,
/// the object must therefore also fit the bare noun, and the more so the lower its alignment is.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct WrongSubject {
    /// The weight of the agreement with the noun in a mean with the alignment.
    pub noun_weight: f64,
    /// An object with a lower mean is refused.
    pub mean_min: f64,
    /// Nouns that do not say what an object looks like, separated by spaces.
    pub vague_nouns: String,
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
    /// Texts with which other languages and pictures are compared.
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
    /// The share of its agreement that a view may lose in a mirror.
    pub mirror_loss_max: f64,
    /// A smaller loss does not lower the alignment.
    pub mirror_only_refuses: Always,
    /// A text with [`PROMPT`] in it.
    pub decoy: String,
    /// How much better the decoy may fit than the prompt.
    pub lead_max: f64,
    /// Views that agree less than this with the prompt, or with the decoy, show neither.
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
