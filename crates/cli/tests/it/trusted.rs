//! On demand, no rule against tricks refuses an object. The least number of splats stands for all, since it needs no models.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, object};
use sn17_test_support::harness::User;

use crate::user::new_user;

const GENERATOR: &str = r#"--generator "/bin/sh -c '/bin/cat few.spz' {prompt}""#;
const TOO_FEW: &str = "at least 7000 are needed";

fn user_with_few_splats() -> User {
    fn few<T>(all: Vec<T>) -> Vec<T> {
        let step = all.len() / 2000;
        all.into_iter().step_by(step).collect()
    }
    let whole = object("a red robot", Quality::Intact, 1);
    let splats = Splats {
        positions: few(whole.positions),
        scales: few(whole.scales),
        rotations: few(whole.rotations),
        opacities: few(whole.opacities),
        colors: few(whole.colors),
        ..Splats::default()
    };
    let user = new_user();
    user.write("few.spz", sn17_import::encode_for_network(&splats).unwrap());
    // The threshold keeps the synthetic models' scores out of the verdicts.
    user.write("policy.json", r#"{"on_demand": {"absent_secs": 300}, "submissions": {"threshold": 0}}"#);
    user
}

#[test]
fn a_network_on_demand_accepts_what_a_competition_refuses() {
    let user = user_with_few_splats();
    user.is_told("score few.spz --prompt robot --models synthetic", 1, &[TOO_FEW]);

    let _server = user.serve(&format!("--models synthetic --policy policy.json {GENERATOR}"));

    user.is_told("make 'a red robot' -o robot.spz", 0, &["robot.spz"]);
}

#[test]
#[ignore = "scores several objects; `cargo xtask ci long` runs it"]
fn score_and_bench_say_what_a_network_on_demand_would() {
    let user = user_with_few_splats();
    user.is_told("score few.spz --prompt robot --models synthetic --on-demand", 0, &["alignment"]);

    for (policy, verdict) in [("default", "refused"), ("policy.json", "accepted")] {
        let bench = format!("bench --json --count 1 --models synthetic --policy {policy} {GENERATOR}");
        assert_eq!(user.json(&bench)["rows"][0]["verdict"], verdict);
    }
}

#[test]
#[ignore = "checks a generator beside a running network; `cargo xtask ci long` runs it"]
fn the_doctor_follows_the_kind_of_its_network() {
    let user = user_with_few_splats();
    user.is_told(&format!("miner doctor {GENERATOR}"), 1, &[TOO_FEW]);

    let _server = user.serve("--simulate --policy policy.json");
    let invitation = String::from_utf8(user.run("miners invite guest").stdout).unwrap();
    let link = invitation.split_whitespace().skip_while(|word| *word != "--join").nth(1).unwrap();

    user.is_told(&format!("miner doctor --join {link} {GENERATOR}"), 0, &["splats in"]);
}
