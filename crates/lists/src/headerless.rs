//! Reads cells that were copied from a spreadsheet without their header. The content shows what each column holds.

use std::cmp::Reverse;

use anyhow::Context as _;
use sn17_teams::model::batch::api::LIST_ROWS_MAX;
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::cell::{has_article, is_separator, without_placeholder};
use crate::columns::{Header, Row};
use crate::header::{Columns, Format, is_name_heading, is_prompt, is_prompt_heading};
use crate::image;
use crate::lines::without_bullet;
use crate::review::Review;
use crate::row::Cells;
use crate::table::add_rows;

/// Maximum number of filled columns whose meaning is inferred.
const COLUMNS_MAX: usize = 3;
/// The number of columns that are read, some of which may be empty.
const WIDTH: usize = 16;
const ADVICE: &str = "add a first row with the columns' names, such as `name` and `prompt`";

/// The filled cells of one column.
#[derive(Debug)]
struct Column<'a> {
    place: usize,
    cells: Vec<&'a str>,
}

#[derive(Debug)]
struct Roles {
    name: Option<usize>,
    /// The column of the prompts, or of the images.
    content: usize,
    tags: Option<usize>,
}

/// The delimiter, if the text has tab-separated cells or is a Markdown table.
pub(crate) fn delimiter(text: &str, format: Format) -> Option<char> {
    let lines = text.lines().map(str::trim).filter(|line| !is_separator(line));
    let count = lines.clone().count();
    let with_tabs = lines.clone().filter(|line| without_bullet(line).contains('\t')).count();
    let with_bars = lines.filter(|line| line.starts_with('|') && line.ends_with('|')).count();
    // Somebody may have typed a tab into a text file.
    let is_copied = matches!(format, Format::Pasted | Format::Sheet);
    if with_tabs > 0 && (is_copied || 2 * with_tabs >= count) {
        Some('\t')
    } else {
        (2 * with_bars > count).then_some('|')
    }
}

/// `header_line` is set if a line is known to be a header, although it names no known column.
pub(crate) fn read(
    text: &str,
    delimiter: char,
    header_line: Option<usize>,
    appearance: &Appearance,
) -> anyhow::Result<ParsedList> {
    let rows = Header::<WIDTH>::absent(delimiter).rows(text, LIST_ROWS_MAX)?;
    let roles = roles_of(&rows)?;
    let mut list = ParsedList::default();
    list.notes.push(describe(&roles));
    let mut rows: Vec<Cells> = rows.iter().map(|row| cells_of(row, &roles)).collect();
    if let Some(place) = header_place(&rows, header_line) {
        let header = rows.remove(place);
        header.skip(&mut list, &format!("the row looks like a header: {ADVICE}"));
        rows.retain(|row| !row.is_same_object(&header));
    }
    if let Some(Cells { line, .. }) = rows.iter().find(|row| is_known_header(row)) {
        anyhow::bail!("line {line} is the header of another table: put that table into a list of its own");
    }
    add_rows(&mut list, rows, roles.name.is_none_or(|name| roles.content < name), Review::new(appearance, 0));
    Ok(list)
}

fn header_place(rows: &[Cells], header_line: Option<usize>) -> Option<usize> {
    if let Some(line) = header_line {
        return rows.iter().position(|row| row.line == line);
    }
    let first = rows.iter().position(|row| !row.prompt.is_empty() && !row.name.is_empty())?;
    may_be_header(&rows[first], &rows[first + 1..]).then_some(first)
}

/// Only the first lines of a text are searched for its header.
fn is_known_header(row: &Cells) -> bool {
    let names_both = |name: &str, prompt: &str| is_name_heading(name) && is_prompt_heading(prompt);
    is_prompt(&row.prompt) || names_both(&row.name, &row.prompt) || names_both(&row.prompt, &row.name)
}

fn roles_of(rows: &[Row<WIDTH>]) -> anyhow::Result<Roles> {
    let mut columns: Vec<Column<'_>> =
        (0..WIDTH).map(|place| Column::of(rows, place)).filter(|column| !column.cells.is_empty()).collect();
    anyhow::ensure!(
        columns.len() <= COLUMNS_MAX,
        "it has more than {COLUMNS_MAX} columns and no header: {ADVICE}"
    );
    let unclear = || format!("it has no header, and it is not clear which column has the prompts: {ADVICE}");
    columns.sort_by_key(|column| Reverse(column.weight()));
    let (content, others) = columns.split_first_mut().with_context(unclear)?;
    let is_clear =
        others.iter().all(|other| 2 * content.weight() > 3 * other.weight() && !other.has_images());
    anyhow::ensure!(is_clear, unclear());
    // Beside a column of names, a column of numbers may hold row numbers, seeds or sizes.
    others.sort_by_key(|column| (column.has_only_numbers(), column.place));
    let tags = others.get(1).filter(|column| !column.has_only_numbers());
    Ok(Roles {
        name: others.first().map(|column| column.place),
        content: content.place,
        tags: tags.map(|column| column.place),
    })
}

impl<'a> Column<'a> {
    fn of(rows: &'a [Row<WIDTH>], place: usize) -> Self {
        let cells = rows.iter().map(|row| row.cells[place].as_str());
        Self { place, cells: cells.filter(|cell| !is_separator(cell)).collect() }
    }

    /// The average weight of a cell, in hundredths.
    fn weight(&self) -> usize {
        100 * self.cells.iter().map(|cell| weight(cell)).sum::<usize>() / self.cells.len()
    }

    fn has_images(&self) -> bool {
        self.cells.iter().any(|cell| image::named_by(cell).is_some())
    }

    fn has_only_numbers(&self) -> bool {
        self.cells.iter().all(|cell| !cell.contains(char::is_alphabetic))
    }
}

/// How much a cell reads like a prompt. This counts words, because a name such as `SM_Tavern_Mug_01` may be longer than its prompt.
fn weight(cell: &str) -> usize {
    if image::named_by(cell).is_some() {
        return 4;
    }
    let is_word = |word: &&str| word.contains(char::is_alphabetic) && !word.contains('_');
    // Chinese and Japanese have no spaces.
    let ideographs = cell.chars().filter(|letter| ('\u{3040}'..='\u{9fff}').contains(letter)).count();
    cell.split_whitespace().filter(is_word).count() + ideographs / 3 + 2 * usize::from(has_article(cell))
}

fn cells_of(row: &Row<WIDTH>, roles: &Roles) -> Cells {
    let cell = |place: Option<usize>| {
        without_placeholder(place.map(|place| row.cells[place].clone()).unwrap_or_default())
    };
    Cells {
        line: row.line,
        columns: Columns {
            name: roles.name,
            prompt: Some(roles.content),
            tags: roles.tags,
            ..Columns::default()
        },
        name: cell(roles.name),
        prompt: cell(Some(roles.content)),
        tags: cell(roles.tags),
        ..Cells::default()
    }
}

/// A header in unknown words lacks something that the rows below it have.
fn may_be_header(first: &Cells, below: &[Cells]) -> bool {
    let signs: [fn(&Cells) -> bool; 3] = [
        |row| weight(&row.prompt) > 1,
        |row| has_article(&row.prompt) || image::named_by(&row.prompt).is_some(),
        |row| row.name.contains(|letter: char| letter == '_' || letter.is_ascii_digit()),
    ];
    let below: Vec<&Cells> = below.iter().filter(|row| row.has_content()).collect();
    let is_usual =
        |sign: fn(&Cells) -> bool| 4 * below.iter().filter(|row| sign(row)).count() > 3 * below.len();
    weight(&first.prompt) <= 3
        && !has_article(&first.prompt)
        && signs.into_iter().any(|sign| !sign(first) && is_usual(sign))
}

fn describe(roles: &Roles) -> String {
    let mut columns = [(roles.name, "names"), (Some(roles.content), "prompts"), (roles.tags, "tags")];
    columns.sort_unstable();
    let described: Vec<String> = columns
        .iter()
        .filter_map(|(place, role)| Some(format!("{role} from column {}", (*place)? + 1)))
        .collect();
    format!("the list has no header, so only these are read: {}", described.join(", "))
}
