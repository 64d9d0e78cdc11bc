//! Unpacks the parts of a workbook that hold its cells, within limits.
//!
//! calamine has no limits of its own, so it gets a new, uncompressed archive with only these parts. The archive has no styles,
//! because calamine copies a font for each style, which lets a small file take any amount of memory.

use std::fmt::Display;
use std::io::{Cursor, Read as _, Write as _};

use calamine::{Reader as _, Xlsx};
use zip::write::SimpleFileOptions;
use zip::{CompressionMethod, ZipArchive, ZipWriter};

use crate::notes::shortened;

/// Maximum unpacked size of the sheets and their texts. A sheet with 10,000 rows of 20 cells takes about 7 MB.
pub(crate) const UNPACKED_BYTES_MAX: usize = 32 << 20;
/// Maximum number of sheets. calamine copies a path from the relationships for each sheet.
pub(crate) const SHEETS_MAX: usize = 250;
/// Maximum size of a part that lists relationships.
const RELATIONSHIPS_BYTES_MAX: usize = 128 << 10;

pub(super) type Workbook = Xlsx<Cursor<Vec<u8>>>;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Part {
    Relationships,
    Workbook,
    Cells,
}

impl Part {
    /// None for a part that is not needed.
    fn named(path: &str) -> Option<Self> {
        let path = path.to_lowercase().replace('\\', "/");
        let file = path.rsplit('/').next().unwrap_or_default();
        if file.ends_with(".rels") {
            (file == ".rels" || file.starts_with("workbook")).then_some(Self::Relationships)
        } else if !file.ends_with(".xml") || file.ends_with("styles.xml") || file.starts_with("theme") {
            None
        } else if file.starts_with("workbook") {
            Some(Self::Workbook)
        } else {
            (file == "sharedstrings.xml" || path.contains("sheet")).then_some(Self::Cells)
        }
    }
}

pub(super) fn open(bytes: &[u8]) -> anyhow::Result<Workbook> {
    Xlsx::new(Cursor::new(unpack(bytes)?)).map_err(damaged)
}

fn unpack(bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
    let mut archive = ZipArchive::new(Cursor::new(bytes)).map_err(damaged)?;
    let mut unpacked = ZipWriter::new(Cursor::new(Vec::new()));
    let mut bytes_left = UNPACKED_BYTES_MAX;
    let mut has_workbook = false;
    for index in 0..archive.len() {
        let path =
            archive.name_for_index(index).transpose().map_err(damaged)?.unwrap_or_default().into_owned();
        let Some(part) = Part::named(&path) else { continue };
        let bytes_max =
            if part == Part::Relationships { bytes_left.min(RELATIONSHIPS_BYTES_MAX) } else { bytes_left };
        let content = unpack_part(&mut archive, index, bytes_max)?;
        bytes_left -= content.len();
        if part == Part::Workbook {
            has_workbook = true;
            anyhow::ensure!(
                count_sheets(&content) <= SHEETS_MAX,
                "it has more than {SHEETS_MAX} sheets: copy the list to a new workbook"
            );
        }
        let options = SimpleFileOptions::default().compression_method(CompressionMethod::Stored);
        unpacked.start_file(path, options).map_err(damaged)?;
        unpacked.write_all(&content)?;
    }
    anyhow::ensure!(
        has_workbook,
        "it is a ZIP archive or an office document, but not a workbook: save it as .xlsx or .csv"
    );
    Ok(unpacked.finish()?.into_inner())
}

pub(super) fn unpack_part(
    archive: &mut ZipArchive<Cursor<&[u8]>>,
    index: usize,
    bytes_max: usize,
) -> anyhow::Result<Vec<u8>> {
    // The size in the archive's directory may be false, so the limit applies to the bytes that come out.
    let mut content = Vec::new();
    let entry = archive.by_index(index).map_err(damaged)?;
    check_size(entry.size(), bytes_max)?;
    entry.take(bytes_max as u64 + 1).read_to_end(&mut content).map_err(damaged)?;
    check_size(content.len() as u64, bytes_max)?;
    Ok(content)
}

fn check_size(bytes: u64, bytes_max: usize) -> anyhow::Result<()> {
    anyhow::ensure!(
        bytes <= bytes_max as u64,
        "it is too large when unpacked (the limit is {} MiB): copy the list to a new workbook, or save it as CSV",
        UNPACKED_BYTES_MAX >> 20
    );
    Ok(())
}

/// Counts the `sheet` elements, with or without a namespace prefix.
fn count_sheets(xml: &[u8]) -> usize {
    let is_sheet = |bytes: &&[u8]| {
        b"<:".contains(&bytes[0]) && &bytes[1..6] == b"sheet" && bytes[6].is_ascii_whitespace()
    };
    xml.windows(7).filter(is_sheet).count()
}

pub(super) fn damaged(error: impl Display) -> anyhow::Error {
    anyhow::anyhow!(
        "the workbook is damaged ({}): save it again, or save it as CSV",
        shortened(&error.to_string())
    )
}
