//! Says which batch a list continues, and everything that the list changes.

use sn17_teams::model::batch::patch::Change;
use sn17_teams::model::batch::responses::{BatchSummary, RowAction};

use crate::list::batch_state::Batch;
use crate::list::item::{Item, State};
use crate::list::run::ListRun;
use crate::wording::{counted, some_of};

const NEW_BATCH: &str = "this list starts a new batch; to continue an existing batch instead, use --batch";
const OVERWRITE_ADVICE: &str = "some rows have values that have since been replaced, so the newer values stay; \
                                update the list, or use --overwrite to restore the list's values";

impl ListRun<'_> {
    pub(in crate::list) fn batch_lines(&self) -> Vec<String> {
        let Some(batch) = self.batch.as_ref().filter(|batch| !batch.places.is_empty()) else {
            return Vec::new();
        };
        let mut lines: Vec<String> = self.items.iter().filter_map(row_line).collect();
        let mut links = self.items.iter().filter_map(|item| item.link.as_ref());
        if links.any(|link| link.changes.iter().any(|change| change.conflict)) {
            lines.push(OVERWRITE_ADVICE.to_owned());
        }
        lines.extend(heading(batch));
        lines.extend(self.action_lines());
        if !batch.unlisted.is_empty() {
            let names: Vec<&str> = batch.unlisted.iter().map(String::as_str).collect();
            let assets = counted(names.len(), "asset");
            lines.push(format!("not in the list, but kept in the batch: {assets} ({})", some_of(&names)));
        }
        for row in &batch.dropped {
            lines.push(format!(
                "no longer in the list, so it leaves the batch and is not generated: {}",
                row.name
            ));
        }
        lines.extend(self.shared_files_line());
        lines.extend(self.replaced_files_line());
        lines
    }

    pub(super) fn replaced_files_line(&self) -> Option<String> {
        let shared = self.files_of_other_lists();
        let mut replaced: Vec<&str> = self.items.iter().filter_map(|item| self.replaced_file(item)).collect();
        replaced.retain(|name| !shared.contains_key(name));
        let files = counted(replaced.len(), "file");
        (!replaced.is_empty()).then(|| {
            format!(
                "this replaces {files}; the subfolder `previous` keeps the old files: {}",
                replaced.join(", ")
            )
        })
    }

    /// The row's file, if this run replaces it once the row's asset has its object.
    fn replaced_file<'a>(&self, item: &'a Item) -> Option<&'a str> {
        let file = item
            .job
            .files
            .iter()
            .rfind(|file| file.has_extension(item.format.ending()) && self.folder.has(&file.name));
        file.filter(|_| item.link.is_some() && !item.state.has_ended()).map(|file| file.name.as_str())
    }

    fn action_lines(&self) -> Vec<String> {
        let mut lines = Vec::new();
        for (action, label) in [
            (RowAction::New, "new"),
            (RowAction::Changed, "changed"),
            (RowAction::Retry, "retried"),
            (RowAction::Reused, "already paid for"),
        ] {
            let has_action =
                |item: &&Item| item.link.as_ref().is_some_and(|link| link.action == Some(action));
            let titles: Vec<&str> =
                self.items.iter().filter(has_action).map(|item| item.title.as_str()).collect();
            if !titles.is_empty() {
                lines.push(format!("{label}: {} ({})", counted(titles.len(), "row"), some_of(&titles)));
            }
        }
        lines
    }
}

pub(super) fn row_line(item: &Item) -> Option<String> {
    let link = item.link.as_ref()?;
    let message = link.message.clone().filter(|_| !matches!(item.state, State::Failed(_)));
    let parts: Vec<String> = link.changes.iter().map(Change::describe).chain(message).collect();
    (!parts.is_empty()).then(|| format!("row {} ({}): {}", item.line, item.title, parts.join("; ")))
}

fn heading(batch: &Batch) -> Vec<String> {
    let Some(summary) = &batch.summary else {
        return batch.may_correct.as_ref().map_or_else(|| vec![NEW_BATCH.to_owned()], heading_beside);
    };
    let mut lines = vec![format!("this list continues {}", describe_batch(summary))];
    lines.extend(summary.cancelled_by.iter().map(|person| format!("{person} has cancelled this batch")));
    lines
}

/// The heading of a list that starts a batch, although the list may be a correction of `similar`.
fn heading_beside(similar: &BatchSummary) -> Vec<String> {
    let mut lines = vec![format!(
        "this list starts a new batch; if it is a correction of {}, use --batch {}",
        describe_batch(similar),
        similar.id
    )];
    lines.extend(open_rows_line(similar));
    lines
}

pub(super) fn describe_batch(BatchSummary { name, id, created_by, created_at, .. }: &BatchSummary) -> String {
    let day = created_at.split('T').next().unwrap_or_default();
    format!("the batch {name} ({id}), which {created_by} started on {day}")
}

/// A new batch withdraws none of the rows that it was meant to correct.
pub(super) fn open_rows_line(batch: &BatchSummary) -> Option<String> {
    let open = counted(batch.counts.open, "open row");
    (batch.counts.open > 0).then(|| {
        format!(
            "a new batch does not stop that batch's {open}; for that, run: sn17 batches cancel {}",
            batch.id
        )
    })
}
