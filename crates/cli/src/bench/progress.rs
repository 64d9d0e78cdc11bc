//! What a run has and what it lacks, shared by its generators.

use std::collections::{BTreeSet, VecDeque};
use std::time::Instant;

use sn17_program::terminal::printable;

use super::folder::{Folder, Part};
use super::row::Row;

pub(super) struct Progress {
    /// The rows that count.
    pub(super) rows: Vec<Row>,
    /// The numbers of the prompts that nobody works on.
    pub(super) waiting: VecDeque<usize>,
    /// Those of them with which an outage has begun before.
    pub(super) suspects: BTreeSet<usize>,
    started: Instant,
    /// Number of rows from before an interruption.
    kept: usize,
    all: usize,
}

impl Progress {
    /// What a folder has of a run with so many prompts. Those that were asked for in vain come last, so that they cannot
    /// hold up the others.
    pub(super) fn of(folder: &Folder, all: usize) -> Self {
        let mut rows: Vec<Row> = (1..=all).filter_map(|number| folder.read_row(number)).collect();
        // If no row has an object, the generator may never have run, so its stored failures do not count.
        if !rows.iter().any(Row::has_object) {
            rows.clear();
        }
        let mut waiting: Vec<(Option<bool>, usize)> = (1..=all)
            .filter(|number| rows.iter().all(|row| row.number != *number))
            .map(|number| (folder.read_json(number, Part::Miss), number))
            .collect();
        waiting.sort_unstable();
        let suspects =
            waiting.iter().filter(|(miss, _)| *miss == Some(true)).map(|(_, number)| *number).collect();
        let waiting = waiting.into_iter().map(|(_, number)| number).collect();
        Self { kept: rows.len(), rows, waiting, suspects, started: Instant::now(), all }
    }

    /// The number of a prompt that an object was made for.
    pub(super) fn made(&self) -> Option<usize> {
        self.rows.iter().find(|row| row.has_object()).map(|row| row.number)
    }

    pub(super) fn announce(&self, folder: &Folder) {
        let Self { kept, all, .. } = *self;
        match kept {
            0 => eprintln!("generating {all} objects, into {folder}"),
            _ if kept == all => {
                eprintln!("{folder} has all {all} results, so the generator is not called again");
            }
            _ => eprintln!("continuing in {folder}, which has {kept} of {all} results"),
        }
    }

    /// Tells of a row on standard error. `unsettled` more have been told that do not count yet.
    pub(super) fn tell(&self, row: &Row, unsettled: usize, is_synthetic: bool) {
        let done = self.rows.len() + unsettled + 1;
        let secs_left =
            self.started.elapsed().as_secs() * (self.all - done) as u64 / (done - self.kept) as u64;
        let label = if is_synthetic { " (synthetic)" } else { "" };
        let score = row.measured.map(|measured| format!("{:.3}{label}", measured.score)).unwrap_or_default();
        let reason = row.reason.as_ref().map(|reason| format!(": {reason}")).unwrap_or_default();
        eprintln!(
            "{done:>4} of {}  {:>3}:{:02} left  {:<8} {score:>5}  {}",
            self.all,
            secs_left / 60,
            secs_left % 60,
            row.verdict.name(),
            printable(&format!("{}{reason}", row.prompt))
        );
    }
}
