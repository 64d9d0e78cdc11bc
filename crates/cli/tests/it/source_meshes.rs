//! `make`, lists and `spz mesh` export a source mesh itself, and announce every rebuild.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use serde_json::Value;
use sn17_test_support::harness::{Network, User};

use crate::user::new_user;

/// A pyramid that is 2 m wide and 1 m high, without its base.
const OPEN: &str = "v 0 0 0\nv 2 0 0\nv 2 0 2\nv 0 0 2\nv 1 1 1\nf 2 1 5\nf 3 2 5\nf 4 3 5\nf 1 4 5\n";
const BASE: &str = "f 1 2 3\nf 1 3 4\n";
const REBUILT: &str = "rebuilt from";

fn user_with_pyramid() -> User {
    let user = new_user();
    user.write("pyramid.obj", [OPEN, BASE].concat());
    user
}

/// A network whose generator returns the pyramid, and appends a line to `calls` each time.
fn serve_pyramid(user: &User) -> Network {
    user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);
    let generator = "/bin/sh -c 'echo >> calls; /bin/cat pyramid.obj' {prompt}";
    user.serve(&format!(r#"--simulate --policy policy.json --generator "{generator}""#))
}

/// Runs a command that must succeed, and returns its standard error.
fn stderr_of(user: &User, line: &str) -> String {
    let output = user.run(line);
    assert!(output.status.success(), "sn17 {line}: {output:?}");
    String::from_utf8(output.stderr).unwrap()
}

fn stl_triangles(user: &User, name: &str) -> usize {
    (user.read(name).len() - 84) / 50
}

/// Checks the lowest and the highest corner of an OBJ's bounding box, in metres.
#[track_caller]
fn assert_bounds(user: &User, name: &str, expected: [[f32; 3]; 2], tolerance: f32) {
    let mut found = [[f32::MAX; 3], [f32::MIN; 3]];
    for vertex in user.read_text(name).lines().filter_map(|line| line.strip_prefix("v ")) {
        for (axis, number) in vertex.split(' ').take(3).enumerate() {
            found[0][axis] = found[0][axis].min(number.parse().unwrap());
            found[1][axis] = found[1][axis].max(number.parse().unwrap());
        }
    }
    let mut pairs = found.as_flattened().iter().zip(expected.as_flattened());
    assert!(pairs.all(|(found, expected)| (found - expected).abs() <= tolerance), "{name}: {found:?}");
}

#[test]
fn spz_mesh_transforms_a_mesh_and_keeps_its_triangles() {
    let user = user_with_pyramid();
    for (options, bounds) in [
        ("", [[0.0, 0.0, 0.0], [2.0, 1.0, 2.0]]),
        ("--triangles 20000000 --origin base", [[-1.0, 0.0, -1.0], [1.0, 1.0, 1.0]]),
        ("--height 3000 --origin center", [[-3.0, -1.5, -3.0], [3.0, 1.5, 3.0]]),
        ("--size 1000", [[-0.5, 0.0, -0.5], [0.5, 0.5, 0.5]]),
        ("--upside-down", [[0.0, -1.0, -2.0], [2.0, 0.0, 0.0]]),
    ] {
        user.is_told(&format!("spz mesh pyramid.obj out.obj {options}"), 0, &[": 6 triangles"]);
        assert_bounds(&user, "out.obj", bounds, 1e-4);
    }
    user.is_told("spz mesh pyramid.obj out.glb", 0, &[": 6 triangles"]);
    assert_eq!(stderr_of(&user, "spz mesh out.glb out.stl"), "");
    assert_eq!(stl_triangles(&user, "out.stl"), 6);
}

#[test]
#[ignore = "rebuilds meshes; `cargo xtask ci long` runs it"]
fn spz_mesh_announces_a_rebuild_and_keeps_the_scale() {
    let user = user_with_pyramid();
    user.is_told("spz mesh pyramid.obj out.obj --rebuild --triangles 500", 0, &[REBUILT]);
    assert_bounds(&user, "out.obj", [[0.0, 0.0, 0.0], [2.0, 1.0, 2.0]], 0.1);
    user.write("open.obj", OPEN);
    user.is_told("spz mesh open.obj out.stl --triangles 500", 0, &[REBUILT]);
    user.is_told("spz convert pyramid.obj splats.spz", 0, &[]);
    assert_eq!(stderr_of(&user, "spz mesh splats.spz out.stl --triangles 500"), "");
}

#[test]
fn make_exports_the_source_mesh_and_a_glb_has_splats_only_on_request() {
    let user = user_with_pyramid();
    let _server = serve_pyramid(&user);
    let task = user.json("make 'a pyramid' --height 500 -o small.obj --json");
    assert_eq!(task["warnings"].as_array().map_or(0, Vec::len), 0, "{task}");
    assert_bounds(&user, "small.obj", [[-0.5, 0.0, -0.5], [0.5, 0.5, 0.5]], 1e-4);

    let make = format!("make --task {}", task["id"].as_str().unwrap());
    assert!(!stderr_of(&user, &format!("{make} -o print.stl")).contains("warning"));
    assert_eq!(stl_triangles(&user, "print.stl"), 6);
    let has_splats = |options: &str| {
        user.is_told(&format!("{make} -o pyramid.glb {options}"), 0, &[]);
        String::from_utf8_lossy(&user.read("pyramid.glb")).contains("KHR_gaussian_splatting")
    };
    assert_eq!([has_splats(""), has_splats("--to glb")], [false, true]);
    user.is_told("spz convert pyramid.glb copy.glb", 1, &["--to glb", "sn17 spz mesh"]);
    assert!(!user.path("copy.glb").exists());
}

#[test]
#[ignore = "rebuilds meshes; `cargo xtask ci long` runs it"]
fn a_list_exports_the_source_mesh_and_reports_a_rebuild_in_every_run() {
    let user = user_with_pyramid();
    let _server = serve_pyramid(&user);
    user.write("props.txt", "a pyramid\n");
    let row = |options: &str| -> Value {
        user.json(&format!("make props.txt --format stl --json {options}"))["rows"][0].take()
    };
    assert_eq!(row("")["warnings"], Value::Array(Vec::new()));
    assert_eq!(stl_triangles(&user, "props-3d/a-pyramid.stl"), 6);
    for _run in 0..2 {
        let rebuilt = row("--rebuild --triangles 500");
        assert_eq!(rebuilt["file"], "a-pyramid.stl");
        assert_eq!(stl_triangles(&user, "props-3d/previous/a-pyramid.v1.stl"), 6);
        assert_eq!(rebuilt["warnings"][0]["code"], "mesh_rebuilt");
    }
    assert_eq!(user.read("calls"), b"\n");
}

#[test]
fn a_rows_own_mesh_settings_override_the_commands_and_change_for_free() {
    let user = user_with_pyramid();
    let _server = serve_pyramid(&user);
    for (height, metres) in [("3 m", 3.0), ("50 cm", 0.5)] {
        user.write("props.csv", format!("name,prompt,height\nRoof,a pyramid,{height}\n"));
        stderr_of(&user, "make props.csv --format obj --size 10");
        let obj = user.read_text("props-3d/Roof.obj");
        let vertices = obj.lines().filter_map(|line| line.strip_prefix("v "));
        let top =
            vertices.map(|vertex| vertex.split(' ').nth(1).unwrap().parse().unwrap()).fold(0.0, f32::max);
        assert!((top - metres).abs() < 1e-4, "{top}");
    }
    assert!(!stderr_of(&user, "batches download props").contains("Roof"));
    assert!(user.path("props-3d/previous/Roof.v1/Roof.obj.mtl").exists());
    assert_eq!(user.read("calls"), b"\n");
}
