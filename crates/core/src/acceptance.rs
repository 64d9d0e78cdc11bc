//! Whether a measured result is accepted, and in words why not. The network and the programs of miners share this rule.

use crate::scoring::{MetricRules, Metrics, score};
use crate::verdicts::beginning;

/// Maximum length of the words that name a trick, in bytes; more is cut off. With the sentence on the threshold they fit
/// into a miner's history.
pub const REFUSAL_BYTES_MAX: usize = 200;

/// The score of a result, and why it is refused.
#[derive(Clone, Debug, PartialEq)]
#[non_exhaustive]
pub struct Assessment {
    /// The score; 0 for a trick.
    pub score: f64,
    /// What is wrong with the object, such as `low quality: 0.31`. None if it is accepted.
    pub fault: Option<String>,
    /// The minimum score for acceptance.
    pub threshold: f64,
}

impl Assessment {
    /// Assesses a result. `refusal` names the rule against tricks that it breaks; it is then refused whatever the
    /// threshold and the weights are.
    pub fn new(metrics: &Metrics, refusal: Option<&str>, rules: &MetricRules, threshold: f64) -> Self {
        if let Some(refusal) = refusal {
            return Self { score: 0.0, fault: Some(beginning(refusal, REFUSAL_BYTES_MAX)), threshold };
        }
        let score = score(metrics, rules);
        let fault = if score >= threshold { None } else { Some(weakest(metrics, rules, threshold - score)) };
        Self { score, fault, threshold }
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

/// Names the metric that costs the most, and what it would have to be for a score that is higher by `missing`.
fn weakest(metrics: &Metrics, rules: &MetricRules, missing: f64) -> String {
    let Metrics { alignment, iqa, lpips, ssim } = *metrics;
    if alignment < rules.alignment_min {
        let (found, least) = (down(alignment), rules.alignment_min);
        return format!("does not show the prompt: alignment {found:.2}, at least {least} is needed");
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
        format!("neighbouring views differ: ssim {ssim:.2}, lpips {lpips:.2}")
    } else if by_alignment > by_iqa {
        format!("shows the prompt poorly: alignment {}", with_need(alignment, rules.alignment_weight))
    } else {
        format!("low quality: {}", with_need(iqa, rules.iqa_weight))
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

    fn metrics(alignment: f64, iqa: f64) -> Metrics {
        Metrics { alignment, iqa, lpips: 1.0, ssim: 1.0 }
    }

    fn fault(metrics: Metrics, threshold: f64) -> String {
        Assessment::new(&metrics, None, &MetricRules::default(), threshold).fault.unwrap_or_default()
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
    fn a_trick_is_refused_whatever_the_rules() {
        let lenient = MetricRules { alignment_min: 0.0, ..MetricRules::default() };
        let assess = |words, threshold| Assessment::new(&metrics(0.0, 1.0), Some(words), &lenient, threshold);
        let reason = assess("flat", 0.6).reason();
        assert_eq!(reason.as_deref(), Some("the score 0.000 is below the threshold 0.6; flat"));
        assert_eq!(assess("flat", 0.0).reason().as_deref(), Some("flat"));
        for (length, kept) in
            [(REFUSAL_BYTES_MAX, REFUSAL_BYTES_MAX), (REFUSAL_BYTES_MAX + 1, REFUSAL_BYTES_MAX)]
        {
            let words = "x".repeat(length);
            let fault = Assessment::new(&metrics(0.0, 1.0), Some(&words), &lenient, 0.6).fault;
            assert_eq!(fault.map(|fault| fault.len()), Some(kept));
        }
    }
}
