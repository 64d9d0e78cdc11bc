//! Reads a list that has one prompt on each line, with or without bullets, check boxes and section titles.

use sn17_teams::model::batch::api::LIST_ROWS_MAX;
use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::Appearance;
use crate::cell::{has_article, is_separator, is_spreadsheet_error, is_title};
use crate::delimited;
use crate::header::{Columns, is_name_heading, is_prompt_heading};
use crate::notes::NotedRows;
use crate::review::Review;
use crate::row::Cells;

const BULLETS: [&str; 11] = ["-", "*", "•", "+", "–", "—", "◦", "▪", "‣", "●", "·"];
const EMPTY_BOXES: [&str; 3] = ["[ ]", "[]", "☐"];
const TICKED_BOXES: [&str; 4] = ["[x]", "[X]", "☑", "☒"];

#[derive(Debug)]
struct Entry {
    line: usize,
    /// Without its bullet and check box.
    text: String,
    has_bullet: bool,
    is_ticked: bool,
    indent: usize,
    /// The place of the entry's cell, if the text is from a sheet.
    place: usize,
    is_underlined: bool,
}

pub(crate) fn read(text: &str, appearance: &Appearance) -> anyhow::Result<ParsedList> {
    let filled: Vec<(usize, &str)> =
        (1..).zip(text.lines()).filter(|(_, line)| !line.trim().is_empty()).take(LIST_ROWS_MAX + 1).collect();
    anyhow::ensure!(filled.len() <= LIST_ROWS_MAX, "it has more than {LIST_ROWS_MAX} rows: split it");
    // A word processor puts a tab after a bullet, which must not look like a column.
    let entries = delimited::entries(&text.replace('\t', " "), &["prompt"])?;
    let entries = entries.iter().map(|(line, entry)| Entry::new(*line, entry, &filled));
    let entries: Vec<Entry> = entries.filter(|entry| !is_separator(&entry.text)).collect();
    let bullets = entries.iter().filter(|entry| entry.has_bullet).count();
    let is_bulleted = 2 * bullets >= entries.len() && entries.last().is_some_and(|entry| entry.has_bullet);

    let mut list = ParsedList { keeps_images: true, ..ParsedList::default() };
    let mut review = Review::new(appearance, 0);
    let [mut titles, mut struck, mut ticked, mut errors] = <[NotedRows; 4]>::default();
    for (index, entry) in entries.iter().enumerate() {
        let next = entries.get(index + 1);
        let is_heading = index == 0 && next.is_some() && entry.names_a_column();
        let mut row = entry.cells();
        if is_heading || entry.is_title(next, is_bulleted) {
            titles.add(entry.line, &entry.text);
        } else if entry.text.starts_with("~~") && entry.text.ends_with("~~") {
            struck.add(entry.line, entry.text.trim_matches('~'));
        } else if review.is_withdrawn(&row) {
            review.leave_out(&row, &mut list);
        } else {
            if entry.is_ticked {
                ticked.add(entry.line, &entry.text);
            }
            review.add(&mut row, &mut list);
        }
    }
    for (line, content) in filled {
        if content.trim().starts_with('#')
            && is_spreadsheet_error(content.trim())
            && !content.trim().starts_with("# ")
        {
            errors.add(line, content.trim());
        }
    }
    list.notes.extend(review.notes());
    list.notes.extend(titles.note("left out as section titles"));
    list.notes.extend(struck.note("left out for being struck through"));
    list.notes.extend(errors.note("left out as comments or spreadsheet errors"));
    list.notes.extend(ticked.note("included although they are ticked"));
    Ok(list)
}

impl Entry {
    fn new(line: usize, entry: &str, filled: &[(usize, &str)]) -> Self {
        let content =
            |line| filled.binary_search_by_key(&line, |(line, _)| *line).map_or("", |at| filled[at].1);
        let item = without_bullet(entry);
        let ticked = TICKED_BOXES.iter().find_map(|mark| item.strip_prefix(mark));
        let unboxed = ticked.or_else(|| EMPTY_BOXES.iter().find_map(|mark| item.strip_prefix(mark)));
        let text = unboxed.unwrap_or(item).trim_start();
        Self {
            line,
            text: text.trim_end_matches([',', ';']).to_owned(),
            has_bullet: text.len() < entry.len(),
            is_ticked: ticked.is_some(),
            indent: content(line).chars().take_while(|letter| letter.is_whitespace()).count(),
            place: content(line).chars().take_while(|letter| *letter == '\t').count(),
            is_underlined: underlines(content(line + 1).trim(), entry),
        }
    }

    fn cells(&self) -> Cells {
        let columns = Columns { prompt: Some(self.place), ..Columns::default() };
        Cells { line: self.line, columns, prompt: self.text.clone(), ..Cells::default() }
    }

    fn names_a_column(&self) -> bool {
        !self.has_bullet && (is_name_heading(&self.text) || is_prompt_heading(&self.text))
    }

    fn is_title(&self, next: Option<&Self>, is_bulleted: bool) -> bool {
        let has_children =
            self.has_bullet && next.is_some_and(|next| next.has_bullet && next.indent > self.indent + 1);
        let stands_out = has_children || !self.has_bullet && (is_bulleted || self.is_underlined);
        // A bullet's text may be bold, or in brackets.
        let is_marked = is_title(&self.text) && (!self.has_bullet || self.text.ends_with(':'));
        is_marked || stands_out && !has_article(&self.text)
    }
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

/// `- a chair` and `12. a chair` as `a chair`.
pub(crate) fn without_bullet(line: &str) -> &str {
    let Some((mark, rest)) = line.split_once(char::is_whitespace) else { return line };
    let is_number = mark.strip_suffix(['.', ')']).is_some_and(|digits| digits.parse::<u16>().is_ok());
    if is_number || BULLETS.contains(&mark) { rest.trim_start() } else { line }
}
