//! `sn17 miner` delivers a splat that is too large for a Lambda function's request, with all of its splats.

use serde_json::json;
use sn17_core::ss58;
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};

use crate::binary::stdout;
use crate::host::{Host, on_every_host};
use crate::payload::{self, Random};
use crate::programs::{healthy, registered_key};

/// The largest splat that fits a request to Lambda in base64.
const LAMBDA_SPLAT_BYTES_MAX: usize = 4_657_152;
const SPLATS: usize = 220_000;
/// Spherical harmonics of degree 3. Random ones make a large file of few splats.
const COEFFICIENTS: usize = 45;

on_every_host!(
    #[ignore = "renders a large splat; `cargo xtask ci long` runs it"]
    a_splat_above_the_request_limit_arrives_unchanged
);

async fn a_splat_above_the_request_limit_arrives_unchanged(host: Host) {
    let server = host.with_clients(0, json!({ "tasks": { "first_result_secs": 0 } })).await;
    let folder = tempfile::tempdir().unwrap();
    let splats = folder.path().join("splats");
    let splat = payload::encoded(&dense_house());
    assert!(splat.len() > LAMBDA_SPLAT_BYTES_MAX, "{}", splat.len());
    std::fs::create_dir(&splats).unwrap();
    std::fs::write(splats.join("house.spz"), &splat).unwrap();
    let key = registered_key(&server, folder.path(), server.free_uid()).await;
    let validator = format!("{}@{}", ss58::encode(&server.validator), server.url);
    healthy(&key, &validator).await;

    let id = server.add_task("a house").await;
    let mine = move || {
        let splats = splats.to_str().unwrap();
        stdout(&[
            "miner",
            "--hotkey",
            &key,
            "--validator",
            &validator,
            "--splats",
            splats,
            "--submissions",
            "1",
        ])
    };
    tokio::task::spawn_blocking(mine).await.unwrap();

    assert_eq!(server.ended(&id).await["status"], "Success");
    assert!(server.get(&format!("/get_result?id={id}&direct=1")).await.body == splat);
}

fn dense_house() -> Splats {
    fn repeated<T: Copy>(values: &[T]) -> Vec<T> {
        values.iter().copied().cycle().take(SPLATS).collect()
    }
    let house = object("a house", Quality::Intact, 1);
    let noise = Random::new(1).bytes(SPLATS * COEFFICIENTS);
    Splats {
        positions: repeated(&house.positions),
        scales: repeated(&house.scales),
        rotations: repeated(&house.rotations),
        opacities: repeated(&house.opacities),
        colors: repeated(&house.colors),
        sh: noise.into_iter().map(|byte| f32::from(byte) / 128.0 - 1.0).collect(),
        sh_degree: 3,
        antialiased: false,
    }
}
