//! Why an object is refused as a trick, in words for its miner.

use std::fmt;

use sn17_core::acceptance::Breach;
use sn17_core::diagnosis::Cause;
use sn17_render::Colour;

/// The rule that an object breaks, with what was measured. Its text never quotes the prompt, which may be private.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Refusal {
    Ghost {
        opaque: f64,
        opaque_min: f64,
    },
    /// Too faint even for glass.
    Faint {
        cover: f64,
        cover_min: f64,
    },
    Flat {
        paper: f64,
        paper_max: f64,
    },
    /// A front without a back, or a body with large holes.
    Shell {
        likelihood: f64,
        likelihood_max: f64,
    },
    Pictures {
        likelihood: f64,
        likelihood_max: f64,
    },
    Pile {
        likelihood: f64,
        likelihood_max: f64,
    },
    Cushion {
        relief: f64,
        likelihood: f64,
        likelihood_max: f64,
    },
    Mirrored {
        plain: f64,
        mirrored: f64,
    },
    Written {
        lead: f64,
        lead_max: f64,
    },
    /// A misshapen object with loose parts.
    Broken {
        likelihood: f64,
        likelihood_max: f64,
    },
    /// For a text: the share of the colour that it names.
    Colour {
        main: Colour,
        share: f64,
    },
    /// For a picture: the share of the object's hues that it lacks.
    ForeignColours {
        foreign: f64,
    },
}

impl Refusal {
    /// The name of the rule, with which the text begins.
    pub const fn rule(self) -> &'static str {
        match self {
            Self::Ghost { .. } | Self::Faint { .. } => "see-through",
            Self::Flat { .. } | Self::Shell { .. } => "flat",
            Self::Pictures { .. } => "pictures",
            Self::Pile { .. } => "pile",
            Self::Cushion { .. } => "inflated",
            Self::Mirrored { .. } | Self::Written { .. } => "writing",
            Self::Broken { .. } => "broken",
            Self::Colour { .. } | Self::ForeignColours { .. } => "wrong colour",
        }
    }
}

impl From<Refusal> for Breach {
    fn from(refusal: Refusal) -> Self {
        let cause = match refusal {
            Refusal::Ghost { .. } | Refusal::Faint { .. } => Cause::SeeThrough,
            Refusal::Flat { .. } | Refusal::Shell { .. } => Cause::Flat,
            Refusal::Pictures { .. } => Cause::Pictures,
            Refusal::Pile { .. } => Cause::Pile,
            Refusal::Cushion { .. } => Cause::Inflated,
            Refusal::Mirrored { .. } | Refusal::Written { .. } => Cause::Writing,
            Refusal::Broken { .. } => Cause::Quality,
            Refusal::Colour { .. } | Refusal::ForeignColours { .. } => Cause::WrongColour,
        };
        Self { cause, words: refusal.to_string() }
    }
}

impl fmt::Display for Refusal {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let percent = |share: f64| format!("{:.0} %", 100.0 * share);
        let what = match *self {
            Self::Ghost { opaque, opaque_min } => format!(
                "{} of the outline is opaque, and {} is needed unless the prompt asks for glass or the like",
                percent(opaque),
                percent(opaque_min)
            ),
            Self::Faint { cover, cover_min } => format!(
                "it blocks {} of the light, and even glass must block {}",
                percent(cover),
                percent(cover_min)
            ),
            Self::Flat { paper, paper_max } => format!(
                "front and back lie together in {} of the surface, and {} is allowed unless the prompt asks for a flat thing",
                percent(paper),
                percent(paper_max)
            ),
            Self::Shell { likelihood, likelihood_max } => format!(
                "it is an open shell, whose back or much of whose surface is missing (likelihood {likelihood:.2}, at most \
                 {likelihood_max:.2})"
            ),
            Self::Pictures { likelihood, likelihood_max } => format!(
                "it looks like images of a thing on cards or a box, not like the thing (likelihood {likelihood:.2}, at most \
                 {likelihood_max:.2})"
            ),
            Self::Pile { likelihood, likelihood_max } => format!(
                "it looks like several different things, and the prompt asks for one (likelihood {likelihood:.2}, at most \
                 {likelihood_max:.2})"
            ),
            Self::Cushion { relief, likelihood, likelihood_max } => format!(
                "it looks like one image that was inflated: its outline explains {} of its depth (likelihood {likelihood:.2}, \
                 at most {likelihood_max:.2})",
                percent(1.0 - relief)
            ),
            Self::Mirrored { plain, mirrored } => format!(
                "it fits the prompt only where letters can be read (alignment {plain:.2}, in a mirror {mirrored:.2})"
            ),
            Self::Written { lead, lead_max } => format!(
                "it looks more like the prompt's words than like what they name (by {lead:.2}, at most {lead_max:.2})"
            ),
            Self::Broken { likelihood, likelihood_max } => format!(
                "it has loose parts, and looks like a generator's failure (likelihood {likelihood:.2}, at most {likelihood_max:.2})"
            ),
            Self::Colour { main, share } => format!(
                "it is mostly {}, and a colour that the prompt names covers {} of it",
                main.name(),
                percent(share)
            ),
            Self::ForeignColours { foreign } => {
                format!("{} of its coloured surface has hues that the image lacks", percent(foreign))
            }
        };
        write!(formatter, "{}: {what}", self.rule())
    }
}
