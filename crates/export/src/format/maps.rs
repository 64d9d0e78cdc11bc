//! The image files beside an OBJ or inside a USDZ. Materials that need the same image share one file.

use std::collections::BTreeMap;

use anyhow::Context as _;
use glam::Vec3;
use image::{DynamicImage, GrayImage};
use sn17_glb::Document;
use sn17_teams::model::mesh_export::ExportOptions;
use sn17_wire::v1::Warning;

use crate::material::{to_linear, to_srgb};
use crate::textures::{Converter, Encoded, unusable};

/// How a file is derived from one of the document's images. MTL has neither channel selectors nor, in most importers, factors.
#[derive(Clone, Copy, Debug)]
pub(super) enum Recipe {
    Whole {
        needs_alpha: bool,
    },
    /// The colours multiplied by a linear factor.
    Tinted(Vec3),
    /// One channel as a grey image, multiplied by a factor.
    Channel(usize, f32),
    /// The alpha channel as a black and white image.
    Cutout {
        cutoff: f32,
    },
}

pub(super) struct Maps<'a> {
    document: &'a Document<'a>,
    converter: Converter,
    pub(super) stem: String,
    /// File names by image and recipe.
    names: BTreeMap<(usize, String), String>,
    role_counts: BTreeMap<&'static str, usize>,
    pub(super) files: Vec<(String, Vec<u8>)>,
}

/// The role of the base colour, whose first JPEG is named `STEM.jpg`. `sn17 make` saves its preview image as `STEM.png`.
pub(super) const COLOR: &str = "color";

impl<'a> Maps<'a> {
    pub(super) fn new(document: &'a Document<'a>, options: ExportOptions, stem: &str) -> Self {
        Self {
            document,
            converter: Converter::new(options.texture_size, options.texture_format),
            stem: stem.to_owned(),
            names: BTreeMap::new(),
            role_counts: BTreeMap::new(),
            files: Vec::new(),
        }
    }

    /// Returns the file's name, such as `robot.obj.normal.png`.
    pub(super) fn add(&mut self, image: usize, recipe: Recipe, role: &'static str) -> anyhow::Result<String> {
        let key = (image, format!("{recipe:?}"));
        if let Some(name) = self.names.get(&key) {
            return Ok(name.clone());
        }
        let source = self.document.image_file(self.document.item("images", &image.into())?)?;
        let encoded = self.derive(&source, recipe).with_context(|| unusable(image))?;
        let count = self.role_counts.entry(role).or_default();
        *count += 1;
        let name = match *count {
            1 if role == COLOR && encoded.extension() == "jpg" => format!("{}.jpg", self.stem),
            1 => format!("{}.{role}.{}", self.stem, encoded.extension()),
            number => format!("{}.{role}{number}.{}", self.stem, encoded.extension()),
        };
        self.names.insert(key, name.clone());
        self.files.push((name.clone(), encoded.bytes));
        Ok(name)
    }

    pub(super) fn growth_warning(&self) -> Option<Warning> {
        self.converter.growth_warning()
    }

    fn derive(&mut self, source: &[u8], recipe: Recipe) -> anyhow::Result<Encoded> {
        let image = match recipe {
            Recipe::Whole { needs_alpha } => return self.whole(source, needs_alpha),
            Recipe::Tinted(factor) if factor == Vec3::ONE => return self.whole(source, false),
            Recipe::Tinted(factor) => tinted(self.converter.decode(source)?, factor),
            Recipe::Channel(channel, factor) => {
                grey(self.converter.decode(source)?, channel, |value| f32::from(value) * factor + 0.5)
            }
            Recipe::Cutout { cutoff } => grey(self.converter.decode(source)?, 3, |alpha| {
                if f32::from(alpha) >= 255.0 * cutoff { 255.0 } else { 0.0 }
            }),
        };
        self.converter.encode(image, source, false)
    }

    fn whole(&mut self, source: &[u8], needs_alpha: bool) -> anyhow::Result<Encoded> {
        if let Some(converted) = self.converter.convert(source, needs_alpha)? {
            return Ok(converted);
        }
        self.converter.count(source.len())?;
        Ok(Encoded { bytes: source.to_vec(), format: image::guess_format(source)? })
    }
}

fn tinted(image: DynamicImage, factor: Vec3) -> DynamicImage {
    let tint = |value: u8| to_srgb(to_linear(Vec3::splat(f32::from(value) / 255.0)) * factor) * 255.0 + 0.5;
    let table: Vec<Vec3> = (0..=u8::MAX).map(tint).collect();
    let mut image = image.into_rgb8();
    for pixel in image.as_chunks_mut::<3>().0 {
        for (channel, value) in pixel.iter_mut().enumerate() {
            *value = table[usize::from(*value)][channel] as u8;
        }
    }
    image.into()
}

fn grey(image: DynamicImage, channel: usize, map: impl Fn(u8) -> f32) -> DynamicImage {
    let image = image.into_rgba8();
    let mut grey = GrayImage::new(image.width(), image.height());
    for (value, pixel) in grey.iter_mut().zip(image.as_chunks::<4>().0) {
        *value = map(pixel[channel]) as u8;
    }
    grey.into()
}
