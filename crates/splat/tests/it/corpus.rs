//! Writes seeds for the corpus of `tests/fuzz`.

use std::fs;
use std::path::PathBuf;

use crate::build::{Payload, float_properties, ply_header, ply_one, unsized_zstd_frame};

fn folder(target: &str) -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/fuzz/corpus").join(target)
}

/// The seeds of both fuzz targets: one file for each container, version and kind of trouble.
fn seeds() -> Vec<(&'static str, &'static str, Vec<u8>)> {
    let version_1 = Payload::pattern(1, 2, 0);
    let version_2 = Payload::pattern(2, 2, 1);
    let version_3 = Payload::pattern(3, 2, 0);
    let version_4 = Payload { version: 4, ..Payload::pattern(3, 2, 1) };
    let lying = Payload { count: 9_999_999, ..version_2.clone() };
    let bomb = [version_2.bytes(), vec![0; 1 << 20]].concat();
    let camera = [&0xadbe_0002_u32.to_le_bytes()[..], &12_u32.to_le_bytes(), &[7; 12]].concat();
    let extended = Payload { flags: 2, ..version_4.clone() };
    let mut rest = float_properties();
    rest.extend((0..9).map(|index| format!("float f_rest_{index}")));
    let mut mixed = float_properties();
    mixed[3] = "uchar f_dc_0".into();
    mixed[7] = "double scale_0".into();
    let elements = ply_header(1, &float_properties())
        .replace("element vertex", "comment a\r\nelement camera 1\nproperty int id\nelement vertex");
    let body = |header: String, bytes: u8| [header.into_bytes(), (0..bytes).collect()].concat();
    vec![
        ("spz", "network_v1", version_1.network()),
        ("spz", "network_v2", version_2.network()),
        ("spz", "network_v2_unsized", unsized_zstd_frame(&version_2.bytes())),
        ("spz", "bad_network_lying_count", lying.network()),
        ("spz", "bad_network_bomb", unsized_zstd_frame(&bomb)),
        ("spz", "gzip_v1", version_1.gzip()),
        ("spz", "gzip_v2", version_2.gzip()),
        ("spz", "gzip_v3", version_3.gzip()),
        ("spz", "bad_gzip_lying_count", lying.gzip()),
        ("spz", "streams_v4", version_4.streams(&[])),
        ("spz", "streams_v4_extended", extended.streams(&camera)),
        ("ply", "plain", ply_one()),
        ("ply", "harmonics", body(ply_header(1, &rest), 14 * 4 + 9 * 4)),
        ("ply", "mixed_types", body(ply_header(1, &mixed), 14 * 4 - 3 + 4)),
        ("ply", "elements", body(elements, 4 + 14 * 4)),
        ("ply", "bad_lying_count", body(ply_header(9_999_999, &float_properties()), 56)),
        (
            "ply",
            "bad_ascii",
            ply_header(1, &float_properties()).replace("binary_little_endian", "ascii").into(),
        ),
    ]
}

/// Run with `SN17_WRITE_CORPUS=1` and `-- --ignored write_the_seeds` after a change of the seeds, and commit the result.
#[test]
#[ignore = "writes into the source tree"]
fn write_the_seeds() {
    if std::env::var_os("SN17_WRITE_CORPUS").is_none() {
        panic!("cannot run here: it writes into the source tree; SN17_WRITE_CORPUS=1 lets it");
    }
    for (target, name, bytes) in seeds() {
        fs::create_dir_all(folder(target)).expect("the folder can be made");
        fs::write(folder(target).join(name), bytes).expect("the seed can be written");
    }
}
