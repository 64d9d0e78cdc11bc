//! Finds the pictures that float over a sheet's cells.

use std::ops::RangeInclusive;

use super::xml::{self, Node, Step};

/// Drawings measure in English Metric Units.
const UNITS_PER_POINT: f64 = 12_700.0;

/// The cells under a shape. Rows and columns are counted from 0.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Anchor {
    from: Option<Corner>,
    to: Option<Corner>,
    has_picture: bool,
}

/// A cell, and a distance from the cell's top left corner.
#[derive(Clone, Copy, Debug, Default)]
struct Corner {
    row: u32,
    row_offset: u32,
    column: u32,
    column_offset: u32,
}

pub(super) fn for_each_picture(
    xml: &str,
    mut found: impl FnMut(Anchor) -> anyhow::Result<()>,
) -> anyhow::Result<()> {
    let mut anchor = Anchor::default();
    xml::walk(xml, |step| {
        if let (_, "twoCellAnchor" | "oneCellAnchor" | "absoluteAnchor", Node::Close) = step {
            let closed = std::mem::take(&mut anchor);
            if closed.has_picture && closed.from.is_some() {
                found(closed)?;
            }
        }
        anchor.visit(step);
        Ok(())
    })
}

impl Anchor {
    /// The row that the picture belongs to. A picture that was placed by hand often begins just above its row.
    pub(super) fn row(self, height_in_points: impl Fn(u32) -> f64) -> u32 {
        let from = self.from.unwrap_or_default();
        let begins_low = f64::from(from.row_offset) > height_in_points(from.row) * UNITS_PER_POINT / 2.0;
        let goes_on = self.to.is_some_and(|to| (to.row, to.row_offset) > (from.row.saturating_add(1), 0));
        from.row.saturating_add(u32::from(begins_low && goes_on))
    }

    pub(super) fn columns(self) -> RangeInclusive<u32> {
        let first = self.from.unwrap_or_default().column;
        let last = self.to.map_or(first, |to| to.column.saturating_sub(u32::from(to.column_offset == 0)));
        first..=last.max(first)
    }

    fn visit(&mut self, step: Step<'_>) {
        match step {
            (_, "pic", Node::Open(_)) => self.has_picture = true,
            ("from", name, Node::Text(text)) => self.from.get_or_insert_default().set(name, text),
            ("to", name, Node::Text(text)) => self.to.get_or_insert_default().set(name, text),
            _ => {}
        }
    }
}

impl Corner {
    fn set(&mut self, name: &str, text: &str) {
        let number = text.trim().parse().unwrap_or(0);
        match name {
            "row" => self.row = number,
            "rowOff" => self.row_offset = number,
            "col" => self.column = number,
            "colOff" => self.column_offset = number,
            _ => {}
        }
    }
}
