//! Turns a table or plain lines into the rows of a list of objects.

use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::asset::field::Field;
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::cell::{has_article, is_separator, is_title, without_placeholder};
use crate::columns::Columns;
use crate::delimited::Record;
use crate::document::Document;
use crate::lines::Line;
use crate::measures::{self, MeshReader, Unit, is_budget_unit, is_length_unit};
use crate::notes::{NotedRows, listed};
use crate::review::Review;
use crate::row::Cells;
use crate::table::Table;

/// Maximum number of words in a section title that has no other sign of being a title.
const TITLE_WORDS_MAX: usize = 2;
const ONLY_SETTINGS: &str =
    "no column is called `prompt` or `image`, so the list changes only the settings of existing assets";

pub(crate) fn read(document: Document, appearance: &Appearance) -> anyhow::Result<ParsedList> {
    match document {
        Document::Table(table) => read_table(&table, appearance),
        Document::Lines(lines) => Ok(read_lines(lines, appearance)),
    }
}

fn read_lines(lines: Vec<Line>, appearance: &Appearance) -> ParsedList {
    let mut list = ParsedList { keeps_images: true, ..ParsedList::default() };
    let mut review = Review::new(appearance, 0);
    for Line { number, text, place, .. } in lines {
        let columns = Columns { prompt: Some(place), ..Columns::default() };
        let mut row = Cells { line: number, columns, prompt: text, ..Cells::default() };
        if review.is_withdrawn(&row) {
            review.leave_out(&row, &mut list);
        } else {
            review.add(&mut row, &mut list);
        }
    }
    list.notes.extend(review.notes());
    list
}

fn read_table(table: &Table, appearance: &Appearance) -> anyhow::Result<ParsedList> {
    let columns = with_best_prompt(table);
    let places = [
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
    ];
    let mut list = ParsedList::default();
    let has_units = |place: &usize| table.rows.iter().any(|record| unit_at(record, *place).is_some());
    let unit_places = columns.units.map(|place| place.filter(has_units));
    let read_places = [&places[..], &unit_places].concat();
    list.notes.extend(ignored_columns_note(&table.header.cells, &read_places));
    list.notes.extend(columns.has_only_settings().then(|| ONLY_SETTINGS.to_owned()));
    list.notes.extend(hidden_columns_note(&table.header.cells, &read_places, appearance));
    let mut review = Review::new(appearance, table.header.line);
    let mut meshes = mesh_reader(&columns, unit_places.iter().any(Option::is_some));
    let mut rows = Vec::new();
    for record in &table.rows {
        let [name, prompt, image, tags, seed, generators, size, height, origin, triangles] =
            places.map(|place| without_placeholder(place.map_or("", |place| record.value(place)).to_owned()));
        let units = unit_places.map(|place| unit_at(record, place?));
        let mut row = Cells {
            line: record.line,
            columns,
            name,
            prompt,
            image,
            tags,
            seed,
            generators,
            ..Cells::default()
        };
        row.mesh = read_mesh(&row, [&size, &height, &origin, &triangles], units, &mut meshes, &mut review)?;
        row.clear = cleared_fields(&row, [&size, &height, &origin, &triangles]);
        rows.push(row);
    }
    add_rows(&mut list, rows, columns.prompt == Some(0), review);
    list.notes.extend(meshes.notes());
    Ok(list)
}

fn unit_at(record: &Record, place: usize) -> Option<Unit> {
    measures::unit(&record.value(place).to_lowercase())
}

fn ignored_columns_note(names: &[String], places: &[Option<usize>]) -> Option<String> {
    let others =
        names.iter().enumerate().filter(|(place, name)| !places.contains(&Some(*place)) && !name.is_empty());
    let ignored: Vec<&String> = others.map(|(_, name)| name).collect();
    (!ignored.is_empty()).then(|| {
        format!(
            "columns that are ignored: {}; the supported columns are name, prompt, image, tags, seed, generator, \
             size, height, pivot and triangles",
            listed(&ignored)
        )
    })
}

/// People hide a column to save space, and ignoring the column would change objects that are already paid for.
fn hidden_columns_note(
    names: &[String],
    places: &[Option<usize>],
    appearance: &Appearance,
) -> Option<String> {
    let hidden = places.iter().flatten().filter(|place| appearance.hidden_places.contains(place));
    let names: Vec<&String> = hidden.map(|place| &names[*place]).collect();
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

fn mesh_reader(columns: &Columns, has_unit_column: bool) -> MeshReader {
    let [size_unit, height_unit] = [columns.size, columns.height].map(|column| column?.1);
    MeshReader::new(size_unit, height_unit, has_unit_column)
}

fn read_mesh(
    row: &Cells,
    stored: [&str; 4],
    units: [Option<Unit>; 2],
    meshes: &mut MeshReader,
    review: &mut Review<'_>,
) -> anyhow::Result<MeshSettings> {
    let Cells { line, ref columns, .. } = *row;
    if review.is_withdrawn(row) {
        // The settings still tell the row from a section title, but need no notes or errors.
        return Ok(mesh_reader(columns, false).read(line, stored, units).unwrap_or_default());
    }
    let [size, height, origin, triangles] = stored;
    let size = review.setting(line, columns.size.map(|(place, _)| place), size, is_length_unit);
    let height = review.setting(line, columns.height.map(|(place, _)| place), height, is_length_unit);
    let origin = review.setting(line, columns.origin, origin, |_| false);
    let triangles = review.setting(line, columns.triangles, triangles, is_budget_unit);
    meshes.read(line, [&size, &height, &origin, &triangles], units)
}

fn with_best_prompt(table: &Table) -> Columns {
    let columns = Columns::of(&table.header.cells);
    let Some(better) = columns.better_prompt else { return columns };
    let mut rows = table.rows.iter();
    if rows.any(|row| {
        !row.value(better).is_empty() && columns.image.is_none_or(|image| row.value(image).is_empty())
    }) {
        Columns { prompt: Some(better), name: columns.better_name, ..columns }
    } else {
        columns
    }
}

/// Adds the rows that ask for an object, and notes the other rows.
///
/// Hidden rows are left out only here, so that a filter does not change how the remaining rows are read.
fn add_rows(list: &mut ParsedList, mut rows: Vec<Cells>, is_prompt_first: bool, mut review: Review<'_>) {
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
