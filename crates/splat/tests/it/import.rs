//! Files as people have them: dialects of other tools, and single splats that cannot be drawn.

#![expect(clippy::cast_sign_loss, reason = "none of these numbers is negative")]

use std::io::Write as _;

use libm::expf;
use sn17_splat::{
    Container, Dialect, ImportError, Imported, LeftOut, Limits, PlyError, SplatError, Splats, SpzDialect,
    encode_ply, encode_spz, import,
};

use crate::build::{Payload, gzip_member, ply_header, record};

/// Value of the spherical harmonic of degree 0.
const SH_C0: f32 = 0.282_094_8;

pub(crate) fn imported(bytes: &[u8]) -> Imported {
    import(bytes, &Limits::default()).expect("it is read")
}

fn refused(bytes: &[u8]) -> ImportError {
    import(bytes, &Limits::default()).map(|file| file.dialect).expect_err("it is refused")
}

/// Four splats with colours and opacities that a byte holds exactly.
pub(crate) fn figure() -> Splats {
    let byte = |number: f32| (number / 255.0 - 0.5) / SH_C0;
    Splats {
        positions: vec![[0.0, 0.0, 0.0], [1.0, 0.5, -0.25], [-1.0, 2.0, 0.5], [0.25, -2.0, 1.0]],
        scales: vec![[-3.0, -2.5, -2.0]; 4],
        rotations: vec![
            [1.0, 0.0, 0.0, 0.0],
            [0.5, 0.5, 0.5, 0.5],
            [0.0, 1.0, 0.0, 0.0],
            [0.6, 0.0, 0.0, -0.8],
        ],
        opacities: vec![2.0, 1.0, 0.0, -1.0],
        colors: vec![[byte(255.0), byte(0.0), byte(51.0)]; 4],
        ..Splats::default()
    }
}

/// Whether two files show the same, up to the precision of the coarser one.
fn is_alike(one: &Splats, other: &Splats, tolerance: f32) -> bool {
    let numbers = |splats: &Splats| {
        let rotations = splats.rotations.iter().map(|quaternion| {
            let length = quaternion.iter().map(|part| part * part).sum::<f32>().sqrt();
            // A quaternion and its opposite are the same rotation.
            let sign =
                if quaternion.iter().copied().find(|part| part.abs() > 0.1) < Some(0.0) { -1.0 } else { 1.0 };
            quaternion.map(|part| sign * part / length)
        });
        let mut numbers =
            [splats.positions.concat(), splats.scales.concat(), splats.colors.concat()].concat();
        numbers.extend(rotations.flatten());
        numbers.extend(splats.opacities.iter().map(|logit| 1.0 / (1.0 + expf(-logit))));
        numbers.extend(&splats.sh);
        numbers
    };
    let (one, other) = (numbers(one), numbers(other));
    one.len() == other.len() && one.iter().zip(&other).all(|(one, other)| (one - other).abs() <= tolerance)
}

/// The file's rows as lines of text, or with each number's bytes reversed.
pub(crate) fn recoded(ply: &[u8], format: &str, write: impl Fn(&[u8], &mut Vec<u8>)) -> Vec<u8> {
    let end = b"end_header\n";
    let at = ply.windows(end.len()).position(|window| window == end).expect("a header") + end.len();
    let header = String::from_utf8_lossy(&ply[..at]).replace("binary_little_endian", format);
    let mut bytes = header.into_bytes();
    write(&ply[at..], &mut bytes);
    bytes
}

#[test]
fn ply_is_read_in_every_encoding() {
    let splats = figure();
    let ply = encode_ply(&splats).expect("encodes");
    assert_eq!(
        imported(&ply),
        Imported {
            splats: splats.clone(),
            dialect: Dialect::BinaryPly,
            left_out: LeftOut::default(),
            remark: None
        }
    );
    let big_endian = recoded(&ply, "binary_big_endian", |rows, out| {
        rows.as_chunks::<4>().0.iter().for_each(|number| out.extend(number.iter().rev()));
    });
    assert_eq!(imported(&big_endian).splats, splats);
    for separator in [" ", "\r\n", "\r", ", "] {
        let text = recoded(&ply, "ascii", |rows, out| {
            for number in rows.as_chunks::<4>().0 {
                let number = f32::from_le_bytes(*number);
                write!(out, "{number}{separator}").expect("writes");
            }
        });
        let file = imported(&text);
        assert_eq!((file.splats, file.dialect), (splats.clone(), Dialect::TextPly), "{separator:?}");
    }
    let old_mac: Vec<u8> = String::from_utf8_lossy(&ply[..ply.len() - 224]).replace('\n', "\r").into_bytes();
    assert_eq!(
        imported(&[&old_mac[..], &ply[ply.len() - 224..]].concat()).splats,
        splats,
        "carriage returns"
    );
    let padded = String::from_utf8_lossy(&ply[..ply.len() - 224])
        .replace("opacity", "opacity\0\0")
        .replace("ty float", "ty\u{a0}float");
    assert_eq!(
        imported(&[padded.as_bytes(), &ply[ply.len() - 224..]].concat()).splats,
        splats,
        "padded names"
    );
    assert_eq!(imported(&gzip_member(&ply)).splats, splats, "a .ply.gz");
    assert_eq!(imported(&[&ply[..], b"\r\n"].concat()).splats, splats, "a line end behind the data");
    assert_eq!(imported(&[b"\xef\xbb\xbf", &ply[..]].concat()).splats, splats, "a byte-order mark before it");
}

/// A longer line is refused, for its end could be within a number.
#[test]
fn a_line_of_text_has_at_most_64_kib() {
    let ply = encode_ply(&figure()).expect("encodes");
    let on_one_line = |line_bytes: usize| {
        recoded(&ply, "ascii", |rows, out| {
            let numbers = rows.as_chunks::<4>().0.iter().copied();
            let words: Vec<String> = numbers.map(|number| f32::from_le_bytes(number).to_string()).collect();
            let line = words.join(" ");
            out.resize(out.len() + line_bytes - line.len(), b' ');
            out.extend(line.bytes());
        })
    };
    assert_eq!(imported(&on_one_line(64 << 10)).splats, figure());
    let error = refused(&on_one_line((64 << 10) + 1));
    assert!(
        matches!(error, ImportError::Splat(SplatError::Ply(PlyError::LongLine { limit: 65_536 }))),
        "{error:?}"
    );
}

/// A PLY of one row, whose numbers follow from the properties' names.
fn one_row(properties: &[(&str, &str)]) -> Vec<u8> {
    let lines: Vec<String> = properties.iter().map(|(kind, name)| format!("{kind} {name}")).collect();
    let mut bytes = ply_header(1, &lines).into_bytes();
    for (kind, name) in properties {
        let number = match name.rsplit('_').next() {
            Some("red" | "r") => 255.0,
            Some("alpha" | "green" | "g") => 51.0,
            _ if name.contains("rot_") => 0.5,
            _ if name.contains("opacity") => 1.0,
            _ => 0.0_f32,
        };
        match *kind {
            "uchar" => bytes.push(number as u8),
            "double" => bytes.extend(f64::from(number).to_le_bytes()),
            _ => bytes.extend(number.to_le_bytes()),
        }
    }
    bytes
}

#[test]
fn ply_is_read_with_the_names_of_other_tools() {
    let f = |names: &[&'static str]| names.iter().map(|name| ("float", *name)).collect::<Vec<_>>();
    let shape = f(&["opacity", "scale_0", "scale_1", "scale_2", "rot_0", "rot_1", "rot_2", "rot_3"]);
    let rgb = [("uchar", "red"), ("uchar", "green"), ("uchar", "blue")];
    let red = [1.0, 0.2, 0.0].map(|share: f32| (share - 0.5) / SH_C0);

    let nerfstudio = [&f(&["x", "y", "z"])[..], &rgb, &shape].concat();
    assert_eq!(imported(&one_row(&nerfstudio)).splats.colors, [red]);

    // Of 2D Gaussian splatting: flat, with two sizes.
    let flat = [&f(&["x", "y", "z", "f_dc_0", "f_dc_1", "f_dc_2"])[..], &shape].concat();
    let flat: Vec<_> = flat.into_iter().filter(|(_, name)| *name != "scale_2").collect();
    let [scale] = imported(&one_row(&flat)).splats.scales[..] else { panic!("one splat") };
    assert!(scale[..2] == [0.0; 2] && scale[2] < -10.0, "{scale:?}");

    // CloudCompare calls what it does not know a scalar field, and what it has called so before once more.
    for prefix in ["scalar_", "scal_", "scalar_scal_"] {
        let renamed: Vec<(&str, String)> = [&f(&["f_dc_0", "f_dc_1", "f_dc_2"])[..], &shape]
            .concat()
            .into_iter()
            .map(|(kind, name)| (kind, format!("{prefix}{name}")))
            .collect();
        let named = renamed.iter().map(|(kind, name)| (*kind, name.as_str()));
        let properties: Vec<_> =
            [("double", "x"), ("double", "y"), ("double", "z")].into_iter().chain(named).collect();
        let splats = imported(&one_row(&properties)).splats;
        assert_eq!((splats.opacities[0], splats.rotations[0]), (1.0, [0.5; 4]), "{prefix}");
    }

    // Coloured points with sizes: neither turned nor transparent.
    let plain =
        [&f(&["x", "y", "z", "scale_0", "scale_1", "scale_2"])[..], &rgb, &[("uchar", "alpha")]].concat();
    let splats = imported(&one_row(&plain)).splats;
    assert_eq!(splats.rotations, [[1.0, 0.0, 0.0, 0.0]]);
    assert!((splats.opacities[0] - libm::logf(0.2 / 0.8)).abs() < 1e-6, "{:?}", splats.opacities);

    let cloud = [&f(&["x", "y", "z"])[..], &rgb].concat();
    assert!(
        refused(&one_row(&cloud)).to_string().contains("invalid ply header"),
        "points alone are no splats"
    );
}

/// Mip-Splatting stores each splat as trained, and beside it the radius of the filter that it is drawn with.
#[test]
fn a_filter_beside_a_splat_is_applied() {
    let properties: Vec<_> = ["x", "y", "z", "f_dc_0", "f_dc_1", "f_dc_2", "opacity", "scale_0", "scale_1"]
        .into_iter()
        .chain(["scale_2", "rot_0", "rot_1", "rot_2", "rot_3", "filter_3D"])
        .map(|name| ("float", name))
        .collect();
    let mut bytes = one_row(&properties);
    let radius = bytes.len() - 4;
    let plain = imported(&bytes).splats;
    assert!((plain.scales[0][0]).abs() < 1e-6 && (plain.opacities[0] - 1.0).abs() < 1e-6, "{plain:?}");
    bytes[radius..].copy_from_slice(&0.75_f32.to_le_bytes());
    let splats = imported(&bytes).splats;
    // A size of 1 becomes 1.25 along each axis, and the opacity falls by the same factor three times.
    let opacity = 0.8 * 0.8 * 0.8 / (1.0 + expf(-1.0));
    assert!(splats.scales[0].iter().all(|scale| (expf(*scale) - 1.25).abs() < 1e-5), "{splats:?}");
    assert!((1.0 / (1.0 + expf(-splats.opacities[0])) - opacity).abs() < 1e-5, "{splats:?}");
}

/// `SuperSplat` writes a linear opacity if some are above 1, and those are as opaque as can be.
#[test]
fn a_linear_opacity_counts_before_the_usual_one() {
    let names = ["x", "y", "z", "f_dc_0", "f_dc_1", "f_dc_2", "opacity", "scale_0", "scale_1", "scale_2"];
    let properties: Vec<_> = names.iter().chain(&["opacity_linear"]).map(|name| ("float", *name)).collect();
    let mut bytes = one_row(&properties);
    let at = bytes.len() - 4;
    for (opacity, logit) in [(0.2_f32, libm::logf(0.25)), (1.0, f32::INFINITY), (1.5, f32::INFINITY)] {
        bytes[at..].copy_from_slice(&opacity.to_le_bytes());
        let found = imported(&bytes).splats.opacities[0];
        assert!(found == logit || (found - logit).abs() < 1e-5, "{opacity}: {found}");
    }
}

/// What cannot be drawn is left out and counted, each for its own reason; what is flat is drawn.
#[test]
fn single_broken_splats_are_left_out() {
    let whole = figure();
    let with = |change: fn(&mut Splats)| {
        let mut splats = figure();
        // Enough of them that one is an exception.
        for _ in 0..3 {
            splats.positions.extend_from_within(..);
            splats.scales.extend_from_within(..);
            splats.rotations.extend_from_within(..);
            splats.opacities.extend_from_within(..);
            splats.colors.extend_from_within(..);
        }
        change(&mut splats);
        imported(&encode_ply(&splats).expect("encodes"))
    };
    type Case = (fn(&mut Splats), LeftOut, &'static str);
    let cases: [Case; 4] = [
        (
            |splats| splats.positions[1][0] = f32::NAN,
            LeftOut { not_finite: 1, ..LeftOut::default() },
            "not finite",
        ),
        (
            |splats| splats.rotations[1] = [0.0; 4],
            LeftOut { not_rotated: 1, ..LeftOut::default() },
            "length zero",
        ),
        (|splats| splats.positions[1][0] = 5000.0, LeftOut { far: 1, ..LeftOut::default() }, "range of SPZ"),
        (|splats| splats.scales[1][2] = f32::NEG_INFINITY, LeftOut::default(), ""),
    ];
    for (change, left_out, reason) in cases {
        let file = with(change);
        assert_eq!(file.left_out, left_out);
        assert_eq!(file.splats.len(), 8 * whole.len() - left_out.count());
        assert!(left_out.to_string().contains(reason), "{left_out}");
        let next = 2 - left_out.count();
        assert_eq!(file.splats.positions[next], whole.positions[2], "the others keep their order");
        encode_spz(&file.splats, SpzDialect::NianticV3, 1).expect("what was read can be written");
    }
    let mut large = figure();
    large.positions.iter_mut().flatten().for_each(|coordinate| *coordinate *= 10_000.0);
    let error = refused(&encode_ply(&large).expect("encodes"));
    assert!(matches!(error, ImportError::Far { far: 3, splats: 4 }), "{error}");
}

#[test]
fn at_most_a_tenth_may_lie_far_away() {
    let one_far_of = |count: usize| {
        let mut positions = vec![[0.0; 3]; count];
        positions[0][0] = 5000.0;
        let splats = Splats {
            positions,
            scales: vec![[-3.0; 3]; count],
            rotations: vec![[1.0, 0.0, 0.0, 0.0]; count],
            opacities: vec![1.0; count],
            colors: vec![[0.0; 3]; count],
            ..Splats::default()
        };
        encode_ply(&splats).expect("encodes")
    };
    assert_eq!(imported(&one_far_of(10)).left_out.far, 1);
    let error = refused(&one_far_of(9));
    assert!(matches!(error, ImportError::Far { far: 1, splats: 9 }), "{error}");
}

#[test]
fn records_of_32_bytes_are_read() {
    let splats = figure();
    let mut bytes = Vec::new();
    for splat in 0..splats.len() {
        for number in splats.positions[splat].into_iter().chain(splats.scales[splat].map(expf)) {
            bytes.extend(number.to_le_bytes());
        }
        bytes.extend([255, 0, 51, (255.0 / (1.0 + expf(-splats.opacities[splat]))).round() as u8]);
        bytes.extend(splats.rotations[splat].map(|part| (part * 128.0 + 128.0).clamp(0.0, 255.0) as u8));
    }
    let mut file = imported(&bytes);
    assert_eq!(file.dialect, Dialect::Splat);
    file.splats.turn_upside_down();
    assert!(is_alike(&file.splats, &splats, 0.01), "y points down in them: {:?}", file.splats);
    let cut = refused(&bytes[..bytes.len() - 1]);
    assert!(matches!(cut, ImportError::Splat(SplatError::Truncated { .. })), "{cut}");
}

/// The packed form of numbers from 0 to 1 with these widths in bits.
fn pack<const N: usize>(numbers: [f32; N], bits: [u32; N]) -> u32 {
    numbers.iter().zip(bits).fold(0, |packed, (number, bits)| {
        packed << bits | (number * ((1_u32 << bits) - 1) as f32).round() as u32
    })
}

#[test]
fn compressed_ply_is_read_old_and_new() {
    let splats = figure();
    let (low, high) = ([-1.0, -2.0, -0.25], [1.0, 2.0, 1.0]);
    let share = |number: f32, axis: usize| (number - low[axis]) / (high[axis] - low[axis]);
    let harmonics: [u8; 9] = [0, 64, 128, 191, 255, 1, 2, 3, 4];
    for (has_colors, has_harmonics) in [(false, false), (true, false), (true, true)] {
        let bounds = ["x", "y", "z", "scale_x", "scale_y", "scale_z", "r", "g", "b"];
        let groups = if has_colors { 3 } else { 2 };
        let names =
            (0..groups).flat_map(|group| ["min", "max"].map(|end| (end, &bounds[3 * group..3 * group + 3])));
        let names: Vec<String> = names
            .flat_map(|(end, names)| names.iter().map(move |name| format!("property float {end}_{name}\n")))
            .collect();
        let packed =
            ["position", "rotation", "scale", "color"].map(|name| format!("property uint packed_{name}\n"));
        let mut header = format!(
            "ply\nformat binary_little_endian 1.0\nelement chunk 1\n{}element vertex 4\n{}",
            names.concat(),
            packed.concat()
        );
        if has_harmonics {
            header += "element sh 4\n";
            (0..9).for_each(|index| header += &format!("property uchar f_rest_{index}\n"));
        }
        let mut bytes = format!("{header}end_header\n").into_bytes();
        let mut put = |numbers: &[f32]| numbers.iter().for_each(|number| bytes.extend(number.to_le_bytes()));
        put(&low);
        put(&high);
        put(&[-4.0; 3]);
        put(&[0.0; 3]);
        if has_colors {
            put(&[0.0; 3]);
            put(&[1.0; 3]);
        }
        for splat in 0..splats.len() {
            let position = [0, 1, 2].map(|axis| share(splats.positions[splat][axis], axis));
            let quaternion = splats.rotations[splat];
            let largest =
                (0..4).max_by(|a, b| quaternion[*a].abs().total_cmp(&quaternion[*b].abs())).expect("four");
            let sign = quaternion[largest].signum();
            let mut parts = (0..4)
                .filter(|part| *part != largest)
                .map(|part| sign * quaternion[part] / 2_f32.sqrt() + 0.5);
            let parts = [(); 3].map(|()| parts.next().expect("three"));
            let opacity = 1.0 / (1.0 + expf(-splats.opacities[splat]));
            for packed in [
                pack(position, [11, 10, 11]),
                (largest as u32) << 30 | pack(parts, [10, 10, 10]),
                pack(splats.scales[splat].map(|scale| (scale + 4.0) / 4.0), [11, 10, 11]),
                pack([1.0, 0.0, 0.2, opacity], [8, 8, 8, 8]),
            ] {
                bytes.extend(packed.to_le_bytes());
            }
        }
        if has_harmonics {
            (0..4).for_each(|_| bytes.extend(harmonics));
        }
        let file = imported(&bytes);
        assert_eq!(file.dialect, Dialect::CompressedPly);
        let plain = Splats { sh: Vec::new(), sh_degree: 0, ..file.splats.clone() };
        assert!(is_alike(&plain, &splats, 0.01), "{plain:?}");
        if has_harmonics {
            // Reds, greens, blues in the file; one after the other in memory.
            assert_eq!(file.splats.sh[..3], [-4.0, (191.5 / 256.0 - 0.5) * 8.0, (2.5 / 256.0 - 0.5) * 8.0]);
        }
    }
}

/// A file of `GaussianSplats3D` at a compression level, with one full bucket of two splats and one of the other two.
pub(crate) fn ksplat(splats: &Splats, level: u16) -> Vec<u8> {
    let mut header = vec![0; 4096];
    header[1] = 1;
    for (at, number) in [(4, 1_u32), (8, 1), (12, 4), (16, 4), (20, level.into())] {
        header[at..at + 4].copy_from_slice(&number.to_le_bytes());
    }
    let mut section = vec![0; 1024];
    for (at, number) in
        [(0, 4_u32), (4, 4), (8, 2), (12, 2), (16, 8_f32.to_bits()), (20, 12), (32, 1), (36, 1)]
    {
        section[at..at + 4].copy_from_slice(&number.to_le_bytes());
    }
    let mut bytes = [header, section].concat();
    bytes.extend(2_u32.to_le_bytes());
    let centres = [[0.5_f32, 0.5, 0.0], [0.0, 0.0, 0.5]];
    centres.as_flattened().iter().for_each(|number| bytes.extend(number.to_le_bytes()));
    // Numbers that half floats hold exactly have few digits, so the upper bits of a float are enough.
    let half = |number: f32| {
        let bits = number.to_bits();
        if number == 0.0 {
            0
        } else {
            (bits >> 16 & 0x8000 | ((bits >> 23 & 0xff) - 112) << 10 | bits >> 13 & 0x3ff) as u16
        }
    };
    for splat in 0..splats.len() {
        let centre = centres[splat / 2];
        let shape = [&splats.scales[splat].map(expf)[..], &splats.rotations[splat]].concat();
        if level == 0 {
            splats.positions[splat]
                .iter()
                .chain(&shape)
                .for_each(|number| bytes.extend(number.to_le_bytes()));
        } else {
            for (coordinate, centre) in splats.positions[splat].iter().zip(centre) {
                let steps = (coordinate - centre) / 4.0 * 32_767.0 + 32_767.0;
                bytes.extend((steps.round() as u16).to_le_bytes());
            }
            shape.iter().for_each(|number| bytes.extend(half(*number).to_le_bytes()));
        }
        bytes.extend([255, 0, 51, (255.0 / (1.0 + expf(-splats.opacities[splat]))).round() as u8]);
    }
    bytes
}

#[test]
fn the_viewers_own_format_is_read_at_every_level() {
    let splats = figure();
    for level in 0..=2 {
        let mut file = imported(&ksplat(&splats, level));
        assert_eq!(file.dialect, Dialect::Ksplat);
        file.splats.turn_upside_down();
        assert!(is_alike(&file.splats, &splats, 0.01), "level {level}: {:?}", file.splats);
    }
    let bytes = ksplat(&splats, 1);
    for length in [4096, 5119, 5120, 5130, bytes.len() - 1] {
        let error = refused(&bytes[..length]);
        assert!(matches!(error, ImportError::Splat(SplatError::Truncated { .. })), "{length}: {error}");
    }
    let with_sections = |count: u32| {
        let mut bytes = bytes.clone();
        bytes[4..8].copy_from_slice(&count.to_le_bytes());
        refused(&bytes)
    };
    let (most, more) = (with_sections(1024), with_sections(1025));
    assert!(matches!(most, ImportError::Splat(SplatError::Truncated { .. })), "{most}");
    assert!(matches!(more, ImportError::Splat(SplatError::Contents { stated: 1025, .. })), "{more}");
}

/// A file that says that y points down and z to the front is turned to SPZ's usual axes.
#[test]
fn declared_axes_are_honoured() {
    let version_3 = Payload { flags: 2, ..Payload::pattern(3, 50, 3) };
    let version_4 = Payload { version: 4, ..version_3.clone() };
    for container in [Container::Gzip, Container::Streams] {
        let with_axes = |system: u32| {
            let records = record(0xadbe_0003, &system.to_le_bytes());
            match container {
                Container::Gzip => version_3.gzip_extended(&records),
                Container::Network | Container::Streams => version_4.streams(&records),
            }
        };
        let plain = imported(&Payload { flags: 0, ..version_3.clone() }.gzip()).splats;
        assert_eq!(imported(&with_axes(4)).splats, plain, "the usual ones");
        let file = imported(&with_axes(6));
        assert_eq!(file.dialect, Dialect::Spz(container));
        let mut turned = file.splats;
        assert_ne!(turned, plain);
        turned.turn_upside_down();
        assert_eq!(turned, plain);
        let error = refused(&with_axes(16));
        assert!(matches!(error, ImportError::Splat(SplatError::Extensions)), "{error}");
    }
}

#[test]
fn other_files_are_named() {
    for (bytes, expected) in [
        (&b""[..], "the file is empty"),
        (b"PK\x03\x04 and so on", "a zip archive, not a splat: unpack it"),
        (b"\x89PNG\r\n\x1a\n", "an image"),
        (b"glTF\x02\0\0\0", "a mesh"),
        (b"\xff\xfep\0l\0y\0\n\0", "a UTF-16 text file, not a splat: save it as UTF-8"),
        (
            b"No results found for task ID 0\n",
            "a text file, not a splat; it begins with `No results found for task ID 0`",
        ),
        ("{\"é\": 1}".as_bytes(), "a text"),
        (&[0; 64], "not a supported splat file"),
        (&[0xff; 5000], "not a supported splat file"),
    ] {
        let message = refused(bytes).to_string();
        assert!(message.contains(expected), "{message}");
    }
}
