//! The chunks of a PNG file.

pub(crate) const SIGNATURE_BYTES: usize = 8;
/// Length, name and checksum.
const CHUNK_EXTRA_BYTES: usize = 12;
/// Where the header says how colours are stored, and its value for a palette.
const COLOUR_TYPE_AT: usize = 25;
const INDEXED: u8 = 3;

/// The name and all bytes of each chunk, up to the first that is cut off.
pub(crate) fn chunks(file: &[u8]) -> impl Iterator<Item = (&[u8], &[u8])> {
    let mut rest = file.get(SIGNATURE_BYTES..).unwrap_or_default();
    std::iter::from_fn(move || {
        let length = usize::try_from(u32::from_be_bytes(*rest.first_chunk()?)).ok()?;
        let chunk = rest.split_off(..length.checked_add(CHUNK_EXTRA_BYTES)?)?;
        Some((&chunk[4..8], chunk))
    })
}

/// Whether the pixels have their colours in a palette that ends within a colour. png 0.18.1 panics on that (its issue 694).
pub(crate) fn has_cut_palette(file: &[u8]) -> bool {
    let palette = || chunks(file).find(|(name, _)| name == b"PLTE");
    file.get(COLOUR_TYPE_AT) == Some(&INDEXED)
        && palette().is_some_and(|(_, chunk)| !(chunk.len() - CHUNK_EXTRA_BYTES).is_multiple_of(3))
}
