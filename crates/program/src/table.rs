//! Borderless text tables. Scripts parse these tables, so the layout does not depend on the terminal.

use comfy_table::{CellAlignment, ColumnConstraint, Table, Width, presets};

use crate::terminal::printable;

/// Longer cells are truncated, except in the last column. comfy-table adds widths as `u16`, which would overflow.
const CELL_BYTES_MAX: usize = 1 << 15;

#[derive(Clone, Copy, Debug)]
pub struct Column<'a> {
    heading: &'a str,
    /// `None` if the column is as wide as its widest cell.
    width: Option<u16>,
    alignment: CellAlignment,
    gap: u16,
    is_hidden: bool,
}

impl<'a> Column<'a> {
    /// A left-aligned column that is as wide as its widest cell.
    pub const fn auto(heading: &'a str) -> Self {
        Self { heading, width: None, alignment: CellAlignment::Left, gap: 2, is_hidden: false }
    }

    pub const fn left(heading: &'a str, width: u16) -> Self {
        Self { width: Some(width), ..Self::auto(heading) }
    }

    pub const fn right(heading: &'a str, width: u16) -> Self {
        Self { alignment: CellAlignment::Right, ..Self::left(heading, width) }
    }

    /// Sets the number of spaces after the column. The default is 2.
    pub const fn gap(self, gap: u16) -> Self {
        Self { gap, ..self }
    }

    pub const fn hidden_if(self, is_hidden: bool) -> Self {
        Self { is_hidden, ..self }
    }
}

/// Formats a heading line and one line per row, with control characters escaped. The last column is never padded.
///
/// If all other columns have fixed widths, an oversized cell shifts only its own row. Scripts can then still read the
/// other rows by position.
pub fn table_lines<const N: usize>(
    columns: [Column<'_>; N],
    rows: impl IntoIterator<Item = [String; N]>,
) -> Vec<String> {
    let headings = columns.map(|column| column.heading.to_owned());
    let rows: Vec<_> = [headings].into_iter().chain(rows).collect();
    let Some(last) = columns.iter().rposition(|column| !column.is_hidden) else {
        return vec![String::new(); rows.len()];
    };
    let padded = &columns[..last];
    let is_fixed = padded.iter().all(|column| column.width.is_some());
    let aligned_together = if is_fixed { 1 } else { rows.len() };
    let mut starts = rows.chunks(aligned_together).flat_map(|rows| align(padded, rows));
    rows.iter().map(|row| starts.next().unwrap_or_default() + printable(&row[last]).as_ref()).collect()
}

/// Aligns the first `columns.len()` cells of each row.
fn align<const N: usize>(columns: &[Column<'_>], rows: &[[String; N]]) -> Vec<String> {
    let mut table = Table::new();
    table.load_style(presets::NOTHING);
    for cells in rows {
        let visible = cells.iter().zip(columns).filter(|(_, column)| !column.is_hidden);
        table.add_row(visible.map(|(cell, _)| cell_text(cell)));
    }
    let visible = columns.iter().filter(|column| !column.is_hidden);
    for (layout, column) in table.column_iter_mut().zip(visible) {
        layout.set_padding((0, column.gap)).set_cell_alignment(column.alignment);
        if let Some(width) = column.width {
            layout.set_constraint(ColumnConstraint::LowerBoundary(Width::Fixed(width + column.gap)));
        }
    }
    table.lines().collect()
}

fn cell_text(cell: &str) -> String {
    let escaped = printable(cell);
    escaped[..escaped.floor_char_boundary(CELL_BYTES_MAX)].to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn fixed_columns_match_the_released_format_even_if_a_cell_overflows() {
        let columns = [Column::left("A", 4).gap(1), Column::right("B", 4), Column::auto("C")];
        let cells = ["", " ", "a", " a ", "1 ± 2", "four", "100 % of 1000"];
        let rows = cells.map(|cell| [cell; 3].map(str::to_owned));
        let lines = table_lines(columns, rows);
        assert_eq!(lines[0], "A       B  C");
        assert_eq!(lines[1..], cells.map(|cell| format!("{cell:<4} {cell:>4}  {cell}")));
    }

    #[test]
    fn cells_are_escaped_and_aligned_by_display_width() {
        let rows = ["椅子", "e\u{301}", "👩‍🔬", "a\nb"].map(|cell| [cell, "\u{1b}"].map(str::to_owned));
        let lines = table_lines(["A", "B"].map(Column::auto), rows);
        let expected = ["椅子  ", "e\u{301}     ", "👩‍🔬    ", "a\\nb  "];
        assert_eq!(lines[1..], expected.map(|start| format!("{start}\\u{{1b}}")));
    }

    #[test]
    fn any_column_can_be_hidden() {
        for (first, second, expected) in
            [(true, false, ["B", "b"]), (false, true, ["A", "a"]), (true, true, ["", ""])]
        {
            let columns = [Column::auto("A").hidden_if(first), Column::auto("B").hidden_if(second)];
            assert_eq!(table_lines(columns, [["a", "b"].map(str::to_owned)]), expected);
        }
    }

    #[test]
    fn a_huge_cell_is_truncated() {
        for first in [Column::auto("A"), Column::left("A", 4)] {
            let rows = [["x".repeat(70_000), "1".to_owned()], ["y".to_owned(), "2".to_owned()]];
            let lines = table_lines([first, Column::auto("B")], rows);
            assert_eq!(lines[1], "x".repeat(CELL_BYTES_MAX) + "  1");
            assert_eq!(lines[2].replace(' ', ""), "y2");
        }
    }
}
