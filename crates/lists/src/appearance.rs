//! What a sheet shows besides the values of its cells. A text file has the default appearance.
//!
//! A *line* is the number of a row. A *place* is the position of a column among the filled columns.

use std::collections::{BTreeMap, BTreeSet};
use std::rc::Rc;

use crate::number_format::{NumberFormat, Shown};

#[derive(Debug, Default)]
pub(crate) struct Appearance {
    /// The lines that repeat a merged cell from the line above.
    pub(crate) merged_lines: BTreeSet<usize>,
    /// A filter hides rows in the same way as a person does.
    pub(crate) hidden_lines: BTreeSet<usize>,
    pub(crate) hidden_places: BTreeSet<usize>,
    /// By line and place. Only filled cells that do not look plain have an entry.
    pub(crate) looks: BTreeMap<(usize, usize), Look>,
    /// The lines that have pictures, each with the places that its pictures are in or over.
    pub(crate) pictures: BTreeMap<usize, Vec<usize>>,
}

/// The appearance of one cell.
#[derive(Clone, Debug, Default, PartialEq)]
pub(crate) struct Look {
    pub(crate) strike: Strike,
    pub(crate) is_link: bool,
    pub(crate) is_number: bool,
    pub(crate) format: Option<Rc<NumberFormat>>,
}

/// How much of a cell's text is struck through.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Strike {
    #[default]
    None,
    Part,
    All,
}

impl Appearance {
    /// `place` is None for a column that the table does not have.
    pub(crate) fn look(&self, line: usize, place: Option<usize>) -> Look {
        place.and_then(|place| self.looks.get(&(line, place))).cloned().unwrap_or_default()
    }

    pub(crate) fn has_picture(&self, line: usize, place: Option<usize>) -> bool {
        self.pictures.get(&line).zip(place).is_some_and(|(places, place)| places.contains(&place))
    }
}

impl Look {
    pub(crate) fn is_plain(&self) -> bool {
        self.strike == Strike::None && !self.is_link && self.format.is_none()
    }

    /// None if the cell has no format that applies to its value.
    pub(crate) fn shown(&self, stored: &str) -> Option<Shown> {
        let format = self.format.as_ref().filter(|_| !stored.is_empty())?;
        if self.is_number { format.show_number(stored.parse().ok()?) } else { format.show_text(stored) }
    }
}
