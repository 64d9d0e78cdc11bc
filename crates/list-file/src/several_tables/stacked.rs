//! Finds the tables above and below a table in a CSV file or a sheet, where only their words tell a header from a row.
//!
//! A row that is mistaken for a header would end the list, so a word that may describe an object never marks a header.

use sn17_input_file::columns::{Record, plain_name};

use super::{Heading, Line, OtherTable, Selection};
use crate::cell::{has_article, is_unfinished};
use crate::header::{Columns, TableHeader, is_name_heading, is_prompt, is_prompt_heading, mentions_prompt};
use crate::image;

/// Maximum number of words in the name of a column, or in a table's title.
const NAME_WORDS_MAX: usize = 4;
/// Names of the columns of other tables, which nobody writes as a prompt.
#[rustfmt::skip]
const OTHER_HEADINGS: [&str; 24] = [
    "name", "value", "values", "notes", "comment", "comments", "details", "status", "owner", "assignee", "role", "due", "deadline",
    "cost", "price", "budget", "quantity", "qty", "count", "total", "type", "category", "priority", "meaning",
];
/// Names of the prompt's column that may also be objects.
const AMBIGUOUS_HEADINGS: [&str; 2] = ["text", "caption"];
/// What people write in place of a number.
const DEFAULT_VALUES: [&str; 4] = ["auto", "default", "none", "random"];

pub(super) fn select(text: &str, header: TableHeader) -> Selection {
    let mut others = tables_above(text, &header);
    others.extend(tables_below(text, &header));
    Selection::new(text, Heading::Known(Box::new(header)), &others, |_| Line::Row)
}

/// Nothing above the header is read, so any two adjacent lines count as a table, unless one of them may be a title.
fn tables_above(text: &str, header: &TableHeader) -> Vec<OtherTable> {
    let mut tables = Vec::new();
    let mut block: Vec<Record> = Vec::new();
    for record in header.line.records_above(text) {
        if block.last().is_some_and(|above| above.line + 1 != record.line) {
            block.clear();
        }
        let has_prompt_column = filled(block.first().unwrap_or(&record)).any(is_prompt);
        if filled(&record).count() < 2 && !has_prompt_column {
            continue;
        }
        if let [first] = &block[..] {
            tables.push(OtherTable::unread(first.line, &first.cells));
        }
        block.push(record);
    }
    tables
}

fn tables_below(text: &str, header: &TableHeader) -> Vec<OtherTable> {
    let mut tables = Vec::new();
    let mut next_line = header.line.line + 1;
    let mut title_line = None;
    for record in header.line.records_below(text).filter(|record| filled(record).next().is_some()) {
        let follows_empty_line = record.line > next_line;
        // A merged header takes two lines.
        let is_second_line = record.line == header.line.line + 1;
        if !is_second_line && is_header(&record, header, follows_empty_line || title_line.is_some()) {
            tables.push(if header.is_continued_by(&record.cells) {
                OtherTable::continuing(record.line)
            } else {
                OtherTable::unread(title_line.unwrap_or(record.line), &record.cells)
            });
        }
        let may_be_title = header.line.names.len() > 1 && follows_empty_line && is_title(&record);
        title_line = may_be_title.then_some(record.line);
        next_line =
            record.line + 1 + record.cells.iter().map(|cell| cell.matches('\n').count()).sum::<usize>();
    }
    tables
}

/// `starts_block` says that an empty line is above the record, or above its title.
fn is_header(record: &Record, header: &TableHeader, starts_block: bool) -> bool {
    let names = &header.line.names;
    let repeats = |place| repeats_heading(record, header, place);
    let is_one_line = record.cells.iter().all(|cell| !cell.contains('\n'));
    let is_repetition =
        names.len() > 1 && (0..names.len()).all(|place| names[place].is_empty() || repeats(place));
    if is_one_line && is_repetition {
        return true;
    }
    if !(is_one_line && filled(record).all(may_be_name)) {
        return false;
    }
    match header.columns.content() {
        Some(place) => ends_prompts(record, header, place, starts_block),
        None => ends_settings(record, header, starts_block),
    }
}

fn repeats_heading(record: &Record, header: &TableHeader, place: usize) -> bool {
    let pair = record.cells.get(place).zip(header.line.names.get(place));
    pair.is_some_and(|(cell, name)| !cell.is_empty() && plain_name(cell) == plain_name(name))
}

/// Whether the record has a word such as `Asset` where the table has its names.
fn has_name_heading(record: &Record, header: &TableHeader) -> bool {
    let place = header.columns.name.unwrap_or(0);
    // `Prop` and `Item` are also categories.
    header.columns.tags != Some(place) && record.cells.get(place).is_some_and(|cell| is_name_heading(cell))
}

/// Whether a record of short words is a header, below a table that has its prompts or images at `place`.
fn ends_prompts(record: &Record, header: &TableHeader, place: usize, starts_block: bool) -> bool {
    let names = &header.line.names;
    let repeats = |place| repeats_heading(record, header, place);
    let has_name_heading = has_name_heading(record, header);
    let content = record.cells.get(place).map_or("", String::as_str);
    let has_prompt_column = filled(record).any(is_prompt);
    // The commas in a single column are a part of its prompts, and a lone word may be an object.
    if names.len() == 1 || filled(record).count() == 1 {
        return has_prompt_column;
    }
    let plain = plain_name(content);
    if repeats(place) || (is_prompt_heading(content) && !AMBIGUOUS_HEADINGS.contains(&plain.as_str())) {
        return true;
    }
    let shares_column = (0..names.len()).any(repeats);
    let is_other_heading = OTHER_HEADINGS.contains(&plain.as_str());
    // `picture` and `generator` name columns, but are also objects.
    let is_doubtful_heading = Columns::of(&[content.to_owned()]).count() > 0;
    let starts_prompt_table = has_prompt_column && (is_other_heading || starts_block || has_name_heading);
    let is_confirmed_heading =
        (is_other_heading || is_doubtful_heading) && (shares_column || starts_prompt_table);
    if is_length_heading(content) || is_confirmed_heading {
        return true;
    }
    // `Title,Generator` is a header, but `Item,seed` asks for a seed.
    let is_capitalised = |cell: &str| cell.starts_with(char::is_uppercase);
    let has_one_style = filled(record).all(|cell| is_capitalised(cell) == is_capitalised(content));
    if is_doubtful_heading && has_name_heading && starts_block && has_one_style {
        return true;
    }
    // A row may repeat its name as its prompt, but no table has two columns of one name.
    let is_unique = filled(record).filter(|cell| plain_name(cell) == plain).count() == 1;
    let is_one_word = is_unique && content.split_whitespace().count() == 1 && !is_unfinished(content);
    let has_other_sign = shares_column || has_prompt_column;
    // `Meshy prompt` is a column, but `command prompt` is an object.
    let names_prompt = mentions_prompt(content) && content.starts_with(char::is_uppercase);
    starts_block && (is_other_heading || names_prompt || (is_one_word && has_other_sign))
}

/// Whether a record below a table of settings is a header. Its rows would otherwise become heights or seeds.
fn ends_settings(record: &Record, header: &TableHeader, starts_block: bool) -> bool {
    let columns = &header.columns;
    let lengths = [columns.size, columns.height].map(|column| Some(column?.0));
    let numeric_places = lengths.into_iter().chain([columns.seed, columns.triangles]).flatten();
    let numbers = Vec::from_iter(numeric_places.filter_map(|place| record.cells.get(place)));
    if numbers.iter().any(|cell| cell.starts_with(char::is_numeric)) {
        return false;
    }
    let has_prompt_for_tags =
        columns.tags.and_then(|place| record.cells.get(place)).is_some_and(|cell| is_prompt(cell));
    let has_other_heading = has_prompt_for_tags
        || filled(record).any(is_length_heading)
        || numbers.iter().any(|cell| is_title_word(cell));
    let has_name_heading = has_name_heading(record, header);
    let repeats_name = columns.name.is_some_and(|place| repeats_heading(record, header, place));
    let has_known_heading = repeats_name || numbers.iter().any(|cell| is_column_name(cell));
    has_known_heading || starts_block && (has_name_heading || has_other_heading)
}

/// Such as `Faces`, unlike a value that is written loosely, such as `About 8 cm` or `Random`.
fn is_title_word(cell: &str) -> bool {
    let is_value = cell.contains(char::is_numeric) || DEFAULT_VALUES.contains(&plain_name(cell).as_str());
    cell.starts_with(char::is_uppercase) && !is_value && !is_unfinished(cell)
}

/// Such as `Height (cm)`, which nobody writes as a prompt.
fn is_length_heading(cell: &str) -> bool {
    let columns = Columns::of(&[cell.to_owned()]);
    columns.size.or(columns.height).is_some()
}

fn is_column_name(cell: &str) -> bool {
    OTHER_HEADINGS.contains(&plain_name(cell).as_str()) || Columns::of(&[cell.to_owned()]).count() > 0
}

fn is_title(record: &Record) -> bool {
    filled(record).count() == 1 && filled(record).all(may_be_name)
}

fn may_be_name(cell: &str) -> bool {
    let is_number = cell.contains(char::is_numeric) && !cell.contains(char::is_alphabetic);
    let is_short = cell.split_whitespace().count() <= NAME_WORDS_MAX;
    is_short && !is_number && !has_article(cell) && image::named_by(cell).is_none()
}

fn filled(record: &Record) -> impl Iterator<Item = &str> {
    record.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
}
