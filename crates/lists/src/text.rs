//! Decides whether a text is a table with a header, a table without a header, or one prompt on each line.

use sn17_environment::file::{WRITTEN_BYTES_MAX, decode_text, key_file};
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::columns;
use crate::header::Format;
use crate::several_tables::{self, Heading, Selection};
use crate::{headerless, lines, table};

const EXPECTED: &str = "a list of prompts";

pub(crate) fn decode(bytes: &[u8]) -> anyhow::Result<String> {
    anyhow::ensure!(bytes.len() as u64 <= WRITTEN_BYTES_MAX, "it has more than {WRITTEN_BYTES_MAX} bytes");
    key_file::refuse(bytes, EXPECTED)?;
    decode_text(bytes)
}

pub(crate) fn read(text: &str, format: Format, appearance: &Appearance) -> anyhow::Result<ParsedList> {
    key_file::refuse(text.as_bytes(), EXPECTED)?;
    if let Some(selection) = several_tables::select(text, format)? {
        return read_selection(selection, appearance);
    }
    if let Some(delimiter) = headerless::delimiter(text, format) {
        return headerless::read(text, delimiter, None, appearance);
    }
    // A comma may be part of a prompt, so comma-separated columns are never guessed.
    let has_columns = match format {
        Format::Table => columns::has_several(text),
        Format::Pasted => looks_like_csv(text),
        Format::Text | Format::Sheet => false,
    };
    anyhow::ensure!(
        !has_columns,
        "no column is called `prompt` or `image`: add a first row such as `name,prompt`, or just `prompt` if each line \
         is a prompt"
    );
    lines::read(text, appearance)
}

fn read_selection(
    Selection { text, heading, notes }: Selection,
    appearance: &Appearance,
) -> anyhow::Result<ParsedList> {
    let mut list = match heading {
        Heading::Known(header) => table::read(&text, &header, appearance)?,
        Heading::Unknown(line) => headerless::read(&text, '|', Some(line), appearance)?,
    };
    list.notes.splice(..0, notes);
    Ok(list)
}

/// Programs write no space after a delimiter, but people do.
fn looks_like_csv(text: &str) -> bool {
    let filled = text.lines().filter(|line| line.contains(char::is_alphanumeric));
    let delimited = filled.clone().filter(|line| has_tight_delimiter(line)).count();
    delimited > 1 && 2 * delimited > filled.count()
}

fn has_tight_delimiter(line: &str) -> bool {
    !line.contains("://")
        && line
            .split([',', ';'])
            .skip(1)
            .any(|cell| cell.starts_with(|first: char| first.is_alphabetic() || first == '"'))
}
