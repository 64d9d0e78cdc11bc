//! A triangle budget is always met, and keeps the texture mapping, the parts and the rig.

use glam::Vec3;
use image::{ImageFormat, RgbImage};
use serde_json::json;
use sn17_export::{Outcome, preview};
use sn17_glb::Document;
use sn17_splat::MeshFormat::{Glb, Usdz};
use sn17_teams::model::mesh_export::ExportOptions;

use crate::meshes::{
    PLAIN, Shape, Source, assert_bounds, cuboid, encoded, on_sphere, sphere, triangles_per_mesh, values,
    warning_codes,
};

fn budget(triangles: u32) -> ExportOptions {
    ExportOptions { triangles: Some(triangles), ..PLAIN }
}

#[test]
fn the_budget_is_met_and_the_texture_stays_in_place() {
    for triangles in [3199, 1000, 300] {
        let export = Source::of(&sphere(40)).export(Glb, budget(triangles));
        let document = Document::parse(&export.file).unwrap();
        assert_eq!(triangles_per_mesh(&document), [export.triangles]);
        assert!((triangles * 9 / 10..=triangles).contains(&u32::try_from(export.triangles).unwrap()));
        let attributes = &document.json["meshes"][0]["primitives"][0]["attributes"];
        let positions = values::<3>(&document, &attributes["POSITION"]);
        for (position, uv) in positions.into_iter().zip(values(&document, &attributes["TEXCOORD_0"])) {
            assert!(on_sphere(uv).distance(position.into()) < 0.1, "{position:?} at {uv:?}");
        }
    }
    assert!(matches!(Source::of(&sphere(40)).outcome(Glb, budget(3200)).unwrap(), Outcome::Unchanged));
}

/// Like the atlas of a generated mesh at its worst: every quad is an island, in a column of the texture of its own.
fn with_an_island_per_quad(whole: &Shape) -> Shape {
    let mut shape = Shape::default();
    for (quad, corners) in whole.indices.chunks(6).enumerate() {
        for corner in corners.iter().map(|corner| *corner as usize) {
            shape.indices.push(shape.positions.len().try_into().unwrap());
            shape.positions.push(whole.positions[corner]);
            shape.uvs.push([quad as f32 + 0.1 + 0.8 * whole.uvs[corner][0], whole.uvs[corner][1]]);
        }
    }
    shape
}

#[test]
fn seams_do_not_block_the_budget_and_no_triangle_spans_two_islands() {
    let export = Source::of(&with_an_island_per_quad(&sphere(30))).export(Glb, budget(400));
    assert!((300..=400).contains(&export.triangles));
    assert_bounds(&export.file, [[-1.0; 3], [1.0; 3]], 0.1);
    let document = Document::parse(&export.file).unwrap();
    let primitive = &document.json["meshes"][0]["primitives"][0];
    let uvs = values::<2>(&document, &primitive["attributes"]["TEXCOORD_0"]);
    for triangle in document.accessor(&primitive["indices"]).unwrap().indices().unwrap().chunks(3) {
        let columns: Vec<f32> = triangle.iter().map(|corner| uvs[*corner as usize][0].floor()).collect();
        assert_eq!(columns, [columns[0]; 3]);
    }
}

#[test]
fn a_rig_and_morph_targets_survive() {
    let shape = sphere(30);
    let mut source = Source::of(&shape);
    source.add_rig(shape.positions.len(), json!({ "name": "Hips" }));
    let swelling = source.0.add_floats(&shape.positions);
    source.first_primitive()["targets"] = json!([{ "POSITION": swelling }]);

    let export = source.export(Glb, budget(400));

    let document = Document::parse(&export.file).unwrap();
    let primitive = &document.json["meshes"][0]["primitives"][0];
    let positions = values::<3>(&document, &primitive["attributes"]["POSITION"]);
    assert!(export.triangles <= 400 && positions.len() < 400);
    assert_eq!(
        values(&document, &primitive["attributes"]["WEIGHTS_0"]),
        vec![[1.0, 0.0, 0.0, 0.0]; positions.len()]
    );
    let offsets = values::<3>(&document, &primitive["targets"][0]["POSITION"]);
    assert_eq!(offsets.len(), positions.len());
    assert!(
        offsets
            .iter()
            .zip(&positions)
            .all(|(offset, position)| Vec3::from(*offset).distance((*position).into()) < 0.1)
    );
    assert_eq!(document.json["skins"], source.0.json["skins"]);
    let sampler = &document.json["animations"][0]["samplers"][0];
    assert_eq!(values(&document, &sampler["output"]), [[0.0; 3], [0.0, 7.0, 0.0]]);
}

#[test]
fn every_instance_counts_and_a_tiny_part_stays() {
    let mut source = Source::of(&sphere(30));
    for x in [3, 6, 9] {
        source.add_root(json!({ "mesh": 0, "translation": [x, 0, 0], "scale": [-1, 0.5, 1] }));
    }
    source.add_part(
        "Rivet",
        &sphere(10),
        json!({ "translation": [0, 1.5, 0], "scale": [0.001, 0.001, 0.001] }),
    );

    let export = source.export(Glb, budget(800));

    let [ball, rivet] = triangles_per_mesh(&Document::parse(&export.file).unwrap())[..] else { panic!() };
    assert!((700..=800).contains(&(4 * ball + rivet)) && rivet > 0, "{ball} and {rivet}");
    assert_eq!(export.triangles, 4 * ball + rivet);
}

#[test]
fn a_budget_below_the_number_of_parts_needs_a_rebuild() {
    let mut source = Source::empty();
    for x in 0..101 {
        source.add_part("Link", &cuboid([0.9; 3]), json!({ "translation": [x, 0, 0] }));
    }
    assert!(format!("{:?}", source.rebuild(Glb, budget(100))).contains("parts: 101"));
}

#[test]
fn a_mesh_without_uvs_or_indices_is_simplified() {
    let whole = sphere(30);
    let positions: Vec<[f32; 3]> =
        whole.indices.iter().map(|corner| whole.positions[*corner as usize]).collect();
    let mut source = Source::of(&Shape { positions, uvs: Vec::new(), indices: vec![0; 3] });
    source.first_primitive().as_object_mut().unwrap().remove("indices");
    let export = source.export(Glb, budget(200));
    assert!((180..=200).contains(&export.triangles));
    assert_bounds(&export.file, [[-1.0; 3], [1.0; 3]], 0.1);
}

#[test]
fn a_preview_reduces_only_a_large_mesh() {
    let mut source = Source::of(&sphere(40));
    assert!(matches!(preview(&source.0.to_glb().unwrap()).unwrap(), Outcome::Unchanged));
    for x in 1..100 {
        source.add_root(json!({ "mesh": 0, "translation": [x, 0, 0] }));
    }
    let Outcome::Exported(light) = preview(&source.0.to_glb().unwrap()).unwrap() else { panic!() };
    assert!((290_000..=300_000).contains(&light.triangles));
}

#[test]
fn a_mesh_is_measured_by_its_largest_instance_or_unscaled() {
    let mut source = Source::empty();
    source.add_part("Vanished", &sphere(30), json!({ "scale": [0, 0, 0] }));
    source.add_root(json!({ "mesh": 0, "translation": [3, 0, 0] }));
    source.add_part("Growing", &sphere(30), json!({ "scale": [0, 0, 0] }));
    source.add_part("Plain", &sphere(30), json!({ "translation": [6, 0, 0] }));
    let counts = triangles_per_mesh(&Document::parse(&source.export(Glb, budget(2000)).file).unwrap());
    assert!(counts.iter().all(|count| (400..=600).contains(count)), "{counts:?}");
}

#[test]
fn parts_do_not_fall_apart_into_loose_triangles() {
    let mut source = Source::empty();
    for x in 0..64 {
        source.add_part("Link", &cuboid([0.9; 3]), json!({ "translation": [x % 8, x / 8, 0] }));
    }
    assert!(format!("{:?}", source.rebuild(Glb, budget(100))).contains("Budget(100)"));
}

fn textured(shape: &Shape) -> Source {
    let mut source = Source::of(shape);
    let texture = source.add_texture(encoded(RgbImage::new(2, 2), ImageFormat::Png));
    source.set_material(json!({ "pbrMetallicRoughness": { "baseColorTexture": texture } }));
    source
}

#[test]
fn crossing_the_seams_of_a_texture_has_a_warning() {
    let islands = with_an_island_per_quad(&sphere(30));
    for format in [Glb, Usdz] {
        assert_eq!(warning_codes(&textured(&islands).export(format, budget(400))), ["textures_stretched"]);
    }
    assert!(Source::of(&islands).export(Glb, budget(400)).warnings.is_empty());
    assert!(textured(&sphere(40)).export(Glb, budget(2000)).warnings.is_empty());
}
