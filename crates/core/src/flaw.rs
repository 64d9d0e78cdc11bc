//! The visible flaws that a scorer can name, in words for a miner.

use serde::{Deserialize, Serialize};

/// What lowers the quality of an object the most. The words never depend on the prompt, so they may be public.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Hash, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Flaw {
    Garbled,
    Incomplete,
    Artificial,
    Plain,
    Untextured,
    Blurred,
    UpsideDown,
    Holes,
    Noise,
}

impl Flaw {
    pub const ALL: [Self; 9] = [
        Self::Garbled,
        Self::Incomplete,
        Self::Artificial,
        Self::Plain,
        Self::Untextured,
        Self::Blurred,
        Self::UpsideDown,
        Self::Holes,
        Self::Noise,
    ];

    /// The name in the API and in the store.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Garbled => "garbled",
            Self::Incomplete => "incomplete",
            Self::Artificial => "artificial",
            Self::Plain => "plain",
            Self::Untextured => "untextured",
            Self::Blurred => "blurred",
            Self::UpsideDown => "upside_down",
            Self::Holes => "holes",
            Self::Noise => "noise",
        }
    }

    /// The flaw as a noun phrase.
    pub const fn words(self) -> &'static str {
        match self {
            Self::Garbled => "fragments or a melted shape",
            Self::Incomplete => "missing parts",
            Self::Artificial => "a shape like a card or a primitive",
            Self::Plain => "too little detail",
            Self::Untextured => "no texture",
            Self::Blurred => "a blurred surface",
            Self::UpsideDown => "lying on its side or upside down",
            Self::Holes => "holes, or a squashed or faint body",
            Self::Noise => "noise, needles or floating splats",
        }
    }

    /// What a miner can do about it, as an instruction.
    pub const fn remedy(self) -> &'static str {
        match self {
            Self::Garbled => {
                "generate several candidates, and submit the one that `sn17 score` rates highest"
            }
            Self::Incomplete => {
                "generate from an image that shows the whole object, and do not crop the result"
            }
            Self::Artificial => "generate a full 3D shape, not an image on a card, a box or a sphere",
            Self::Plain => "generate with more steps or at a higher resolution, so that small parts appear",
            Self::Untextured => "run the generator's texture stage, and export the colours with the shape",
            Self::Blurred => "use more and smaller splats, or a texture with a higher resolution",
            Self::UpsideDown => "turn the object so that y is up, or name the file's up axis with `--up`",
            Self::Holes => "close the surface, keep the object's proportions, and make its splats opaque",
            Self::Noise => "remove stray and needle-shaped splats, and add no noise to positions or colours",
        }
    }
}
