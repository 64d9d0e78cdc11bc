//! What a network has scored and judged, and the CPU time and memory of its processes.

use std::collections::BTreeMap;
use std::{fmt, fs};

use anyhow::ensure;
use sn17_test_support::harness::Client;

use crate::machine;
use crate::network::Network;

const RESULTS: &str = "sn17_verdicts_total";
const COMPARISONS: &str = "sn17_judge_verdicts_total";
/// These include the questions with known answers, which check the judge.
const QUESTIONS: &str = "sn17_judge_questions_total";

#[derive(Debug)]
pub(super) struct Usage {
    /// The ids of the scoring processes.
    scorers: Vec<u32>,
    cpu_secs: f64,
    /// The sum of the processes' peaks.
    peak_mb: f64,
    /// By metric name with labels.
    counters: BTreeMap<String, f64>,
}

impl Usage {
    pub(super) fn of(network: &Network) -> anyhow::Result<Self> {
        let mut cpu_secs = 0.0;
        let mut peak_mb = 0.0;
        let scorers = machine::children(network.pid())?;
        ensure!(!scorers.is_empty(), "the network has no scoring process");
        for pid in scorers.iter().copied().chain([network.pid()]) {
            cpu_secs += machine::cpu_secs(pid)?;
            peak_mb += machine::resident_peak_mb(pid)?;
        }
        let admin_key = fs::read_to_string(network.scratch.data().join("admin-key"))?;
        let metrics = Client::admin(&network.address().to_string(), admin_key.trim()).download("/metrics")?;
        Ok(Self {
            scorers,
            cpu_secs,
            peak_mb,
            counters: String::from_utf8(metrics)?.lines().filter_map(counter).collect(),
        })
    }

    /// Subtracts the CPU time of loading the models.
    pub(super) fn since(self, start: &Self) -> anyhow::Result<Self> {
        ensure!(self.scorers == start.scorers, "a scoring process was restarted, so its CPU time is unknown");
        Ok(Self { cpu_secs: self.cpu_secs - start.cpu_secs, ..self })
    }

    pub(super) fn cpu_secs_per_result(&self) -> f64 {
        self.cpu_secs / self.total(RESULTS)
    }

    fn total(&self, metric: &str) -> f64 {
        self.counters.iter().filter(|(name, _)| name.starts_with(metric)).map(|(_, count)| count).sum()
    }
}

fn counter(line: &str) -> Option<(String, f64)> {
    let (name, count) = line.rsplit_once(' ')?;
    let is_wanted = [RESULTS, COMPARISONS, QUESTIONS].iter().any(|metric| name.starts_with(metric));
    Some((name.to_owned(), count.parse().ok()?)).filter(|(_, count)| is_wanted && *count > 0.0)
}

impl fmt::Display for Usage {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(
            formatter,
            "  {} results scored, {} comparisons",
            self.total(RESULTS),
            self.total(COMPARISONS)
        )?;
        for (name, count) in &self.counters {
            writeln!(formatter, "    {name} {count}")?;
        }
        let per_result = self.cpu_secs_per_result();
        writeln!(
            formatter,
            "  {per_result:.2} CPU seconds per result, or {:.3} results per CPU second",
            1.0 / per_result
        )?;
        write!(formatter, "  peak memory {:.0} MB", self.peak_mb)
    }
}
