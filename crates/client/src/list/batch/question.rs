//! Asks the user whether a list is a correction of a batch or another list, if the network cannot tell.

use std::io::stdin;

use anyhow::Context as _;
use sn17_program::terminal::printable;
use sn17_teams::model::id::BatchId;

use super::announcement::{describe_batch, open_rows_line, row_line};
use crate::list::run::ListRun;
use crate::wording::counted;

/// Maximum number of changed rows that the question shows. The plan after the answer shows all.
const SHOWN_ROWS_MAX: usize = 10;

impl ListRun<'_> {
    /// The batch of which the list may or may not be a correction.
    pub(crate) fn may_correct(&self) -> Option<BatchId> {
        Some(self.batch.as_ref()?.may_correct.as_ref()?.id)
    }

    /// Shows what this run, which continues a batch, would change. Returns whether the user means the list as a correction.
    pub(crate) fn ask_whether_correction(&self) -> anyhow::Result<bool> {
        let batch = self.batch_summary().context("the list has no batch")?;
        let changes: Vec<String> = self.items.iter().filter_map(row_line).collect();
        let hidden = changes.len().saturating_sub(SHOWN_ROWS_MAX);
        let mut lines = vec![
            format!("{} may be a correction of {}, or another list", self.name, describe_batch(batch)),
            "a correction applies to everybody who uses that batch:".to_owned(),
        ];
        lines.extend(changes.into_iter().take(SHOWN_ROWS_MAX));
        lines.extend((hidden > 0).then(|| format!("and {}", counted(hidden, "more row"))));
        lines.extend(self.replaced_files_line());
        lines.push("another list starts a new batch, and does not pay for identical rows again".to_owned());
        lines.extend(open_rows_line(batch));
        for line in lines {
            eprintln!("{}", printable(&line));
        }
        read_answer()
    }
}

/// There is no default, because a wrong answer replaces a colleague's objects or leaves outdated files.
fn read_answer() -> anyhow::Result<bool> {
    loop {
        eprintln!("Is this list a correction (c) or a new list (n)? [c/n]");
        let answer = stdin().lines().next().transpose()?;
        let answer = answer.context("stopped without an answer: use --batch or --new-batch")?;
        match answer.trim().to_lowercase().as_str() {
            "c" | "correction" => return Ok(true),
            "n" | "new" => return Ok(false),
            _ => {}
        }
    }
}
