//! The layers and limits by which subjects are found, as a manifest has them.

use serde::{Deserialize, Serialize};

use super::level::Levels;
use super::phrases::Grammar;
use crate::layer::Layer;

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Subjects {
    /// No alignment counts for more. Plain shapes often agree best with a prompt, and are no better for that.
    pub alignment_max: f64,
    pub text: TextRules,
    pub picture: PictureRules,
    pub details: Details,
}

/// How the colours, materials and parts of a prompt count in a ranking.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct Details {
    /// The factor by which the details count in an agreement, where the alignment counts once.
    pub weight: f64,
    /// A result with a lower alignment gets a warning.
    pub doubtful_below: f64,
    /// Nouns that name the surroundings of an object, as in "on a red table", separated by spaces.
    pub settings: String,
}

/// The figures from `sure` to `doubt` are logits of a phrase being the subject.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TextRules {
    pub grammar: Grammar,
    /// So many phrases of a text are embedded, and as many again if none of them is surely the subject.
    pub candidates_max: usize,
    /// Runs of the text tower that choose them, if there are more.
    pub runs_max: usize,
    /// From so many words on, an object may also fit only two words of its phrase.
    pub long_from: usize,
    /// A layer's logit counts up to this; among sure things, grammar decides.
    pub sure: f32,
    /// Added after an indefinite article or a colon.
    pub announced: f32,
    /// Added for a part or a place, and twice after a negation.
    pub dependent: f32,
    /// Added if an earlier phrase names a thing.
    pub later: f32,
    /// A phrase that is less far behind the best one counts too.
    pub doubt: f32,
    /// Two subjects are related from this cosine on.
    pub related_cosine_min: f64,
    /// A subject is excused like an example from this cosine on: like an article with a noun, and like a longer example.
    pub synonym_cosine_min: [f32; 2],
    pub levels: Levels,
    pub layers: TextLayers,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct TextLayers {
    /// Whether a word names a thing, by its state.
    pub word: Layer,
    /// The same for a phrase, by its embedding.
    pub phrase: Layer,
    /// Whether modifiers with a colour word are a name, such as "black friday".
    pub name: Layer,
    /// The mean embedding of phrases that name things.
    pub mean_thing: Vec<f32>,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PictureRules {
    /// A patch is the subject's from this share of the highest likelihood on.
    pub patch_min: f32,
    /// A separate group of such patches may be the subject from this share of the largest on.
    pub group_min: f32,
    /// So many groups get a crop at most.
    pub subjects_max: usize,
    /// The side of the crop, as a multiple of the subject's.
    pub margin: f32,
    /// The whole picture is compared too if the crop has less than this share of its longer side.
    pub crop_share_min: f32,
    /// The weight of the patches in a likeness; the embeddings have the rest.
    pub patches_weight: f32,
    /// Colours are compared from this likeness on.
    pub colours_from: f32,
    /// The subject lacks a hue of which it has less than this multiple of the object's share.
    pub hue_ratio_min: f64,
    /// For [`PictureSubject::warmth`](super::PictureSubject::warmth).
    pub warmth_max: f32,
    /// Only the view whose patches fit best is embedded, and below this likeness the next one too.
    pub second_view_below: f32,
    /// The mean embedding of the reference objects' views.
    pub mean_view: Vec<f32>,
    pub layers: PictureLayers,
}

#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
#[serde(deny_unknown_fields)]
pub struct PictureLayers {
    /// Whether a patch shows the subject.
    pub patch: Layer,
    /// Whether a picture is a line drawing.
    pub drawing: Layer,
    /// What the patches of all objects have in common.
    pub mean_patch: Vec<f32>,
}
