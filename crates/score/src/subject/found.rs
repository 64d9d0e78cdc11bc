//! What is kept of a prompt for all its miners.

use sn17_render::Colours;

/// What a text asks for.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct TextSubject {
    /// The subject with its modifiers: "a rusty robot".
    pub phrase: String,
    /// Those of its last two words that name a thing: "dragon", "statue".
    pub nouns: Vec<String>,
    /// An object may fit these instead: the phrase with its parts, and phrases that are nearly as likely to be the subject.
    pub alternatives: Vec<String>,
    /// The phrase, and what else the text says of it. Tags, backgrounds and negated words are left out.
    pub descriptions: Vec<String>,
    /// The subject with its own colours, if the text names any: "red sofa" for "a sofa in red".
    pub coloured: Option<String>,
    /// All that the text asks for, without negated words and remarks on the image. None if that is a single noun.
    pub requested: Option<String>,
}

/// What a picture shows.
#[derive(Clone, Debug, PartialEq)]
pub struct PictureSubject {
    /// Around the likeliest subject, around the next one, and of the whole picture if that is much larger.
    pub crops: Vec<Crop>,
    /// The share of blue that the light lacks.
    pub warmth: f32,
}

#[derive(Clone, Debug, PartialEq)]
pub struct Crop {
    /// By the model that compares with texts.
    pub embedding: Vec<f32>,
    /// The mean of the subject's patches.
    pub patches: Vec<f32>,
    /// None for a drawing, whose ink is not its subject's colour.
    pub colours: Option<Colours>,
}

#[derive(Clone, Debug, PartialEq)]
pub enum Subject {
    Text(TextSubject),
    Picture(PictureSubject),
}
