//! Lists that people bring as text: one entry a line, or a table of a spreadsheet or data set, of which one column is
//! wanted.

use std::borrow::Cow;

use anyhow::Context as _;

pub(crate) const DELIMITERS: [char; 4] = [',', ';', '\t', '|'];
/// The names of columns stand in one of this many first lines; a title may be above them.
pub(crate) const LINES_ABOVE_MAX: usize = 10;
/// Maximum number of words in the name of a column. Longer texts are prompts that have commas.
const NAME_WORDS_MAX: usize = 3;

/// An entry and the number of the line that it begins in.
pub type Entry = (usize, String);

/// The first line of a table, with the names of its columns.
#[derive(Debug)]
struct Header<'a> {
    line: usize,
    delimiter: char,
    names: Vec<&'a str>,
    /// The column that is wanted.
    wanted: usize,
}

/// The entries of a list. In a table they are in the first of the `wanted` columns that it has. Elsewhere each line is one,
/// but for blank ones and those that begin with `#`.
///
/// # Errors
/// If the text is a table without such a column, or if a row has another number of columns than the names.
pub fn entries(text: &str, wanted: &[&str]) -> anyhow::Result<Vec<Entry>> {
    if let Some(cells) = column(text, wanted)? {
        return Ok(cells);
    }
    // Files that were joined have byte-order marks in between.
    let lines = (1..).zip(text.lines().map(|line| line.trim_start_matches('\u{feff}').trim()));
    let lines = lines.filter(|(_, line)| !line.is_empty() && !line.starts_with('#'));
    Ok(lines
        .map(|(number, line)| (number, without_quotes(line).unwrap_or_else(|| line.to_owned())))
        .collect())
}

/// A text in which each line of a table has only its cell of the first of the `wanted` columns. A text that is no table, or has
/// only one column, stays as it is.
pub fn column_alone<'a>(text: &'a str, wanted: &[&str]) -> anyhow::Result<Cow<'a, str>> {
    if header(text, wanted).is_none_or(|header| header.names.len() == 1) {
        return Ok(Cow::Borrowed(text));
    }
    let (mut alone, mut lines) = (String::new(), 1);
    for (line, cell) in column(text, wanted)?.unwrap_or_default() {
        alone.extend(std::iter::repeat_n('\n', line.saturating_sub(lines)));
        alone.push_str(&cell.replace('\n', " "));
        lines = line;
    }
    Ok(Cow::Owned(alone))
}

/// A line that is in quotes as a whole, without them. Spreadsheets put them around texts with commas, and programs put a
/// comma behind them.
fn without_quotes(line: &str) -> Option<String> {
    let inner = line.strip_prefix('"')?.trim_end_matches(',').strip_suffix('"')?.replace("\"\"", "\u{0}");
    (!inner.contains('"')).then(|| inner.replace('\u{0}', "\""))
}

/// The cells of the first of these columns that a table has, without blank ones. None if the text is no table.
fn column(text: &str, wanted: &[&str]) -> anyhow::Result<Option<Vec<Entry>>> {
    let Some(header) = header(text, wanted) else {
        anyhow::ensure!(
            !DELIMITERS.iter().any(|delimiter| is_numbered(text, *delimiter)),
            "it is a table, and none of its columns is called `{}`: add that header to the right column",
            wanted.join("`, `")
        );
        return Ok(None);
    };
    let rows: String = text.split_inclusive('\n').skip(header.line).collect();
    // The reader would skip a byte-order mark here, and `first_line` would then miss the blank lines behind it.
    let rows = rows.trim_start_matches('\u{feff}');
    // One column may have any punctuation.
    let delimiter = if header.names.len() == 1 { '\x1f' } else { header.delimiter };
    let mut cells = Vec::new();
    for row in reader(delimiter).from_reader(rows.as_bytes()).records() {
        let row = row.context("its rows cannot be read")?;
        let line = header.line + row.position().map_or(0, |at| first_line(rows, at));
        let filled = (0..row.len()).rfind(|column| !row[*column].is_empty()).map_or(0, |last| last + 1);
        if filled == 0 {
            continue;
        }
        anyhow::ensure!(
            row.len() >= header.names.len() && filled <= header.names.len(),
            "line {line} has {} columns, and line {} names {}: put quotes (\") around texts with `{delimiter}`",
            row.len(),
            header.line,
            header.names.len()
        );
        let cell = row.get(header.wanted).unwrap_or_default();
        if !cell.is_empty() {
            cells.push((line, cell.to_owned()));
        }
    }
    Ok(Some(cells))
}

/// The line in which a row begins. The reader's position is the end of the row before, and blank lines may follow that.
pub(crate) fn first_line(rows: &str, at: &csv::Position) -> usize {
    let [line, byte] = [at.line(), at.byte()].map(|number| usize::try_from(number).unwrap_or(usize::MAX));
    line + rows.get(byte..).unwrap_or_default().bytes().take_while(|byte| *byte == b'\n').count()
}

pub(crate) fn reader(delimiter: char) -> csv::ReaderBuilder {
    let mut reader = csv::ReaderBuilder::new();
    let delimiter = u8::try_from(delimiter).unwrap_or(b',');
    reader.delimiter(delimiter).has_headers(false).flexible(true).trim(csv::Trim::All);
    reader
}

/// Finds the line with the names of the columns.
fn header<'a>(text: &'a str, wanted: &[&str]) -> Option<Header<'a>> {
    let lines = (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty());
    lines.take(LINES_ABOVE_MAX).find_map(|(line, text)| {
        let named = DELIMITERS.into_iter().filter_map(|delimiter| {
            let names: Vec<&str> = text.split(delimiter).map(unquoted).collect();
            let is_name = |name: &&str| name.split_whitespace().count() <= NAME_WORDS_MAX;
            let position = |wanted: &&str| names.iter().position(|name| name.eq_ignore_ascii_case(wanted));
            let wanted = wanted.iter().find_map(position).filter(|_| names.iter().all(is_name))?;
            Some(Header { line, delimiter, names, wanted })
        });
        named.max_by_key(|header| header.names.len())
    })
}

fn unquoted(name: &str) -> &str {
    name.trim().trim_start_matches('\u{feff}').trim_matches('"').trim()
}

/// Whether each row but the first has the same number of columns, and these are separated by tabs or one of them has nothing
/// but numbers. No list of texts looks like that by chance.
fn is_numbered(text: &str, delimiter: char) -> bool {
    let rows = reader(delimiter);
    let mut numbered: Option<Vec<bool>> = None;
    let mut rows_after_first = 0;
    for row in rows.from_reader(text.as_bytes()).records().skip(1) {
        let Ok(row) = row else { return false };
        let numbers = row.iter().map(|cell| cell.parse::<f64>().is_ok());
        let both: Vec<bool> = match &numbered {
            None => numbers.collect(),
            Some(earlier) if earlier.len() != row.len() => return false,
            Some(earlier) => earlier.iter().zip(numbers).map(|(earlier, now)| *earlier && now).collect(),
        };
        let is_url = row.get(0).is_some_and(|cell| cell.contains("://"));
        if both.len() < 2 || is_url || (delimiter != '\t' && !both.contains(&true)) {
            return false;
        }
        numbered = Some(both);
        rows_after_first += 1;
    }
    rows_after_first > 0
}

#[cfg(test)]
mod tests {
    use super::*;

    const NAMES: [&str; 2] = ["prompt", "text"];

    fn cells(text: &str) -> Option<Vec<Entry>> {
        column(text, &NAMES).unwrap()
    }

    #[test]
    fn the_column_is_found_by_its_name() {
        let expected = vec![(2, "a boat, \"red\"".to_owned()), (3, "a pot".to_owned())];
        for text in [
            "id,prompt,kind\n1,\"a boat, \"\"red\"\"\",toy\n2,a pot,\n",
            "id;Prompt;text\n1;a boat, \"red\";x\n2; a pot ;y",
            "TEXT\tid\na boat, \"red\"\t1\na pot\t2\n",
            "\"id\",\"prompt\"\n1,\"a boat, \"\"red\"\"\"\n2,\"a pot\"\n,\n",
            "prompt\na boat, \"red\"\na pot\n",
            "prompt,id\n\"a boat, \"\"red\"\"\",1,,\na pot,2,,\n",
        ] {
            assert_eq!(cells(text), Some(expected.clone()), "{text}");
        }
        let titled = "Our prompts;;\n\nid;prompt;kind\n1;\"a\npot\";x\n2;a boat;y\n";
        assert_eq!(cells(titled), Some(vec![(4, "a\npot".to_owned()), (6, "a boat".to_owned())]));
    }

    #[test]
    fn blank_lines_between_rows_are_counted() {
        let table = "id,prompt\n\u{feff}\n1,a pot\n\n\n2,a boat\n";
        assert_eq!(cells(table), Some(vec![(3, "a pot".to_owned()), (6, "a boat".to_owned())]));
        assert_eq!(column_alone(table, &NAMES).unwrap(), "\n\na pot\n\n\na boat");
        let error = column("id,prompt\n\n1,a boat, red\n", &NAMES).unwrap_err().to_string();
        assert!(error.starts_with("line 3 has 3 columns"), "{error}");
    }

    #[test]
    fn a_plain_list_has_an_entry_a_line() {
        let list = "# mine\n\n a red, wooden robot\n\u{feff}\"a \"\"blue\"\" pot\",\n\"a\" and \"b\"\n\"\n";
        let expected = [(3, "a red, wooden robot"), (4, "a \"blue\" pot"), (5, "\"a\" and \"b\""), (6, "\"")];
        assert_eq!(entries(list, &NAMES).unwrap(), expected.map(|(line, text)| (line, text.to_owned())));
    }

    #[test]
    fn a_list_is_no_table() {
        for text in [
            "a red, wooden robot\na blue, ceramic teapot\n",
            "a sign with a text, neon light and wires\na pot",
            "1. a pot\n2. a boat",
            "https://host/1,2\nhttps://host/3,4",
            "",
        ] {
            assert_eq!(cells(text), None, "{text}");
        }
    }

    #[test]
    fn a_table_that_could_be_misread_is_refused() {
        for (text, words) in [
            ("1,a pot,kitchen\n2,a boat,toys\n", "none of its columns is called `prompt`, `text`"),
            ("id;words\n1;a pot\n", "none of its columns is called"),
            ("words\tkind\na pot\tkitchen\n", "none of its columns is called"),
            ("id,prompt\n1,a pot\n2,a boat, red\n", "line 3 has 3 columns, and line 1 names 2: put quotes"),
            ("id,prompt,kind\n1,a pot\n", "line 2 has 2 columns"),
        ] {
            let error = column(text, &NAMES).unwrap_err().to_string();
            assert!(error.contains(words), "{error}");
        }
    }
}
