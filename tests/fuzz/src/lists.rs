//! The texts, lists and tables that operators save with their editors and spreadsheets.

use serde_json::Value;
use sn17_input_file::columns::{self, Header};
use sn17_input_file::{TextFile, WRITTEN_BYTES_MAX, table};

use crate::in_folder;

const COLUMNS: [&str; 2] = ["prompt", "text"];

/// Each entry has the number of a line of its own, by which an error can point to it.
pub(crate) fn list(input: &[u8]) -> bool {
    let read = in_folder(&["list"], input, |folder| TextFile::read(&folder.join("list"), WRITTEN_BYTES_MAX));
    let Ok(file) = read else { return false };
    let text = file.as_str();
    assert!(!text.contains(['\r', '\0']), "{text:?}");
    let _ = (file.json::<Value>(), table::column_alone(text, &COLUMNS));
    several_columns(text);
    let Ok(entries) = table::entries(text, &COLUMNS) else { return false };
    let lines: Vec<&str> = text.lines().collect();
    assert!(entries.is_sorted_by(|(first, _), (second, _)| first < second), "{entries:?}");
    for (line, entry) in &entries {
        assert!(!lines[line - 1].is_empty(), "{entry:?} is not in line {line} of {text:?}");
    }
    true
}

fn several_columns(text: &str) {
    let _ = columns::has_several(text);
    let Some(header) = Header::find(text, &[&["name", "id"], &COLUMNS]) else { return };
    let Ok(rows) = header.rows(text, 100) else { return };
    let lines = header.line + 1..=text.lines().count();
    assert!(rows.is_sorted_by(|first, second| first.line < second.line), "{rows:?}");
    for row in &rows {
        assert!(lines.contains(&row.line) && !row.cells.concat().contains('\0'), "{row:?} of {text:?}");
    }
}
