//! Rule 2: a three-way merge of a row, the row's last submission and the asset.

use crate::list::{Field, List, Row, is_image, value};
use crate::state::Asset;

/// A cell that differs from the asset.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Change {
    pub field: Field,
    pub from: String,
    pub to: String,
    /// The asset keeps its newer value, `from`.
    pub is_conflict: bool,
}

/// The cells that count. Without an image column, a prompt does not replace the asset's image.
pub(crate) fn cells(list: &List, row: &Row, asset: Option<&Asset>) -> Row {
    let mut cells = row.clone();
    let has_image = asset.is_some_and(|asset| is_image(value(&asset.values, Field::Content)));
    if list.keeps_images && has_image && !is_image(value(row, Field::Content)) {
        cells.remove(&Field::Content);
    }
    cells
}

/// `last_row` is the row as the same list last submitted it from the same folder.
pub(crate) fn changes(asset: &Asset, row: &Row, last_row: Option<&Row>, overrides: bool) -> Vec<Change> {
    let mut changes = Vec::new();
    for (&field, cell) in row {
        let current = value(&asset.values, field);
        let last = last_row.and_then(|last| last.get(&field));
        // Only the list that submitted the current value can revert that value.
        let is_outdated = asset.had(field, cell) && last.is_none_or(|last| last != current);
        if cell != current {
            let is_conflict = is_outdated && !overrides;
            changes.push(Change { field, from: current.to_owned(), to: cell.clone(), is_conflict });
        }
    }
    // The row's author has not seen the request that a partial merge would pay for.
    if changes.iter().any(|change| change.is_conflict && change.field.is_part_of_request()) {
        for change in &mut changes {
            change.is_conflict |= change.field.is_part_of_request();
        }
    }
    changes
}

pub(crate) fn apply(asset: &mut Asset, changes: &[Change]) {
    for change in changes.iter().filter(|change| !change.is_conflict) {
        asset.set(change.field, &change.to);
    }
}
