//! CSV files that open in a spreadsheet, with users' text as text.

use serde::Serialize;
use serde_json::Value;
use sn17_program::terminal::printable;

/// A line for each row, with those of its members that the columns name.
pub(crate) fn csv_of(
    columns: &[&str],
    rows: impl IntoIterator<Item = impl Serialize>,
) -> anyhow::Result<Vec<u8>> {
    // Excel reads UTF-8 only after a byte-order mark.
    let start = Vec::from("\u{feff}");
    let mut writer = csv::WriterBuilder::new().quote_style(csv::QuoteStyle::NonNumeric).from_writer(start);
    writer.write_record(columns)?;
    for row in rows {
        let members = serde_json::to_value(row)?;
        writer.write_record(columns.iter().map(|column| cell(&members[column])))?;
    }
    Ok(writer.into_inner()?)
}

fn cell(value: &Value) -> String {
    match value {
        Value::Null => String::new(),
        Value::String(text) => as_text(text),
        Value::Array(texts) => {
            as_text(&texts.iter().filter_map(Value::as_str).collect::<Vec<_>>().join(", "))
        }
        Value::Bool(_) | Value::Number(_) | Value::Object(_) => value.to_string(),
    }
}

/// Puts an apostrophe before what a spreadsheet would run as a formula. One that splits at semicolons begins a cell after each.
fn as_text(text: &str) -> String {
    let guarded = |part: &str| {
        let start = part.trim_start_matches(|letter: char| letter.is_whitespace() || letter == '"');
        let is_formula = start.starts_with(['=', '+', '@', '＝', '＋', '＠', '－', '-']);
        if is_formula { format!("'{part}") } else { part.to_owned() }
    };
    printable(text).split_inclusive(';').map(guarded).collect()
}
