//! Tables, counts and costs for people.

use sn17_program::table::{Column, table_lines};
use sn17_teams::model::batch::Counts;
use sn17_teams::model::batch::estimate::Estimate;
use sn17_teams::model::batch::responses::BatchSummary;
use sn17_teams::model::cost;
use sn17_wire::v1::TaskReply;

/// Maximum length of a name or a prompt in a table.
const CELL_CHARS_MAX: usize = 40;
/// Maximum number of names in a sentence.
const NAMES_MAX: usize = 8;

/// Lines with aligned columns. A column in which every cell is empty is left out.
pub(crate) fn table<const N: usize>(headings: [&str; N], rows: &[[String; N]]) -> String {
    let columns = std::array::from_fn(|index| {
        Column::auto(headings[index]).hidden_if(rows.iter().all(|row| row[index].is_empty()))
    });
    let lines = table_lines(columns, rows.iter().cloned());
    lines.iter().flat_map(|line| [line.trim_end(), "\n"]).collect()
}

pub(crate) fn shortened(text: &str) -> String {
    if text.chars().count() <= CELL_CHARS_MAX {
        return text.to_owned();
    }
    text.chars().take(CELL_CHARS_MAX - 1).chain(['…']).collect()
}

/// `1 row`, `2 rows`.
pub(crate) fn counted(count: impl ToString, noun: &str) -> String {
    let count = count.to_string();
    let plural = if count == "1" { "" } else { "s" };
    format!("{count} {noun}{plural}")
}

/// The first few names, such as `Chair, Mug and 12 more`.
pub(crate) fn some_of(names: &[&str]) -> String {
    let shown: Vec<String> = names.iter().take(NAMES_MAX).map(|name| shortened(name)).collect();
    let more = if names.len() > NAMES_MAX {
        format!(" and {} more", names.len() - NAMES_MAX)
    } else {
        String::new()
    };
    shown.join(", ") + &more
}

/// The expected duration, if it is known and worth a line, and the cost.
pub(crate) fn estimate_lines(estimate: &Estimate) -> Vec<String> {
    let duration = estimate.secs.filter(|secs| *secs >= 90.0).map(|secs| match secs / 3600.0 {
        hours if hours >= 48.0 => format!("this takes about {:.0} days", hours / 24.0),
        hours if hours >= 2.0 => format!("this takes about {hours:.0} hours"),
        hours => format!("this takes about {:.0} minutes", hours * 60.0),
    });
    duration.into_iter().chain([format!("this makes {}", estimate.summary)]).collect()
}

/// Such as `12 done, 28 open`.
pub(crate) fn counts_of(Counts { open, done, failed, cancelled, rejected, deleted }: Counts) -> String {
    let all = [
        (done, "done"),
        (open, "open"),
        (failed, "failed"),
        (cancelled, "cancelled"),
        (rejected, "rejected"),
        (deleted, "deleted"),
    ];
    let parts: Vec<String> = all
        .iter()
        .filter(|(count, _)| *count > 0)
        .map(|(count, status)| format!("{count} {status}"))
        .collect();
    if parts.is_empty() { "no assets".to_owned() } else { parts.join(", ") }
}

/// Such as `12 done, 28 open; so far 14 paid calls, about $4.20; expected end 2027-01-31 14:03 UTC`.
pub(crate) fn progress_of(batch: &BatchSummary) -> String {
    let mut parts = vec![counts_of(batch.counts)];
    parts.extend((batch.cost.calls > 0).then(|| format!("so far {}", cost::describe(batch.cost))));
    parts.extend(batch.expected_end.as_ref().map(|end| format!("expected end {}", minute_of(end))));
    parts.join("; ")
}

/// `2027-01-31T14:03:20Z` as `2027-01-31 14:03 UTC`.
pub(crate) fn minute_of(timestamp: &str) -> String {
    timestamp.get(..16).map_or_else(|| timestamp.to_owned(), |minute| minute.replace('T', " ") + " UTC")
}

pub(crate) fn score(score: f64, is_synthetic: bool) -> String {
    let label = if is_synthetic { " SYNTHETIC" } else { "" };
    format!("{score:.2}{label}")
}

/// The name of one of a task's miners, or else the start of its address.
pub(crate) fn maker(task: &TaskReply, hotkey: &str) -> String {
    task.miner_names.get(hotkey).cloned().unwrap_or_else(|| hotkey.chars().take(8).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_table_is_aligned_in_any_script_and_steers_no_terminal() {
        let rows = [["椅子", "", "a\u{1b}"], ["stool", "", ""]].map(|row| row.map(str::to_owned));
        assert_eq!(table(["name", "cost", "note"], &rows), "name   note\n椅子   a\\u{1b}\nstool\n");
    }
}
