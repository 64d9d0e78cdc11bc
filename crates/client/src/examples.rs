//! Tasks as a network describes them, for tests.

use serde_json::{Value, json};
use sn17_wire::v1::TaskReply;

/// A queued task, with these members changed.
pub(crate) fn task(changes: Value) -> TaskReply {
    let id = "0197c0de-5000-70af-9ce6-0302e76e41a8";
    let mut task = json!({
        "id": id, "url": format!("/v1/tasks/{id}"), "status": "queued", "created_at": "2026-01-01T08:00:00Z",
        "wanted_results": 1, "miners_at_work": 0, "results": [],
    });
    let Value::Object(changes) = changes else { panic!("changes are an object") };
    task.as_object_mut().unwrap().extend(changes);
    serde_json::from_value(task).unwrap()
}

pub(crate) fn result() -> Value {
    let pictures = json!({ "front": "/front.png", "grid": "/grid.png", "turntable": "/turntable.webp" });
    json!({ "hotkey": "5F", "best": true, "score": 0.8, "synthetic": false, "splat_bytes": 1, "pictures": pictures })
}

/// The changes of a task whose only miner is paused until this time of day.
pub(crate) fn paused(cause: &str, until: &str) -> Value {
    let miner = json!({ "name": "studio", "state": "paused", "cause": cause, "until": format!("2026-01-01T{until}Z") });
    let reason = format!("studio is paused: {cause}, until {until} UTC");
    json!({ "waiting": { "reason": reason, "blocked": true, "fails_at": "2026-01-08T08:00:00Z", "miners": [miner] } })
}

/// The fields of a succeeded task whose generator, `studio`, has made a source mesh.
pub(crate) fn with_source_mesh(is_ready: bool) -> Value {
    let mut result = result();
    for format in ["spz", "spz_v2", "spz_v4", "glb", "sog", "ply", "splat", "unpacked"] {
        result["splats"][format] = format!("/splat.{format}").into();
    }
    let original = json!({ "glb": "/original.glb", "bytes": 4, "ready": is_ready });
    json!({ "status": "succeeded", "results": [result], "originals": { "5F": original }, "miner_names": { "5F": "studio" } })
}

/// A closed GLB of four triangles.
pub(crate) fn tetrahedron() -> Vec<u8> {
    let obj = b"v 0 0 0\nv 1 0 0\nv 0 1 0\nv 0 0 1\nf 1 3 2\nf 1 2 4\nf 1 4 3\nf 2 3 4\n";
    sn17_import::source_glb(obj, None, sn17_import::UpAxes::default()).unwrap()
}
