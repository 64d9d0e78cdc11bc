//! How much has been searched, over all runs of the fuzzer in this clone.

use std::collections::BTreeMap;
use std::io::ErrorKind;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use fs_err as fs;
use serde::{Deserialize, Serialize};

pub(super) const HEADING: &str = "target              inputs   CPU s   edges   hours in all runs";

/// One run with a target, or the sum of its runs.
#[derive(Clone, Copy, Debug, Default, PartialEq, Serialize, Deserialize)]
pub(super) struct Search {
    inputs: u64,
    cpu_secs: f64,
    /// The edges of the program that the last run covered.
    edges: u64,
}

impl Search {
    /// Reads libFuzzer's log, and the output of the shell's `times`, whose last line is that of its children.
    pub(super) fn of(log: &str, times: &str) -> Option<Self> {
        let after = |mark| log.rsplit_once(mark)?.1.split_whitespace().next()?.parse().ok();
        let secs = |time: &str| {
            let (minutes, secs) = time.strip_suffix('s')?.split_once('m')?;
            Some(minutes.parse::<f64>().ok()? * 60.0 + secs.replace(',', ".").parse::<f64>().ok()?)
        };
        let (user, system) = times.lines().last()?.split_once(' ')?;
        Some(Self {
            inputs: after("stat::number_of_executed_units:")?,
            cpu_secs: secs(user)? + secs(system)?,
            edges: after(" cov:")?,
        })
    }
}

/// The sums by target, and the file that keeps them.
#[derive(Debug)]
pub(super) struct Searched {
    file: PathBuf,
    sums: BTreeMap<String, Search>,
}

impl Searched {
    pub(super) fn read(folder: &Path) -> anyhow::Result<Self> {
        let file = folder.join("searched.json");
        let sums = match fs::read(&file) {
            Err(error) if error.kind() == ErrorKind::NotFound => BTreeMap::new(),
            json => serde_json::from_slice(&json?)
                .with_context(|| format!("{} is damaged; delete it to count anew", file.display()))?,
        };
        Ok(Self { file, sums })
    }

    /// Counts a run, and returns its line under [`HEADING`].
    pub(super) fn add(&mut self, target: &str, search: Search) -> anyhow::Result<String> {
        let Search { inputs, cpu_secs, edges } = search;
        let sum = self.sums.entry(target.to_owned()).or_default();
        *sum = Search { inputs: sum.inputs + inputs, cpu_secs: sum.cpu_secs + cpu_secs, edges };
        let hours = sum.cpu_secs / 3600.0;
        fs::write(&self.file, serde_json::to_vec_pretty(&self.sums)?)?;
        Ok(format!("{target:<14}{inputs:>12}{cpu_secs:>8.0}{edges:>8}{hours:>20.2}"))
    }

    pub(super) fn total(&self) -> String {
        let inputs: u64 = self.sums.values().map(|sum| sum.inputs).sum();
        let hours = self.sums.values().fold(0.0, |hours, sum| hours + sum.cpu_secs / 3600.0);
        format!("In all runs: {inputs} inputs in {hours:.2} CPU hours")
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    const LOG: &str =
        "#9\tINITED cov: 300 ft: 400\n#5000\tDONE   cov: 368 ft: 900\nstat::number_of_executed_units: 5000\n";

    #[test]
    fn a_run_is_read_from_its_log_and_the_times_of_any_shell() {
        for times in
            ["0m0.000000s 0m0.000000s\n1m58.500000s 0m1.500000s\n", "0m0,001s 0m0,002s\n1m58,500s 0m1,500s\n"]
        {
            assert_eq!(Search::of(LOG, times), Some(Search { inputs: 5000, cpu_secs: 120.0, edges: 368 }));
        }
        assert_eq!(Search::of("sh: not found", "0m0.0s 0m0.0s\n0m0.0s 0m0.0s\n"), None);
    }

    #[test]
    fn runs_add_up_over_calls() {
        let folder = tempfile::tempdir().unwrap();
        let mut line = String::new();
        for (target, edges) in [("ply", 10), ("spz", 20), ("ply", 30)] {
            let search = Search { inputs: 7, cpu_secs: 1800.0, edges };
            line = Searched::read(folder.path()).unwrap().add(target, search).unwrap();
        }
        assert_eq!(line.split_whitespace().collect::<Vec<_>>(), ["ply", "7", "1800", "30", "1.00"]);
        assert_eq!(line.len(), HEADING.len());
        assert_eq!(
            Searched::read(folder.path()).unwrap().total(),
            "In all runs: 21 inputs in 1.50 CPU hours"
        );
    }
}
