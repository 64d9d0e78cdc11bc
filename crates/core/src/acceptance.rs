//! Whether a measured result is accepted, and in words why not. The network and the programs of miners share this rule.

use serde::{Deserialize, Serialize};

use crate::diagnosis::{Cause, Diagnosis};
use crate::scoring::{MetricRules, Metrics, score};
use crate::settle::Remarks;
use crate::verdicts::beginning;

/// Maximum length of the words that name a trick, in bytes; more is cut off. With the threshold and the flaw they fit
/// into a miner's history.
pub const REFUSAL_BYTES_MAX: usize = 200;

/// Why a competition scores no result for an [unchecked](Remarks::is_unchecked) prompt. Stored submissions are
/// [recognised](crate::state::SubmissionState::is_unchecked) by this text.
pub const UNCHECKED: &str = "the prompt cannot be checked; name an object, in a widely used language";

/// A rule that an object breaks, so that it is rejected whatever its metrics are.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Breach {
    pub cause: Cause,
    /// The rule and what was measured, in ASCII. The words are public, so they never quote the prompt.
    pub words: String,
}

/// The score of a result, and why it is refused.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Assessment {
    /// The score; 0 for a trick.
    pub score: f64,
    /// What is wrong with the object, such as `low quality: 0.31`. None if it is accepted.
    pub fault: Option<String>,
    /// The cause of the fault. None if the result is accepted.
    pub diagnosis: Option<Diagnosis>,
    /// The minimum score for acceptance.
    pub threshold: f64,
}

impl Assessment {
    /// Assesses a result. One with a [refusal](Remarks::refusal) is rejected whatever the threshold and the weights are.
    ///
    /// If the prompt is [unchecked](Remarks::is_unchecked), the other metrics decide. A competition
    /// gives no verdict instead.
    pub fn new(metrics: &Metrics, remarks: &Remarks, rules: &MetricRules, threshold: f64) -> Self {
        let rules = &if remarks.is_unchecked { without_alignment(rules) } else { *rules };
        let (score, found) = if let Some(Breach { cause, words }) = &remarks.refusal {
            (0.0, Some((*cause, beginning(words, REFUSAL_BYTES_MAX))))
        } else {
            let score = score(metrics, rules);
            (score, if score >= threshold { None } else { Some(weakest(metrics, rules, threshold - score)) })
        };
        let explained = found.map(|(cause, words)| {
            let diagnosis = Diagnosis { cause, flaw: remarks.flaw };
            (diagnosis.explain(&words), diagnosis)
        });
        let (fault, diagnosis) = explained.unzip();
        Self { score, fault, diagnosis, threshold }
    }

    /// The reason that the miner is given (SB-4); none if the result is accepted.
    pub fn reason(&self) -> Option<String> {
        let Self { score, threshold, .. } = self;
        let fault = self.fault.as_ref()?;
        if score >= threshold {
            return Some(fault.clone());
        }
        Some(format!("the score {score:.3} is below the threshold {threshold}; {fault}"))
    }
}

/// The rules by which the other metrics share the alignment's weight.
fn without_alignment(rules: &MetricRules) -> MetricRules {
    let others = rules.iqa_weight + rules.ssim_weight + rules.lpips_weight;
    let scale = if others > 0.0 { 1.0 + rules.alignment_weight / others } else { 1.0 };
    MetricRules {
        iqa_weight: scale * rules.iqa_weight,
        ssim_weight: scale * rules.ssim_weight,
        lpips_weight: scale * rules.lpips_weight,
        alignment_weight: 0.0,
        alignment_min: 0.0,
        ..*rules
    }
}

/// Names the metric that costs the most, and what it would have to be for a score that is higher by `missing`.
fn weakest(metrics: &Metrics, rules: &MetricRules, missing: f64) -> (Cause, String) {
    let Metrics { alignment, iqa, lpips, ssim } = *metrics;
    if alignment < rules.alignment_min {
        let (found, least) = (down(alignment), rules.alignment_min);
        let words = format!("does not show the prompt: alignment {found:.2}, at least {least} is needed");
        return (Cause::WrongSubject, words);
    }
    let with_need = |value: f64, weight: f64| {
        let (found, needed) =
            (down(value), libm::ceil((value + missing / weight) * 100.0 - ROUNDING) / 100.0);
        if needed <= 1.0 {
            format!("{found:.2}, at least {needed:.2} is needed")
        } else {
            format!("{found:.2}")
        }
    };
    let by_iqa = rules.iqa_weight * (1.0 - iqa);
    let by_alignment = rules.alignment_weight * (1.0 - alignment);
    let by_views = rules.ssim_weight * (1.0 - rules.ssim_curve.at(ssim))
        + rules.lpips_weight * (1.0 - lpips * rules.lpips_curve.at(lpips));
    if by_views > by_iqa.max(by_alignment) {
        (Cause::UnsteadyViews, format!("neighbouring views differ: ssim {ssim:.2}, lpips {lpips:.2}"))
    } else if by_alignment > by_iqa {
        let values = with_need(alignment, rules.alignment_weight);
        (Cause::WrongSubject, format!("shows the prompt poorly: alignment {values}"))
    } else {
        (Cause::Quality, format!("low quality: {}", with_need(iqa, rules.iqa_weight)))
    }
}

/// Keeps a figure that is a whole number of hundredths but for rounding from moving by one.
const ROUNDING: f64 = 1e-9;

/// Rounded down to hundredths, so that a figure just below its limit does not read as the limit.
fn down(value: f64) -> f64 {
    libm::floor(value * 100.0 + ROUNDING) / 100.0
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::flaw::Flaw;
    use crate::verdicts::TEXT_BYTES_MAX;

    fn metrics(alignment: f64, iqa: f64) -> Metrics {
        Metrics { alignment, iqa, lpips: 1.0, ssim: 1.0 }
    }

    fn fault(metrics: Metrics, threshold: f64) -> String {
        Assessment::new(&metrics, &Remarks::default(), &MetricRules::default(), threshold)
            .fault
            .unwrap_or_default()
    }

    fn refused(words: &str) -> Remarks {
        Remarks::default().with_refusal(Some(Breach { cause: Cause::Flat, words: words.to_owned() }))
    }

    #[test]
    fn only_a_rejection_has_a_cause_and_names_the_flaw() {
        let flaw = Some(Flaw::Blurred);
        let assess = |metrics, remarks: Remarks| {
            Assessment::new(&metrics, &remarks.with_flaw(flaw), &MetricRules::default(), 0.6)
        };
        for (metrics, remarks, cause) in [
            (metrics(0.9, 0.9), Remarks::default(), None),
            (metrics(0.9, 0.29), Remarks::default(), Some(Cause::Quality)),
            (metrics(0.1, 0.9), Remarks::default(), Some(Cause::WrongSubject)),
            (metrics(0.9, 0.9), refused("flat"), Some(Cause::Flat)),
        ] {
            let assessment = assess(metrics, remarks);
            assert_eq!(assessment.diagnosis, cause.map(|cause| Diagnosis { cause, flaw }));
            let names_flaw =
                assessment.reason().map(|reason| reason.ends_with("; largest flaw: a blurred surface"));
            assert_eq!(names_flaw, cause.map(|_| true));
        }
    }

    #[test]
    fn the_longest_reason_fits_into_a_history() {
        for flaw in Flaw::ALL {
            let remarks = refused(&"x".repeat(REFUSAL_BYTES_MAX)).with_flaw(Some(flaw));
            let reason = Assessment::new(&metrics(0.0, 1.0), &remarks, &MetricRules::default(), 0.6).reason();
            assert!(reason.unwrap().len() <= TEXT_BYTES_MAX, "{flaw:?}");
        }
    }

    #[test]
    fn sb_4_the_metric_at_fault_is_named() {
        let table = [
            (metrics(0.9, 0.9), 0.6, ""),
            (metrics(0.12, 0.9), 0.6, "does not show the prompt: alignment 0.12, at least 0.3 is needed"),
            (metrics(0.299, 0.9), 0.6, "does not show the prompt: alignment 0.29, at least 0.3 is needed"),
            (metrics(0.9, 0.29), 0.6, "low quality: 0.29, at least 0.50 is needed"),
            (metrics(0.31, 0.1), 0.99, "low quality: 0.10"),
            (metrics(0.35, 0.95), 0.9, "shows the prompt poorly: alignment 0.35, at least 0.69 is needed"),
            (
                Metrics { ssim: 0.2, ..metrics(1.0, 1.0) },
                0.99,
                "neighbouring views differ: ssim 0.20, lpips 1.00",
            ),
        ];
        for (metrics, threshold, expected) in table {
            assert_eq!(fault(metrics, threshold), expected);
        }
        assert_eq!(fault(metrics(0.9, 0.5), 0.6), "", "what was asked for is enough");
        assert_eq!(fault(metrics(0.69, 0.95), 0.9), "");
    }

    #[test]
    fn without_an_alignment_the_other_metrics_decide() {
        let (remarks, rules) = (Remarks { is_unchecked: true, ..Remarks::default() }, MetricRules::default());
        let assess = |iqa| Assessment::new(&metrics(0.0, iqa), &remarks, &rules, 0.6);
        assert_eq!(format!("{:.3}", assess(1.0).score), "1.000");
        assert_eq!(assess(0.58).fault, None);
        assert_eq!(assess(0.57).fault.as_deref(), Some("low quality: 0.57, at least 0.58 is needed"));
    }

    #[test]
    fn a_trick_is_refused_whatever_the_rules() {
        let lenient = MetricRules { alignment_min: 0.0, ..MetricRules::default() };
        let assess =
            |words, threshold| Assessment::new(&metrics(0.0, 1.0), &refused(words), &lenient, threshold);
        let reason = assess("flat", 0.6).reason();
        assert_eq!(reason.as_deref(), Some("the score 0.000 is below the threshold 0.6; flat"));
        assert_eq!(assess("flat", 0.0).reason().as_deref(), Some("flat"));
        for (length, kept) in
            [(REFUSAL_BYTES_MAX, REFUSAL_BYTES_MAX), (REFUSAL_BYTES_MAX + 1, REFUSAL_BYTES_MAX)]
        {
            let words = "x".repeat(length);
            let fault = Assessment::new(&metrics(0.0, 1.0), &refused(&words), &lenient, 0.6).fault;
            assert_eq!(fault.map(|fault| fault.len()), Some(kept));
        }
    }
}
