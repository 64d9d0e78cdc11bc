//! `.sog`, the format that `SuperSplat` publishes in: a zip archive of `meta.json` and pictures. Some tools leave it unpacked.
//!
//! Each pixel of a picture belongs to one splat, row by row. Most of its bytes are places in a codebook of 256 numbers. The
//! harmonics have a picture of their own with a palette, and another that says which entry belongs to which splat.

use std::f32::consts::{FRAC_PI_2, SQRT_2};
use std::io::{Read, Seek};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use image::{Rgba, RgbaImage};
use serde::Deserialize;
use sn17_picture::Picture;
use sn17_splat::{Limits, SplatError, Splats};
use zip::ZipArchive;

use super::beside;

/// The description, from which the pictures are known.
const META: &str = "meta.json";
/// Maximum size of a file in the archive, in bytes.
const ENTRY_BYTES_MAX: u64 = 128 << 20;
/// Maximum number of pixels of a picture, unless more splats may be read.
const PIXELS_MAX: u64 = 16 << 20;
/// Number of entries in a row of the palette.
const PALETTE_COLUMNS: u32 = 64;
/// The byte that stands for an opacity of 1 in version 3. Higher ones are for renderers with opaque cores.
const OPAQUE: f32 = 204.0;

#[derive(Deserialize)]
struct Version {
    version: Option<u32>,
}

#[derive(Deserialize)]
struct Meta {
    /// Number of splats; the first version has it as the shape of the positions.
    count: Option<u32>,
    model: Option<String>,
    #[serde(default)]
    asset: serde_json::Value,
    means: Means,
    scales: Coded,
    quats: Files,
    sh0: Coded,
    #[serde(rename = "shN")]
    harmonics: Option<Harmonics>,
}

#[derive(Deserialize)]
struct Means {
    /// Logarithms, as the bounds above.
    mins: [f32; 3],
    maxs: [f32; 3],
    shape: Option<Vec<u32>>,
    files: Vec<String>,
}

#[derive(Deserialize)]
struct Files {
    files: Vec<String>,
}

#[derive(Deserialize)]
struct Coded {
    #[serde(flatten)]
    code: Code,
    files: Vec<String>,
}

#[derive(Deserialize)]
struct Harmonics {
    /// Degree; the first version has the number of coefficients as its shape.
    bands: Option<u8>,
    shape: Option<Vec<u32>>,
    #[serde(flatten)]
    code: Code,
    files: Vec<String>,
}

impl Harmonics {
    fn degree(&self) -> anyhow::Result<u8> {
        let coefficients = self.shape.as_ref().and_then(|shape| shape.get(1));
        let degree = self.bands.or(match coefficients {
            Some(3 | 9) => Some(1),
            Some(8 | 24) => Some(2),
            Some(15 | 45) => Some(3),
            _ => None,
        });
        let degree = degree.context("its meta.json does not say the degree of the harmonics")?;
        ensure!(degree <= 4, "it has harmonics of degree {degree}, above 4");
        Ok(degree)
    }
}

/// Numbers by their byte.
#[derive(Deserialize)]
#[serde(untagged)]
enum Code {
    Book {
        codebook: Vec<Option<f32>>,
    },
    /// Of the first version: steps between two bounds, which may differ by channel.
    Range {
        mins: Bound,
        maxs: Bound,
    },
}

#[derive(Deserialize)]
#[serde(untagged)]
enum Bound {
    Common(f32),
    Each(Vec<f32>),
}

impl Bound {
    fn of(&self, channel: usize) -> f32 {
        match self {
            Self::Common(bound) => *bound,
            Self::Each(bounds) => bounds.get(channel).copied().unwrap_or(f32::NAN),
        }
    }
}

impl Code {
    /// What has no number is left out with the splats that cannot be drawn.
    fn number(&self, channel: usize, byte: u8) -> f32 {
        match self {
            Self::Book { codebook } => {
                let stored = |at: u8| codebook.get(usize::from(at)).copied().flatten();
                // Some files lack the first number: it lies one step before the second.
                let first = || Some(stored(1)? + (stored(1)? - stored(255)?) / 255.0);
                stored(byte).or_else(|| if byte == 0 { first() } else { None }).unwrap_or(f32::NAN)
            }
            Self::Range { mins, maxs } => {
                let low = mins.of(channel);
                low + (maxs.of(channel) - low) * f32::from(byte) / 255.0
            }
        }
    }

    fn three(&self, Rgba([red, green, blue, _]): Rgba<u8>) -> [f32; 3] {
        [self.number(0, red), self.number(1, green), self.number(2, blue)]
    }
}

/// Opens an archive if it is one of this format, or has one zipped in a folder.
pub(super) fn open<R: Read + Seek>(source: R) -> Option<ZipArchive<R>> {
    ZipArchive::new(source).ok().filter(|archive| !folders(archive).is_empty())
}

pub(super) fn read<R: Read + Seek>(mut archive: ZipArchive<R>, limits: &Limits) -> anyhow::Result<Splats> {
    let folders = folders(&archive);
    let folder = match &folders[..] {
        [only] => only,
        [top, ..] if top.is_empty() => top,
        several => anyhow::bail!(
            "it holds {} objects ({}, …): unpack it, and give the folder of one",
            several.len(),
            several.first().map_or("", String::as_str).escape_debug()
        ),
    };
    let text = entry(&mut archive, &format!("{folder}{META}"))?;
    read_with(&text, limits, |name| entry(&mut archive, &format!("{folder}{name}")))
}

/// The folders of an archive that have a description, sorted, each with the separator that ends it: Windows' PowerShell writes
/// backslashes. The top is the empty text.
fn folders<R: Read + Seek>(archive: &ZipArchive<R>) -> Vec<String> {
    let folders = archive.file_names().filter_map(|name| Some(name.ok()?.strip_suffix(META)?.to_owned()));
    let mut folders: Vec<_> =
        folders.filter(|folder| folder.is_empty() || folder.ends_with(['/', '\\'])).collect();
    folders.sort();
    folders
}

/// The description in a folder, or in its only subfolder that has one, where unpacking an archive with a folder leaves it.
pub(super) fn description_in(folder: &Path) -> Option<PathBuf> {
    let description = |folder: &Path| Some(folder.join(META)).filter(|file| file.is_file());
    description(folder).or_else(|| {
        let mut below = folder.read_dir().ok()?.filter_map(|entry| description(&entry.ok()?.path()));
        below.next().filter(|_| below.next().is_none())
    })
}

/// Reads a `meta.json` whose pictures lie beside it, as in an archive that was unpacked.
pub(super) fn read_unpacked(text: &[u8], folder: Option<&Path>, limits: &Limits) -> anyhow::Result<Splats> {
    read_with(text, limits, |name| beside::read(folder, name, ENTRY_BYTES_MAX))
}

/// Reads a description and the pictures that it names.
fn read_with(
    text: &[u8],
    limits: &Limits,
    mut file: impl FnMut(&str) -> anyhow::Result<Vec<u8>>,
) -> anyhow::Result<Splats> {
    let broken = "its meta.json is broken";
    let Version { version } = serde_json::from_slice(text).context(broken)?;
    // The first version does not name itself.
    let version = version.unwrap_or(1);
    ensure!((1..=3).contains(&version), "it is SOG of version {version}, above 3: export it as PLY");
    let meta: Meta = serde_json::from_slice(text).context(broken)?;
    let shape = || meta.means.shape.as_ref()?.first().copied();
    let count = meta.count.or_else(shape).context("its meta.json does not say the number of splats")?;
    if count > limits.splats_max {
        return Err(SplatError::TooManySplats { count: count.into(), limit: limits.splats_max }.into());
    }
    let mut load = |files: &[String], at: usize| {
        let name = files.get(at).context("its meta.json names too few files")?;
        picture(&file(name)?, name, limits)
    };
    let of_splats = [
        load(&meta.means.files, 0)?,
        load(&meta.means.files, 1)?,
        load(&meta.scales.files, 0)?,
        load(&meta.quats.files, 0)?,
        load(&meta.sh0.files, 0)?,
    ];
    let sh_degree = meta.harmonics.as_ref().map_or(Ok(0), Harmonics::degree)?;
    let palette = match &meta.harmonics {
        Some(harmonics) => Some(Palette {
            coefficients: (u32::from(sh_degree) + 1).pow(2) - 1,
            code: &harmonics.code,
            entries: load(&harmonics.files, 0)?,
            labels: load(&harmonics.files, 1)?,
        }),
        None => None,
    };
    let antialiased = meta.model.as_deref() == Some("antialiased");
    let mut splats = Splats { sh_degree, antialiased, ..Splats::default() };
    for splat in 0..count {
        let mut pixels = [Rgba([0; 4]); 5];
        for (pixel, picture) in pixels.iter_mut().zip(&of_splats) {
            *pixel = pixel_of(picture, splat)?;
        }
        let [low, high, scale, rotation, color] = pixels;
        splats.positions.push([0, 1, 2].map(|axis| meta.means.coordinate(axis, low.0[axis], high.0[axis])));
        splats.scales.push(meta.scales.code.three(scale));
        splats.rotations.push(if version == 3 { exponential(rotation) } else { smallest_three(rotation) });
        splats.colors.push(meta.sh0.code.three(color));
        let opacity = f32::from(color.0[3]);
        let logit = |share: f32| (share / (1.0 - share)).ln();
        splats.opacities.push(match version {
            1 => meta.sh0.code.number(3, color.0[3]),
            2 => logit(opacity / 255.0),
            _ => logit((opacity / OPAQUE).powi(2).min(1.0)),
        });
        if let Some(palette) = &palette {
            palette.append(splat, version, &mut splats.sh)?;
        }
    }
    if meta.asset["generator"] == sn17_splat::SOG_GENERATOR {
        splats.turn_upside_down();
    }
    Ok(splats)
}

impl Means {
    fn coordinate(&self, axis: usize, low: u8, high: u8) -> f32 {
        let share = f32::from(u16::from_le_bytes([low, high])) / f32::from(u16::MAX);
        let logarithm = self.mins[axis] + (self.maxs[axis] - self.mins[axis]) * share;
        logarithm.abs().exp_m1().copysign(logarithm)
    }
}

struct Palette<'a> {
    /// Harmonics of an entry for each colour.
    coefficients: u32,
    code: &'a Code,
    entries: RgbaImage,
    labels: RgbaImage,
}

impl Palette<'_> {
    fn append(&self, splat: u32, version: u32, harmonics: &mut Vec<f32>) -> anyhow::Result<()> {
        let Rgba([low, middle, high, _]) = pixel_of(&self.labels, splat)?;
        let label = u32::from_le_bytes([low, middle, if version == 3 { high } else { 0 }, 0]);
        let (column, row) = (label % PALETTE_COLUMNS * self.coefficients, label / PALETTE_COLUMNS);
        for coefficient in 0..self.coefficients {
            let pixel = self.entries.get_pixel_checked(column + coefficient, row);
            harmonics.extend(self.code.three(*pixel.context("its palette of harmonics is too small")?));
        }
        Ok(())
    }
}

/// The quaternion (w, x, y, z) of version 2: three parts, and the place of the fourth and largest.
fn smallest_three(Rgba([a, b, c, place]): Rgba<u8>) -> [f32; 4] {
    let [a, b, c] = [a, b, c].map(|byte| (f32::from(byte) / 255.0 - 0.5) * SQRT_2);
    let largest = (1.0 - a * a - b * b - c * c).max(0.0).sqrt();
    match place {
        252 => [largest, a, b, c],
        253 => [a, largest, b, c],
        254 => [a, b, largest, c],
        255 => [a, b, c, largest],
        _ => [f32::NAN; 4],
    }
}

/// The quaternion of version 3: an axis, as long as the rotation's share of a half-turn.
fn exponential(Rgba([x, y, z, _]): Rgba<u8>) -> [f32; 4] {
    let axis = [x, y, z].map(|byte| (f32::from(byte) - 128.0) / 127.0);
    let length = axis.iter().map(|part| part * part).sum::<f32>().sqrt();
    let (sine, cosine) = (FRAC_PI_2 * length).sin_cos();
    let [x, y, z] = axis.map(|part| if length > 0.0 { part * sine / length } else { 0.0 });
    [cosine, x, y, z]
}

fn pixel_of(picture: &RgbaImage, splat: u32) -> anyhow::Result<Rgba<u8>> {
    let width = picture.width().max(1);
    let pixel = picture.get_pixel_checked(splat % width, splat / width);
    pixel.copied().context("one of its images has fewer pixels than there are splats")
}

fn picture(bytes: &[u8], name: &str, limits: &Limits) -> anyhow::Result<RgbaImage> {
    let picture = Picture::new(bytes).with_context(|| format!("its {name} cannot be read"))?;
    let (width, height) = picture.size().with_context(|| format!("its {name} cannot be read"))?;
    let pixels_max = PIXELS_MAX.max(limits.splats_max.into());
    ensure!(
        u64::from(width) * u64::from(height) <= pixels_max,
        "its {name} has {width}x{height} pixels, more than {pixels_max}"
    );
    Ok(picture.decode().with_context(|| format!("its {name} cannot be read"))?.into_rgba8())
}

fn entry<R: Read + Seek>(archive: &mut ZipArchive<R>, name: &str) -> anyhow::Result<Vec<u8>> {
    let entry = archive.by_name(name).with_context(|| format!("cannot read {name} in it"))?;
    let mut bytes = Vec::new();
    entry.take(ENTRY_BYTES_MAX + 1).read_to_end(&mut bytes)?;
    ensure!(bytes.len() as u64 <= ENTRY_BYTES_MAX, "its {name} has more than {ENTRY_BYTES_MAX} bytes");
    Ok(bytes)
}

#[cfg(test)]
mod tests;
