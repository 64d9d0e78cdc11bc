//! The text header of a PLY file.

use std::io::BufRead;

use super::scalar::Scalar;
use crate::error::{Field, Part, PlyError, SplatError};
use crate::limits::Limits;
use crate::ply::half_floats;
use crate::spz::take_prefix;

/// Maximum size of a header: a splat has at most 90 properties of some 25 bytes each, the rest is room for comments.
const HEADER_BYTES_MAX: usize = 64 << 10;
/// Maximum number of properties of one element, several times what a splat of degree 4 has.
const PROPERTIES_MAX: usize = 512;
/// What the elements before the vertices may have in bytes, even if the vertices are fewer.
const PREAMBLE_BYTES_MIN: u64 = 64 << 10;

/// The place of one of a splat's numbers in a row.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) struct Column {
    pub(super) field: Field,
    /// Index within the field; for harmonics in the order of [`Splats::sh`](crate::Splats).
    pub(super) index: usize,
    pub(super) offset: usize,
    pub(super) scalar: Scalar,
}

/// The elements after the vertices.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum After {
    /// Elements with this total size in bytes.
    Bytes(u64),
    /// Elements with lists, whose size is unknown until they are read.
    Lists,
}

/// Everything the header says about the splats.
#[derive(Clone, Debug, PartialEq, Eq)]
pub(crate) struct PlyHeader {
    pub(crate) count: u64,
    pub(crate) sh_degree: u8,
    pub(super) bytes_before: u64,
    pub(super) row_bytes: usize,
    pub(super) columns: Vec<Column>,
    pub(super) after: After,
}

/// One element of a header.
pub(crate) struct Element {
    pub(crate) name: String,
    pub(crate) count: u64,
    pub(crate) properties: Vec<(String, Scalar)>,
    /// The last property with a list type, if there is one.
    pub(crate) list: Option<String>,
}

impl Element {
    /// Size of its rows in bytes if they are binary.
    fn bytes(&self) -> Result<u64, PlyError> {
        if let Some(list) = &self.list {
            return Err(PlyError::List(list.clone()));
        }
        let row_bytes: usize = self.properties.iter().map(|(_, scalar)| scalar.bytes()).sum();
        Ok(self.count.saturating_mul(row_bytes as u64))
    }
}

/// Adds up the sizes of elements in bytes.
pub(crate) fn total_bytes(elements: &[Element]) -> Result<u64, PlyError> {
    elements.iter().try_fold(0_u64, |sum, element| Ok(sum.saturating_add(element.bytes()?)))
}

/// Checks the size of what comes before the vertices: an element that claims to be huge must not make the reader consume
/// an endless source.
pub(crate) fn check_preamble(bytes: u64, vertices_bytes: u64) -> Result<(), PlyError> {
    let limit = vertices_bytes.max(PREAMBLE_BYTES_MIN);
    if bytes > limit { Err(PlyError::Preamble { bytes, limit }) } else { Ok(()) }
}

impl PlyHeader {
    /// Reads the header up to and including the line `end_header`.
    ///
    /// # Errors
    ///
    /// [`SplatError::Ply`], [`SplatError::NoSplats`], [`SplatError::Truncated`] or [`SplatError::Io`].
    pub(crate) fn read(reader: &mut dyn BufRead) -> Result<Self, SplatError> {
        let (format, elements) = read_elements(reader)?;
        if format != "binary_little_endian 1.0" {
            return Err(PlyError::Format(format).into());
        }
        let at = elements.iter().position(|element| element.name == "vertex").ok_or(PlyError::NoVertices)?;
        let bytes_before = total_bytes(&elements[..at])?;
        let mut after = After::Bytes(0);
        for element in &elements[at + 1..] {
            after = match (after, element.bytes()) {
                (After::Bytes(sum), Ok(bytes)) => After::Bytes(sum.saturating_add(bytes)),
                (After::Lists, _) | (After::Bytes(_), Err(_)) => After::Lists,
            };
        }
        let vertex = &elements[at];
        vertex.bytes()?;
        if vertex.count == 0 {
            return Err(SplatError::NoSplats);
        }
        let (columns, sh_degree) = columns(&vertex.properties)?;
        Ok(Self {
            count: vertex.count,
            sh_degree,
            bytes_before,
            row_bytes: vertex.properties.iter().map(|(_, scalar)| scalar.bytes()).sum(),
            columns,
            after,
        })
    }

    pub(crate) fn check_limits(&self, limits: &Limits) -> Result<(), SplatError> {
        if self.count > u64::from(limits.splats_max) {
            return Err(SplatError::TooManySplats { count: self.count, limit: limits.splats_max });
        }
        Ok(())
    }

    pub(crate) fn vertices_bytes(&self) -> u64 {
        self.count.saturating_mul(self.row_bytes as u64)
    }
}

/// Reads the header: the file's format and its elements.
pub(crate) fn read_elements(reader: &mut dyn BufRead) -> Result<(String, Vec<Element>), SplatError> {
    let mut elements: Vec<Element> = Vec::new();
    let mut format: Option<String> = None;
    let mut bytes_left = HEADER_BYTES_MAX;
    let mut first = true;
    loop {
        let line = read_line(reader, &mut bytes_left)?;
        // Texts from web pages have no-break spaces, those with fields of fixed width end in zeros.
        let is_between = |character: char| character.is_whitespace() || character == '\0';
        let mut words = line.split(is_between).filter(|word| !word.is_empty());
        let invalid = || PlyError::Line(line.clone());
        match words.next() {
            Some("ply") if first => {}
            None | Some("comment" | "obj_info") if !first => {}
            Some("format") if !first => {
                format = Some(words.collect::<Vec<_>>().join(" "));
            }
            Some("element") if format.is_some() => {
                let (Some(name), Some(count), None) = (words.next(), words.next(), words.next()) else {
                    return Err(invalid().into());
                };
                elements.push(Element {
                    name: name.to_owned(),
                    count: count.parse().map_err(|_not_a_number| invalid())?,
                    properties: Vec::new(),
                    list: None,
                });
            }
            Some("property") => {
                let element = elements.last_mut().ok_or_else(invalid)?;
                if element.properties.len() >= PROPERTIES_MAX {
                    return Err(PlyError::TooManyProperties { limit: PROPERTIES_MAX }.into());
                }
                match words.collect::<Vec<_>>()[..] {
                    [scalar, name] => {
                        let scalar = Scalar::parse(scalar).ok_or_else(invalid)?;
                        element.properties.push((name.to_owned(), scalar));
                    }
                    ["list", _count, _item, name] => element.list = Some(name.to_owned()),
                    _ => return Err(invalid().into()),
                }
            }
            Some("end_header") if format.is_some() => {
                for element in elements.iter_mut().filter(|element| element.name == "vertex") {
                    half_floats::mark(&mut element.properties);
                }
                return Ok((format.unwrap_or_default(), elements));
            }
            Some(_) | None => return Err(invalid().into()),
        }
        first = false;
    }
}

/// Reads one line without its end, which is a line feed with or without a carriage return before it.
fn read_line(mut reader: &mut dyn BufRead, bytes_left: &mut usize) -> Result<String, SplatError> {
    let mut line = Vec::new();
    let read = std::io::Read::take(&mut reader, *bytes_left as u64)
        .read_until(b'\n', &mut line)
        .map_err(SplatError::Io)?;
    *bytes_left -= read;
    if line.pop() != Some(b'\n') {
        return Err(if *bytes_left == 0 {
            PlyError::TooLong { limit: HEADER_BYTES_MAX }.into()
        } else {
            SplatError::Truncated { part: Part::Header }
        });
    }
    if line.last() == Some(&b'\r') {
        line.pop();
    }
    // A comment may hold any bytes, such as a path in the alphabet of another decade.
    if line.starts_with(b"comment") || line.starts_with(b"obj_info") {
        return Ok("comment".to_owned());
    }
    String::from_utf8(line).map_err(|_invalid| PlyError::NotText.into())
}

/// Finds the properties that hold a splat's numbers, in any order, and the degree of its spherical harmonics.
fn columns(properties: &[(String, Scalar)]) -> Result<(Vec<Column>, u8), PlyError> {
    let rest_count = properties.iter().filter(|(name, _)| name.starts_with("f_rest_")).count();
    let sh_degree = match rest_count {
        0 => 0,
        9 => 1,
        24 => 2,
        45 => 3,
        72 => 4,
        _ => return Err(PlyError::RestCount(rest_count)),
    };
    let mut wanted: Vec<(String, Field, usize)> = Vec::with_capacity(14 + rest_count);
    for (index, name) in ["x", "y", "z"].into_iter().enumerate() {
        wanted.push((name.to_owned(), Field::Position, index));
    }
    wanted.push(("opacity".to_owned(), Field::Opacity, 0));
    for (prefix, field, count) in
        [("f_dc_", Field::Color, 3), ("scale_", Field::Scale, 3), ("rot_", Field::Rotation, 4)]
    {
        wanted.extend((0..count).map(|index| (format!("{prefix}{index}"), field, index)));
    }
    // PLY holds all reds, then all greens, then all blues; in memory the channel is innermost.
    let per_channel = rest_count / 3;
    wanted.extend(
        (0..rest_count).map(|index| {
            (format!("f_rest_{index}"), Field::Sh, index % per_channel * 3 + index / per_channel)
        }),
    );
    let mut columns = Vec::with_capacity(wanted.len());
    for (name, field, index) in wanted {
        let mut matches = properties.iter().enumerate().filter(|(_, (property, _))| *property == name);
        let Some((position, (_, scalar))) = matches.next() else {
            return Err(PlyError::Missing(name));
        };
        if matches.next().is_some() {
            return Err(PlyError::Duplicate(name));
        }
        let offset = properties[..position].iter().map(|(_, scalar)| scalar.bytes()).sum();
        columns.push(Column { field, index, offset, scalar: *scalar });
    }
    Ok((columns, sh_degree))
}

/// Whether the bytes begin like a PLY file.
pub(crate) fn is_ply(start: &[u8]) -> bool {
    start.starts_with(b"ply\n") || start.starts_with(b"ply\r")
}

/// Reads and drops exactly `count` bytes.
pub(super) fn skip(mut reader: &mut dyn BufRead, mut count: u64) -> Result<(), SplatError> {
    while count > 0 {
        let step = count.min(HEADER_BYTES_MAX as u64);
        let taken = take_prefix(&mut reader, usize::try_from(step).unwrap_or(HEADER_BYTES_MAX))?.len() as u64;
        if taken < step {
            return Err(SplatError::Truncated { part: Part::OtherElement });
        }
        count -= taken;
    }
    Ok(())
}
