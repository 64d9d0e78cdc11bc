//! Converts a value from each format to the next.

use sn17_app::ports::PortResult;

use super::{format_7, scores};
use crate::codec::{FORMAT, TASK, Table, corrupt};
use crate::folder::NAME_FILE;

/// Converts one row's value from one format to the next. Takes the row's key, and the value without its format byte.
pub(crate) type Step = fn(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>>;

/// The upgrade steps, one per format, beginning with the step from [`FIRST`]. Every change to the meaning of a
/// stored value needs a new step at the end, and so does every change to its shape other than an item's new optional field.
pub(crate) const STEPS: &[Step] =
    &[with_loans, with_webhook, scores::with_models, with_extras, unchanged, format_7::with_named_fields];
const _: () = assert!(after(FIRST, STEPS) == FORMAT, "a new step makes a new format");

/// The first released format. That release did not yet write a format file.
pub(crate) const FIRST: u8 = 2;

/// Format 3: a task ends with a list of loans. Postcard writes an empty list as a zero.
fn with_loans(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    let is_task = matches!(row, [table, TASK, ..] if *table == Table::Items as u8);
    Ok([value, if is_task { &[0][..] } else { &[] }].concat())
}

/// Format 4: a task ends with its webhook. Postcard writes none as a zero, too.
fn with_webhook(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    with_loans(row, value)
}

/// Format 6: a task ends with its extras, of which it has none.
fn with_extras(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    with_loans(row, value)
}

/// Format 7 has the shapes of format 6. It locks out earlier releases, which misread fields: 0.5.0 lets a queued task
/// of a library expire.
fn unchanged(_row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    Ok(value.to_vec())
}

/// The format that `steps` lead to from `format`.
#[expect(
    clippy::cast_possible_truncation,
    reason = "there are few steps, as a format is one byte of a value"
)]
pub(crate) const fn after(format: u8, steps: &[Step]) -> u8 {
    format + steps.len() as u8
}

/// The steps that lead from `format` to today's.
pub(crate) fn steps_from(format: u8) -> PortResult<&'static [Step]> {
    let steps = format.checked_sub(FIRST).and_then(|done| STEPS.get(usize::from(done)..));
    steps.ok_or_else(|| corrupt(format!("no release has had format {format}")))
}

/// A value of any format that this program reads, in today's.
pub(crate) fn brought_forward(row: &[u8], value: &[u8], format: u8) -> PortResult<Vec<u8>> {
    step(row, value, format, steps_from(format)?)
}

pub(super) fn step(row: &[u8], value: &[u8], format: u8, steps: &[Step]) -> PortResult<Vec<u8>> {
    let Some((found, value)) = value.split_first() else { return Ok(Vec::new()) };
    if *found != format {
        return Err(corrupt(format!(
            "a value has format {found} in a store whose file `{NAME_FILE}` says {format}, or is missing: see \
             docs/runbooks/damaged-store.md"
        )));
    }
    let value = steps.iter().try_fold(value.to_vec(), |value, step| step(row, &value))?;
    Ok([&[after(format, steps)], value.as_slice()].concat())
}
