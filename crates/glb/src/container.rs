//! The GLB container: a header, a JSON chunk and an optional binary chunk.

use anyhow::{Context as _, ensure};

pub const MAGIC: &[u8] = b"glTF";
/// Chunks must start at a multiple of four bytes, and so must the accessors within a view.
pub(crate) const ALIGNMENT: usize = 4;
const VERSION: u32 = 2;
const HEADER_BYTES: usize = 12;
const CHUNK_HEADER_BYTES: usize = 8;
const JSON: &[u8] = b"JSON";
const BINARY: &[u8] = b"BIN\0";
const DAMAGED: &str = "it is damaged; export it again";

/// The first two chunks of a GLB file.
#[derive(Clone, Copy, Debug)]
pub struct Container<'a> {
    pub json: &'a [u8],
    pub binary: Option<&'a [u8]>,
}

struct Chunk<'a> {
    kind: &'a [u8],
    content: &'a [u8],
    /// The bytes after the chunk.
    rest: &'a [u8],
}

/// The file length in the header. `None` if the file does not start with a GLB header.
pub(crate) fn declared_length(file: &[u8]) -> Option<usize> {
    let length = file.strip_prefix(MAGIC)?.get(size_of_val(&VERSION)..)?.first_chunk()?;
    Some(u32::from_le_bytes(*length) as usize)
}

impl<'a> Container<'a> {
    /// Checks the header and the first two chunks, and ignores whatever follows these chunks.
    ///
    /// # Errors
    /// If the file is truncated, or has another version or other chunk types.
    pub fn parse(file: &'a [u8]) -> anyhow::Result<Self> {
        let length = declared_length(file).context(DAMAGED)?;
        ensure!((HEADER_BYTES..=file.len()).contains(&length), DAMAGED);
        ensure!(file[MAGIC.len()..].starts_with(&VERSION.to_le_bytes()), DAMAGED);
        let container = Self::parse_leniently(file)?;
        ensure!(container.binary.is_some() || container.file_bytes() == file.len(), DAMAGED);
        Ok(container)
    }

    /// Ignores the header. A second chunk that is truncated or has another type counts as absent.
    pub(crate) fn parse_leniently(file: &'a [u8]) -> anyhow::Result<Self> {
        let json = Chunk::first_of(file).filter(|chunk| chunk.kind == JSON).context(DAMAGED)?;
        let binary = Chunk::at(json.rest).filter(|chunk| chunk.kind == BINARY);
        Ok(Self { json: json.content, binary: binary.map(|chunk| chunk.content) })
    }

    /// Ignores the header and the chunks' types.
    ///
    /// # Errors
    /// If one of the first two chunks is truncated.
    pub fn parse_by_position(file: &'a [u8]) -> anyhow::Result<Self> {
        let truncated = "it ends too early: download or export it again";
        let json = Chunk::first_of(file).context(truncated)?;
        let binary = (!json.rest.is_empty()).then(|| Chunk::at(json.rest).context(truncated)).transpose()?;
        Ok(Self { json: json.content, binary: binary.map(|chunk| chunk.content) })
    }

    /// The length of a file that has only these chunks, and no further padding.
    pub fn file_bytes(self) -> usize {
        let binary_bytes = self.binary.map_or(0, |binary| CHUNK_HEADER_BYTES + binary.len());
        HEADER_BYTES + CHUNK_HEADER_BYTES + self.json.len() + binary_bytes
    }

    /// # Errors
    /// If the file would exceed 4 GiB.
    pub fn to_glb(self) -> anyhow::Result<Vec<u8>> {
        write(self.json, self.binary.as_slice())
    }
}

impl<'a> Chunk<'a> {
    fn first_of(file: &'a [u8]) -> Option<Self> {
        Self::at(file.get(HEADER_BYTES..)?)
    }

    fn at(bytes: &'a [u8]) -> Option<Self> {
        let (length, bytes) = bytes.split_first_chunk()?;
        let (kind, bytes) = bytes.split_at_checked(JSON.len())?;
        let (content, rest) = bytes.split_at_checked(u32::from_le_bytes(*length) as usize)?;
        Some(Self { kind, content, rest })
    }
}

/// Writes a file whose binary chunk consists of `parts`, each aligned. Without parts, the file has no binary chunk.
pub(crate) fn write(json: &[u8], parts: &[&[u8]]) -> anyhow::Result<Vec<u8>> {
    let json_bytes = json.len().next_multiple_of(ALIGNMENT);
    let binary_bytes: usize = parts.iter().map(|part| part.len().next_multiple_of(ALIGNMENT)).sum();
    let binary_chunk_bytes = if parts.is_empty() { 0 } else { CHUNK_HEADER_BYTES + binary_bytes };
    let file_bytes = u32::try_from(HEADER_BYTES + CHUNK_HEADER_BYTES + json_bytes + binary_chunk_bytes)?;
    let mut file = Vec::with_capacity(file_bytes as usize);
    file.extend(MAGIC);
    file.extend(VERSION.to_le_bytes());
    file.extend(file_bytes.to_le_bytes());
    file.extend(u32::try_from(json_bytes)?.to_le_bytes());
    file.extend(JSON);
    file.extend(json);
    file.resize(file.len().next_multiple_of(ALIGNMENT), b' ');
    if !parts.is_empty() {
        file.extend(u32::try_from(binary_bytes)?.to_le_bytes());
        file.extend(BINARY);
    }
    for part in parts {
        file.extend_from_slice(part);
        file.resize(file.len().next_multiple_of(ALIGNMENT), 0);
    }
    Ok(file)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn each_parser_accepts_its_own_deviations() {
        let file = Container { json: b"{}", binary: Some(b"abc") }.to_glb().unwrap();
        let with = |at: usize, byte: u8| [&file[..at], &[byte], &file[at + 1..]].concat();
        let (whole, absent, rejected) = (Some(Some(&b"abc\0"[..])), Some(None), None);
        for (case, file, expected) in [
            ("valid", file.clone(), [whole; 3]),
            ("trailing bytes", [&file[..], b"x"].concat(), [whole; 3]),
            ("one chunk", write(b"{}", &[]).unwrap(), [absent; 3]),
            ("version 1", with(4, 1), [rejected, whole, whole]),
            ("length within the header", with(8, 11), [rejected, whole, whole]),
            ("length beyond the file", with(8, 37), [rejected, whole, whole]),
            ("first type", with(16, b'X'), [rejected, rejected, whole]),
            ("second type", with(28, b'X'), [rejected, absent, whole]),
            ("truncated binary", with(24, 5), [rejected, absent, rejected]),
            ("truncated JSON", file[..23].to_vec(), [rejected; 3]),
        ] {
            let parsed = [
                Container::parse(&file),
                Container::parse_leniently(&file),
                Container::parse_by_position(&file),
            ];
            assert_eq!(parsed.map(|parsed| parsed.ok().map(|parsed| parsed.binary)), expected, "{case}");
        }
    }
}
