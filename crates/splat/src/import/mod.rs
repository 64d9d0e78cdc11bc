//! Reads the splat files that people have: every common dialect, with the splats left out that cannot be drawn.
//!
//! [`decode`](crate::decode) reads what the network exchanges and refuses all else, since a miner is paid for it. Whoever
//! opens a file of their own wants to see it. What is read here can be written in each of the network's formats.

mod compressed;
mod decimal_comma;
mod ksplat;
mod plain_sizes;
mod ply;
mod records;
mod repair;
mod rows;

use std::fmt;
use std::io::{BufRead, BufReader, Cursor, Read};

use flate2::bufread::GzDecoder;

use crate::error::SplatError;
use crate::format::{self, Format};
use crate::limits::Limits;
use crate::splats::{SH_C0, Splats};
use crate::spz::{Container, MAGIC, take_prefix};

pub use plain_sizes::{Remark, has_plain_sizes};
pub use repair::LeftOut;

/// Bytes from which a format is recognised. A gzip stream must show some of its content within them.
const START_BYTES: usize = 64 << 10;
/// Maximum number of characters quoted from a text that is no splat.
const QUOTED_CHARS: usize = 60;

/// A file that was read.
#[derive(Clone, Debug, PartialEq)]
pub struct Imported {
    /// Its splats, each of which can be drawn and written.
    pub splats: Splats,
    /// What kind of file it is.
    pub dialect: Dialect,
    /// The splats that it has besides.
    pub left_out: LeftOut,
    /// What the user should know about its numbers.
    pub remark: Option<Remark>,
}

impl Imported {
    /// Leaves out of splats what [`import`] does, for a format that is read elsewhere.
    ///
    /// # Errors
    /// If too many splats lie far away, if none is left, or if the arrays differ in length.
    pub fn new(splats: Splats, dialect: Dialect) -> Result<Self, ImportError> {
        let (splats, left_out) = repair::repair(splats)?;
        Ok(Self { splats, dialect, left_out, remark: None })
    }
}

/// A kind of splat file.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
#[non_exhaustive]
pub enum Dialect {
    /// PLY with numbers as text.
    TextPly,
    /// PLY with binary numbers, of 3D or 2D Gaussian splatting, under any of the usual names.
    BinaryPly,
    /// `SuperSplat`'s compressed PLY, which gsplat writes too.
    CompressedPly,
    /// SPZ in one of its containers.
    Spz(Container),
    /// `.splat`: 32 bytes for each splat.
    Splat,
    /// `.ksplat` of `GaussianSplats3D`.
    Ksplat,
    /// `.sog` of `SuperSplat`, whose pictures are not decoded here but by `sn17-import`.
    Sog,
    /// glTF with `KHR_gaussian_splatting`, which is not read here but by `sn17-import`.
    Gltf,
    /// A mesh in glTF, OBJ or PLY, of which `sn17-import` has made splats.
    Mesh,
}

impl fmt::Display for Dialect {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str(match self {
            Self::TextPly => "text PLY",
            Self::BinaryPly => "binary PLY",
            Self::CompressedPly => "compressed PLY",
            Self::Spz(Container::Network) => "SPZ as the network submits it",
            Self::Spz(Container::Gzip) => "SPZ by Niantic",
            Self::Spz(Container::Streams) => "SPZ version 4 by Niantic",
            Self::Splat => ".splat",
            Self::Ksplat => ".ksplat",
            Self::Sog => ".sog",
            Self::Gltf => "glTF",
            Self::Mesh => "a mesh, turned into splats",
        })
    }
}

/// Why a file cannot be read, and what can be done about it.
#[derive(Debug, thiserror::Error)]
#[non_exhaustive]
pub enum ImportError {
    /// There is nothing in the file.
    #[error("the file is empty: fetch or export it again")]
    Empty,
    /// The file is of another kind.
    #[error("this is {what}, not a splat: {advice}")]
    Foreign {
        /// What it is.
        what: &'static str,
        /// What to do.
        advice: &'static str,
    },
    /// The file holds a text, as when an error message was saved in place of a result.
    #[error("this is a text file, not a splat; it begins with `{start}`")]
    Text {
        /// How it begins.
        start: String,
    },
    /// No known kind of file begins like this.
    #[error("this is not a supported splat file: give a .ply, .spz, .splat or .ksplat file")]
    Unknown,
    /// Too many splats lie where no SPZ can hold them.
    #[error(
        "{far} of {splats} splats lie outside of -2048..2048, the range of SPZ: scale or move the object"
    )]
    Far {
        /// Number of these splats.
        far: usize,
        /// Number of all splats.
        splats: usize,
    },
    /// The file is damaged, or breaks the rules of its format.
    #[error(transparent)]
    Splat(#[from] SplatError),
}

/// Reads a splat file of any known kind, told apart by its content. It may be compressed by gzip.
///
/// The axes of `.splat` and `.ksplat` are those of scans (y down, z to the front). They are turned by 180° around the x axis,
/// so that y points up as in the network's files. All other coordinates stay as they are.
///
/// Left out and counted are splats with numbers that are not finite, without a rotation, or outside the range of SPZ. A
/// splat without thickness stays, as a flat one.
///
/// # Errors
/// See [`ImportError`].
pub fn import(mut source: impl BufRead, limits: &Limits) -> Result<Imported, ImportError> {
    let start = take_prefix(&mut source, START_BYTES)?;
    let mut inflated = Vec::new();
    // An error means that it is no gzip stream, or that its content begins later.
    let _ = GzDecoder::new(&start[..]).take(MAGIC.to_le_bytes().len() as u64).read_to_end(&mut inflated);
    let is_spz = inflated == MAGIC.to_le_bytes();
    if inflated.is_empty() || is_spz {
        return read(start, source, limits);
    }
    let mut source = BufReader::new(GzDecoder::new(Cursor::new(start).chain(source)));
    let start = take_prefix(&mut source, START_BYTES)?;
    read(start, source, limits)
}

/// Reads a file whose first bytes have been taken from its source.
fn read(mut start: Vec<u8>, source: impl BufRead, limits: &Limits) -> Result<Imported, ImportError> {
    // Text editors put a byte-order mark in front.
    if start.starts_with(b"\xef\xbb\xbfply") {
        start.drain(..3);
    }
    with_line_feeds(&mut start);
    let start = &start[..];
    let mut source = Cursor::new(start).chain(source);
    let (mut splats, dialect) = if let Ok(Format::Spz(container)) = Format::detect(start) {
        (format::read(source, limits)?, Dialect::Spz(container))
    } else if start.starts_with(b"ply") {
        ply::read(&mut source, limits)?
    } else if let Some(error) = foreign(start) {
        return Err(error);
    } else if ksplat::is_one(start) {
        (ksplat::read(&mut source, limits)?, Dialect::Ksplat)
    } else if records::is_one(start) {
        (records::read(&mut source, limits)?, Dialect::Splat)
    } else {
        return Err(ImportError::Unknown);
    };
    let remark = if matches!(dialect, Dialect::TextPly | Dialect::BinaryPly) {
        plain_sizes::mend(&mut splats)
    } else {
        has_plain_sizes(&splats).then_some(Remark::PerhapsPlainSizes)
    };
    // These are the formats of viewers for scans, in which y points down.
    if matches!(dialect, Dialect::Splat | Dialect::Ksplat) {
        splats.turn_upside_down();
    }
    Ok(Imported { remark, ..Imported::new(splats, dialect)? })
}

/// Puts line feeds into a PLY header whose lines end with carriage returns alone, as on old Macs.
fn with_line_feeds(start: &mut [u8]) {
    const END: &[u8] = b"end_header\r";
    if start.starts_with(b"ply\r")
        && start.get(4) != Some(&b'\n')
        && let Some(end) = start.windows(END.len()).position(|window| window == END)
    {
        start[..end + END.len()].iter_mut().filter(|byte| **byte == b'\r').for_each(|byte| *byte = b'\n');
    }
}

/// Says what a file is if it clearly holds no splats.
fn foreign(start: &[u8]) -> Option<ImportError> {
    const KNOWN: [(&[u8], &str, &str); 11] = [
        (b"PK\x03\x04", "a zip archive", "unpack it, and give the file in it"),
        (b"7z\xbc\xaf", "a 7-Zip archive", "unpack it, and give the file in it"),
        (b"Rar!", "a RAR archive", "unpack it, and give the file in it"),
        (b"\x89PNG", "an image", "give the splat that was made from it"),
        (b"\xff\xd8\xff", "an image", "give the splat that was made from it"),
        (b"RIFF", "an image or a video", "give the splat that was made from it"),
        (b"glTF", "a mesh in glTF", "export it as PLY of a Gaussian splat"),
        (b"\x93NUMPY", "a NumPy array", "export it as PLY of a Gaussian splat"),
        (b"\xff\xfep\0l\0y\0", "a UTF-16 text file", "save it as UTF-8, or export it as binary PLY"),
        (b"\xfe\xff\0p\0l\0y", "a UTF-16 text file", "save it as UTF-8, or export it as binary PLY"),
        (b"%PDF", "a PDF document", "give a .ply, .spz, .splat or .ksplat file"),
    ];
    if start.is_empty() {
        return Some(ImportError::Empty);
    }
    if let Some((_, what, advice)) = KNOWN.iter().find(|(first, ..)| start.starts_with(first)) {
        return Some(ImportError::Foreign { what, advice });
    }
    let text = String::from_utf8_lossy(&start[..start.len().min(4 * QUOTED_CHARS)]);
    let is_text = |character: char| {
        character != char::REPLACEMENT_CHARACTER && (!character.is_control() || character.is_whitespace())
    };
    text.chars().take(QUOTED_CHARS).all(is_text).then(|| {
        let start: String = text.trim().chars().take(QUOTED_CHARS).collect();
        ImportError::Text { start: start.escape_debug().to_string() }
    })
}

/// The logit of an opacity from 0 to 1.
fn logit(opacity: f32) -> f32 {
    libm::logf(opacity / (1.0 - opacity))
}

/// The harmonic of degree 0 for a colour from 0 to 1.
fn f_dc(color: f32) -> f32 {
    (color - 0.5) / SH_C0
}

/// The logarithm of a size; that of nothing is minus infinity.
fn log_scale(size: f32) -> f32 {
    libm::logf(size)
}
