//! Reads the rows of a PLY file's element, in every encoding.

use std::io::{BufRead, Read as _};

use super::decimal_comma;
use crate::error::{Part, PlyError, SplatError};
use crate::ply::{Element, Scalar, check_preamble, total_bytes};
use crate::spz::half_to_f32;

/// Maximum length of a line of numbers in bytes, its end included.
const LINE_BYTES_MAX: u64 = 64 << 10;

/// Checks that other elements which have to be read are not much longer than the vertices.
pub(super) fn check_others(others: &[Element], vertices: &Element) -> Result<(), SplatError> {
    Ok(check_preamble(total_bytes(others)?, total_bytes(std::slice::from_ref(vertices))?)?)
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Encoding {
    Text,
    LittleEndian,
    BigEndian,
}

impl Encoding {
    pub(crate) fn of(format: &str) -> Option<Self> {
        match format.split_ascii_whitespace().next()? {
            "ascii" => Some(Self::Text),
            "binary_little_endian" => Some(Self::LittleEndian),
            "binary_big_endian" => Some(Self::BigEndian),
            _ => None,
        }
    }
}

/// The rows of one element, read one after the other.
pub(super) struct Rows<'a> {
    reader: &'a mut dyn BufRead,
    encoding: Encoding,
    scalars: Vec<Scalar>,
    left: u64,
    /// The last row of binary numbers, or the last line of text.
    bytes: Vec<u8>,
    /// How much of the line has been read.
    read: usize,
    numbers: Vec<f64>,
}

/// The numbers of a row. A 64-bit float holds each of PLY's types exactly.
pub(super) struct Row<'a>(&'a [f64]);

impl Row<'_> {
    #[expect(clippy::cast_possible_truncation, reason = "splats are f32; what is beyond becomes infinite")]
    pub(super) fn f32(&self, place: usize) -> f32 {
        self.0[place] as f32
    }

    #[expect(clippy::cast_possible_truncation, clippy::cast_sign_loss, reason = "the cast saturates")]
    pub(super) fn u32(&self, place: usize) -> u32 {
        self.0[place] as u32
    }
}

impl<'a> Rows<'a> {
    pub(super) fn new(
        reader: &'a mut dyn BufRead,
        encoding: Encoding,
        element: &Element,
    ) -> Result<Self, SplatError> {
        if let Some(list) = &element.list {
            return Err(PlyError::List(list.clone()).into());
        }
        let scalars: Vec<Scalar> = element.properties.iter().map(|(_, scalar)| *scalar).collect();
        let numbers = Vec::with_capacity(scalars.len());
        Ok(Self { reader, encoding, scalars, left: element.count, bytes: Vec::new(), read: 0, numbers })
    }

    /// The next row, unless there is none left.
    pub(super) fn next(&mut self) -> Result<Option<Row<'_>>, SplatError> {
        if self.left == 0 {
            return Ok(None);
        }
        self.left -= 1;
        self.numbers.clear();
        if self.encoding == Encoding::Text {
            self.parse()?;
        } else {
            self.unpack()?;
        }
        Ok(Some(Row(&self.numbers)))
    }

    pub(super) fn skip(mut self) -> Result<(), SplatError> {
        // Without properties there is nothing to read, however many rows are announced.
        while !self.scalars.is_empty() && self.next()?.is_some() {}
        Ok(())
    }

    /// Reads a row of text. Each row has a line of its own by custom, but not by rule.
    fn parse(&mut self) -> Result<(), SplatError> {
        let is_between = |byte: &u8| byte.is_ascii_whitespace() || matches!(byte, b',' | b';');
        while self.numbers.len() < self.scalars.len() {
            let rest = &self.bytes[self.read..];
            let Some(begin) = rest.iter().position(|byte| !is_between(byte)) else {
                self.read_line()?;
                continue;
            };
            let word = &rest[begin..];
            let word = &word[..word.iter().position(is_between).unwrap_or(word.len())];
            let number = parse_number(word).ok_or_else(|| {
                let start = String::from_utf8_lossy(&word[..word.len().min(40)]).escape_debug().to_string();
                PlyError::Line(start)
            })?;
            let scalar = self.scalars[self.numbers.len()];
            self.numbers.push(if scalar == Scalar::F16 {
                half_in_text(word).unwrap_or(number)
            } else {
                number
            });
            self.read += begin + word.len();
        }
        Ok(())
    }

    fn read_line(&mut self) -> Result<(), SplatError> {
        self.bytes.clear();
        self.read = 0;
        let mut line = (&mut self.reader).take(LINE_BYTES_MAX + 1);
        let mut is_whole = false;
        while !is_whole {
            let read = line.fill_buf().map_err(SplatError::Io)?;
            // Old Macs end lines with a carriage return alone. A line feed behind one ends an empty line.
            let end = read.iter().position(|byte| matches!(byte, b'\n' | b'\r'));
            is_whole = end.is_some() || read.is_empty();
            let length = end.map_or(read.len(), |end| end + 1);
            self.bytes.extend_from_slice(&read[..length]);
            line.consume(length);
        }
        match self.bytes.len() as u64 {
            0 => Err(SplatError::Truncated { part: Part::Vertices }),
            // What was read may end within a number.
            bytes if bytes > LINE_BYTES_MAX => Err(PlyError::LongLine { limit: LINE_BYTES_MAX }.into()),
            _ => {
                decimal_comma::replace(&mut self.bytes, self.scalars.len());
                Ok(())
            }
        }
    }

    fn unpack(&mut self) -> Result<(), SplatError> {
        let row_bytes = self.scalars.iter().map(|scalar| scalar.bytes()).sum();
        self.bytes.resize(row_bytes, 0);
        self.reader.read_exact(&mut self.bytes).map_err(|error| {
            if error.kind() == std::io::ErrorKind::UnexpectedEof {
                SplatError::Truncated { part: Part::Vertices }
            } else {
                SplatError::Io(error)
            }
        })?;
        let mut rest = &mut self.bytes[..];
        for scalar in &self.scalars {
            let (number, after) = rest.split_at_mut(scalar.bytes());
            if self.encoding == Encoding::BigEndian {
                number.reverse();
            }
            self.numbers.push(scalar.read(number));
            rest = after;
        }
        Ok(())
    }
}

/// Reads a number as C and its relatives write it.
fn parse_number(word: &[u8]) -> Option<f64> {
    let word = str::from_utf8(word).ok()?;
    let is_none = |word: &str| word.to_ascii_lowercase().contains("nan") || word.contains("#IND");
    word.parse().ok().or_else(|| is_none(word).then_some(f64::NAN))
}

/// The half float whose bits are written as an integer.
fn half_in_text(word: &[u8]) -> Option<f64> {
    let bits: i32 = str::from_utf8(word).ok()?.parse().ok()?;
    let [low, high, ..] = bits.to_le_bytes();
    Some(half_to_f32(u16::from_le_bytes([low, high])).into())
}
