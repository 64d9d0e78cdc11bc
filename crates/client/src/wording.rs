//! Tables, counts and costs for people.

use sn17_program::table::{Column, table_lines};
use sn17_wire::v1::{Cost, TaskReply};

/// Maximum length of a name or a prompt in a table.
const CELL_CHARS_MAX: usize = 40;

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

/// With cents, and with their fractions if there are any.
pub(crate) fn dollars(usd: f64) -> String {
    let exact = format!("${usd:.4}");
    exact.strip_suffix("00").or_else(|| exact.strip_suffix('0')).unwrap_or(&exact).to_owned()
}

pub(crate) fn cost(cost: Cost) -> String {
    let price = cost.usd.map(|usd| format!(", about {}", dollars(usd))).unwrap_or_default();
    format!("{}{price}", counted(cost.calls, "paid call"))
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

    #[test]
    fn a_small_price_is_not_rounded_away() {
        assert_eq!([12.0, 0.3, 0.004].map(dollars), ["$12.00", "$0.30", "$0.004"]);
    }
}
