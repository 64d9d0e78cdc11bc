//! Whole objects: one of our own, and the two samples of the original network when they are at hand.

use std::fs;
use std::path::PathBuf;

use sn17_splat::procedural::{Quality, object};
use sn17_splat::{
    Container, Format, Limits, SplatError, Splats, SpzDialect, decode, encode_ply, encode_spz, inspect,
};

/// The bytes of a sample. Ends the test where the samples are not at hand.
fn fixture(name: &str) -> Vec<u8> {
    let Some(folder) = std::env::var_os("SN17_FIXTURES") else {
        panic!("cannot run here: SN17_FIXTURES is not set");
    };
    fs::read(PathBuf::from(folder).join(name)).expect("the fixture can be read")
}

const ROBOCOP: &str = "robocop with hammer in one hand.spz";

/// A file of our own in the sample's format, then the sample if it is at hand; each with its number of splats.
fn ours_and(sample: &str, count: usize) -> impl Iterator<Item = (Vec<u8>, usize)> {
    let splats = object("a red wooden robot", Quality::Intact, 1);
    let ours = if sample.ends_with(".ply") {
        encode_ply(&splats)
    } else {
        encode_spz(&splats, SpzDialect::Network, 1)
    };
    let sample = std::env::var_os("SN17_FIXTURES").map(|_| fixture(sample));
    std::iter::once((ours.expect("encodes"), splats.len())).chain(sample.map(|bytes| (bytes, count)))
}

#[track_caller]
fn assert_close(found: &[f32], expected: &[f32]) {
    let close = found.len() == expected.len()
        && found.iter().zip(expected).all(|(found, expected)| (found - expected).abs() <= 1e-6);
    assert!(close, "{found:?} is not {expected:?}");
}

fn unpacked(splats: &Splats) -> Vec<u8> {
    let frame = encode_spz(splats, SpzDialect::Network, 1).expect("encodes");
    zstd::bulk::decompress(&frame, 16 + 19 * splats.len()).expect("inflates")
}

#[test]
#[ignore = "needs others' files in SN17_FIXTURES; `cargo xtask ci long` runs it"]
fn robocop_decodes_to_the_originals_values() {
    let bytes = fixture(ROBOCOP);
    let splats = decode(&bytes, &Limits::default()).expect("decodes");
    assert_eq!(splats.len(), 267_776);
    assert_eq!(splats.sh_degree, 0);
    assert_close(&splats.positions[0], &[-0.309_326_17, -0.034_667_97, -0.086_669_92]);
    assert_close(&splats.colors[0], &[-1.555_555_3, -1.581_699_1, -1.503_267_8]);
    assert_close(&[splats.opacities[0]], &[1.487_390_5]);
    assert_close(&splats.scales[0], &[-7.0, -6.9375, -5.9375]);
    assert_close(&splats.rotations[0], &[0.799_057_54, -0.568_627_4, 0.035_294_18, 0.192_156_91]);
}

#[test]
fn a_header_is_known_from_the_first_block() {
    for (bytes, count) in ours_and(ROBOCOP, 267_776) {
        let count = count as u64;
        let info = inspect(&bytes[..(128 << 10) + 32]).expect("inspects");
        assert_eq!(info.format, Format::Spz(Container::Network));
        assert_eq!((info.version, info.splats, info.fractional_bits), (2, count, 12));
        assert_eq!(info.packed_bytes, 19 * count);
        assert_eq!(info.decoded_bytes, 56 * count);
    }
}

#[test]
fn a_file_is_stable_after_one_cycle() {
    for (bytes, count) in ours_and(ROBOCOP, 267_776) {
        let original = zstd::bulk::decompress(&bytes, 6 << 20).expect("inflates");
        assert_eq!(original.len(), 16 + 19 * count);
        let first = unpacked(&decode(&bytes, &Limits::default()).expect("decodes"));
        assert!(first[..16] == original[..16], "the same header");
        let again = encode_spz(&decode(&bytes, &Limits::default()).expect("decodes"), SpzDialect::Network, 1)
            .expect("encodes");
        let second = unpacked(&decode(&again, &Limits::default()).expect("decodes"));
        assert!(first == second, "decode and encode of a re-encoded file change nothing");
    }
}

#[test]
fn a_file_becomes_a_ply_of_the_known_size() {
    for (bytes, count) in ours_and(ROBOCOP, 267_776) {
        let splats = decode(&bytes, &Limits::default()).expect("decodes");
        let ply = encode_ply(&splats).expect("encodes");
        assert_eq!(ply.len(), 356 + count.to_string().len() + 56 * count);
        assert!(decode(&ply, &Limits::default()).expect("decodes") == splats, "PLY keeps every bit");
    }
}

#[test]
fn a_ply_survives_both_dialects() {
    for (bytes, count) in ours_and("hamburger.ply", 52_709) {
        let splats = decode(&bytes, &Limits::default()).expect("decodes");
        assert_eq!(splats.len(), count);
        for dialect in [SpzDialect::Network, SpzDialect::NianticV3] {
            let packed = encode_spz(&splats, dialect, dialect.default_level()).expect("encodes");
            let back = decode(&packed, &Limits::default()).expect("decodes");
            for (before, after) in splats.positions.iter().zip(&back.positions) {
                for (before, after) in before.iter().zip(after) {
                    assert!((before - after).abs() <= 0.5 / 4096.0, "{before} became {after} in {dialect:?}");
                }
            }
        }
    }
}

#[test]
fn a_cut_sample_is_truncated() {
    for (bytes, _) in ours_and(ROBOCOP, 267_776) {
        let half = decode(&bytes[..bytes.len() / 2], &Limits::default());
        assert!(matches!(half, Err(SplatError::Truncated { .. })), "{half:?}");
    }
}
