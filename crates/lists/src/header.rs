//! Finds the header of a delimited text, and recognises a row that may be the header of another table.

use crate::cell::has_article;
use crate::columns::{Names, is_among, is_prompt, plain_name};
use crate::delimited::{DELIMITERS, NO_DELIMITER, Record};
use crate::document::Format;
use crate::image;
use crate::kind::Kind;

/// The header is one of this many first lines with text, because titles may be above it.
const SEARCHED_LINES_MAX: usize = 10;
/// Maximum number of words in a column's name.
const NAME_WORDS_MAX: usize = 3;
/// Names of columns that nobody writes as a prompt.
const HEADINGS: Names = &["description", "name", "value", "values", "tags", "notes", "height"];

#[derive(Debug)]
pub(crate) struct Header {
    pub(crate) record: Record,
    pub(crate) delimiter: char,
}

/// The first line that names columns. A title such as `Prompts` names a column too, so a clearer header below it wins.
pub(crate) fn find(text: &str, format: Format, kind: Kind) -> Option<Header> {
    let candidates = first_lines(text).enumerate().filter_map(|(index, (line, content))| {
        let splits = DELIMITERS
            .into_iter()
            .rev()
            .map(|delimiter| Header { record: Record::of_line(line, content, delimiter), delimiter });
        let header = splits
            .max_by_key(|header| (kind.known_columns(&header.record.cells), header.record.cells.len()))?;
        is_header(&header.record, content, index == 0, format, kind).then_some(header)
    });
    let mut header = candidates.min_by_key(|Header { record, .. }| {
        let has_exact_name = record.filled().any(|name| plain_name(name) == kind.column());
        let is_clear = kind.known_columns(&record.cells) > 1 || has_exact_name;
        let lacks_main_column = kind.main_column(&record.cells).is_none();
        let may_be_title = record.filled().count() < 2;
        (!is_clear, lacks_main_column, may_be_title)
    })?;
    if header.record.cells.len() == 1 {
        header.delimiter = NO_DELIMITER;
    }
    Some(header)
}

/// The lines that are searched for the header, with their numbers.
pub(crate) fn first_lines(text: &str) -> impl Iterator<Item = (usize, &str)> {
    let is_comment = |line: &str| line.starts_with("# ") && !line.contains(DELIMITERS);
    let has_text = move |line: &str| line.contains(char::is_alphanumeric) && !is_comment(line);
    (1..).zip(text.lines()).filter(move |(_, line)| has_text(line)).take(SEARCHED_LINES_MAX)
}

/// In a plain list, `picture` and `sign, text` are objects to generate, and `term` and `text, word` are words to block.
fn is_header(record: &Record, content: &str, is_first: bool, format: Format, kind: Kind) -> bool {
    let known = kind.known_columns(&record.cells);
    let has_columns = record.cells.len() > 1;
    let is_prose = content.contains(", ") || content.contains("; ");
    let names_column = record.filled().any(|name| name.to_lowercase().starts_with(kind.column()));
    if known == 0 {
        return false;
    }
    if kind == Kind::Words {
        // A header hides the other columns, so the words must be in one column alone.
        let word_columns = record.filled().filter(|name| name.to_lowercase().contains(kind.column()));
        return is_first && names_column && word_columns.count() == 1;
    }
    if known > 1 || names_column {
        return true;
    }
    let has_prompt = record.filled().any(has_article);
    let is_from_spreadsheet = content.contains('\t');
    let may_begin_csv = is_first && !is_prose;
    let is_placed_as_header = match format {
        Format::Table | Format::Sheet => is_first || has_columns,
        Format::Markdown | Format::Pasted | Format::Text => {
            has_columns && (is_from_spreadsheet || may_begin_csv)
        }
    };
    is_placed_as_header && !has_prompt
}

/// Whether a row has a word that marks a header. `main` is the place of the entries in the table above.
pub(crate) fn names_columns(row: &Record, header: &Record, main: usize, kind: Kind) -> bool {
    let entry = row.cell(main);
    let mut pairs = row.cells.iter().zip(&header.cells);
    let repeats_name = pairs.any(|(cell, name)| {
        cell.eq_ignore_ascii_case(name) && kind.known_columns(std::slice::from_ref(name)) > 0
    });
    let entry_is_label = is_one_word(entry) && is_capitalised(entry);
    let has_prompt_column = entry_is_label && row.filled().any(is_prompt);
    // In a table with one column, a whole line such as `name,prompt` is the entry.
    let entry_names_prompt = entry.split(DELIMITERS).any(is_prompt);
    let entry_is_heading = row.filled().count() > 1 && is_among(entry, HEADINGS);
    may_be_name(entry) && (repeats_name || has_prompt_column || entry_names_prompt || entry_is_heading)
}

/// Whether a row after an empty line, such as `Material,Colour`, reads like a header.
pub(crate) fn may_begin_table(row: &Record, main: usize, are_short_entries_usual: bool) -> bool {
    let entry = row.cell(main);
    let name = without_remark(entry).trim_end();
    // Several words are a prompt, unless they end as `File name` does.
    let ends_with_heading = name.rsplit(' ').next().is_some_and(|last| is_among(last, HEADINGS));
    let reads_like_name = may_be_name(entry) && (is_one_word(name) || ends_with_heading);
    let has_columns = row.filled().count() > 1;
    let has_number = row.cells.iter().skip(1).any(|cell| cell.starts_with(char::is_numeric));
    has_columns && reads_like_name && !has_number && !are_short_entries_usual
}

/// A name may have a remark, as in `Prompt (be specific)`.
fn without_remark(cell: &str) -> &str {
    cell.split('(').next().unwrap_or(cell)
}

pub(crate) fn may_be_name(cell: &str) -> bool {
    let name = without_remark(cell);
    let begins_with_word = name.starts_with(char::is_alphabetic) && name.len() > 1;
    let is_short = name.split_whitespace().count() <= NAME_WORDS_MAX;
    begins_with_word && is_short && !describes_object(cell)
}

/// Whether a cell is certainly an entry, and neither a title nor a column's name.
pub(crate) fn describes_object(cell: &str) -> bool {
    has_article(cell) || image::named_by(cell).is_some()
}

fn is_one_word(cell: &str) -> bool {
    !cell.contains(' ')
}

fn is_capitalised(cell: &str) -> bool {
    cell.starts_with(char::is_uppercase)
}
