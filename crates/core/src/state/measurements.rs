//! What a scorer measures to compare a result with other results. [`crate::judging::ranking`] has the rules.

use serde::{Deserialize, Serialize};

use crate::flaw::Flaw;

/// The measurements that compare a result with other results for the same prompt.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Ranking {
    /// The alignment of the metrics, which mostly says whether the result shows the right subject.
    pub alignment: f64,
    /// The alignment, adjusted for the colours, materials and parts that the prompt requests. It has no upper or lower limit.
    pub agreement: f64,
    /// The quality after the judge's penalties for flaws, from 0 to 1.
    pub quality: f64,
    /// How damaged the result looks: 0 unless damage is likely, and without an upper limit. The unit is
    /// [`CLEAR_DAMAGE`](crate::judging::ranking::CLEAR_DAMAGE). `None` for a model set without a damage detector.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub damage: Option<f64>,
    /// The flaw that lowers the quality the most, if the models find one.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flaw: Option<Flaw>,
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub doubts: Vec<Doubt>,
}

impl Ranking {
    /// JSON cannot hold other numbers, so an item with such a ranking could never be read again.
    pub fn is_finite(&self) -> bool {
        [self.alignment, self.agreement, self.quality].into_iter().chain(self.damage).all(f64::is_finite)
    }
}

/// A reason to look at an accepted result before using it.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Doubt {
    /// The result lacks the colour that this word of the prompt names.
    MissingColour(String),
    /// Most of the result has colours that the prompt image lacks.
    ForeignColours,
    /// The alignment is just high enough for acceptance.
    WeakMatch,
    /// The prompt names nothing that the models know, so the result is not compared with it.
    Unchecked,
}

impl Doubt {
    /// The code of the warning. `docs/clients/reference.md` lists the codes.
    pub const fn code(&self) -> &'static str {
        match self {
            Self::MissingColour(_) | Self::ForeignColours => "wrong_colour",
            Self::WeakMatch | Self::Unchecked => "doubtful_match",
        }
    }

    pub fn message(&self) -> String {
        match self {
            Self::MissingColour(colour) => {
                format!("the prompt asks for {colour}, but the result seems to have another colour there")
            }
            Self::ForeignColours => "the result's main colours are not in the prompt image".to_owned(),
            Self::WeakMatch => {
                "the result matches the prompt only weakly, and may show something else".to_owned()
            }
            Self::Unchecked => {
                "the prompt could not be checked, so the result may show something else; name an object, in a widely used \
                 language"
                    .to_owned()
            }
        }
    }
}

/// What a competition's scorer measures for the built-in judge, from the views along the object's own axes.
#[derive(Clone, Debug, PartialEq, Serialize, Deserialize)]
pub struct Measurement {
    /// Such as `open-7`. A verdict does not tell the versions of a model set apart.
    pub model_version: String,
    pub ranking: Ranking,
}

impl Measurement {
    /// Both rankings, or `None` if they come from different models and therefore cannot be compared.
    pub fn paired_with(self, other: Self) -> Option<[Ranking; 2]> {
        (self.model_version == other.model_version).then_some([self.ranking, other.ranking])
    }
}
