//! Binary glTF with `KHR_gaussian_splatting`. Viewers without the extension show coloured points.

use super::{bounds, opacity, unit};
use crate::splats::{allocate, sh_coefficients};
use crate::spz::to_byte;
use crate::{SH_C0, SplatError, Splats};

/// The highest degree of harmonics that the extension has.
pub(super) const DEGREE_MAX: u8 = 3;
const EXTENSION: &str = "KHR_gaussian_splatting";
/// More than the headers and the JSON take.
const HEAD_BYTES_MAX: usize = 16 << 10;

/// The attributes so far: their numbers, and the three lists that describe them.
#[derive(Default)]
struct Attributes {
    count: usize,
    buffer: Vec<u8>,
    names: Vec<String>,
    accessors: Vec<String>,
    views: Vec<String>,
}

pub(super) fn encode(splats: &Splats) -> Result<Vec<u8>, SplatError> {
    let bytes = splats.decoded_bytes() + 4 * splats.len() + HEAD_BYTES_MAX;
    if u32::try_from(bytes).is_err() {
        let limit = u32::MAX / u32::try_from(bytes.div_ceil(splats.len())).unwrap_or(u32::MAX);
        return Err(SplatError::TooManySplats { count: splats.len() as u64, limit });
    }
    let mut all = Attributes { count: splats.len(), buffer: allocate(bytes)?, ..Attributes::default() };
    let [low, high] = bounds(splats.positions.iter().copied());
    let mut positions = splats.positions.as_flattened().iter().map(|number| number.to_le_bytes());
    all.add(
        "POSITION",
        &format!(r#""type":"VEC3","componentType":5126,"min":{low:?},"max":{high:?}"#),
        &mut positions,
    );
    let mut points = splats.colors.iter().zip(&splats.opacities).map(|(color, logit)| {
        let [red, green, blue] = color.map(linear);
        [red, green, blue, opacity(*logit)].map(|share| to_byte(255.0 * share))
    });
    all.add("COLOR_0", r#""type":"VEC4","componentType":5121,"normalized":true"#, &mut points);
    let rotations = splats.rotations.iter().copied().map(unit);
    all.add_floats("ROTATION", "VEC4", rotations.flat_map(|[w, x, y, z]| [x, y, z, w]));
    all.add_floats(
        "SCALE",
        "VEC3",
        splats.scales.as_flattened().iter().map(|scale| libm::expf(*scale).min(f32::MAX)),
    );
    all.add_floats("OPACITY", "SCALAR", splats.opacities.iter().copied().map(opacity));
    all.add_floats("SH_DEGREE_0_COEF_0", "VEC3", splats.colors.as_flattened().iter().copied());
    for degree in 1..=splats.sh_degree.min(DEGREE_MAX) {
        for order in 0..=2 * usize::from(degree) {
            let start = sh_coefficients(degree - 1) + 3 * order;
            let numbers =
                splats.sh.chunks(sh_coefficients(splats.sh_degree)).flat_map(|own| &own[start..start + 3]);
            all.add_floats(&format!("SH_DEGREE_{degree}_COEF_{order}"), "VEC3", numbers.copied());
        }
    }
    Ok(all.into_file())
}

impl Attributes {
    fn add_floats(&mut self, name: &str, kind: &str, numbers: impl Iterator<Item = f32>) {
        self.add(
            &format!("{EXTENSION}:{name}"),
            &format!(r#""type":"{kind}","componentType":5126"#),
            &mut numbers.map(f32::to_le_bytes),
        );
    }

    fn add(&mut self, name: &str, about: &str, words: &mut dyn Iterator<Item = [u8; 4]>) {
        let (index, start) = (self.names.len(), self.buffer.len());
        self.buffer.extend(words.flatten());
        let bytes = self.buffer.len() - start;
        self.names.push(format!(r#""{name}":{index}"#));
        self.accessors.push(format!(r#"{{"bufferView":{index},"count":{},{about}}}"#, self.count));
        self.views
            .push(format!(r#"{{"buffer":0,"byteOffset":{start},"byteLength":{bytes},"target":34962}}"#));
    }

    fn into_file(mut self) -> Vec<u8> {
        let [names, accessors, views] = [self.names, self.accessors, self.views].map(|list| list.join(","));
        let bytes = self.buffer.len();
        let mut json = format!(
            r#"{{"asset":{{"version":"2.0","generator":"sn17"}},"extensionsUsed":["{EXTENSION}"],
            "scene":0,"scenes":[{{"nodes":[0]}}],"nodes":[{{"mesh":0}}],
            "meshes":[{{"primitives":[{{"mode":0,"attributes":{{{names}}},
            "extensions":{{"{EXTENSION}":{{"kernel":"ellipse","colorSpace":"srgb_rec709_display"}}}}}}]}}],
            "accessors":[{accessors}],"bufferViews":[{views}],"buffers":[{{"byteLength":{bytes}}}]}}"#
        )
        .into_bytes();
        json.resize(json.len().next_multiple_of(4), b' ');
        let word = |number: usize| u32::try_from(number).expect("the size was checked").to_le_bytes();
        let head = [*b"glTF", word(2), word(28 + json.len() + bytes), word(json.len()), *b"JSON"];
        self.buffer.splice(0..0, [head.as_flattened(), &json, &word(bytes), b"BIN\0"].concat());
        self.buffer
    }
}

/// The colour of a harmonic of degree 0 in linear light, as glTF has it for points.
fn linear(harmonic: f32) -> f32 {
    let color = (0.5 + SH_C0 * harmonic).clamp(0.0, 1.0);
    if color <= 0.04045 { color / 12.92 } else { libm::powf((color + 0.055) / 1.055, 2.4) }
}
