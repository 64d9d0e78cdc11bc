//! Tests of the reader as a whole.

mod appearance;
mod encodings;
mod entries;
mod measures;
mod several_tables;
mod tables;
mod texts;
mod workbooks;

use sn17_teams::model::batch::list_file::ParsedList;

fn list_of(file: &str, text: &str) -> ParsedList {
    crate::read(text.as_bytes(), file, None).unwrap()
}

fn error_of(file: &str, bytes: impl AsRef<[u8]>) -> String {
    format!("{:#}", crate::read(bytes.as_ref(), file, None).unwrap_err())
}

/// Each row as `name=prompt`, or as its prompt alone.
fn rows(list: &ParsedList) -> Vec<String> {
    let cells =
        list.rows.iter().map(|row| [row.name.as_deref(), row.image.as_deref().or(row.prompt.as_deref())]);
    cells.map(|cells| cells.into_iter().flatten().collect::<Vec<_>>().join("=")).collect()
}

fn problem_lines(list: &ParsedList) -> Vec<u32> {
    list.problems.iter().map(|problem| problem.line).collect()
}

#[track_caller]
fn assert_note(list: &ParsedList, words: &str) {
    assert!(list.notes.iter().any(|note| note.contains(words)), "{words} is not in {:?}", list.notes);
}
