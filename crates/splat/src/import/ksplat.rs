//! `.ksplat`, the format of the viewer `GaussianSplats3D`.
//!
//! A header of 4096 bytes, headers of 1024 bytes for each section, then the sections. In compressed files, positions are
//! relative to the centre of a bucket: first come the splats of full buckets, then those of partly filled ones, whose
//! numbers of splats precede the centres.

use std::io::{BufRead, Read as _};

use super::{f_dc, log_scale, logit};
use crate::error::{Part, SplatError};
use crate::limits::Limits;
use crate::splats::{Splats, sh_coefficients};
use crate::spz::half_to_f32;

const HEADER_BYTES: usize = 4096;
const SECTION_HEADER_BYTES: usize = 1024;
/// Maximum number of sections; the viewer writes one for each level of detail.
const SECTIONS_MAX: u32 = 1024;
/// Size of what is stored for each bucket: its centre, three floats.
const BUCKET_BYTES: u16 = 12;
/// Harmonics of a byte each lie in this range, unless the header says another one.
const HARMONICS_RANGE: [f32; 2] = [-1.5, 1.5];

/// Whether the bytes begin such a file: version 0.1 and a compression level of at most 2.
pub(super) fn is_one(start: &[u8]) -> bool {
    start.len() >= HEADER_BYTES && start[0] == 0 && (1..=9).contains(&start[1]) && u16_at(start, 20) <= 2
}

pub(super) fn read(mut reader: &mut dyn BufRead, limits: &Limits) -> Result<Splats, SplatError> {
    let header = take(&mut reader, HEADER_BYTES, Part::Header)?;
    let (sections, count, level) = (u32_at(&header, 4), u32_at(&header, 16), u16_at(&header, 20));
    if count > limits.splats_max {
        return Err(SplatError::TooManySplats { count: count.into(), limit: limits.splats_max });
    }
    let harmonics = [f32_at(&header, 36), f32_at(&header, 40)];
    let harmonics = if harmonics.iter().all(|bound| *bound == 0.0) { HARMONICS_RANGE } else { harmonics };
    if sections > SECTIONS_MAX {
        let (stated, expected) = (sections.into(), SECTIONS_MAX.into());
        return Err(SplatError::Contents { what: "the number of sections", stated, expected });
    }
    let headers = (0..sections)
        .map(|_| take(&mut reader, SECTION_HEADER_BYTES, Part::Contents))
        .collect::<Result<Vec<_>, _>>()?;
    let sections: Vec<Section> = headers.iter().map(|header| Section::of(header, level)).collect();
    // All of the file has one degree in memory; sections with fewer harmonics are filled up with zeros.
    let sh_degree = sections.iter().map(|section| section.sh_degree).max().unwrap_or_default();
    if sh_degree > 3 {
        return Err(SplatError::Degree { degree: sh_degree, max: 3 });
    }
    let room: u64 = sections.iter().map(Section::room).sum();
    if room > u64::from(limits.splats_max) {
        return Err(SplatError::TooManySplats { count: room, limit: limits.splats_max });
    }
    let mut splats = Splats { sh_degree, ..Splats::default() };
    for section in sections {
        section.read(&mut reader, harmonics, &mut splats)?;
    }
    Ok(splats)
}

struct Section {
    level: u16,
    count: u32,
    /// Number of splats that there is room for.
    capacity: u32,
    bucket_splats: u32,
    buckets: u32,
    /// Edge of the cube around a bucket's centre.
    bucket_size: f32,
    bucket_bytes: u16,
    /// Half of the range of a compressed coordinate.
    range: u32,
    full_buckets: u32,
    partial_buckets: u32,
    sh_degree: u8,
}

impl Section {
    fn of(header: &[u8], level: u16) -> Self {
        let range = u32_at(header, 24);
        Self {
            level,
            count: u32_at(header, 0),
            capacity: u32_at(header, 4),
            bucket_splats: u32_at(header, 8),
            buckets: u32_at(header, 12),
            bucket_size: f32_at(header, 16),
            bucket_bytes: u16_at(header, 20),
            range: if range == 0 { 32_767 } else { range },
            full_buckets: u32_at(header, 32),
            partial_buckets: u32_at(header, 36),
            sh_degree: u8::try_from(u16_at(header, 40)).unwrap_or(u8::MAX),
        }
    }

    /// Number of splats that have to be read past at most. No bucket is empty.
    fn room(&self) -> u64 {
        self.count.max(self.capacity).max(self.buckets).max(self.partial_buckets).into()
    }

    fn read(
        &self,
        mut reader: &mut dyn BufRead,
        harmonics_range: [f32; 2],
        splats: &mut Splats,
    ) -> Result<(), SplatError> {
        if self.bucket_bytes > BUCKET_BYTES {
            let (stated, expected) = (self.bucket_bytes.into(), BUCKET_BYTES.into());
            return Err(SplatError::Contents { what: "the bytes of a bucket", stated, expected });
        }
        let filled = take(&mut reader, self.partial_buckets as usize * 4, Part::Contents)?;
        let centres =
            take(&mut reader, self.buckets as usize * usize::from(self.bucket_bytes), Part::Contents)?;
        let (width, harmonic_bytes) = [(4, 4), (2, 2), (2, 1)][usize::from(self.level)];
        let harmonics = sh_coefficients(self.sh_degree);
        let colors_at = 10 * width;
        let record_bytes = colors_at + 4 + harmonics * harmonic_bytes;
        let mut bucket = Bucket { number: 0, left: 0 };
        for _ in 0..self.count {
            let record = take(&mut reader, record_bytes, Part::Vertices)?;
            let number = |at: usize| match self.level {
                0 => f32_at(&record, 4 * at),
                _ => half_to_f32(u16_at(&record, 2 * at)),
            };
            splats.positions.push(if self.level == 0 {
                [number(0), number(1), number(2)]
            } else {
                let centre = bucket.next(self, &filled) * usize::from(self.bucket_bytes);
                [0, 1, 2].map(|axis| self.coordinate(&record, axis, centres.get(centre + 4 * axis..)))
            });
            splats.scales.push([number(3), number(4), number(5)].map(log_scale));
            splats.rotations.push([number(6), number(7), number(8), number(9)]);
            let [red, green, blue, opacity] =
                [0, 1, 2, 3].map(|at| f32::from(record[colors_at + at]) / 255.0);
            splats.colors.push([red, green, blue].map(f_dc));
            splats.opacities.push(logit(opacity));
            let harmonic = |at: usize| match self.level {
                0 => f32_at(&record, colors_at + 4 + 4 * at),
                1 => half_to_f32(u16_at(&record, colors_at + 4 + 2 * at)),
                _ => {
                    let [low, high] = harmonics_range;
                    low + f32::from(record[colors_at + 4 + at]) / 255.0 * (high - low)
                }
            };
            splats.sh.extend(in_order(self.sh_degree).map(harmonic));
            splats.sh.resize(splats.positions.len() * sh_coefficients(splats.sh_degree), 0.0);
        }
        // The rest of the room is empty, and need not be there in the last section.
        let unused = u64::from(self.capacity.saturating_sub(self.count)) * record_bytes as u64;
        std::io::copy(&mut (&mut reader).take(unused), &mut std::io::sink()).map_err(SplatError::Io)?;
        Ok(())
    }

    #[expect(clippy::cast_precision_loss, reason = "the range has 16 bits")]
    fn coordinate(&self, record: &[u8], axis: usize, centre: Option<&[u8]>) -> f32 {
        let centre = centre.filter(|bytes| bytes.len() >= 4).map_or(f32::NAN, |bytes| f32_at(bytes, 0));
        let steps = f32::from(u16_at(record, 2 * axis)) - self.range as f32;
        centre + steps * (self.bucket_size / 2.0 / self.range as f32)
    }
}

/// The bucket that the next splat belongs to.
struct Bucket {
    number: u32,
    /// Splats of it that are still to come.
    left: u32,
}

impl Bucket {
    /// Steps to the next splat and returns the place of its bucket.
    fn next(&mut self, section: &Section, filled: &[u8]) -> usize {
        while self.left == 0 && self.number < section.buckets {
            self.left = if self.number < section.full_buckets {
                section.bucket_splats
            } else {
                let at = 4 * (self.number - section.full_buckets) as usize;
                filled.get(at..).filter(|bytes| bytes.len() >= 4).map_or(0, |bytes| u32_at(bytes, 0))
            };
            self.number += 1;
        }
        self.left = self.left.saturating_sub(1);
        self.number.saturating_sub(1) as usize
    }
}

/// Where the harmonics lie, in the order of [`Splats::sh`]. Each degree has its reds, then its greens, then its blues.
fn in_order(degree: u8) -> impl Iterator<Item = usize> {
    (1..=degree).flat_map(|degree| {
        let (before, width) = (sh_coefficients(degree - 1), 2 * usize::from(degree) + 1);
        (0..width).flat_map(move |harmonic| (0..3).map(move |color| before + color * width + harmonic))
    })
}

fn take(reader: &mut &mut dyn BufRead, bytes: usize, part: Part) -> Result<Vec<u8>, SplatError> {
    // It grows with what arrives, however much a header announces.
    let mut taken = Vec::new();
    reader.take(bytes as u64).read_to_end(&mut taken).map_err(SplatError::Io)?;
    if taken.len() < bytes { Err(SplatError::Truncated { part }) } else { Ok(taken) }
}

fn u16_at(bytes: &[u8], at: usize) -> u16 {
    u16::from_le_bytes([bytes[at], bytes[at + 1]])
}

fn u32_at(bytes: &[u8], at: usize) -> u32 {
    u32::from_le_bytes([bytes[at], bytes[at + 1], bytes[at + 2], bytes[at + 3]])
}

fn f32_at(bytes: &[u8], at: usize) -> f32 {
    f32::from_bits(u32_at(bytes, at))
}
