//! Splat files.

use std::io::{Cursor, Write as _};

use flate2::Compression;
use flate2::write::GzEncoder;
use sn17_splat::{Export, Limits, SpzDialect, decode, encode_ply, encode_spz, inspect};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

const LIMITS: Limits = Limits { compressed_bytes_max: 1 << 20, splats_max: 10_000 };

/// What decodes is whole, agrees with its inspection, and keeps every bit on its way through PLY.
pub(crate) fn network_file(input: &[u8]) -> bool {
    let info = inspect(input);
    let Ok(splats) = decode(input, &LIMITS) else { return false };
    splats.check().expect("what decodes is whole");
    assert_eq!(info.expect("what decodes can be inspected").splats, splats.len() as u64);
    let again = decode(&encode_ply(&splats).expect("it can be written"), &LIMITS).expect("it reads its own");
    assert!(again.positions == splats.positions && again.sh == splats.sh, "PLY keeps every bit");
    if let Ok(packed) = encode_spz(&splats, SpzDialect::NianticV3, 0) {
        assert_eq!(decode(&packed, &LIMITS).expect("it reads its own").len(), splats.len());
    }
    true
}

/// The input as a file and as the content of gzip, so that the fuzzer gets past the checksum.
pub(crate) fn spz(input: &[u8]) -> bool {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::none());
    gzip.write_all(input).expect("it is memory");
    network_file(input) | network_file(&gzip.finish().expect("it is memory"))
}

/// The input as a user's file, and as the description in an archive of SOG, whose checksums the fuzzer cannot guess.
pub(crate) fn own_file(input: &[u8]) -> bool {
    can_be_submitted(input) | (input.starts_with(b"{") && can_be_submitted(&sog_described_by(input)))
}

fn sog_described_by(meta: &[u8]) -> Vec<u8> {
    let write = || {
        let mut pictures = ZipArchive::new(Cursor::new(include_bytes!("../corpus/splat_file/sog")))?;
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for index in 0..pictures.len() {
            let file = pictures.by_index(index)?;
            if file.name_raw() != b"meta.json" {
                archive.raw_copy_file(file)?;
            }
        }
        archive.start_file("meta.json", SimpleFileOptions::default())?;
        archive.write_all(meta)?;
        archive.finish()
    };
    write().expect("it is memory").into_inner()
}

/// Whatever is read can be submitted.
fn can_be_submitted(input: &[u8]) -> bool {
    let Ok(file) = sn17_splat_file::import(Cursor::new(input), &LIMITS) else { return false };
    file.splats.check().expect("what is read is whole");
    let submitted = Export::Network.encode(&file.splats).expect("what is read can be written");
    assert_eq!(decode(&submitted, &LIMITS).expect("it reads its own").len(), file.splats.len());
    true
}
