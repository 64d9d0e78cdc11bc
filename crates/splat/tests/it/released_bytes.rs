//! Gzipped SPZ files have the bytes that release 0.6.0 wrote, whichever backend of `flate2` a program links.

use sn17_splat::{Export, Limits, SpzDialect, decode, encode_spz};

use crate::build::Payload;

/// If an update of `miniz_oxide` must change these bytes, also change `GZIP_ENCODER` in `sn17-http`.
#[test]
fn converted_spz_has_the_released_bytes() {
    let file = Export::SpzV2.convert(sample().network(), &Limits::default()).unwrap();
    let mut checksum = flate2::Crc::new();
    checksum.update(&file);
    assert_eq!((file.len(), checksum.sum()), (260_739, 0x43d7_6d94));
}

/// If a library's update changes these bytes, also change `ZSTD_ENCODER` or `WEBP_ENCODER` in `sn17-http`.
#[test]
fn other_compressed_formats_have_the_bytes_that_their_entity_tags_stand_for() {
    let checksums = [Export::SpzV4, Export::Sog].map(|format| {
        let mut checksum = flate2::Crc::new();
        checksum.update(&format.convert(sample().network(), &Limits::default()).unwrap());
        checksum.sum()
    });
    assert_eq!(checksums, [181_560_917, 1_231_480_134]);
}

#[test]
fn gzip_header_matches_flate2_at_every_level() {
    let splats = decode(&Payload::one().network(), &Limits::default()).unwrap();
    for level in 0..=9_u8 {
        let file = encode_spz(&splats, SpzDialect::NianticV3, level.into()).unwrap();
        let reference = flate2::write::GzEncoder::new(Vec::new(), flate2::Compression::new(level.into()));
        assert_eq!(file[..10], reference.finish().unwrap()[..10], "level {level}");
        assert_eq!(decode(&file, &Limits::default()).unwrap().positions, splats.positions, "level {level}");
    }
}

/// Large and irregular enough for several deflate blocks.
fn sample() -> Payload {
    let mut payload = Payload::pattern(2, 20_000, 0);
    for array in &mut payload.arrays {
        for (index, byte) in (0_u64..).zip(array) {
            *byte = (index * index / 1000 % 251) as u8;
        }
    }
    payload
}
