//! Keeps a list's warnings current, and summarises them.

use std::collections::BTreeMap;

use super::item::State;
use super::run::ListRun;
use crate::warnings::line;
use crate::wording::counted;

/// Maximum number of different row warnings in a summary. The reports have all of them.
const SHOWN_MAX: usize = 10;

impl ListRun<'_> {
    /// Fetches the warnings that tasks have gained since their files were saved. A list may have thousands of rows, so a task
    /// is read again only once unless a source mesh is still pending.
    pub(super) async fn refresh_warnings(&mut self) -> anyhow::Result<()> {
        if !self.has_library() {
            return Ok(());
        }
        for item in &mut self.items {
            if item.state != State::Saved || item.has_current_warnings || item.job.warnings.are_final {
                continue;
            }
            let Some(id) = item.task() else { continue };
            let task = self.api.task_if_any(id).await?;
            if let Some(task) = &task {
                item.observe(task);
            }
            item.job.warnings.are_final = task.is_none() || item.has_current_warnings;
            item.job.write(&self.folder)?;
        }
        Ok(())
    }

    /// The warnings of the list and its rows. Rows with the same message share a line.
    pub(crate) fn warning_lines(&self) -> Vec<String> {
        let mut rows_by_message: BTreeMap<String, Vec<usize>> = BTreeMap::new();
        for item in &self.items {
            for warning in item.warnings() {
                rows_by_message.entry(warning.message).or_default().push(item.line);
            }
        }
        let mut groups = Vec::from_iter(rows_by_message);
        groups.sort_by_key(|(_, rows)| rows[0]);
        let mut lines: Vec<String> = self.warnings.iter().map(|warning| line(&warning.message)).collect();
        for (message, rows) in groups.iter().take(SHOWN_MAX) {
            let others = if rows.len() > 1 { format!(" and {} more", rows.len() - 1) } else { String::new() };
            lines.push(line(&format!("row {}{others}: {message}", rows[0])));
        }
        if groups.len() > SHOWN_MAX {
            lines.push(format!(
                "see the contact sheet for {}",
                counted(groups.len() - SHOWN_MAX, "more warning")
            ));
        }
        lines
    }
}
