//! Splat files.

use std::io::{Cursor, Write as _};

use flate2::Compression;
use flate2::write::GzEncoder;
use sn17_splat::{
    Export, Limits, Normals, SpzDialect, decode, encode_ply, encode_spz, inspect, is_unpacked_by_browsers,
    transcode_to_ply, write_ply,
};
use zip::write::SimpleFileOptions;
use zip::{ZipArchive, ZipWriter};

const LIMITS: Limits = Limits { compressed_bytes_max: 1 << 20, splats_max: 10_000 };

/// What decodes is whole, agrees with its inspection, and keeps every bit on its way through PLY.
pub(crate) fn network_file(input: &[u8]) -> bool {
    let info = inspect(input);
    let mut streamed = Vec::new();
    let transcoded = transcode_to_ply(input, &LIMITS, Normals::Zero, &mut streamed);
    let decoded = decode(input, &LIMITS).map_err(|error| error.to_string());
    assert_eq!(transcoded.is_ok(), decoded.is_ok(), "{transcoded:?}");
    let Ok(splats) = decoded else { return false };
    let mut whole = Vec::new();
    write_ply(&splats, Normals::Zero, &mut whole).expect("it can be written");
    assert!(streamed == whole, "both ways to PLY give the same file");
    splats.check().expect("what decodes is whole");
    assert_eq!(info.expect("what decodes can be inspected").splats, splats.len() as u64);
    let again = decode(&encode_ply(&splats).expect("it can be written"), &LIMITS).expect("it reads its own");
    assert!(again.positions == splats.positions && again.sh == splats.sh, "PLY keeps every bit");
    if let Ok(packed) = encode_spz(&splats, SpzDialect::NianticV3, 0) {
        assert_eq!(decode(&packed, &LIMITS).expect("it reads its own").len(), splats.len());
    }
    true
}

/// The input as it is and compressed, so that the fuzzer gets past checksums.
fn in_containers(input: &[u8]) -> [Vec<u8>; 3] {
    let mut gzip = GzEncoder::new(Vec::new(), Compression::none());
    gzip.write_all(input).expect("it is memory");
    let zstd = zstd::bulk::compress(input, 1).expect("it is memory");
    [input.to_vec(), gzip.finish().expect("it is memory"), zstd]
}

pub(crate) fn spz(input: &[u8]) -> bool {
    let _ = is_unpacked_by_browsers(input);
    in_containers(input).iter().filter(|file| network_file(file)).count() > 0
}

/// A miner's file in each format that a client can ask for. If none of its splats is broken, all can be read again.
pub(crate) fn conversion(input: &[u8]) -> bool {
    use Export::{Glb, Network, Ply, Records, Sog, SpzV2, SpzV3, SpzV4, Unpacked};
    let count = |file: &[u8]| sn17_import::import(Cursor::new(file), &LIMITS).map(|file| file.splats.len());
    let convert = |file: &Vec<u8>| {
        // These have no mark by which they could be recognised for certain.
        let _ = [Unpacked, Records].map(|format| format.convert(file.clone(), &LIMITS));
        let Ok(splats) = decode(file, &LIMITS) else { return false };
        // SOG rounds positions, so one at the very end of SPZ's range may come to lie outside.
        let is_inside = splats.positions.as_flattened().iter().all(|coordinate| coordinate.abs() < 2047.0);
        let is_whole = count(file).is_ok_and(|count| count == splats.len());
        for format in [Network, SpzV2, SpzV3, SpzV4, Glb, Sog, Ply] {
            let converted = format.convert(file.clone(), &LIMITS);
            if is_whole && (is_inside || format != Sog) {
                let again = count(&converted.unwrap_or_else(|error| panic!("to {format:?}: {error}")));
                assert_eq!(again.map_err(|error| format!("{error:#}")), Ok(splats.len()), "{format:?}");
            }
        }
        true
    };
    in_containers(input).iter().filter(|file| convert(file)).count() > 0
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
    let imported = sn17_import::import(Cursor::new(input), &LIMITS);
    let Ok(file) = imported.map_err(|error| format!("{error:#}")) else { return false };
    let _ = (file.left_out.to_string(), file.remark.map(|remark| remark.to_string()));
    file.splats.check().expect("what is read is whole");
    let submitted = Export::Network.encode(&file.splats).expect("what is read can be written");
    assert_eq!(decode(&submitted, &LIMITS).expect("it reads its own").len(), file.splats.len());
    true
}
