//! The attributes of splats. Compressed and sparse attributes are not supported.

use anyhow::{Context as _, bail, ensure};
use sn17_glb::{Accessor, Reader};

/// Opens an accessor whose elements must have `width` numbers.
pub(super) fn open<'a>(
    reader: &'a Reader<'_>,
    accessor: usize,
    width: usize,
) -> anyhow::Result<Accessor<'a>> {
    let entry = reader.tables.accessor(accessor)?;
    let found = entry.layout()?.components;
    ensure!(found == width, "an attribute of its splats has {found} numbers instead of {width}");
    ensure!(!entry.is_sparse(), "it has sparse accessors, which are not read: export it as PLY");
    let view =
        entry.buffer_view.context("its splats are packed in a way that is not read: export it as PLY")?;
    check_uncompressed(reader, view)?;
    reader.dense(accessor)
}

pub(super) fn check_uncompressed(reader: &Reader<'_>, view: usize) -> anyhow::Result<()> {
    if let Some(name) = reader.tables.view(view)?.compression() {
        bail!("it is compressed by {name}, which is not read: export it without compression, or as PLY");
    }
    Ok(())
}

/// The numbers of one splat.
pub(super) fn numbers<const N: usize>(column: &Accessor<'_>, splat: usize) -> [f32; N] {
    let numbers = column.layout.scaled(column.element(splat));
    // The lowest number of a signed type stands for -1 as the one above it.
    if column.layout.normalized { numbers.map(|number| number.max(-1.0)) } else { numbers }
}
