//! Reads the rows of a table.

use std::collections::BTreeSet;

use sn17_domain::batch::api::LIST_ROWS_MAX;
use sn17_domain::batch::list_file::ParsedList;
use sn17_input_file::columns::Row;

use crate::cell::{has_article, is_separator, is_title, without_placeholder};
use crate::header::{Columns, TableHeader, is_name_heading, is_prompt_heading};
use crate::measures::MeshReader;
use crate::notes::{NotedRows, listed};
use crate::row::Cells;

/// The lines of a sheet that repeat a merged cell from the line above.
pub(crate) type MergedLines = BTreeSet<usize>;

/// Maximum number of words in a section title that has no other sign of being a title.
const TITLE_WORDS_MAX: usize = 2;

pub(crate) fn read(text: &str, header: &TableHeader, merged: &MergedLines) -> anyhow::Result<ParsedList> {
    anyhow::ensure!(
        header.columns.has_content(),
        "no column in line {} is called `prompt` or `image`: rename the column that says what to generate",
        header.line.line
    );
    let columns = with_best_prompt(text, header)?;
    let selected = header.line.with_places([
        columns.name,
        columns.prompt,
        columns.image,
        columns.tags,
        columns.seed,
        columns.generators,
        columns.size.map(|(place, _)| place),
        columns.height.map(|(place, _)| place),
        columns.origin,
        columns.triangles,
    ]);
    let mut list = ParsedList::default();
    let ignored = selected.ignored();
    if !ignored.is_empty() {
        list.notes.push(format!(
            "columns that are ignored: {}; those that count are name, prompt, image, tags, seed, generator, size, height, \
             pivot and triangles",
            listed(&ignored)
        ));
    }
    let mut meshes =
        MeshReader::new(columns.size.and_then(|(_, unit)| unit), columns.height.and_then(|(_, unit)| unit));
    let mut rows = Vec::new();
    for Row { line, cells } in selected.rows(text, LIST_ROWS_MAX)? {
        let [name, prompt, image, tags, seed, generators, size, height, origin, triangles] =
            cells.map(without_placeholder);
        let mut row = Cells { line, name, prompt, image, tags, seed, generators, ..Cells::default() };
        anyhow::ensure!(
            !(is_prompt_heading(&row.name) && is_name_heading(&row.prompt)),
            "line {line} begins a table with other columns: put that table into a list of its own"
        );
        let heading = columns.prompt.map_or("", |place| &header.line.names[place]);
        if !repeats_header(&row, heading) {
            row.mesh = meshes.read(line, [&size, &height, &origin, &triangles]);
            rows.push(row);
        }
    }
    add_rows(&mut list, rows, columns.prompt == Some(0), merged);
    list.notes.extend(meshes.notes());
    Ok(list)
}

fn with_best_prompt(text: &str, header: &TableHeader) -> anyhow::Result<Columns> {
    let columns = header.columns;
    if columns.better_prompt.is_none() {
        return Ok(columns);
    }
    let rows = header.line.with_places([columns.better_prompt, columns.image]).rows(text, LIST_ROWS_MAX)?;
    let is_used = rows.iter().any(|row| !row.cells[0].is_empty() && row.cells[1].is_empty());
    Ok(if is_used {
        Columns { prompt: columns.better_prompt, name: columns.better_name, ..columns }
    } else {
        columns
    })
}

/// A section may repeat the header in other words, and a merged header takes two lines.
fn repeats_header(row: &Cells, prompt_heading: &str) -> bool {
    let is_same = !row.prompt.is_empty() && row.prompt == prompt_heading;
    is_same && row.name.is_empty()
        || is_name_heading(&row.name) && (is_same || is_prompt_heading(&row.prompt))
}

/// Adds the rows that ask for an object, and notes the other rows.
pub(crate) fn add_rows(
    list: &mut ParsedList,
    mut rows: Vec<Cells>,
    is_prompt_first: bool,
    merged: &MergedLines,
) {
    rows.dedup_by(|row, above| merged.contains(&row.line) && row.is_same_object(above));
    // A section title is in the first column, so only there can it be mistaken for a prompt.
    let are_others_named = rows.iter().any(|row| !row.name.is_empty())
        && rows.iter().all(|row| !row.name.is_empty() || !row.has_content() || may_be_title(row));
    let [mut empty, mut titles, mut with_both] = <[NotedRows; 3]>::default();
    for row in rows {
        if !row.has_content() {
            if !(is_separator(&row.name) && row.prompt.chars().count() > 1) {
                empty.add(row.line, &row.name);
            }
        } else if row.has_only_prompt() && is_title(&row.prompt) {
            titles.add(row.line, &row.prompt);
        } else if is_prompt_first && are_others_named && may_be_title(&row) {
            list.problems
                .push(row.problem("the row looks like a section title: give it a name, or remove it"));
        } else {
            if !row.image.is_empty() && !row.prompt.is_empty() {
                with_both.add(row.line, &row.name);
            }
            row.add_to(list);
        }
    }
    list.notes.extend(empty.note("left out for having neither prompt nor image"));
    list.notes.extend(titles.note("left out as section titles"));
    list.notes.extend(with_both.note("generated from the image alone, without the prompt"));
}

fn may_be_title(row: &Cells) -> bool {
    row.has_only_prompt()
        && row.prompt.split_whitespace().count() <= TITLE_WORDS_MAX
        && row.prompt.starts_with(char::is_uppercase)
        && !has_article(&row.prompt)
}
