//! Decodes an SPZ file to floats, or converts it to PLY.

use std::borrow::Cow;
use std::ops::Range;

use crate::axes::Reversed;
use crate::error::{Field, SplatError};
use crate::splats::{Splats, allocate};
use crate::spz::dequantize::Dequantizer;
use crate::spz::file::SpzFile;
use crate::spz::header::Header;

/// Number of splats that are dequantised at a time.
pub(crate) const ROWS: usize = 1024;

/// Decodes all arrays. Each float array is allocated only after its first chunk has arrived, so a header without data
/// causes no large allocation.
pub(crate) fn read(mut file: SpzFile<'_>) -> Result<Splats, SplatError> {
    let header = file.header;
    let dequantizer = Dequantizer::new(&header);
    let mut splats = empty(&header);
    for field in header.fields() {
        let mut first = true;
        file.array(*field, &mut |bytes| {
            if std::mem::take(&mut first) {
                reserve(&mut splats, *field, &header)?;
            }
            dequantizer.append(*field, bytes, &mut splats)
        })?;
    }
    file.finish()?.apply(&mut splats);
    Ok(splats)
}

/// The inflated but still quantised arrays, a third of the size of the floats. Writing PLY needs all of them at once,
/// because each row takes a part of every array.
pub(crate) struct PackedSplats {
    header: Header,
    reversed: Reversed,
    arrays: Vec<Vec<u8>>,
    dequantizer: Box<Dequantizer>,
}

impl PackedSplats {
    pub(crate) fn read(mut file: SpzFile<'_>) -> Result<Self, SplatError> {
        let header = file.header;
        let mut arrays = Vec::with_capacity(header.fields().len());
        for field in header.fields() {
            let mut array = Vec::new();
            file.array(*field, &mut |bytes| {
                if array.is_empty() {
                    array = allocate(header.count as usize * header.field_bytes(*field))?;
                }
                array.extend_from_slice(bytes);
                Ok(())
            })?;
            arrays.push(array);
        }
        let reversed = file.finish()?;
        Ok(Self { header, reversed, arrays, dequantizer: Box::new(Dequantizer::new(&header)) })
    }

    pub(crate) const fn len(&self) -> usize {
        self.header.count as usize
    }

    /// Bytes of the arrays.
    pub(crate) fn bytes(&self) -> u64 {
        self.header.arrays_bytes()
    }

    pub(crate) const fn sh_degree(&self) -> u8 {
        self.header.sh_degree
    }

    /// The indexes of all splats, in runs that are decoded at a time.
    pub(crate) fn runs(&self) -> impl Iterator<Item = Range<usize>> {
        (0..self.len()).step_by(ROWS).map(|start| start..self.len().min(start + ROWS))
    }

    /// Decodes these arrays of some splats, and leaves the others empty.
    pub(crate) fn decode(&self, rows: Range<usize>, fields: &[Field]) -> Result<Splats, SplatError> {
        self.decode_by(fields, |array, bytes| array[rows.start * bytes..rows.end * bytes].into())
            .map_err(|error| with_offset(error, rows.start))
    }

    /// The same for splats from anywhere in the file.
    pub(crate) fn gather(&self, rows: &[u32], fields: &[Field]) -> Result<Splats, SplatError> {
        self.decode_by(fields, |array, bytes| {
            let mut records = Vec::with_capacity(rows.len() * bytes);
            for row in rows {
                records.extend_from_slice(&array[*row as usize * bytes..][..bytes]);
            }
            records.into()
        })
    }

    /// Decodes what `pick` takes of each array, which it is given with the bytes of one record.
    fn decode_by(
        &self,
        fields: &[Field],
        pick: impl Fn(&[u8], usize) -> Cow<'_, [u8]>,
    ) -> Result<Splats, SplatError> {
        let mut splats = empty(&self.header);
        for (field, array) in self.header.fields().iter().zip(&self.arrays) {
            if fields.contains(field) {
                self.dequantizer.append(
                    *field,
                    &pick(array, self.header.field_bytes(*field)),
                    &mut splats,
                )?;
            }
        }
        self.reversed.apply(&mut splats);
        Ok(splats)
    }
}

/// Converts the splat's index in an error from one within a slice to one within the file.
fn with_offset(error: SplatError, start: usize) -> SplatError {
    if let SplatError::NonFinite { splat, field } = error {
        return SplatError::NonFinite { splat: splat + start, field };
    }
    error
}

fn empty(header: &Header) -> Splats {
    Splats { sh_degree: header.sh_degree, antialiased: header.antialiased(), ..Splats::default() }
}

fn reserve(splats: &mut Splats, field: Field, header: &Header) -> Result<(), SplatError> {
    let count = header.count as usize;
    match field {
        Field::Position => splats.positions = allocate(count)?,
        Field::Opacity => splats.opacities = allocate(count)?,
        Field::Color => splats.colors = allocate(count)?,
        Field::Scale => splats.scales = allocate(count)?,
        Field::Rotation => splats.rotations = allocate(count)?,
        Field::Sh => splats.sh = allocate(count * header.field_bytes(Field::Sh))?,
    }
    Ok(())
}
