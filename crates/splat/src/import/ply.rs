//! PLY in every encoding, with a splat's numbers under any of the names that tools give them.

use std::io::BufRead;

use super::rows::{Encoding, Row, Rows, check_others};
use super::{Dialect, compressed, f_dc, log_scale, logit};
use crate::error::{PlyError, SplatError};
use crate::limits::Limits;
use crate::ply::{Element, read_elements};
use crate::splats::{Splats, sh_coefficients};

/// What `CloudCompare` writes before the names of properties that it does not know.
const PREFIXES: [&str; 2] = ["scalar_", "scal_"];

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
