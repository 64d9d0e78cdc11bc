use std::io::{Cursor, Write as _};

use serde_json::{Value, json};
use zip::ZipWriter;
use zip::write::SimpleFileOptions;

use sn17_splat::Dialect;

use super::*;

/// An archive of two splats, whose pictures have these pixels.
fn archive(meta: &Value, pictures: &[(&str, u32, &[[u8; 4]])]) -> Vec<u8> {
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    for (name, width, pixels) in pictures {
        archive.start_file(*name, SimpleFileOptions::default()).unwrap();
        let height = u32::try_from(pixels.len()).unwrap() / width;
        let picture = RgbaImage::from_raw(*width, height, pixels.concat()).unwrap();
        let mut webp = Cursor::new(Vec::new());
        picture.write_to(&mut webp, image::ImageFormat::WebP).unwrap();
        archive.write_all(webp.get_ref()).unwrap();
    }
    archive.start_file(META, SimpleFileOptions::default()).unwrap();
    archive.write_all(meta.to_string().as_bytes()).unwrap();
    archive.finish().unwrap().into_inner()
}

fn sog(version: u32, count: u32, quats: [[u8; 4]; 2], opacities: [u8; 2], bands: u8) -> Vec<u8> {
    let codebook: Vec<Option<f32>> =
        (0..=255_u8).map(|byte| (byte > 0).then_some((f32::from(byte) - 128.0) / 64.0)).collect();
    let mut meta = json!({
        "version": version, "count": count,
        "means": {"mins": [-1, -1, 0], "maxs": [1, 1, 0], "files": ["low", "high"]},
        "scales": {"codebook": codebook, "files": ["scales"]},
        "quats": {"files": ["quats"]},
        "sh0": {"codebook": codebook, "files": ["colors"]},
    });
    if bands > 0 {
        meta["shN"] =
            json!({"count": 2, "bands": bands, "codebook": codebook, "files": ["palette", "labels"]});
    }
    let mut palette = vec![[128, 128, 128, 255]; 192];
    palette[3..6].copy_from_slice(&[[64, 128, 192, 255], [128, 192, 64, 255], [192, 64, 128, 255]]);
    let [first, second] = opacities;
    archive(
        &meta,
        &[
            ("low", 2, &[[0, 255, 0, 255], [255, 0, 0, 255]]),
            ("high", 2, &[[0, 255, 0, 255], [255, 128, 0, 255]]),
            ("scales", 2, &[[64, 128, 192, 255], [0, 128, 128, 255]]),
            ("quats", 2, &quats),
            ("colors", 2, &[[192, 128, 64, first], [128, 128, 128, second]]),
            ("palette", 192, &palette),
            ("labels", 2, &[[1, 0, 0, 255], [0, 0, 0, 255]]),
        ],
    )
}

fn read_bytes(bytes: Vec<u8>, limits: &Limits) -> anyhow::Result<Splats> {
    read(open(Cursor::new(bytes)).expect("an archive with meta.json"), limits)
}

#[track_caller]
fn check(found: &[f32], expected: &[f32]) {
    let is_near = |(found, expected): (&f32, &f32)| (found - expected).abs() < 0.01;
    assert!(found.len() == expected.len() && found.iter().zip(expected).all(is_near), "{found:?}");
}

#[test]
fn both_versions_are_read() {
    let edge = 1_f32.exp_m1();
    // Not turned, and half a turn around x.
    let old = sog(2, 2, [[128, 128, 128, 252], [128, 128, 128, 253]], [51, 255], 1);
    let new = sog(3, 2, [[128, 128, 128, 255], [255, 128, 128, 255]], [102, 255], 0);
    for (bytes, opacity, degree) in [(old, 0.2_f32, 1), (new, 0.25, 0)] {
        let splats = read_bytes(bytes, &Limits::default()).unwrap();
        check(splats.positions.as_flattened(), &[-edge, edge, 0.0, edge, 0.0, 0.0]);
        check(splats.scales.as_flattened(), &[-1.0, 0.0, 1.0, -2.0, 0.0, 0.0]);
        check(splats.rotations.as_flattened(), &[1.0, 0.0, 0.0, 0.0, 0.0, 1.0, 0.0, 0.0]);
        check(splats.colors.as_flattened(), &[1.0, 0.0, -1.0, 0.0, 0.0, 0.0]);
        check(&splats.opacities[..1], &[(opacity / (1.0 - opacity)).ln()]);
        assert!(splats.opacities[1] == f32::INFINITY && splats.sh_degree == degree, "{splats:?}");
        if degree == 1 {
            check(&splats.sh[..9], &[-1.0, 0.0, 1.0, 0.0, 1.0, -1.0, 1.0, -1.0, 0.0]);
            check(&splats.sh[9..], &[0.0; 9]);
        }
    }
}

/// The first version has bounds instead of codebooks, and opacities as logits.
#[test]
fn the_first_version_is_read() {
    let meta = json!({
        "means": {"shape": [2, 3], "mins": [-1, -1, 0], "maxs": [1, 1, 0], "files": ["low", "high"]},
        "scales": {"shape": [2, 3], "mins": [-8, -8, -8], "maxs": [0, 0, 8], "files": ["scales"]},
        "quats": {"shape": [2, 4], "encoding": "quaternion_packed", "files": ["quats"]},
        "sh0": {"shape": [2, 1, 4], "mins": [-1, -1, -1, -5], "maxs": [1, 1, 1, 5], "files": ["colors"]},
        "shN": {"shape": [2, 9], "mins": -1, "maxs": 1, "quantization": 8, "files": ["palette", "labels"]},
    });
    let bytes = archive(
        &meta,
        &[
            ("low", 2, &[[0, 255, 0, 255], [255, 0, 0, 255]]),
            ("high", 2, &[[0, 255, 0, 255], [255, 128, 0, 255]]),
            ("scales", 2, &[[0, 255, 0, 255], [255, 255, 255, 255]]),
            ("quats", 2, &[[128, 128, 128, 252], [128, 128, 128, 253]]),
            ("colors", 2, &[[255, 0, 255, 255], [0, 0, 0, 0]]),
            ("palette", 192, &[[255, 0, 255, 255]; 192]),
            ("labels", 2, &[[1, 0, 0, 255], [0, 0, 0, 255]]),
        ],
    );
    let splats = read_bytes(bytes, &Limits::default()).unwrap();
    let edge = 1_f32.exp_m1();
    check(splats.positions.as_flattened(), &[-edge, edge, 0.0, edge, 0.0, 0.0]);
    check(splats.scales.as_flattened(), &[-8.0, 0.0, -8.0, 0.0, 0.0, 8.0]);
    check(&splats.opacities, &[5.0, -5.0]);
    check(&splats.colors[0], &[1.0, -1.0, 1.0]);
    assert_eq!(splats.sh_degree, 1);
    check(&splats.sh, &[1.0, -1.0, 1.0].repeat(6));
}

#[test]
fn an_unpacked_archive_is_read_by_its_folder_and_by_its_description() {
    let bytes = sog(2, 2, [[128, 128, 128, 252], [128, 128, 128, 253]], [51, 255], 1);
    let packed = read_bytes(bytes.clone(), &Limits::default()).unwrap();
    let folder = tempfile::tempdir().unwrap();
    open(Cursor::new(bytes)).unwrap().extract(folder.path()).unwrap();
    for path in [folder.path().to_owned(), folder.path().join(META)] {
        let file = crate::read(&path).unwrap();
        assert_eq!((file.splats, file.dialect), (packed.clone(), Dialect::Sog), "{}", path.display());
    }
    std::fs::remove_file(folder.path().join("colors")).unwrap();
    let said = format!("{:#}", crate::read(folder.path()).unwrap_err());
    assert!(said.contains("meta.json: cannot read") && said.contains("colors"), "{said}");
    std::fs::remove_file(folder.path().join(META)).unwrap();
    let said = crate::read(folder.path()).unwrap_err().to_string();
    assert!(said.contains("is a folder: give the splat file in it"), "{said}");
}

/// The files of an archive once in each of these folders, beside what macOS adds.
fn zipped_in(folders: &[&str], bytes: &[u8]) -> Vec<u8> {
    let mut plain = ZipArchive::new(Cursor::new(bytes)).unwrap();
    let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
    archive.start_file("__MACOSX/robot/._meta.json", SimpleFileOptions::default()).unwrap();
    for folder in folders {
        for index in 0..plain.len() {
            let file = plain.by_index(index).unwrap();
            let name = format!("{folder}{}", file.name().unwrap());
            archive.raw_copy_file_rename(file, name).unwrap();
        }
    }
    archive.finish().unwrap().into_inner()
}

#[test]
fn an_archive_is_read_with_its_folder_zipped_and_unpacked() {
    let bytes = sog(2, 2, [[128, 128, 128, 252], [128, 128, 128, 253]], [51, 255], 1);
    let plain = read_bytes(bytes.clone(), &Limits::default()).unwrap();
    let import =
        |folders: &[&str]| crate::import(Cursor::new(zipped_in(folders, &bytes)), &Limits::default());
    for folders in [&["robot/"][..], &["Downloads/größer/"], &["robot\\"], &["old/", ""]] {
        assert_eq!(import(folders).unwrap().splats, plain, "{folders:?}");
    }
    let said = import(&["b/", "a/"]).unwrap_err().to_string();
    assert!(said.contains("2 objects (a/, …)"), "{said}");

    let folder = tempfile::tempdir().unwrap();
    let unpack =
        |name| open(Cursor::new(zipped_in(&[name], &bytes))).unwrap().extract(folder.path()).unwrap();
    unpack("robot/");
    assert_eq!(crate::read(folder.path()).unwrap().splats, plain);
    unpack("another/");
    assert!(crate::read(folder.path()).unwrap_err().to_string().contains("is a folder"));
}

#[test]
fn what_cannot_be_read_is_named() {
    let quats = [[128; 4]; 2];
    let error = |bytes, limits: &Limits| format!("{:#}", read_bytes(bytes, limits).unwrap_err());
    let limits = Limits::default();
    for (bytes, words) in [
        (sog(4, 2, quats, [0; 2], 0), "SOG of version 4, above 3: export it as PLY"),
        (archive(&json!({"means": {"shape": [2, 3]}}), &[]), "its meta.json is broken: missing field"),
        (archive(&json!({"version": 2}), &[]), "its meta.json is broken: missing field"),
        (sog(3, 3, quats, [0; 2], 0), "one of its images has fewer pixels than there are splats"),
    ] {
        let said = error(bytes, &limits);
        assert!(said.contains(words), "{said}");
    }
    let said = error(sog(2, 2, quats, [0; 2], 0), &limits.with_splats_max(1));
    assert!(said.contains("announces 2 splats, more than 1"), "{said}");
    let other = archive(&json!({}), &[]);
    assert!(open(Cursor::new(&other[..other.len() - 30])).is_none(), "a broken archive is none");
}
