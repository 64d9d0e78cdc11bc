//! Decides what to do where a row shows something other than the values that it stores.
//!
//! What the row shows counts if its meaning is certain, and if reading it cannot rename an object or order it again. In
//! every other case the row keeps its stored values, or is not generated if those may pay for the wrong object. The list
//! then names the row.

use std::collections::BTreeSet;

use sn17_teams::model::batch::list_file::ParsedList;

use crate::appearance::{Appearance, Strike};
use crate::cell::{UNCALCULATED, is_certain_error, is_spreadsheet_error};
use crate::image;
use crate::notes::{NotedRows, shortened};
use crate::number_format::Shown;
use crate::row::Cells;

/// Stands for a date in a message, and in a setting's cell, where it is an unusable value.
const DATE: &str = "a date";

#[derive(Debug)]
pub(crate) struct Review<'a> {
    appearance: &'a Appearance,
    /// The lines with pictures that no problem or note accounts for yet.
    unread_pictures: BTreeSet<usize>,
    hidden: NotedRows,
    struck: NotedRows,
    struck_values: NotedRows,
    unformatted: NotedRows,
    links: NotedRows,
    bad_tags: NotedRows,
}

impl<'a> Review<'a> {
    /// `header_line` is 0 for a list without a header.
    pub(crate) fn new(appearance: &'a Appearance, header_line: usize) -> Self {
        let lines = appearance.pictures.range(header_line + 1..).map(|(line, _)| *line);
        Self {
            appearance,
            unread_pictures: lines.filter(|line| !appearance.hidden_lines.contains(line)).collect(),
            hidden: NotedRows::default(),
            struck: NotedRows::default(),
            struck_values: NotedRows::default(),
            unformatted: NotedRows::default(),
            links: NotedRows::default(),
            bad_tags: NotedRows::default(),
        }
    }

    /// Whether the row only continues the merged cells of the row above it.
    pub(crate) fn continues(&self, row: &Cells, above: &Cells) -> bool {
        self.appearance.merged_lines.contains(&row.line)
            && row.is_same_object(above)
            && !self.is_withdrawn(above)
    }

    /// Whether the author has hidden the row, or has struck through its name or what it asks for.
    pub(crate) fn is_withdrawn(&self, row: &Cells) -> bool {
        let is_struck = |place| self.appearance.look(row.line, place).strike == Strike::All;
        let is_name_struck = !row.name.is_empty() && is_struck(row.columns.name);
        self.appearance.hidden_lines.contains(&row.line) || is_name_struck || is_struck(content(row).0)
    }

    /// Notes a withdrawn row. Striking a row through deletes it from the list, but a filter does not.
    pub(crate) fn leave_out(&mut self, row: &Cells, list: &mut ParsedList) {
        self.unread_pictures.remove(&row.line);
        if self.appearance.hidden_lines.contains(&row.line) {
            self.hidden.add(row.line, &row.title());
            row.omit(list);
        } else {
            self.struck.add(row.line, &row.title());
        }
    }

    /// The text to read for a mesh setting. `is_unit` recognises the setting's units, in lower case.
    pub(crate) fn setting(
        &mut self,
        line: usize,
        place: Option<usize>,
        stored: &str,
        is_unit: fn(&str) -> bool,
    ) -> String {
        self.note_strike(line, place, stored);
        match self.appearance.look(line, place).shown(stored) {
            Some(Shown::Date) => return DATE.to_owned(),
            Some(Shown::Value(value)) if is_unit(&value.suffix.trim().to_lowercase()) => {
                return format!("{} {}", value.exact, value.suffix.trim());
            }
            Some(Shown::Value(value)) if value.text() == value.rounded && value.exact == stored => {}
            Some(_) => self.note_format(line, place, stored),
            None => {}
        }
        stored.to_owned()
    }

    /// Adds a row that is not withdrawn, as a request or as a problem. Returns whether the row is a request.
    pub(crate) fn add(&mut self, row: &mut Cells, list: &mut ParsedList) -> bool {
        let Cells { line, columns, .. } = *row;
        if let Some(obstacle) = self.obstacle(row) {
            self.unread_pictures.remove(&line);
            row.skip(list, &obstacle);
            return false;
        }
        if let Some(image) = row.image() {
            // The picture is a preview of the image that the row names.
            self.unread_pictures.remove(&line);
            if self.appearance.look(line, content(row).0).is_link && image::scheme(&image).is_none() {
                self.links.add(line, &image);
            }
        }
        if is_certain_error(&row.tags) && row.tags != UNCALCULATED {
            self.bad_tags.add(line, &std::mem::take(&mut row.tags));
        }
        for (place, stored) in [(columns.name, row.name.as_str()), content(row), (columns.tags, &row.tags)] {
            self.note_strike(line, place, stored);
            self.note_format(line, place, stored);
        }
        self.note_strike(line, columns.seed, &row.seed);
        self.note_strike(line, columns.generators, &row.generators);
        row.add_to(list)
    }

    pub(crate) fn notes(&self) -> impl Iterator<Item = String> {
        let mut pictures = NotedRows::default();
        for line in &self.unread_pictures {
            pictures.add(*line, "");
        }
        let notes = [
            self.hidden.note("left out for being hidden or filtered (show a row to include it)"),
            self.struck.note("left out for being struck through (remove the strikethrough to include a row)"),
            self.struck_values.note("read although they are struck through (delete what should not count)"),
            self.unformatted.note("read without their number format (to use what a cell shows, enter it as text)"),
            pictures.note("embedded images that are ignored (to use an image, put its path or URL into the `image` column)"),
            self.links.note("images that are read from the cell's text, not from its link"),
            self.bad_tags.note("tags that are ignored because they are spreadsheet errors (correct the cell)"),
        ];
        notes.into_iter().flatten()
    }

    /// Why the row's stored values may not describe the object that its author sees.
    fn obstacle(&self, row: &Cells) -> Option<String> {
        let (place, text) = content(row);
        let look = self.appearance.look(row.line, place);
        let has_picture = |place| self.appearance.has_picture(row.line, place);
        // A picture in a cell is stored as an error or as a formula.
        let is_picture = has_picture(place) && (is_spreadsheet_error(text) || text.starts_with('='));
        let is_label =
            !row.image.is_empty() && image::named_by(text).is_none() && !text.contains(['/', '\\']);
        let has_only_picture = has_picture(row.columns.image) && row.image().is_none();
        if is_picture || has_only_picture {
            let advice = "put its path or URL into the `image` column, or remove it to use the prompt";
            Some(format!("an embedded image cannot be read: {advice}"))
        } else if look.is_link && is_label {
            Some(format!(
                "the image `{}` is the label of a link: put the path or URL into the cell",
                shortened(text)
            ))
        } else if look.strike == Strike::Part {
            Some("a part of the prompt or image is struck through: delete that part, or remove the strikethrough".into())
        } else {
            None
        }
    }

    fn note_strike(&mut self, line: usize, place: Option<usize>, stored: &str) {
        if !stored.is_empty() && self.appearance.look(line, place).strike != Strike::None {
            self.struck_values.add(line, stored);
        }
    }

    fn note_format(&mut self, line: usize, place: Option<usize>, stored: &str) {
        match self.appearance.look(line, place).shown(stored) {
            Some(Shown::Date) => self.unformatted.add_reading(line, DATE, stored),
            Some(Shown::Unknown) => self.unformatted.add(line, stored),
            Some(Shown::Value(value)) if value.text() != stored => {
                self.unformatted.add_reading(line, &value.text(), stored);
            }
            Some(Shown::Value(_)) | None => {}
        }
    }
}

/// The place and text of the cell that says what to generate.
fn content(row: &Cells) -> (Option<usize>, &str) {
    if row.image.is_empty() { (row.columns.prompt, &row.prompt) } else { (row.columns.image, &row.image) }
}
