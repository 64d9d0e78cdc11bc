//! PLY in every encoding, with a splat's numbers under any of the names that tools give them.

use std::io::{BufRead, Read as _};

use super::{Dialect, compressed, decimal_comma, f_dc, log_scale, logit};
use crate::error::{Part, PlyError, SplatError};
use crate::limits::Limits;
use crate::ply::{Element, Scalar, check_preamble, read_elements, total_bytes};
use crate::splats::{Splats, sh_coefficients};
use crate::spz::half_to_f32;

/// What `CloudCompare` writes before the names of properties that it does not know.
const PREFIXES: [&str; 2] = ["scalar_", "scal_"];
/// Maximum length of a line of numbers in bytes, its end included.
const LINE_BYTES_MAX: u64 = 64 << 10;

pub(super) fn read(reader: &mut dyn BufRead, limits: &Limits) -> Result<(Splats, Dialect), SplatError> {
    let (format, elements) = read_elements(reader)?;
    let encoding = Encoding::of(&format).ok_or(PlyError::Format(format))?;
    let at = elements.iter().position(|element| element.name == "vertex").ok_or(PlyError::NoVertices)?;
    let vertices = &elements[at];
    if vertices.count == 0 {
        return Err(SplatError::NoSplats);
    }
    if vertices.count > u64::from(limits.splats_max) {
        return Err(SplatError::TooManySplats { count: vertices.count, limit: limits.splats_max });
    }
    if compressed::is_one(vertices) {
        return Ok((compressed::read(reader, encoding, &elements, at)?, Dialect::CompressedPly));
    }
    let columns = Columns::of(vertices)?;
    check_others(&elements[..at], vertices)?;
    for element in &elements[..at] {
        Rows::new(reader, encoding, element)?.skip()?;
    }
    let mut splats = Splats { sh_degree: columns.sh_degree, ..Splats::default() };
    let mut rows = Rows::new(reader, encoding, vertices)?;
    while let Some(row) = rows.next()? {
        if splats.is_empty() {
            // Not before, so a header without data causes no large allocation.
            splats.reserve(usize::try_from(vertices.count).unwrap_or(usize::MAX))?;
        }
        columns.append(&row, &mut splats);
    }
    // What follows the vertices, if only a line feed, has no meaning for a splat.
    let dialect = if encoding == Encoding::Text { Dialect::TextPly } else { Dialect::BinaryPly };
    Ok((splats, dialect))
}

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
    fn of(format: &str) -> Option<Self> {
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

/// The places of a splat's numbers in a row.
struct Columns {
    position: [usize; 3],
    color: Color,
    opacity: Opacity,
    /// Logarithms of the sizes. A splat of 2D Gaussian splatting has only two.
    scale: [Option<usize>; 3],
    /// None if no splat is turned.
    rotation: Option<[usize; 4]>,
    /// The radius of the filter that Mip-Splatting and its successors apply to each splat before they draw it.
    filter: Option<usize>,
    /// In the order of [`Splats::sh`].
    harmonics: Vec<usize>,
    sh_degree: u8,
}

enum Color {
    Harmonic([usize; 3]),
    /// Red, green and blue, each up to this value.
    Rgb([usize; 3], f32),
}

enum Opacity {
    Logit(usize),
    /// From 0 up to this value.
    Share(usize, f32),
    /// Every splat is opaque.
    Full,
}

impl Columns {
    fn of(vertices: &Element) -> Result<Self, PlyError> {
        let place = |name: &str| vertices.place(name);
        let needed = |name: &str| place(name).ok_or_else(|| PlyError::Missing(name.to_owned()));
        let three = |names: [&str; 3]| Some([place(names[0])?, place(names[1])?, place(names[2])?]);
        let max = |at: usize| vertices.properties[at].1.whole();
        let rgb = three(["red", "green", "blue"])
            .or_else(|| three(["diffuse_red", "diffuse_green", "diffuse_blue"]))
            .or_else(|| three(["r", "g", "b"]));
        let color = match (three(["f_dc_0", "f_dc_1", "f_dc_2"]), rgb) {
            (Some(places), _) => Color::Harmonic(places),
            (None, Some(places)) => Color::Rgb(places, max(places[0])),
            (None, None) => return Err(PlyError::Missing("f_dc_0".to_owned())),
        };
        // PlayCanvas's tools write the first where some splats stand for several, and it counts before the others.
        let opacity = match (place("opacity_linear"), place("opacity"), place("alpha")) {
            (Some(at), ..) => Opacity::Share(at, 1.0),
            (None, Some(at), _) => Opacity::Logit(at),
            (None, None, Some(at)) => Opacity::Share(at, max(at)),
            (None, None, None) => Opacity::Full,
        };
        let rest = |index: usize| place(&format!("f_rest_{index}"));
        let rest_count = (0..).take_while(|index| rest(*index).is_some()).count();
        let sh_degree = (0..=4).find(|degree| sh_coefficients(*degree) == rest_count);
        let per_channel = rest_count / 3;
        // PLY holds all reds, then all greens, then all blues; in memory the channel is innermost.
        let in_order =
            (0..per_channel).flat_map(|harmonic| (0..3).map(move |color| color * per_channel + harmonic));
        Ok(Self {
            position: [needed("x")?, needed("y")?, needed("z")?],
            color,
            opacity,
            scale: [Some(needed("scale_0")?), Some(needed("scale_1")?), place("scale_2")],
            rotation: three(["rot_1", "rot_2", "rot_3"])
                .and_then(|[x, y, z]| Some([place("rot_0")?, x, y, z])),
            filter: place("filter_3D"),
            harmonics: in_order.filter_map(rest).collect(),
            sh_degree: sh_degree.ok_or(PlyError::RestCount(rest_count))?,
        })
    }

    fn append(&self, row: &Row<'_>, splats: &mut Splats) {
        splats.positions.push(self.position.map(|at| row.f32(at)));
        splats.colors.push(match self.color {
            Color::Harmonic(places) => places.map(|at| row.f32(at)),
            Color::Rgb(places, max) => places.map(|at| f_dc(row.f32(at) / max)),
        });
        let mut opacity = match self.opacity {
            Opacity::Logit(at) => row.f32(at),
            Opacity::Share(at, max) => logit((row.f32(at) / max).min(1.0)),
            Opacity::Full => f32::INFINITY,
        };
        let mut scale = self.scale.map(|at| at.map_or(f32::NEG_INFINITY, |at| row.f32(at)));
        if let Some(at) = self.filter {
            (scale, opacity) = filtered(scale, opacity, row.f32(at));
        }
        splats.opacities.push(opacity);
        splats.scales.push(scale);
        splats
            .rotations
            .push(self.rotation.map_or([1.0, 0.0, 0.0, 0.0], |places| places.map(|at| row.f32(at))));
        splats.sh.extend(self.harmonics.iter().map(|at| row.f32(*at)));
    }
}

/// Widens a splat by a filter's radius. What it gains in size it loses in opacity.
fn filtered(scale: [f32; 3], opacity: f32, radius: f32) -> ([f32; 3], f32) {
    let mut share = 1.0 / (1.0 + libm::expf(-opacity));
    let scale = scale.map(|scale| {
        let size = libm::expf(scale);
        let widened = libm::hypotf(size, radius);
        share *= size / widened;
        log_scale(widened)
    });
    (scale, logit(share))
}

impl Element {
    /// The place of the property with this name, with or without the prefixes that tools add.
    pub(super) fn place(&self, name: &str) -> Option<usize> {
        self.properties.iter().position(|(property, _)| {
            let mut property = property.as_str();
            while let Some(rest) = PREFIXES.iter().find_map(|prefix| property.strip_prefix(prefix)) {
                property = rest;
            }
            property == name
        })
    }
}
