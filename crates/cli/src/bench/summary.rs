//! The figures of a report.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::fmt;

use serde::Serialize;
use sn17_core::scoring::Metrics;

use super::row::{Row, Size, Verdict};
use crate::proportion::Proportion;

#[derive(Debug, Default, Serialize)]
pub(super) struct Summary {
    pub(super) accepted: Proportion,
    /// Of the objects that could be drawn, as are the metrics.
    pub(super) score: Option<Mean>,
    pub(super) metrics: Option<Metrics>,
    pub(super) seconds: Option<Spread>,
    pub(super) splats: Option<Spread>,
    pub(super) file_bytes: Option<Spread>,
    pub(super) memory_bytes: Option<Spread>,
    /// The most frequent first.
    pub(super) reasons: Vec<Reason>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(super) struct Mean {
    pub(super) mean: f64,
    /// The standard error; none of a single value.
    pub(super) error: Option<f64>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize)]
pub(super) struct Spread {
    pub(super) median: f64,
    /// 95 % of the values are at most this.
    pub(super) p95: f64,
}

/// Prompts that were not accepted, for reasons that differ only in their numbers.
#[derive(Debug, PartialEq, Eq, Serialize)]
pub(super) struct Reason {
    pub(super) verdict: Verdict,
    pub(super) count: usize,
    /// That of the first one.
    pub(super) reason: String,
}

impl Summary {
    pub(super) fn of(rows: &[Row]) -> Self {
        let mut accepted = Proportion::default();
        rows.iter().for_each(|row| accepted.note(row.verdict == Verdict::Accepted));
        let measured = || rows.iter().filter_map(|row| row.measured);
        let metric = |of: fn(Metrics) -> f64| Some(Mean::of(measured().map(|one| of(one.metrics)))?.mean);
        let metrics = || {
            Some(Metrics {
                alignment: metric(|all| all.alignment)?,
                iqa: metric(|all| all.iqa)?,
                lpips: metric(|all| all.lpips)?,
                ssim: metric(|all| all.ssim)?,
            })
        };
        let size = |of: fn(Size) -> u64| Spread::of(rows.iter().filter_map(|row| Some(of(row.size?) as f64)));
        Self {
            accepted,
            score: Mean::of(measured().map(|one| one.score)),
            metrics: metrics(),
            seconds: Spread::of(rows.iter().filter_map(|row| row.seconds)),
            splats: size(|size| size.splats),
            file_bytes: size(|size| size.file_bytes),
            memory_bytes: size(|size| size.memory_bytes),
            reasons: reasons(rows),
        }
    }

    /// The figures by their names, for people.
    pub(super) fn lines(&self) -> Vec<(&'static str, String)> {
        let or_none = |text: Option<String>| text.unwrap_or_else(|| "-".to_owned());
        let metric = |of: fn(Metrics) -> f64| or_none(self.metrics.map(|all| format!("{:.3}", of(all))));
        let spread = |spread: Option<Spread>, shown: fn(f64) -> String| {
            or_none(spread.map(|Spread { median, p95 }| format!("{}, {}", shown(median), shown(p95))))
        };
        vec![
            ("accepted", format!("{} of {}", self.accepted.count, self.accepted.of)),
            ("score", or_none(self.score.map(|score| score.to_string()))),
            ("  quality", metric(|all| all.iqa)),
            ("  alignment", metric(|all| all.alignment)),
            ("  ssim", metric(|all| all.ssim)),
            ("  lpips", metric(|all| all.lpips)),
            ("time (median, 95 %)", spread(self.seconds, seconds)),
            ("splats (median, 95 %)", spread(self.splats, |splats| format!("{splats:.0}"))),
            ("  as a file", spread(self.file_bytes, megabytes)),
            ("  in memory", spread(self.memory_bytes, megabytes)),
        ]
    }
}

impl Reason {
    /// What stands before the reason.
    pub(super) fn heading(&self) -> String {
        format!("{} {}{}", self.count, self.verdict.name(), if self.count > 1 { ", such as" } else { "" })
    }
}

pub(super) fn seconds(seconds: f64) -> String {
    format!("{seconds:.*} s", if seconds < 10.0 { 2 } else { 1 })
}

pub(super) fn megabytes(bytes: f64) -> String {
    format!("{:.1} MB", bytes / 1e6)
}

fn reasons(rows: &[Row]) -> Vec<Reason> {
    let mut kinds = BTreeMap::new();
    for (verdict, reason) in rows.iter().filter_map(|row| Some((row.verdict, row.reason.as_ref()?))) {
        let kind = (verdict, reason.replace(|letter: char| letter.is_ascii_digit(), ""));
        kinds.entry(kind).or_insert_with(|| Reason { verdict, count: 0, reason: reason.clone() }).count += 1;
    }
    let mut reasons: Vec<Reason> = kinds.into_values().collect();
    reasons.sort_by_key(|reason| Reverse(reason.count));
    reasons
}

impl Mean {
    pub(super) fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        let values: Vec<f64> = values.collect();
        let count = (!values.is_empty()).then_some(values.len() as f64)?;
        let mean = values.iter().sum::<f64>() / count;
        let squares: f64 = values.iter().map(|value| (value - mean).powi(2)).sum();
        Some(Self { mean, error: (values.len() > 1).then(|| (squares / (count - 1.0) / count).sqrt()) })
    }
}

impl fmt::Display for Mean {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{:.3}", self.mean)?;
        self.error.map_or(Ok(()), |error| write!(formatter, " ± {error:.3}"))
    }
}

impl Spread {
    fn of(values: impl Iterator<Item = f64>) -> Option<Self> {
        let mut values: Vec<f64> = values.collect();
        values.sort_by(f64::total_cmp);
        let last = values.len().checked_sub(1)?;
        let median = values[last / 2].midpoint(values[last.div_ceil(2)]);
        Some(Self { median, p95: values[(values.len() * 95).div_ceil(100) - 1] })
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::bench::row::tests::scored;

    #[test]
    fn figures_are_of_the_objects_and_reasons_are_counted_by_kind() {
        let mut rows: Vec<Row> = (1..=38).map(|number| scored(number, 0.8)).collect();
        rows.extend([
            scored(39, 0.45),
            scored(40, 0.35),
            Row { reason: Some("status 500".to_owned()), ..Row::default() },
        ]);
        let summary = Summary::of(&rows);
        let lines = BTreeMap::from_iter(summary.lines());
        assert_eq!([&lines["accepted"], &lines["score"]], ["38 of 41", "0.780 ± 0.014"]);
        assert_eq!(
            [&lines["time (median, 95 %)"], &lines["  in memory"]],
            ["20.5 s, 38.0 s", "0.6 MB, 0.6 MB"]
        );
        let reasons: Vec<_> = summary.reasons.iter().map(|reason| (reason.count, reason.verdict)).collect();
        assert_eq!(reasons, [(2, Verdict::Refused), (1, Verdict::Failed)]);
        assert!(Summary::of(&rows[40..]).lines()[1..].iter().all(|(_, figure)| figure == "-"));
    }
}
