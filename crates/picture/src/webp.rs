//! Detects damage in a WebP file that makes the decoder panic.

const FILE_HEADER_BYTES: usize = 12;
const CHUNK_HEADER_BYTES: usize = 8;
/// A frame's position, size, duration and flags, which precede its chunks.
const FRAME_FIELD_BYTES: usize = 16;

/// Whether the first frame of an animation declares another size than its pixel data. `image-webp` 0.2.4 omits this check for
/// a lossy frame with transparency, and then indexes out of bounds.
pub(crate) fn has_wrong_frame_size(file: &[u8]) -> bool {
    transparent_frame_sizes(file).is_some_and(|[declared, actual]| declared != actual)
}

/// Like the decoder, this accepts any name for the chunk that follows the alpha channel.
fn transparent_frame_sizes(file: &[u8]) -> Option<[[u32; 2]; 2]> {
    let mut chunk = file.get(FILE_HEADER_BYTES..)?;
    while !chunk.starts_with(b"ANMF") {
        chunk = skip_chunk(chunk)?;
    }
    let (fields, alpha) = chunk.get(CHUNK_HEADER_BYTES..)?.split_first_chunk::<FRAME_FIELD_BYTES>()?;
    if !alpha.starts_with(b"ALPH") {
        return None;
    }
    let vp8_header = skip_chunk(alpha)?.get(CHUNK_HEADER_BYTES..)?.first_chunk::<10>()?;
    let declared = [6, 9].map(|at| u32::from_le_bytes([fields[at], fields[at + 1], fields[at + 2], 0]) + 1);
    let actual = [6, 8].map(|at| u32::from_le_bytes([vp8_header[at], vp8_header[at + 1], 0, 0]) & 0x3fff);
    Some([declared, actual])
}

fn skip_chunk(chunk: &[u8]) -> Option<&[u8]> {
    let (length, content) = chunk.get(4..)?.split_first_chunk()?;
    content.get(usize::try_from(u32::from_le_bytes(*length)).ok()?.checked_next_multiple_of(2)?..)
}
