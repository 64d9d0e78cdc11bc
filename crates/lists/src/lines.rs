//! Reads a list that has one entry on each line, with or without bullets, check boxes, comments and section titles.

use sn17_wire::text::{BULLETS, without_bullet, without_comment};

use crate::cell::{has_article, is_separator, is_spreadsheet_error, is_title};
use crate::delimited::{DELIMITERS, Record, has_tight_delimiter};
use crate::document::Format;
use crate::kind::Kind;
use crate::notes::NotedRows;
use crate::{header, markdown};

/// The last of these is the bullet of Word's Symbol font, which shows as an empty box in other fonts.
const EMPTY_BOXES: [&str; 4] = ["[ ]", "[]", "☐", "\u{f0b7}"];
const TICKED_BOXES: [&str; 4] = ["[x]", "[X]", "☑", "☒"];

/// A line that is neither empty nor a comment.
#[derive(Debug)]
pub(crate) struct Line {
    pub(crate) number: usize,
    /// Without its quotes, bullet and check box.
    pub(crate) text: String,
    /// The place of the line's cell, if the text is from a sheet.
    pub(crate) place: usize,
    has_bullet: bool,
    is_ticked: bool,
    indent: usize,
    is_underlined: bool,
}

pub(crate) fn read(
    text: &str,
    format: Format,
    kind: Kind,
    notes: &mut Vec<String>,
) -> anyhow::Result<Vec<Line>> {
    check_for_columns(text, format, kind)?;
    let mut lines = Vec::new();
    let lines_below = text.lines().skip(1).chain([""]);
    for ((number, content), below) in (1..).zip(text.lines()).zip(lines_below) {
        if content.trim().is_empty() || is_comment(content) {
            continue;
        }
        check_marks(number, content.trim(), kind)?;
        let line = Line::new(number, content, below, kind);
        // Any other punctuation in an operator's list is reported as an invalid entry.
        let is_rule = line.text.chars().all(|mark| "-=_—─═".contains(mark));
        if !(is_rule || kind == Kind::Objects && is_separator(&line.text)) {
            anyhow::ensure!(
                lines.len() < kind.rows_max(),
                "it has more than {} rows: split it",
                kind.rows_max()
            );
            lines.push(line);
        }
    }
    without_titles(lines, format, kind, notes)
}

/// `# props`, a Markdown heading, or a line of `#`.
fn is_comment(line: &str) -> bool {
    line.trim_start()
        .strip_prefix('#')
        .is_some_and(|rest| rest.is_empty() || rest.starts_with(['#', ' ', '\t']))
}

/// Fails if the text is a table without a known header. Which column holds the entries is never guessed.
fn check_for_columns(text: &str, format: Format, kind: Kind) -> anyhow::Result<()> {
    let filled =
        || (1..).zip(text.lines().map(str::trim)).filter(|(_, line)| !line.is_empty() && !is_comment(line));
    let is_table_line = |line: &str| {
        let has_tab = kind != Kind::Words
            && without_comment(without_marks(line).0).contains('\t')
            && !is_separator(line);
        has_tab
            || markdown::is_rule(line)
            || line.starts_with('|') && line.ends_with('|') && !is_separator(line)
    };
    // A comma may be a part of a prompt, so commas count only if most lines have them.
    let has_cells = |line: &str| match format {
        _ if kind == Kind::Words => is_numbered(line),
        Format::Table => {
            DELIMITERS.iter().any(|delimiter| Record::of_line(0, line, *delimiter).filled().count() > 1)
        }
        Format::Pasted => has_tight_delimiter(line, &[',', ';']),
        Format::Sheet | Format::Markdown | Format::Text => {
            is_numbered(line) || kind == Kind::Prompts && is_scored(line)
        }
    };
    let sample = Vec::from_iter(header::first_lines(text));
    if let Some((number, _)) = sample.first().filter(|(_, line)| is_quoted_header(line, kind)) {
        anyhow::bail!(
            "line {number} has all its columns inside one pair of quotes (\"): remove the quotes around each line, or split \
             the lines into columns in your spreadsheet"
        );
    }
    let with_cells = Vec::from_iter(sample.iter().filter(|(_, line)| has_cells(line)));
    let is_delimited =
        2 * with_cells.len() > sample.len() && (with_cells.len() > 1 || format == Format::Table);
    let first =
        filled().find(|(_, line)| is_table_line(line)).or_else(|| is_delimited.then(|| *with_cells[0]));
    let Some((number, line)) = first else { return Ok(()) };
    let column = kind.column();
    let example = if line.contains('\t') {
        format!("such as `name<TAB>{column}`")
    } else {
        format!("or just `{column}` if each line is one entry")
    };
    anyhow::bail!(
        "line {number} has several columns, but no column is called {}: add a first row with the columns' names, {example}",
        kind.required_columns()
    )
}

/// A spreadsheet that expects another delimiter puts each line into one cell, and saves the cell in quotes.
fn is_quoted_header(line: &str, kind: Kind) -> bool {
    without_quotes(line.trim()).is_some_and(|inner| {
        let cells = Vec::from_iter(inner.split(DELIMITERS).map(str::to_owned));
        let names_column = cells.iter().any(|cell| cell.eq_ignore_ascii_case(kind.column()));
        cells.len() > 1 && kind != Kind::Words && (names_column || kind.known_columns(&cells) > 1)
    })
}

/// Such as `a pot,0.5`, but not `a coin of 1,000`.
fn is_scored(line: &str) -> bool {
    line.rsplit_once(DELIMITERS)
        .is_some_and(|(rest, score)| score.parse::<f64>().is_ok() && !rest.ends_with(char::is_numeric))
}

/// Such as `7,a pot`, but not `1,000 coins`.
fn is_numbered(line: &str) -> bool {
    line.split_once(DELIMITERS)
        .is_some_and(|(id, rest)| id.parse::<u64>().is_ok() && !rest.starts_with(char::is_numeric))
}

/// Fails if a `#` or a quote has two possible meanings.
fn check_marks(number: usize, line: &str, kind: Kind) -> anyhow::Result<()> {
    anyhow::ensure!(
        !line.starts_with('#') || kind == Kind::Objects && is_spreadsheet_error(line),
        "line {number} begins with `#`: add a space after the `#` if the line is a comment, or put the line in quotes (\")"
    );
    // A prompt may well mention a `#`, but rarely after a wide gap.
    let may_have_comment =
        matches!(kind, Kind::Objects | Kind::Prompts) && (line.contains("  #") || line.contains("\t#"));
    anyhow::ensure!(
        !may_have_comment,
        "line {number} may end with a comment: move the comment to a line of its own, or leave one space before the `#`"
    );
    anyhow::ensure!(
        !(line.starts_with('"') && line.matches('"').count() == 1),
        "line {number} has a quote (\") that is not closed: close or remove the quote"
    );
    Ok(())
}

fn without_titles(
    lines: Vec<Line>,
    format: Format,
    kind: Kind,
    notes: &mut Vec<String>,
) -> anyhow::Result<Vec<Line>> {
    let is_bulleted = 2 * lines.iter().filter(|line| line.has_bullet).count() >= lines.len();
    let [mut titles, mut struck, mut ticked] = <[NotedRows; 3]>::default();
    let has_prompts = matches!(kind, Kind::Objects | Kind::Prompts);
    let mut entries = Vec::new();
    let mut lines = lines.into_iter().enumerate().peekable();
    while let Some((index, line)) = lines.next() {
        let next = lines.peek().map(|(_, next)| next);
        let is_heading = index == 0 && next.is_some() && !line.has_bullet && kind.is_heading(&line.text);
        let stands_out = is_bulleted && !line.has_bullet && !header::describes_object(&line.text);
        // A blocked word that is taken for a title would block nothing, whereas a title that is taken for a word is harmless.
        let may_be_title = kind != Kind::Words;
        let leads_to_bullets = next.is_some_and(|next| next.has_bullet || is_title(&next.text));
        anyhow::ensure!(
            !(has_prompts && next.is_some_and(|next| line.may_have_detail(next))),
            "line {} has an indented bullet below it: end the line with a colon if it is a title, or join the two lines if \
             they describe one object",
            line.number
        );
        let is_markdown_title = stands_out && format == Format::Markdown && leads_to_bullets;
        if may_be_title && (is_heading || line.is_title(next) || is_markdown_title) {
            anyhow::ensure!(
                !has_article(&line.text),
                "line {} ends with a colon: remove the colon if the line is an entry, or begin it with `# ` if it is a title",
                line.number
            );
            titles.add(line.number, &line.text);
        } else if line.text.starts_with("~~") && line.text.ends_with("~~") {
            struck.add(line.number, line.text.trim_matches('~'));
        } else {
            anyhow::ensure!(
                !(may_be_title && stands_out),
                "line {} has no bullet or number, unlike most lines: add a bullet if the line is an entry, or begin it with \
                 `# ` if it is a title",
                line.number
            );
            if line.is_ticked {
                ticked.add(line.number, &line.text);
            }
            entries.push(line);
        }
    }
    notes.extend(titles.note("left out as section titles"));
    notes.extend(struck.note("left out for being struck through"));
    notes.extend(ticked.note("included although they are ticked"));
    Ok(entries)
}

impl Line {
    fn new(number: usize, content: &str, below: &str, kind: Kind) -> Self {
        // A word processor puts a tab after a bullet. In a list of words, a tab separates two words.
        let spaced = if kind == Kind::Words { content.to_owned() } else { content.replace('\t', " ") };
        let entry = without_quotes(spaced.trim()).unwrap_or_else(|| spaced.trim().to_owned());
        let (text, is_ticked) = without_marks(&entry);
        Self {
            number,
            text: text.trim_end_matches([',', ';']).to_owned(),
            place: content.chars().take_while(|letter| *letter == '\t').count(),
            has_bullet: text.len() < entry.len(),
            is_ticked,
            indent: content.chars().take_while(|letter| letter.is_whitespace()).count(),
            is_underlined: underlines(below.trim(), &entry),
        }
    }

    fn is_parent_of(&self, next: &Self) -> bool {
        self.has_bullet && next.has_bullet && next.indent > self.indent + 1
    }

    /// Whether `next` may be a detail of this line's object, such as `with gold coins`, instead of an entry.
    fn may_have_detail(&self, next: &Self) -> bool {
        let has_colon = self.text.trim_end_matches(['*', '_']).ends_with([':', '：']);
        self.is_parent_of(next) && !has_colon && !header::describes_object(&next.text)
    }

    fn is_title(&self, next: Option<&Self>) -> bool {
        let has_children = next.is_some_and(|next| self.is_parent_of(next));
        let stands_out = has_children || !self.has_bullet && self.is_underlined;
        // A bullet's text may be bold, or in brackets.
        let is_marked = is_title(&self.text) && (!self.has_bullet || self.text.ends_with(':'));
        is_marked || stands_out && !has_article(&self.text)
    }
}

/// The text after a line's bullet and check box, and whether the box is ticked.
pub(crate) fn without_marks(line: &str) -> (&str, bool) {
    let item = without_bullet(line);
    let ticked = TICKED_BOXES.iter().find_map(|mark| item.strip_prefix(mark));
    let unboxed = ticked.or_else(|| EMPTY_BOXES.iter().find_map(|mark| item.strip_prefix(mark)));
    (unboxed.unwrap_or(item).trim_start(), ticked.is_some())
}

/// Spreadsheets put quotes around a text with commas, and programs put a comma behind the quotes.
fn without_quotes(line: &str) -> Option<String> {
    let inner = line.strip_prefix('"')?.trim_end_matches(',').strip_suffix('"')?.replace("\"\"", "\0");
    (!inner.contains('"')).then(|| inner.replace('\0', "\""))
}

/// A short line of hyphens separates two prompts, and does not underline the first.
fn underlines(line: &str, title: &str) -> bool {
    let consists_of = |mark| line.len() > 2 && line.chars().all(|letter| letter == mark);
    consists_of('=') || consists_of('-') && line.len() > 3 && line.len() == title.chars().count()
}

/// The lines that have this prompt after a bullet, a check box, or both.
pub fn marked_lines(prompt: &str) -> Vec<String> {
    let mut lines: Vec<String> = BULLETS.iter().map(|bullet| format!("{bullet} {prompt}")).collect();
    for check_box in EMPTY_BOXES.iter().chain(&TICKED_BOXES) {
        lines.push(format!("{check_box} {prompt}"));
        lines.extend(BULLETS.iter().map(|bullet| format!("{bullet} {check_box} {prompt}")));
    }
    lines
}
