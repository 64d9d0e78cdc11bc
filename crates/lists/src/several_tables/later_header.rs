//! Decides whether a record below a table is the header of another table.
//!
//! A header that is mistaken for a row would be paid for, and a row that is mistaken for a header would end the list. So a word that
//! may describe an object never marks a header, and neither does a value that its column has held before.

use std::collections::HashSet;

use crate::columns::{Record, plain_name};

use crate::cell::{has_article, is_unfinished, without_placeholder};
use crate::header::{
    Columns, TableHeader, is_among, is_name_heading, is_prompt, is_prompt_heading, mentions_prompt,
};
use crate::image;

/// Maximum number of words in the name of a column, without the remark in `Prompt (be specific)`.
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
const DEFAULT_VALUES: [&str; 8] = ["auto", "default", "none", "random", "any", "same", "keep", "new"];
/// Names of the name's column that are also categories, and names of other columns that are also tags.
const CATEGORIES: [&str; 5] = ["prop", "item", "object", "details", "priority"];
/// Names of other numeric columns.
const NUMERIC_HEADINGS: [&str; 7] = ["faces", "vertices", "verts", "weight", "width", "depth", "length"];

/// What the rows above hold.
#[derive(Debug, Default)]
pub(super) struct EarlierValues {
    short_cells: HashSet<(usize, String)>,
    filled_places: HashSet<usize>,
}

impl EarlierValues {
    pub(super) fn add(&mut self, row: &Record) {
        for (place, cell) in row.cells.iter().enumerate().filter(|(_, cell)| !cell.is_empty()) {
            self.filled_places.insert(place);
            self.short_cells.extend(may_be_name(cell).then(|| (place, plain_name(cell))));
        }
    }

    fn is_new(&self, place: usize, cell: &str) -> bool {
        !cell.is_empty() && !self.short_cells.contains(&(place, plain_name(cell)))
    }
}

/// A record below `header`, and its surroundings.
#[derive(Debug)]
pub(super) struct Candidate<'a> {
    pub(super) record: &'a Record,
    pub(super) header: &'a TableHeader,
    pub(super) earlier_values: &'a EarlierValues,
    /// Whether an empty line is above the record, or above its title.
    pub(super) starts_block: bool,
    /// Whether a lone cell is above the record, which may also be an unfinished row.
    pub(super) follows_lone_cell: bool,
    pub(super) below: Option<&'a Record>,
}

impl Candidate<'_> {
    pub(super) fn is_header(&self) -> bool {
        let names = &self.header.line.names;
        if self.record.cells.iter().any(|cell| cell.contains('\n')) {
            return false;
        }
        if names.len() > 1 && (0..names.len()).all(|place| names[place].is_empty() || self.repeats(place)) {
            return true;
        }
        if self.numeric_cells().any(|cell| cell.starts_with(char::is_numeric))
            && !self.content().is_some_and(is_prompt)
        {
            return false;
        }
        if self.has_certain_heading() {
            return true;
        }
        filled(self.record).all(may_be_name)
            && match self.header.columns.content() {
                Some(place) => self.ends_prompts(place),
                None => self.ends_settings(),
            }
    }

    /// Whether a header in a table that is not read is more than one of that table's rows, such as `Input,Prompt`.
    pub(super) fn may_resume_list(&self) -> bool {
        self.starts_block || self.has_name_heading() || self.repeats(0)
    }

    /// Whether a section's header could also be an object, such as `Terminal,Command prompt`.
    pub(super) fn may_be_row(&self) -> bool {
        self.header
            .columns
            .content()
            .is_some_and(|place| !self.repeats(place) && !is_column_name_itself(self.cell(place)))
    }

    /// Whether the record is written like a header, and names a column in which the next record has a new value. A status such as
    /// `Needs prompt` is followed by an empty cell or by a known status.
    fn has_certain_heading(&self) -> bool {
        let cells = &self.record.cells;
        let width = filled(self.record).count();
        let has_no_gap = width > 1 && cells[..width].iter().all(|cell| !cell.is_empty());
        let looks_like_header = has_no_gap
            && self.header.line.names.len() > 1
            && self.has_one_style()
            && !filled(self.record).any(is_value)
            && self.content().is_none_or(|content| self.may_name_column(content));
        let follows_gap = self.starts_block || self.follows_lone_cell;
        let is_set_apart = self.has_name_heading() || (follows_gap && is_capitalised(&cells[0]));
        let is_heading = |(place, cell): (usize, &str)| {
            // Names and prompts hold objects such as `Command prompt`.
            let holds_objects =
                [self.header.columns.content(), self.header.columns.name].contains(&Some(place));
            let names_prompt =
                !holds_objects && is_capitalised(cell) && mentions_prompt(cell) && may_be_name(cell);
            let value_below = self.below.and_then(|below| below.cells.get(place));
            (is_unambiguous_heading(cell) || names_prompt)
                && value_below.is_some_and(|value| self.earlier_values.is_new(place, value))
        };
        looks_like_header && is_set_apart && self.new_cells().any(is_heading)
    }

    /// Whether the cell in the prompt's column is more likely a heading than a prompt, most of which have several words.
    fn may_name_column(&self, content: &str) -> bool {
        let is_vouched_for = self.has_name_heading() && self.starts_block && may_be_name(content);
        self.is_unique(content) && (is_one_word(content) || is_column_name_itself(content) || is_vouched_for)
    }

    /// Whether a record of short words is a header, below a table that has its prompts or images at `place`.
    fn ends_prompts(&self, place: usize) -> bool {
        let names = &self.header.line.names;
        let content = self.cell(place);
        // The commas in a single column are a part of its prompts, and a lone word may be an object or a section's title.
        if names.len() == 1 {
            return filled(self.record).any(is_prompt);
        }
        if filled(self.record).count() == 1 {
            let is_above_wider_record = self.below.is_some_and(|below| filled(below).count() > 1);
            return is_prompt(content) || (filled(self.record).any(is_prompt) && !is_above_wider_record);
        }
        // A roof may consist of triangles.
        let names_triangles = Columns::of(&[content.to_owned()]).triangles.is_some();
        if self.repeats(place) || (is_unambiguous_heading(content) && !names_triangles) {
            return true;
        }
        let has_name_heading = self.has_name_heading();
        let has_prompt_column = self.new_cells().any(|(_, cell)| is_prompt(cell));
        // A column such as `Done` holds its own name as a flag, and no other value.
        let shares_column = self.new_cells().any(|(place, cell)| {
            let is_no_flag = self.earlier_values.filled_places.contains(&place) && self.has_one_style();
            self.repeats(place) && (is_column_name(cell) || is_no_flag)
        });
        let is_other_heading = is_among(content, &OTHER_HEADINGS);
        // `picture` and `generator` name columns, but are also objects.
        let is_doubtful_heading = Columns::of(&[content.to_owned()]).count() > 0;
        let starts_prompt_table =
            has_prompt_column && (is_other_heading || self.starts_block || has_name_heading);
        if (is_other_heading || is_doubtful_heading) && (shares_column || starts_prompt_table) {
            return true;
        }
        // `Title,Generator` is a header, but `Item,seed` asks for a seed.
        if is_doubtful_heading && has_name_heading && self.starts_block && self.has_one_style() {
            return true;
        }
        let is_one_word = self.is_unique(content) && is_one_word(content);
        let has_other_sign = shares_column || (has_prompt_column && self.has_one_style());
        // `Meshy prompt` is a column, but `command prompt` is an object.
        let names_prompt = mentions_prompt(content) && is_capitalised(content);
        self.starts_block && (is_other_heading || names_prompt || (is_one_word && has_other_sign))
    }

    /// Whether a record below a table of settings is a header. Its rows would otherwise become heights or seeds.
    fn ends_settings(&self) -> bool {
        let columns = &self.header.columns;
        if columns.name.is_some_and(|place| self.repeats(place)) || self.numeric_cells().any(is_column_name) {
            return true;
        }
        // A wrong seed buys a generation, so any word counts there. A wrong length costs nothing, and people write `Varies`.
        let has_word_for_seed = columns.seed.is_some_and(|place| is_word(self.cell(place)));
        let has_heading_for_number = self.numeric_cells().any(|cell| {
            let is_title = is_word(cell) && is_capitalised(cell) && self.has_one_style();
            is_title || is_among(cell, &NUMERIC_HEADINGS)
        });
        let text_places = [columns.tags, columns.generators, columns.origin];
        let has_heading_for_text = self.new_cells().any(|(place, cell)| {
            let is_other_heading =
                is_capitalised(cell) && is_among(cell, &OTHER_HEADINGS) && !is_among(cell, &CATEGORIES);
            text_places.contains(&Some(place)) && (is_other_heading || is_unambiguous_heading(cell))
        });
        self.starts_block
            && (self.has_name_heading()
                || has_word_for_seed
                || has_heading_for_number
                || has_heading_for_text)
    }

    /// Whether the record has a word such as `Asset` where the table has its names.
    fn has_name_heading(&self) -> bool {
        match self.header.columns.name {
            Some(place) => is_name_heading(self.cell(place)),
            None => is_name_heading(self.cell(0)) && !is_among(self.cell(0), &CATEGORIES),
        }
    }

    fn repeats(&self, place: usize) -> bool {
        let (cell, name) = (self.cell(place), self.header.line.names.get(place));
        !cell.is_empty() && name.is_some_and(|name| plain_name(cell) == plain_name(name))
    }

    /// The record's cell in the column of the prompts or images.
    fn content(&self) -> Option<&str> {
        self.header.columns.content().map(|place| self.cell(place))
    }

    fn has_one_style(&self) -> bool {
        filled(self.record).all(is_capitalised) || !filled(self.record).any(is_capitalised)
    }

    /// A row may repeat its name as its prompt, but no table has two columns of one name.
    fn is_unique(&self, cell: &str) -> bool {
        let plain = plain_name(cell);
        filled(self.record).filter(|other| plain_name(other) == plain).count() == 1
    }

    /// The cells that their columns have not held before, with their places.
    fn new_cells(&self) -> impl Iterator<Item = (usize, &str)> {
        let cells = self.record.cells.iter().map(String::as_str).enumerate();
        cells.filter(|(place, cell)| self.earlier_values.is_new(*place, cell))
    }

    fn numeric_cells(&self) -> impl Iterator<Item = &str> {
        let columns = &self.header.columns;
        let lengths = [columns.size, columns.height].map(|column| Some(column?.0));
        lengths.into_iter().chain([columns.seed, columns.triangles]).flatten().map(|place| self.cell(place))
    }

    fn cell(&self, place: usize) -> &str {
        self.record.cells.get(place).map_or("", String::as_str)
    }
}

/// Such as `Description`, `Height (cm)` or `Triangles`, which nobody writes as a prompt.
fn is_unambiguous_heading(cell: &str) -> bool {
    let columns = Columns::of(&[cell.to_owned()]);
    let is_numeric = columns.size.or(columns.height).is_some() || columns.triangles.is_some();
    is_numeric || (is_prompt_heading(cell) && !is_among(cell, &AMBIGUOUS_HEADINGS))
}

fn is_column_name(cell: &str) -> bool {
    is_among(cell, &OTHER_HEADINGS) || Columns::of(&[cell.to_owned()]).count() > 0
}

/// Unlike `Command prompt`, which only mentions a column's name.
fn is_column_name_itself(cell: &str) -> bool {
    is_column_name(cell) && (is_prompt_heading(cell) || !mentions_prompt(cell))
}

/// Such as `Faces` or `LOD0 tris`, unlike a number that is written loosely, such as `About 8 cm` or `Random`.
fn is_word(cell: &str) -> bool {
    let has_number = cell
        .split_whitespace()
        .any(|word| word.chars().find(|letter| letter.is_alphanumeric()).is_some_and(char::is_numeric));
    let is_default = is_among(cell, &DEFAULT_VALUES) || is_unfinished(cell);
    !has_number && !is_default && without_placeholder(cell.to_owned()).contains(char::is_alphabetic)
}

fn is_one_word(cell: &str) -> bool {
    cell.split_whitespace().count() == 1 && !is_unfinished(cell)
}

/// A number, a description, a question or an image.
fn is_value(cell: &str) -> bool {
    let is_number = cell.contains(char::is_numeric) && !cell.contains(char::is_alphabetic);
    is_number || has_article(cell) || cell.ends_with('?') || image::named_by(cell).is_some()
}

fn is_capitalised(cell: &str) -> bool {
    cell.starts_with(char::is_uppercase)
}

pub(super) fn may_be_name(cell: &str) -> bool {
    let without_remark = cell.strip_suffix(')').and_then(|cell| cell.rsplit_once('('));
    let name = without_remark.map(|(name, _)| name).filter(|name| is_prompt(name)).unwrap_or(cell);
    name.split_whitespace().count() <= NAME_WORDS_MAX && !is_value(cell)
}

pub(super) fn filled(record: &Record) -> impl Iterator<Item = &str> {
    record.cells.iter().map(String::as_str).filter(|cell| !cell.is_empty())
}
