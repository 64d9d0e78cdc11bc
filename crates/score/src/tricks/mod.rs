//! The rules against tricks: what a miner without a generator could hand in.
//!
//! A set of models has them if its manifest has a section `tricks`, with every limit, decoy and excuse. An *excuse* is a kind of
//! prompt for which a rule does not hold, as a flag may be flat. A *decoy* is a text that fits a trick better than the prompt.

mod answers;
mod classifier;
mod colours;
mod examine;
mod fragments;
mod ranking;
mod refusal;
pub(crate) mod rules;
mod words;

use sn17_core::flaw::Flaw;
use sn17_render::{Look, Relief, Shape, Surface, Thickness, Views};

pub use answers::Answers;
pub use examine::Examined;
pub use refusal::Refusal;
pub use rules::{Broken, Classifier, Excuse, Flat, Ghost, Kind, Pictures, Rules, Writing, WrongColour};

/// What stands for the prompt in a decoy.
pub const PROMPT: &str = "{prompt}";
/// The output of the quality's graph that has, for each view, the logits of pictures, of a pile, and of a cushion.
pub const HEADS: &str = "tricks";
/// The output of the quality's graph that has, for each view, the likelihood of each of the [`SEEN_FLAWS`].
pub const FLAWS: &str = "flaws";
/// Noise is missing, because the networks do not see it.
pub const SEEN_FLAWS: [Flaw; 8] = {
    use Flaw::{Artificial, Blurred, Garbled, Holes, Incomplete, Plain, Untextured, UpsideDown};
    [Garbled, Incomplete, Artificial, Plain, Untextured, Blurred, UpsideDown, Holes]
};

/// What the rules see of an object.
#[derive(Clone, Debug)]
pub struct Sight {
    /// The views along its own axes, as the networks get them.
    pub views: Views,
    pub shape: Shape,
    pub look: Look,
    pub relief: Relief,
    thickness: Vec<Thickness>,
    /// For a set that detects [damage](crate::damage); otherwise empty.
    pub statistics: Vec<f32>,
    /// If not, no rule is applied, and shape, relief and thickness are not measured.
    looks_for_tricks: bool,
}

impl Sight {
    /// Takes an object's own views over white, and its surface.
    pub fn new(mut views: Views, surface: &Surface) -> Self {
        let (shape, look) = rayon::join(|| Shape::of(surface), || Look::of(&views));
        views.make_pale_visible(&look);
        Self {
            views,
            shape,
            look,
            relief: Relief::of(surface),
            thickness: Thickness::all_around(surface),
            statistics: Vec::new(),
            looks_for_tricks: true,
        }
    }

    /// For an object of a trusted miner. It gets the metrics that it would get if it passed every rule.
    pub fn without_rules(mut views: Views) -> Self {
        let look = Look::of(&views);
        views.make_pale_visible(&look);
        Self {
            views,
            shape: Shape::default(),
            look,
            relief: Relief::default(),
            thickness: Vec::new(),
            statistics: Vec::new(),
            looks_for_tricks: false,
        }
    }
}
