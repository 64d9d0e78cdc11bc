//! Size, height and origin are transforms, and the rebuild keeps the source's scale.

use serde_json::json;
use sn17_export::{Outcome, Request, from_splats};
use sn17_glb::Document;
use sn17_splat::MeshFormat::Glb;
use sn17_splat::procedural::{Quality, object};
use sn17_teams::model::mesh_export::{ExportOptions, Origin, Scale};

use crate::meshes::{PLAIN, Source, assert_bounds, cuboid, sphere, triangles_per_mesh, values};

fn placed(scale: Option<Scale>, origin: Option<Origin>) -> ExportOptions {
    ExportOptions { scale, origin, ..PLAIN }
}

#[test]
fn a_crate_keeps_its_twelve_triangles_at_any_size_and_origin() {
    let shape = cuboid([2.0, 0.5, 1.0]);
    let source = Source::of(&shape);
    for (options, bounds) in [
        (placed(None, Some(Origin::Base)), [[-1.0, 0.0, -0.5], [1.0, 0.5, 0.5]]),
        (placed(None, Some(Origin::Center)), [[-1.0, -0.25, -0.5], [1.0, 0.25, 0.5]]),
        (placed(Some(Scale::LongestSide(400.0)), None), [[-0.2, 0.0, -0.1], [0.2, 0.1, 0.1]]),
        (placed(Some(Scale::Height(1000.0)), Some(Origin::Source)), [[0.0; 3], [4.0, 1.0, 2.0]]),
    ] {
        let export = source.export(Glb, options);
        assert_bounds(&export.file, bounds, 1e-6);
        let document = Document::parse(&export.file).unwrap();
        assert_eq!(triangles_per_mesh(&document), [12]);
        assert_eq!(
            values(&document, &document.json["meshes"][0]["primitives"][0]["attributes"]["POSITION"]),
            shape.positions
        );
        assert_eq!(document.json["nodes"][0]["name"], "Part");
        assert!(export.warnings.is_empty());
    }
}

#[test]
fn a_request_that_changes_nothing_returns_the_source() {
    let source = Source::of(&cuboid([1.0; 3]));
    let generous = ExportOptions {
        triangles: Some(5000),
        texture_size: Some(512),
        origin: Some(Origin::Source),
        ..PLAIN
    };
    for options in [PLAIN, generous] {
        assert!(matches!(source.outcome(Glb, options).unwrap(), Outcome::Unchanged));
    }
}

#[test]
fn a_skinned_mesh_is_measured_and_moved_by_its_joints() {
    let mut source = Source::empty();
    source.add_part("Body", &cuboid([1.0; 3]), json!({ "scale": [100, 100, 100] }));
    source.add_rig(8, json!({ "name": "Hips", "scale": [1, 2, 1] }));

    let export = source.export(Glb, placed(Some(Scale::Height(500.0)), None));

    assert_bounds(&export.file, [[-0.125, 0.0, -0.125], [0.125, 0.5, 0.125]], 1e-6);
    let document = Document::parse(&export.file).unwrap();
    assert_eq!(document.json["scenes"][0]["nodes"], json!([0, 2]), "the skinned mesh stays at the top level");
    assert_eq!(document.json["nodes"][2]["children"], json!([1]));
    assert_eq!(document.json["animations"], source.0.json["animations"]);
}

#[test]
fn scenes_that_share_a_node_share_its_new_parent() {
    let mut source = Source::of(&cuboid([1.0; 3]));
    source.0.push("scenes", json!({ "nodes": [0] }));
    let export = source.export(Glb, placed(None, Some(Origin::Center)));
    assert_eq!(
        Document::parse(&export.file).unwrap().json["scenes"],
        json!([{ "nodes": [1] }, { "nodes": [1] }])
    );
}

#[test]
fn a_flat_mesh_has_a_size_but_no_height() {
    let source = Source::of(&cuboid([1.0, 0.0, 1.0]));
    assert!(source.error(Glb, placed(Some(Scale::Height(10.0)), None)).contains("is flat"));
    assert_eq!(source.export(Glb, placed(Some(Scale::LongestSide(10.0)), None)).triangles, 12);
}

#[test]
fn a_requested_rebuild_keeps_the_scale_of_the_source_and_is_announced() {
    let options = ExportOptions { rebuild: true, triangles: Some(300), ..PLAIN };
    let rebuild = Source::of(&cuboid([2.0; 3])).rebuild(Glb, options);
    let request = Request { format: Glb, options, obj_name: None };

    let export = from_splats(object("a red ball", Quality::Intact, 1), request, Some(&rebuild)).unwrap();

    assert!(export.triangles <= 300);
    assert_bounds(&export.file, [[0.0; 3], [2.0; 3]], 0.15);
    assert_eq!(export.warnings[0].code, "mesh_rebuilt");
}

#[test]
fn morph_weights_count_towards_the_size_and_hidden_nodes_do_not() {
    let shape = cuboid([1.0; 3]);
    let mut source = Source::of(&shape);
    let swelling = json!({ "POSITION": source.0.add_floats(&shape.positions) });
    source.first_primitive()["targets"] = json!([swelling, swelling]);
    source.0.json["meshes"][0]["weights"] = json!([1, 2]);
    let hidden =
        json!({ "translation": [50, 0, 0], "extensions": { "KHR_node_visibility": { "visible": false } } });
    source.add_part("Spare", &shape, hidden);
    assert_bounds(&source.0.to_glb().unwrap(), [[0.0; 3], [4.0; 3]], 1e-6);
}

fn root_node(source: &Source, triangles: Option<u32>) -> serde_json::Value {
    let export =
        source.export(Glb, ExportOptions { triangles, ..placed(Some(Scale::LongestSide(1000.0)), None) });
    Document::parse(&export.file).unwrap().list("nodes").last().unwrap().clone()
}

#[test]
fn levels_of_detail_have_the_same_transform() {
    let source = Source::of(&sphere(40));
    assert_eq!(root_node(&source, Some(100)), root_node(&source, None));
}
