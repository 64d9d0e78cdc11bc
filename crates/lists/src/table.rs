//! Reads the rows of a table.

use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::asset::field::Field;
use sn17_teams::model::batch::api::LIST_ROWS_MAX;
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::cell::{has_article, is_separator, is_title, without_placeholder};
use crate::columns::{Header, Row};
use crate::header::{Columns, TableHeader, is_name_heading, is_prompt_heading};
use crate::measures::{MeshReader, is_budget_unit, is_length_unit};
use crate::notes::{NotedRows, listed};
use crate::review::Review;
use crate::row::Cells;

/// Maximum number of words in a section title that has no other sign of being a title.
const TITLE_WORDS_MAX: usize = 2;
const ONLY_SETTINGS: &str =
    "no column is called `prompt` or `image`, so the list changes only the settings of existing assets";

pub(crate) fn read(text: &str, header: &TableHeader, appearance: &Appearance) -> anyhow::Result<ParsedList> {
    anyhow::ensure!(
        header.columns.has_content() || header.columns.has_only_settings(),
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
            "columns that are ignored: {}; the supported columns are name, prompt, image, tags, seed, generator, \
             size, height, pivot and triangles",
            listed(&ignored)
        ));
    }
    list.notes.extend(columns.has_only_settings().then(|| ONLY_SETTINGS.to_owned()));
    list.notes.extend(hidden_columns_note(&selected, appearance));
    let mut review = Review::new(appearance, header.line.line);
    let mut meshes = mesh_reader(&columns);
    let mut rows = Vec::new();
    for Row { line, cells } in selected.rows(text, LIST_ROWS_MAX)? {
        let [name, prompt, image, tags, seed, generators, size, height, origin, triangles] =
            cells.map(without_placeholder);
        let mut row =
            Cells { line, columns, name, prompt, image, tags, seed, generators, ..Cells::default() };
        anyhow::ensure!(
            !(is_prompt_heading(&row.name) && is_name_heading(&row.prompt)),
            "line {line} begins a table with other columns: put that table into a list of its own"
        );
        let heading = columns.prompt.map_or("", |place| &header.line.names[place]);
        if !repeats_header(&row, heading) {
            row.mesh = read_mesh(&row, [&size, &height, &origin, &triangles], &mut meshes, &mut review);
            row.clear = cleared_fields(&row, [&size, &height, &origin, &triangles]);
            rows.push(row);
        }
    }
    add_rows(&mut list, rows, columns.prompt == Some(0), review);
    list.notes.extend(meshes.notes());
    Ok(list)
}

/// People hide a column to save space, and ignoring the column would change objects that are already paid for.
fn hidden_columns_note<const N: usize>(header: &Header<N>, appearance: &Appearance) -> Option<String> {
    let hidden = header.places.iter().flatten().filter(|place| appearance.hidden_places.contains(place));
    let names: Vec<&String> = hidden.map(|place| &header.names[*place]).collect();
    let what = "columns that are read although they are hidden (rename a column to ignore it)";
    (!names.is_empty()).then(|| format!("{what}: {}", listed(&names)))
}

fn cleared_fields(row: &Cells, [size, height, origin, triangles]: [&str; 4]) -> Vec<Field> {
    let columns = &row.columns;
    let cells = [
        (Field::Seed, columns.seed.is_some() && row.seed.is_empty()),
        (Field::Generators, columns.generators.is_some() && row.generators.is_empty()),
        (Field::Tags, columns.tags.is_some() && row.tags.is_empty()),
        (Field::Triangles, columns.triangles.is_some() && triangles.is_empty()),
        (Field::Size, columns.size.or(columns.height).is_some() && size.is_empty() && height.is_empty()),
        (Field::Origin, columns.origin.is_some() && origin.is_empty()),
    ];
    cells.into_iter().filter(|(_, is_empty)| *is_empty).map(|(field, _)| field).collect()
}

fn mesh_reader(columns: &Columns) -> MeshReader {
    MeshReader::new(columns.size.and_then(|(_, unit)| unit), columns.height.and_then(|(_, unit)| unit))
}

fn read_mesh(
    row: &Cells,
    stored: [&str; 4],
    meshes: &mut MeshReader,
    review: &mut Review<'_>,
) -> MeshSettings {
    let Cells { line, ref columns, .. } = *row;
    if review.is_withdrawn(row) {
        // The settings still tell the row from a section title, but need no notes.
        return mesh_reader(columns).read(line, stored);
    }
    let [size, height, origin, triangles] = stored;
    let size = review.setting(line, columns.size.map(|(place, _)| place), size, is_length_unit);
    let height = review.setting(line, columns.height.map(|(place, _)| place), height, is_length_unit);
    let origin = review.setting(line, columns.origin, origin, |_| false);
    let triangles = review.setting(line, columns.triangles, triangles, is_budget_unit);
    meshes.read(line, [&size, &height, &origin, &triangles])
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
///
/// Hidden rows are left out only here, so that a filter does not change how the remaining rows are read.
pub(crate) fn add_rows(
    list: &mut ParsedList,
    mut rows: Vec<Cells>,
    is_prompt_first: bool,
    mut review: Review<'_>,
) {
    list.keeps_images = rows.iter().all(|row| row.columns.image.is_none());
    rows.dedup_by(|row, above| review.continues(row, above));
    // A section title is in the first column, so only there can it be mistaken for a prompt.
    let are_others_named = rows.iter().any(|row| !row.name.is_empty())
        && rows.iter().all(|row| !row.name.is_empty() || !row.has_content() || may_be_title(row));
    let [mut empty, mut titles, mut with_both] = <[NotedRows; 3]>::default();
    for mut row in rows {
        if !row.has_content() {
            if !(is_separator(&row.name) && row.prompt.chars().count() > 1) {
                empty.add(row.line, &row.name);
            }
        } else if review.is_withdrawn(&row) {
            review.leave_out(&row, list);
        } else if row.has_only_prompt() && is_title(&row.prompt) {
            titles.add(row.line, &row.prompt);
        } else if is_prompt_first && are_others_named && may_be_title(&row) {
            row.skip(list, "the row looks like a section title: give it a name, or remove it");
        } else {
            let has_both = !row.image.is_empty() && !row.prompt.is_empty();
            if review.add(&mut row, list) && has_both {
                with_both.add(row.line, &row.name);
            }
        }
    }
    list.notes.extend(review.notes());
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
