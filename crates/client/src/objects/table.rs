//! The table of objects.

use std::collections::BTreeSet;

use serde_json::json;
use sn17_teams::model::cost;
use sn17_wire::v1::TaskReply;

use crate::choices::remarks;
use crate::warnings;
use crate::wording::{self, shortened, table};

pub(crate) fn described(tasks: &[TaskReply]) -> String {
    if tasks.is_empty() {
        return "no object found\n".to_owned();
    }
    let row = |task: &TaskReply| {
        let best = task.results.first();
        let cost = task.cost.map(|cost| cost::amount(cost).unwrap_or_else(|| cost::describe(cost)));
        let codes: BTreeSet<&str> = task.warnings.iter().map(|warning| warning.code.as_str()).collect();
        [
            task.id.clone(),
            shortened(task.name.as_deref().or(task.prompt.as_deref()).unwrap_or("(an image)")),
            json!(task.status).as_str().unwrap_or_default().to_owned(),
            day_of(&task.created_at),
            task.asked_by.clone().unwrap_or_default(),
            best.map(|best| wording::maker(task, &best.hotkey)).unwrap_or_default(),
            best.map(|best| wording::score(best.score, best.synthetic)).unwrap_or_default(),
            cost.unwrap_or_default(),
            task.tags.join(", "),
            remarks::label(task),
            task.trashed_by.clone().unwrap_or_default(),
            task.purge_at.as_deref().map(day_of).unwrap_or_default(),
            Vec::from_iter(codes).join(", "),
        ]
    };
    let rows: Vec<_> = tasks.iter().map(row).collect();
    table(
        [
            "id",
            "name",
            "status",
            "day",
            "asked by",
            "generator",
            "score",
            "cost",
            "tags",
            "choice",
            "trashed by",
            "kept until",
            "warnings",
        ],
        &rows,
    )
}

/// The messages for the codes in the table's last column.
pub(crate) fn warning_lines(tasks: &[TaskReply]) -> Vec<String> {
    let mut lines = Vec::new();
    for task in tasks {
        for warning in &task.warnings {
            lines.push(warnings::line(&format!("task {}: {}", task.id, warnings::attributed(task, warning))));
        }
    }
    lines
}

/// The date in a timestamp.
pub(super) fn day_of(timestamp: &str) -> String {
    timestamp.split('T').next().unwrap_or_default().to_owned()
}
