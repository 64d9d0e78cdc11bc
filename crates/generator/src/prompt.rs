//! A task's prompt and seed, as generators get them.

use std::io::Cursor;

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_program::host;
use sn17_wire::synapse::ProtocolTask;

use crate::failure::invalid_task;

/// Some generators keep their seed in a signed number.
const SEED_MAX: u32 = i32::MAX as u32;

pub fn random_seed() -> u32 {
    u32::try_from(host::random() >> 97).expect("it has 31 bits")
}

/// The task's seed in the range that every preset takes, or a random one.
pub(crate) fn seed_of(task: &ProtocolTask) -> u32 {
    task.seed.map_or_else(random_seed, |seed| seed & SEED_MAX)
}

/// The extension of a picture, which is also its media type's. Validators send no other formats.
pub(crate) fn extension_of(picture: &[u8]) -> &'static str {
    match picture {
        [0xff, 0xd8, ..] => "jpeg",
        [b'R', b'I', b'F', b'F', ..] => "webp",
        _ => "png",
    }
}

pub(crate) fn decode_picture(task: &ProtocolTask) -> anyhow::Result<Vec<u8>> {
    BASE64_STANDARD.decode(&task.prompt).context("the image is not valid base64").map_err(invalid_task)
}

/// Converts WebP, since not every service takes it.
pub(crate) fn png_or_jpeg(picture: Vec<u8>) -> anyhow::Result<Vec<u8>> {
    if extension_of(&picture) != "webp" {
        return Ok(picture);
    }
    let mut png = Vec::new();
    let decoded = sn17_picture::Picture::new(&picture).map_err(invalid_task)?.decode();
    let decoded = decoded.context("the image cannot be read").map_err(invalid_task)?;
    decoded.write_to(Cursor::new(&mut png), image::ImageFormat::Png)?;
    Ok(png)
}

/// Names a file after its content or its owner.
pub(crate) fn short_hash(bytes: impl AsRef<[u8]>) -> String {
    blake3::hash(bytes.as_ref()).to_hex()[..24].to_owned()
}
