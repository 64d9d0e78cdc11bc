//! Why a result was rejected or lost its duel, and what its miner can do about it.
//!
//! Only the cause and the flaw are stored. Their words are added when they are read, never quote a prompt, and are ASCII, which an
//! HTTP header can carry.

use serde::{Deserialize, Serialize};

use crate::flaw::Flaw;

/// What has decided against a result. A new cause needs a row in `Cause::texts`, and in `docs/miners/reference.md`.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
pub enum Cause {
    Quality,
    WrongSubject,
    Details,
    WrongColour,
    UnsteadyViews,
    SeeThrough,
    Flat,
    Pictures,
    Pile,
    Inflated,
    Writing,
    Repeat,
    InvalidFile,
    Signature,
    /// A duel was lost without an accepted result, and no rejection names a cause.
    NoResult,
    /// A duel was lost, and the judge has given only its own explanation.
    Judge,
}

struct Texts {
    name: &'static str,
    words: &'static str,
    remedy: &'static str,
}

impl Cause {
    /// The name in the API and in the store.
    pub const fn name(self) -> &'static str {
        self.texts().name
    }

    /// Whether the largest flaw says more than the cause does.
    const fn follows_from_flaw(self) -> bool {
        matches!(self, Self::Quality)
    }

    const fn texts(self) -> Texts {
        let (name, words, remedy) = match self {
            Self::Quality => (
                "quality",
                "low quality",
                "generate with more steps or at a higher resolution, and compare your settings with `sn17 bench`",
            ),
            Self::WrongSubject => (
                "wrong_subject",
                "poor match with the prompt",
                "give the generator the whole prompt, and check that any image that it starts from shows the right thing",
            ),
            Self::Details => (
                "details",
                "missing details of the prompt",
                "show every colour, material and part that the prompt names",
            ),
            Self::WrongColour => (
                "wrong_colour",
                "wrong colour",
                "use the colours of the prompt, and check that the export keeps the texture",
            ),
            Self::UnsteadyViews => (
                "unsteady_views",
                "neighbouring views differ",
                "remove stray splats and strong view-dependent colour",
            ),
            Self::SeeThrough => (
                "see_through",
                "see-through",
                "make the splats opaque, and remove faint or stray splats around the object",
            ),
            Self::Flat => ("flat", "flat or open", "generate a closed object that has depth and a back"),
            Self::Pictures => (
                "pictures",
                "images on cards",
                "model the shape itself instead of placing images on flat faces",
            ),
            Self::Pile => {
                ("pile", "several things", "generate one object, without a scene or further things")
            }
            Self::Inflated => (
                "inflated",
                "an inflated image",
                "use a generator that builds a full 3D shape, not a relief of one image",
            ),
            Self::Writing => {
                ("writing", "writing", "remove letters and labels, and let the shape show the prompt")
            }
            Self::Repeat => ("repeat", "a repeated object", "generate a new object for each prompt"),
            Self::InvalidFile => (
                "invalid_file",
                "an invalid file",
                "convert the file with `sn17 spz convert --to network`, and check it with `sn17 score`",
            ),
            Self::Signature => (
                "signature",
                "an invalid signature",
                "sign the licence consent with your hotkey, for the prompt that was assigned",
            ),
            Self::NoResult => (
                "no_result",
                "no result",
                "submit an object for every task; `sn17 miner` logs why it skips one",
            ),
            Self::Judge => (
                "judge",
                "the judge's preference",
                "read the judge's explanation, and compare both results on the duel's page",
            ),
        };
        Texts { name, words, remedy }
    }
}

/// The cause of a rejection or a lost duel, with the result's largest flaw.
#[derive(Clone, Copy, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Diagnosis {
    pub cause: Cause,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub flaw: Option<Flaw>,
}

impl From<Cause> for Diagnosis {
    fn from(cause: Cause) -> Self {
        Self { cause, flaw: None }
    }
}

impl Diagnosis {
    /// A few words, which are equal for all diagnoses with the same remedy. Losses are totalled by them.
    pub fn summary(self) -> String {
        let cause = self.cause.texts().words;
        self.deciding_flaw().map_or_else(|| cause.to_owned(), |flaw| format!("{cause}: {}", flaw.words()))
    }

    /// What the miner can do, as an instruction.
    pub fn remedy(self) -> &'static str {
        self.deciding_flaw().map_or(self.cause.texts().remedy, Flaw::remedy)
    }

    /// The sentence with the deciding values, followed by the largest flaw.
    pub(crate) fn explain(self, sentence: &str) -> String {
        self.flaw
            .map_or_else(|| sentence.to_owned(), |flaw| format!("{sentence}; largest flaw: {}", flaw.words()))
    }

    fn deciding_flaw(self) -> Option<Flaw> {
        self.flaw.filter(|_| self.cause.follows_from_flaw())
    }
}

/// Why a result has lost a comparison.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Loss {
    pub diagnosis: Diagnosis,
    /// Such as `has lower quality, 0.41 against 0.86`. The loser's value comes first.
    pub reason: String,
}

impl Loss {
    pub(crate) fn new(diagnosis: Diagnosis, sentence: &str) -> Self {
        Self { diagnosis, reason: diagnosis.explain(sentence) }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_remedy_follows_the_flaw_only_if_the_quality_has_decided() {
        let [quality, flat] =
            [Cause::Quality, Cause::Flat].map(|cause| Diagnosis { cause, flaw: Some(Flaw::UpsideDown) });
        assert_eq!(quality.summary(), "low quality: lying on its side or upside down");
        assert!(quality.remedy().contains("y is up") && quality.remedy().contains("--up"));
        assert_eq!((flat.summary().as_str(), flat.remedy()), ("flat or open", Cause::Flat.texts().remedy));
        assert_eq!(flat.explain("flat"), "flat; largest flaw: lying on its side or upside down");
    }

    #[test]
    fn every_documented_cause_and_flaw_has_its_stored_name_and_fits_a_header() {
        let page = include_str!("../../../docs/miners/reference.md");
        let table = page.split("| `cause` |").nth(1).unwrap().split("\n\n").next().unwrap();
        for name in table.lines().skip(2).map(|row| row.split('`').nth(1).unwrap()) {
            let cause: Cause = serde_json::from_value(name.into()).unwrap();
            assert_eq!(cause.name(), name);
            assert!(cause.texts().remedy.is_ascii(), "{name}");
        }
        for flaw in Flaw::ALL {
            assert_eq!(serde_json::to_value(flaw).unwrap(), flaw.name());
            assert!(flaw.words().is_ascii() && flaw.remedy().is_ascii(), "{flaw:?}");
            assert!(page.contains(&format!("| `{}` |", flaw.name())), "{flaw:?}");
        }
    }
}
