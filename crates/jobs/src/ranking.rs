//! Turns the models' findings into a result's ranking.

use sn17_core::flaw::Flaw;
use sn17_core::scoring::Metrics;
use sn17_core::settle::Remarks;
use sn17_core::state::{Doubt, Measurement, Ranking};
use sn17_score::details::{Details, ForRanking, WrongColour};

/// Returns `None` if a model has failed. JSON cannot store a number that is not finite.
pub(crate) fn ranking(
    found: ForRanking,
    metrics: &Metrics,
    remarks: &Remarks,
    rules: &Details,
) -> Option<Ranking> {
    let ranking = without_doubts(&found, metrics.alignment, remarks.flaw)?;
    let mut doubts = Vec::from_iter(found.wrong_colour.map(colour_doubt));
    if remarks.is_unchecked {
        doubts.push(Doubt::Unchecked);
    } else if metrics.alignment < rules.doubtful_below {
        doubts.push(Doubt::WeakMatch);
    }
    Some(Ranking { doubts, ..ranking })
}

/// Like [`ranking`], for the judge of a competition.
pub(crate) fn measurement(
    found: &ForRanking,
    metrics: &Metrics,
    flaw: Option<Flaw>,
    model_version: &str,
) -> Option<Measurement> {
    // A manifest may allow alignments above 1, which are no better than 1.
    let ranking = without_doubts(found, metrics.alignment.min(1.0), flaw)?;
    Some(Measurement { model_version: model_version.to_owned(), ranking })
}

fn without_doubts(found: &ForRanking, alignment: f64, flaw: Option<Flaw>) -> Option<Ranking> {
    let agreement = alignment + found.details;
    #[expect(clippy::cast_precision_loss, reason = "an object has a few views")]
    let quality = f64::from(found.qualities.iter().sum::<f32>()) / found.qualities.len() as f64;
    let ranking = Ranking {
        alignment,
        agreement,
        quality,
        damage: found.damage.map(f64::from),
        flaw,
        doubts: Vec::new(),
    };
    (agreement.is_finite() && quality.is_finite()).then_some(ranking)
}

fn colour_doubt(wrong: WrongColour) -> Doubt {
    match wrong {
        WrongColour::Named(word) => Doubt::MissingColour(word),
        WrongColour::Foreign => Doubt::ForeignColours,
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const RULES: &Details = &Details { weight: 1.0, doubtful_below: 0.5, settings: String::new() };

    fn ranked(alignment: f64, details: f64, is_checked: bool) -> Option<Ranking> {
        let found = ForRanking { details, qualities: vec![0.25, 0.75], damage: None, wrong_colour: None };
        let mut remarks = Remarks::default();
        remarks.is_unchecked = !is_checked;
        ranking(found, &Metrics { alignment, ..Metrics::default() }, &remarks, RULES)
    }

    #[test]
    fn a_match_is_doubtful_below_the_limit_if_the_prompt_was_checked() {
        assert_eq!(
            ranked(0.5, 1.0, true),
            Some(Ranking {
                alignment: 0.5,
                agreement: 1.5,
                quality: 0.5,
                damage: None,
                flaw: None,
                doubts: Vec::new()
            })
        );
        assert_eq!(ranked(0.499, 1.0, true).unwrap().doubts, [Doubt::WeakMatch]);
        assert_eq!(ranked(0.499, 0.0, false).unwrap().doubts, [Doubt::Unchecked]);
    }

    #[test]
    fn an_alignment_above_1_gains_nothing_with_the_judge() {
        let found = ForRanking { details: 0.0, qualities: vec![0.5], damage: None, wrong_colour: None };
        let [high, full] = [1.4, 1.0].map(|alignment| Metrics { alignment, ..Metrics::default() });
        assert_eq!(
            measurement(&found, &high, None, "open-7").unwrap(),
            measurement(&found, &full, None, "open-7").unwrap()
        );
    }

    #[test]
    fn a_failed_model_gives_no_ranking() {
        assert_eq!(ranked(0.9, f64::NAN, true), None);
    }
}
