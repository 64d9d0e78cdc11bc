//! What has become of each row: as a table, as JSON, and as CSV.

use std::borrow::Cow;
use std::path::PathBuf;

use serde::Serialize;
use serde_json::{Value, json};
use sn17_teams::model::batch::patch::Change;
use sn17_teams::model::batch::responses::RowAction;
use sn17_teams::model::cost;
use sn17_teams::model::id::AssetId;
use sn17_wire::v1::{Cost, Warning};

use super::item::{Item, State};
use super::journal::Job;
use super::run::ListRun;
use super::sheet;
use super::source::list_tag;
use crate::spreadsheet::csv_of;
use crate::wording::{self, shortened};

const CSV_COLUMNS: [&str; 16] = [
    "row",
    "name",
    "status",
    "file",
    "prompt",
    "tags",
    "made_by",
    "score",
    "synthetic",
    "used_seed",
    "paid_calls",
    "usd",
    "task",
    "note",
    "choice",
    "warnings",
];

#[derive(Debug, Default, Serialize)]
struct Outcome<'a> {
    row: usize,
    name: &'a str,
    status: &'static str,
    /// None until it is saved.
    file: Option<&'a str>,
    prompt: &'a str,
    tags: &'a [String],
    made_by: Option<&'a str>,
    score: Option<f64>,
    synthetic: Option<bool>,
    used_seed: Option<u32>,
    paid_calls: u64,
    usd: Option<f64>,
    task: Option<&'a str>,
    note: Cow<'a, str>,
    choice: &'a str,
    warnings: Vec<Warning>,
}

/// A row in JSON. The CSV file has no further columns, because scripts take its last column for the warnings.
#[derive(Debug, Serialize)]
struct JsonRow<'a> {
    #[serde(flatten)]
    outcome: Outcome<'a>,
    asset: Option<AssetId>,
    /// The number of the version in the file.
    version: Option<u32>,
    action: Option<RowAction>,
    changes: &'a [Change],
}

impl<'a> JsonRow<'a> {
    fn of(item: &'a Item) -> Self {
        let link = item.link.as_ref();
        let version = link.zip(item.object()).and_then(|(link, object)| link.version_with(&object.task));
        Self {
            outcome: Outcome::of(item),
            asset: link.and_then(|link| link.body.as_ref()).map(|asset| asset.id),
            version: version.map(|version| version.number),
            action: link.and_then(|link| link.action),
            changes: link.map_or(&[], |link| &link.changes),
        }
    }
}

impl<'a> Outcome<'a> {
    fn of(item: &'a Item) -> Self {
        let object = item.object();
        let cost = item.cost();
        let rounded = |number: f64| (number * 1e4).round() / 1e4;
        Self {
            row: item.line,
            name: &item.title,
            status: item.state.word(),
            file: (item.state == State::Saved).then_some(item.file.as_str()),
            prompt: &item.subject,
            tags: &item.wish.labels.tags,
            made_by: object.map(|object| object.maker.as_str()),
            score: object.and_then(|object| object.score).map(rounded),
            synthetic: object.map(|object| object.is_synthetic),
            used_seed: object.and_then(|object| object.seed),
            paid_calls: cost.calls,
            usd: cost::complete_usd(cost).map(rounded),
            task: item.task(),
            note: item.note(),
            choice: item.choice(),
            warnings: item.warnings(),
        }
    }

    /// The same fields as in JSON, with the warnings as one text.
    fn csv_row(&self) -> Value {
        let warnings: Vec<String> =
            self.warnings.iter().map(|warning| format!("{}: {}", warning.code, warning.message)).collect();
        let mut row = json!(self);
        row["warnings"] = warnings.join(" | ").into();
        row
    }
}

/// The reports in the folder.
#[derive(Debug)]
pub(crate) struct Reports {
    pub(crate) table: PathBuf,
    pub(crate) sheet: PathBuf,
}

impl ListRun<'_> {
    pub(crate) fn is_complete(&self) -> bool {
        self.items.iter().all(|item| item.state == State::Saved)
    }

    /// The number of rows whose results are too close to call.
    pub(crate) fn close_calls(&self) -> usize {
        let objects = self.items.iter().filter_map(Item::object);
        objects.filter(|object| object.choice.is_needed).count()
    }

    pub(crate) fn has_failures(&self) -> bool {
        self.items.iter().any(|item| matches!(item.state, State::Failed(_)))
    }

    /// Includes the cost of replaced versions, and of rows that are no longer in the list.
    fn cost(&self) -> Cost {
        let tag = list_tag(&self.name);
        let in_no_batch = self.items.iter().filter(|item| item.link.is_none()).map(|item| &item.job);
        let former_rows =
            self.rowless.iter().filter(|job| job.asset.is_none() && !job.is_adopted && job.is_of_list(&tag));
        let batch = self.batch_summary().map(|batch| batch.cost);
        cost::sum(in_no_batch.chain(former_rows).map(Job::total_cost).chain(batch))
    }

    /// The rows by their states, and what they have cost in all runs.
    pub(crate) fn summary(&self) -> String {
        let mut parts = vec![self.tally()];
        let cost = self.cost();
        if cost.calls > 0 {
            parts.push(format!("so far {}", cost::describe(cost)));
        }
        if self.items.iter().filter_map(Item::object).any(|object| object.is_synthetic) {
            parts.push("SYNTHETIC scores mean nothing".to_owned());
        }
        let warned = self.items.iter().filter(|item| !item.warnings().is_empty()).count();
        if warned > 0 {
            parts.push(format!("{} with warnings", wording::counted(warned, "row")));
        }
        parts.join("; ")
    }

    /// How each row was read, and what would be done about it.
    pub(crate) fn table_of_plan(&self) -> String {
        let row = |item: &Item| {
            let request = self.settings.request_for(item);
            [
                item.file.clone(),
                item.state.word().to_owned(),
                request.generators.join(", "),
                request.seed.map(|seed| seed.to_string()).unwrap_or_default(),
                item.wish.labels.tags.join(", "),
                item.subject.clone(),
            ]
        };
        let rows: Vec<_> = self.items.iter().map(row).collect();
        wording::table(["file", "status", "generator", "seed", "tags", "prompt"], &rows)
    }

    /// The rows that are saved or have failed. The others may be thousands, and the summary counts them.
    pub(crate) fn table_of_results(&self) -> String {
        let row = |item: &Item| {
            let outcome = Outcome::of(item);
            [
                shortened(outcome.name),
                outcome.status.to_owned(),
                outcome.file.unwrap_or_default().to_owned(),
                outcome.made_by.unwrap_or_default().to_owned(),
                item.score().unwrap_or_default(),
                cost::amount(item.cost()).unwrap_or_default(),
                outcome.choice.to_owned(),
                outcome.note.into_owned(),
            ]
        };
        let ended = self.items.iter().filter(|item| item.state.has_ended());
        let rows: Vec<_> = ended.map(row).collect();
        wording::table(["name", "status", "file", "generator", "score", "cost", "choice", "note"], &rows)
    }

    pub(crate) fn to_json(&self, reports: Option<&Reports>) -> Value {
        json!({
            "folder": self.folder.path.to_string_lossy(),
            "batch": self.batch_id(),
            "table": reports.map(|reports| reports.table.to_string_lossy()),
            "sheet": reports.map(|reports| reports.sheet.to_string_lossy()),
            "at_most": self.estimate.as_ref().map(|estimate| estimate.at_most),
            "cost": self.cost(),
            "warnings": self.warnings,
            "rows": self.items.iter().map(JsonRow::of).collect::<Vec<_>>(),
        })
    }

    pub(crate) fn write_reports(&self) -> anyhow::Result<Reports> {
        let csv = csv_of(&CSV_COLUMNS, self.items.iter().map(|item| Outcome::of(item).csv_row()))?;
        let page = sheet::page(&self.name, &self.summary(), &self.warnings, &self.items, &self.folder);
        Ok(Reports {
            table: self.folder.write_report("results", "csv", &csv)?,
            sheet: self.folder.write_report("contact-sheet", "html", page.as_bytes())?,
        })
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn users_text_stays_text_in_a_spreadsheet() {
        let tags = ["@a".to_owned(), "b".to_owned()];
        let outcome =
            Outcome { row: 2, name: "=1+1", prompt: "a \"pot\";-2\n", tags: &tags, ..Outcome::default() };
        assert_eq!(json!(outcome).as_object().unwrap().len(), CSV_COLUMNS.len());
        let csv = String::from_utf8(csv_of(&CSV_COLUMNS, [outcome]).unwrap()).unwrap();
        let row = csv.lines().nth(1).unwrap();
        assert!(row.starts_with(r#"2,"'=1+1","","","a ""pot"";'-2\n","'@a, b","#), "{row}");
    }
}
