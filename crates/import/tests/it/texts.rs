//! OBJ and PLY, as different programs write them.

use glam::Vec3;
use image::ImageFormat;

use crate::read::{BLUE, GREEN, RED, assert_colours, assert_refused, colour_at, read, read_in, texture};

const SQUARE: &str = "v 0 0 0\nv 1 0 0\nv 1 1 0\nv 0 1 0\n";
const XYZ: &str = "element vertex 4\nproperty float x\nproperty float y\nproperty float z\n";
const RGB: &str = "property uchar red\nproperty uchar green\nproperty uchar blue\n";
const FACE: &str = "element face 1\nproperty list uchar int vertex_indices\n";
/// Red grows with x, and green with y.
const GRADIENT: [Vec3; 3] =
    [Vec3::new(0.25, 0.75, 0.0), Vec3::new(0.75, 0.75, 0.0), Vec3::new(0.25, 0.25, 0.0)];

#[test]
fn vertex_colours_of_obj_are_read_however_it_is_saved() {
    let plain = "v 0 0 0 0 0 0\nv 1 0 0 R 0 0\nv 1 1 0 R R 0\nv 0 1 0 0 R 0\nf 1 2 3 4\n";
    for text in [
        plain.replace('R', "255"),
        format!("\u{feff}{}", plain.replace('\n', "\r\n")),
        plain.replace('\n', "\r"),
        plain.replace(' ', "\t"),
        plain.replace("0\n", "0 1 # alpha\n"),
        plain.replace("1 2 3 4", "-4//1 -3//1 \\\n -2//1 -1//1\nl 1 2"),
    ] {
        let text = text.replace('R', "1");
        assert_colours(&read([text.as_bytes(), b"# Gr\xfcn"].concat()), GRADIENT);
    }
}

#[test]
fn materials_and_textures_lie_beside_the_file() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("my wood.png"), texture(ImageFormat::Png)).unwrap();
    let obj =
        format!("mtllib a b.mtl\n{SQUARE}vt 0 0\nvt 1 0\nvt 1 1\nvt 0 1\nusemtl wood\nf 1/1 2/2 3/3 4/4");
    let with = |map: &str| {
        std::fs::write(folder.path().join("a b.mtl"), format!("newmtl wood\nKd 0.4\nmap_Kd {map}")).unwrap();
        read_in(Some(folder.path()), &obj)
    };
    for map in ["my wood.png", "-s 1 1 1 -clamp on ./my wood.png", r"C:\Users\me\my wood.png"] {
        assert_colours(&with(map).unwrap().0, [RED, GREEN, BLUE]);
    }
    assert!(with("lost.png").unwrap().1.contains("`lost.png` is not beside the mesh"));
    let outside = tempfile::NamedTempFile::new().unwrap();
    std::os::unix::fs::symlink(&outside, folder.path().join("link.png")).unwrap();
    assert!(with("link.png").unwrap_err().contains("a link out of its folder"));
    assert!(with("../other.png").unwrap_err().contains("outside of its folder"));
    assert!(read_in(None, &obj).unwrap().1.contains("`a b.mtl` is not beside the mesh"));

    let header = format!(
        "ply\nformat ascii 1.0\ncomment TextureFile my wood.png\n{XYZ}{FACE}property list uchar float texcoord\n"
    );
    let ply = format!("{header}end_header\n{}4 0 1 2 3 8 0 0 1 0 1 1 0 1", SQUARE.replace("v ", ""));
    assert_colours(&read_in(Some(folder.path()), ply).unwrap().0, [RED, GREEN, BLUE]);
}

#[test]
fn ply_is_read_in_each_encoding() {
    let header = |format: &str| format!("ply\nformat {format} 1.0\n{XYZ}{RGB}{FACE}end_header\n");
    let text = header("ascii") + "0 0 0 0 0 0\n1 0 0 255 0 0 \n1 1 0 255 255 0\n0 1 0 0 255 0\n\n4 0 1 2 3\n";
    assert_colours(&read(text.replace('\n', "\r\n")), GRADIENT);
    assert!(read_in(None, text.replace("\n1 0 0", "\n-nan 0 0")).unwrap().1.contains("1 of 2 triangles"));
    assert_refused(text.replace("4 0 1", "4 0 -1"), "vertex that does not exist");
    assert_refused(text.replace("face 1", "face 0"), "no faces");
    assert_refused(text.replace("face 1", "face 40001"), "more than 40000 triangles");
    for (format, bytes) in [("little", u32::to_le_bytes as fn(u32) -> [u8; 4]), ("big", u32::to_be_bytes)] {
        let mut file = header(&format!("binary_{format}_endian")).into_bytes();
        for corner in [[0_u8, 0, 0], [255, 0, 0], [255, 255, 0], [0, 255, 0]] {
            file.extend(corner.into_iter().flat_map(|at| bytes(f32::from(at).to_bits())).chain(corner));
        }
        file.extend([4].into_iter().chain((0..4).flat_map(bytes)));
        assert_colours(&read(&file), GRADIENT);
        assert_refused(&file[..file.len() - 1], "cut off");
    }
}

#[test]
fn a_concave_face_keeps_its_notch() {
    let splats = read("v 2 1 0\nv 1 1 0\nv 1 2 0\nv 0 2 0\nv 0 0 0\nv 2 0 0\nf 1 2 3 4 5 6");
    assert_eq!([(0.1, 0.1), (-0.1, 0.1)].map(|(x, y)| colour_at(&splats, x, y).is_some()), [false, true]);
}

#[test]
fn a_broken_obj_is_refused_with_its_cause() {
    for (rest, words) in [
        ("", "no faces"),
        ("f 1 2 2", "none of its triangles has an area"),
        ("v nan 0 0\nf 1 2 5", "NaN"),
        ("f 1 2 9", "out of bounds"),
        ("vt 0 0\nf 1/-9 2/1 3/1", "out of bounds"),
        ("v 1 2", "vertex 5 has fewer than three"),
    ] {
        assert_refused(format!("{SQUARE}{rest}"), words);
    }
}

#[test]
fn the_number_of_material_libraries_is_limited() {
    let naming = |count: usize| {
        (0..count).map(|number| format!("mtllib {number}.mtl\n")).collect::<String>() + SQUARE + "f 1 2 3"
    };
    assert!(!read(naming(256)).is_empty());
    assert_refused(naming(257), "more than 256 MTL files");
}

/// The square with texture coordinates, after these lines.
fn mapped_square(start: &str) -> String {
    format!("{start}\n{SQUARE}vt 0 0\nvt 1 0\nvt 1 1\nvt 0 1\nf 1/1 2/2 3/3 4/4")
}

#[test]
fn a_material_is_found_however_it_is_written() {
    let folder = tempfile::tempdir().unwrap();
    let utf16: Vec<u8> =
        "\u{feff}newmtl red\nKd 0.8 0.1 0.1".encode_utf16().flat_map(u16::to_le_bytes).collect();
    let plain = b"newmtl red\nKd 0.8 0.1 0.1".as_slice();
    for (start, library) in [
        ("# from C:\\models\\\nmtllib m.mtl\nusemtl red", plain),
        ("mtllib m.mtl\nusemtl red # body", plain),
        ("mtllib m.mtl\nusemtl Red", plain),
        ("mtllib m.mtl\nusemtl red", b"newmtl red\nKd 0,8 0,1 0,1"),
        ("mtllib m.mtl\nusemtl red", &utf16),
        ("mtllib m.mtl\nusemtl M #1", b"newmtl M #1\nKd 0.8 0.1 0.1\nnewmtl M #2\nKd 0 0 1"),
    ] {
        std::fs::write(folder.path().join("m.mtl"), library).unwrap();
        let (splats, notes) = read_in(Some(folder.path()), mapped_square(start)).unwrap();
        let colour = colour_at(&splats, 0.0, 0.0).unwrap();
        assert!(colour.x > 4.0 * colour.z && notes.is_empty(), "{start}: {colour} {notes}");
    }
    let (_, notes) = read_in(Some(folder.path()), mapped_square("mtllib m.mtl\nusemtl M #3")).unwrap();
    assert!(notes.contains("no MTL file has the material `M #3`"), "{notes}");
}

#[test]
fn a_texture_is_scaled_and_moved_and_found_without_a_library() {
    let folder = tempfile::tempdir().unwrap();
    std::fs::write(folder.path().join("texture.png"), texture(ImageFormat::Png)).unwrap();
    for (options, colours) in [("-o -0.5 0 0", [GREEN, RED, Vec3::ZERO]), ("-s 0.5 1 1", [RED, RED, BLUE])] {
        std::fs::write(folder.path().join("m.mtl"), format!("newmtl a\nmap_Kd {options} texture.png"))
            .unwrap();
        assert_colours(
            &read_in(Some(folder.path()), mapped_square("mtllib m.mtl\nusemtl a")).unwrap().0,
            colours,
        );
    }
    let (splats, notes) = read_in(Some(folder.path()), mapped_square("")).unwrap();
    assert_colours(&splats, [RED, GREEN, BLUE]);
    assert!(notes.contains("`texture.png` beside it"), "{notes}");

    let header = format!("ply\nformat ascii 1.0\ncomment TextureFile texture.png\n{XYZ}{FACE}");
    let rows = format!("{}4 0 1 2 3 8 0 0 1 0 1 1 0 1", SQUARE.replace("v ", ""));
    let ply = format!("{header}property list uchar double texcoord\nend_header\n{rows}");
    assert_colours(&read_in(Some(folder.path()), ply).unwrap().0, [RED, GREEN, BLUE]);
}

#[test]
fn map_coordinates_keep_their_shape() {
    let corners = [
        "400000.0 5300000.0 0 0 0 0",
        "400000.1 5300000.0 0 R 0 0",
        "400000.1 5300000.1 0 R R 0",
        "400000.0 5300000.1 0 0 R 0",
    ];
    let obj = format!("v {}\nf 1 2 3 4", corners.join("\nv ").replace('R', "1"));
    assert_colours(&read(obj), GRADIENT);
    let header = format!("ply\nformat ascii 1.0\n{}{RGB}{FACE}end_header\n", XYZ.replace("float", "double"));
    assert_colours(&read(header + &corners.join("\n").replace('R', "255") + "\n4 0 1 2 3"), GRADIENT);
}

#[test]
fn fbx_is_refused_by_name() {
    assert_refused(b"Kaydara FBX Binary  \0", "it is FBX");
    assert_refused("; FBX 7.4.0 project file\n", "it is FBX");
}
