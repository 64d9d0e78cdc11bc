//! OBJ and USDZ carry the maps, and STL and 3MF use a closed source.

use std::io::Cursor;

use glam::Vec3;
use image::{ImageFormat, Rgba, RgbaImage};
use serde_json::json;
use sn17_splat::MeshFormat::{Obj, ObjZip, Stl, ThreeMf, Usdz};
use sn17_teams::model::mesh_export::{ExportOptions, Scale};

use crate::meshes::{PLAIN, Source, cuboid, encoded, obj_values, sphere, unzip, warning_codes};

fn with_all_maps() -> Source {
    let mut source = Source::empty();
    source.add_part("Left wheel #1", &sphere(8), json!({}));
    let [color, finish, normal, emission] =
        [[255, 0, 0, 51], [0, 100, 200, 255], [128, 128, 255, 255], [0, 0, 255, 255]].map(|texel| {
            source.add_texture(encoded(RgbaImage::from_pixel(4, 4, Rgba(texel)), ImageFormat::Png))
        });
    source.set_material(json!({
        "name": "1 Paint",
        "alphaMode": "BLEND",
        "pbrMetallicRoughness": { "baseColorTexture": color, "metallicRoughnessTexture": finish, "metallicFactor": 0.5 },
        "normalTexture": normal,
        "emissiveTexture": emission,
        "emissiveFactor": [1, 1, 1],
    }));
    source
}

/// The number of triangles, the far corner and the volume.
pub(crate) fn measure_stl(file: &[u8]) -> (usize, Vec3, f32) {
    let mesh = stl_io::read_stl(&mut Cursor::new(file)).unwrap();
    let points: Vec<Vec3> = mesh.vertices.iter().map(|vertex| vertex.0.into()).collect();
    let corners = mesh.faces.iter().map(|face| face.vertices.map(|vertex| points[vertex]));
    let volume = corners.map(|[a, b, c]| a.dot(b.cross(c)) / 6.0).sum();
    (mesh.faces.len(), points.into_iter().fold(Vec3::ZERO, Vec3::max), volume)
}

#[test]
fn an_obj_has_its_parts_and_a_file_for_every_map() {
    let export = with_all_maps().export(Obj, PLAIN);
    let obj = str::from_utf8(&export.file).unwrap();
    assert!(
        obj.contains("\nmtllib my_prop.obj.mtl\no Left_wheel__1\n") && obj.contains("\nusemtl _1_Paint\n")
    );
    assert_eq!(obj_values(&export.file, "vt").len(), obj_values(&export.file, "v").len());
    let mtl = str::from_utf8(&export.companions[0].1).unwrap();
    for (statement, texel) in [
        ("map_Kd ", [255, 0, 0]),
        ("map_d ", [51; 3]),
        ("map_Pr ", [100; 3]),
        ("map_Pm ", [100; 3]),
        ("map_Bump ", [128, 128, 255]),
        ("map_Ke ", [0, 0, 255]),
    ] {
        let name = mtl.lines().find_map(|line| line.strip_prefix(statement)).expect(statement);
        let (_, file) = export.companions.iter().find(|(other, _)| other == name).expect(name);
        assert_eq!(image::load_from_memory(file).unwrap().to_rgb8().get_pixel(1, 1).0, texel, "{name}");
    }
    assert!(mtl.contains("map_Kd my_prop.obj.color.png\n"));
    assert_eq!(unzip(&with_all_maps().export(ObjZip, PLAIN).file).len(), 2 + 6);
}

#[test]
fn a_usdz_connects_every_map() {
    let files = unzip(&with_all_maps().export(Usdz, PLAIN).file);
    let layer = str::from_utf8(&files["object.usda"]).unwrap();
    for input in ["diffuseColor", "opacity", "roughness", "metallic", "normal", "emissiveColor"] {
        assert!(layer.contains(&format!("inputs:{input}.connect = </Object/_1_Paint/")), "{input}");
    }
    let assets: Vec<&str> = layer.split('@').skip(1).step_by(2).collect();
    assert_eq!(assets.len(), 4);
    assert!(assets.iter().all(|name| files.contains_key(*name)));
    assert!(layer.contains("def Mesh \"Left_wheel__1\""));
}

#[test]
fn a_format_without_skins_warns_about_the_rig() {
    let mut source = Source::of(&cuboid([1.0; 3]));
    assert!(source.export(Usdz, PLAIN).warnings.is_empty());
    source.add_rig(8, json!({}));
    assert!(source.export(Usdz, PLAIN).warnings[0].message.contains("rig and animations"));
}

#[test]
fn a_closed_source_is_printed_as_it_is_even_if_mirrored_and_stretched() {
    let mut source = Source::empty();
    source.add_part("Crate", &cuboid([1.0; 3]), json!({ "scale": [-2, 0.5, 1] }));
    let (triangles, corner, volume) = measure_stl(&source.export(Stl, PLAIN).file);
    assert_eq!(triangles, 12);
    assert!(corner.abs_diff_eq(Vec3::new(100.0, 50.0, 25.0), 1e-3), "{corner}");
    assert!((volume - 125_000.0).abs() < 1.0);

    let tall = ExportOptions { scale: Some(Scale::Height(10.0)), ..PLAIN };
    assert!(measure_stl(&source.export(Stl, tall).file).1.abs_diff_eq(Vec3::new(40.0, 20.0, 10.0), 1e-3));
}

#[test]
fn a_mirrored_and_stretched_obj_has_outward_faces_and_normals() {
    let shape = sphere(12);
    let mut source = Source::empty();
    source.add_part("Egg", &shape, json!({ "scale": [-1, 3, 1] }));
    let normals = source.0.add_floats(&shape.positions);
    source.first_primitive()["attributes"]["NORMAL"] = normals.into();
    let obj = source.export(Obj, PLAIN).file;
    let [points, normals] = ["v", "vn"].map(|keyword| obj_values(&obj, keyword));
    for (point, normal) in points.iter().zip(&normals) {
        let gradient = (Vec3::from_slice(point) / Vec3::new(1.0, 9.0, 1.0)).normalize();
        assert!(gradient.abs_diff_eq(Vec3::from_slice(normal), 1e-3));
    }
    let corner =
        |text: &str| Vec3::from_slice(&points[text.split('/').next().unwrap().parse::<usize>().unwrap() - 1]);
    for face in str::from_utf8(&obj).unwrap().lines().filter_map(|line| line.strip_prefix("f ")) {
        let [a, b, c] = face.split(' ').map(corner).collect::<Vec<_>>()[..] else { panic!() };
        assert!(a.dot(b.cross(c)) > -1e-6);
    }
}

#[test]
fn seams_and_touching_parts_do_not_make_a_mesh_open() {
    assert!(
        measure_stl(
            &Source::of(&sphere(20)).export(Stl, ExportOptions { triangles: Some(300), ..PLAIN }).file
        )
        .0 <= 300
    );
    let mut stack = Source::of(&cuboid([1.0; 3]));
    stack.add_root(json!({ "mesh": 0, "translation": [0, 1, 0] }));
    assert_eq!(stack.export(Stl, PLAIN).triangles, 24);
}

#[test]
fn a_thin_solid_stays_watertight_and_exact_in_size_at_a_low_budget() {
    let mut lens = Source::empty();
    lens.add_part("Lens", &sphere(60), json!({ "scale": [1, 0.02, 1] }));
    let file = lens.export(Stl, ExportOptions { triangles: Some(200), ..PLAIN }).file;
    stl_io::read_stl(&mut Cursor::new(&file)).unwrap().validate().unwrap();
    let (triangles, corner, _) = measure_stl(&file);
    assert!((150..=200).contains(&triangles) && (corner.max_element() - 100.0).abs() < 1e-3);
}

#[test]
fn an_open_source_is_rebuilt_for_printing_only() {
    let mut lidless = cuboid([1.0; 3]);
    lidless.indices.truncate(30);
    for format in [Stl, ThreeMf] {
        assert!(format!("{:?}", Source::of(&lidless).rebuild(format, PLAIN)).contains("Open"));
    }
    assert_eq!(Source::of(&lidless).export(Obj, PLAIN).triangles, 10);
}

#[track_caller]
fn assert_3mf(source: &Source, color: &str, codes: &[&str]) {
    let export = source.export(ThreeMf, PLAIN);
    let files = unzip(&export.file);
    let model = str::from_utf8(&files["3D/3dmodel.model"]).unwrap();
    assert_eq!(model.matches(&format!("color=\"{color}\"")).count(), model.matches("<vertex ").count());
    assert_eq!(warning_codes(&export), codes);
}

#[test]
fn a_3mf_has_the_colours_of_the_base_and_emission_textures() {
    let mut source = with_all_maps();
    assert_3mf(&source, "#FF00FF", &[]);
    source.0.json["materials"][0]["pbrMetallicRoughness"]["baseColorFactor"] = json!([0, 0, 0, 1]);
    assert_3mf(&source, "#0000FF", &[]);
    source.0.json["materials"][0]["emissiveFactor"] = json!([0, 0, 0]);
    assert_3mf(&source, "#000000", &[]);
}

#[test]
fn one_texture_for_base_and_emission_keeps_its_colour_in_a_3mf() {
    let mut source = with_all_maps();
    source.0.json["materials"][0]["pbrMetallicRoughness"]["baseColorTexture"]["index"] = 1.into();
    source.0.json["materials"][0]["emissiveTexture"]["index"] = 1.into();
    assert_3mf(&source, "#0064C8", &[]);
}

#[test]
fn an_unusable_emission_texture_is_left_out_of_a_3mf_with_a_warning() {
    let mut source = with_all_maps();
    source.0.json["materials"][0]["emissiveTexture"]["texCoord"] = 1.into();
    assert_3mf(&source, "#FF0000", &["mesh_incomplete"]);
    let truncated = encoded(RgbaImage::new(4, 4), ImageFormat::Png)[..20].to_vec();
    source.0.json["materials"][0]["emissiveTexture"] = source.add_texture(truncated);
    assert_3mf(&source, "#FF0000", &["mesh_incomplete"]);
}

fn paint_vertices(source: &mut Source, colors: &[[f32; 3]]) {
    source.first_primitive()["attributes"]["COLOR_0"] = source.0.add_floats(colors).into();
}

fn usd_numbers(layer: &str, name: &str) -> Vec<f32> {
    let array = layer.split_once(&format!(" {name} = [")).unwrap().1.split_once(']').unwrap().0;
    array.split(',').map(|number| number.trim_matches(['(', ')']).parse().unwrap()).collect()
}

#[test]
fn a_usdz_has_vertex_colours_as_a_texture() {
    let shape = cuboid([1.0; 3]);
    let mut source = Source::of(&shape);
    paint_vertices(&mut source, &shape.positions);

    let export = source.export(Usdz, PLAIN);

    let files = unzip(&export.file);
    let layer = str::from_utf8(&files["object.usda"]).unwrap();
    assert!(layer.contains("diffuseColor.connect = </Object/Material/color.outputs:rgb>"));
    assert!(layer.contains("\"faceVarying\"") && layer.contains("def Shader \"coordinates\""));
    let texture = image::load_from_memory(&files[layer.split('@').nth(1).unwrap()]).unwrap();
    let uvs = usd_numbers(layer, "primvars:st");
    assert_eq!(uvs.len(), 2 * shape.indices.len());
    for (uv, vertex) in uvs.chunks(2).zip(&shape.indices) {
        let texel = image::imageops::sample_bilinear(&texture, uv[0], 1.0 - uv[1]).unwrap();
        let color = Vec3::from_slice(&texel.0.map(f32::from)) / 255.0;
        assert!(color.abs_diff_eq(shape.positions[*vertex as usize].into(), 0.02), "{color} at {vertex}");
    }
    assert!(export.warnings.is_empty());
}

#[test]
fn vertex_colours_that_cannot_be_baked_have_a_warning() {
    let mut textured = with_all_maps();
    paint_vertices(&mut textured, &[[1.0; 3]; 81]);
    assert!(textured.export(Usdz, PLAIN).warnings.is_empty());
    paint_vertices(&mut textured, &[[0.5; 3]; 81]);
    assert_eq!(warning_codes(&textured.export(Usdz, PLAIN)), ["mesh_incomplete"]);

    let mut plain = Source::of(&sphere(8));
    paint_vertices(&mut plain, &[[0.5; 3]; 81]);
    let small = ExportOptions { texture_size: Some(16), ..PLAIN };
    assert_eq!(warning_codes(&plain.export(Usdz, small)), ["mesh_incomplete"]);
}
