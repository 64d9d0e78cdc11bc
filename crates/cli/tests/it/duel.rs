//! `sn17 duel` with the synthetic models.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use serde_json::Value;
use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Damage, Splats, SpzDialect, encode_spz};
use sn17_test_support::harness::User;

use crate::user::new_user;

const OPTIONS: &str = "--prompt 'a red robot' --models synthetic";

/// A user with `robot.spz`, a changed copy in `copy.spz`, and a policy that accepts every score in `any.json`.
fn user_with_copy(change: impl FnOnce(&Splats) -> Splats) -> User {
    let (user, robot) = (new_user(), object("a red robot", Quality::Intact, 1));
    user.write("robot.spz", encode_spz(&robot, SpzDialect::Network, 1).unwrap());
    user.write("copy.spz", encode_spz(&change(&robot), SpzDialect::Network, 1).unwrap());
    user.write("any.json", r#"{"submissions": {"threshold": 0}}"#);
    user
}

fn against_copy(change: impl FnOnce(&Splats) -> Splats) -> Value {
    user_with_copy(change).json(&format!("duel robot.spz copy.spz {OPTIONS} --policy any.json --json"))
}

#[test]
#[ignore = "scores and draws both sides of a duel; `cargo xtask ci long` runs it"]
fn a_copy_that_looks_the_same_draws() {
    assert_eq!(against_copy(Splats::clone)["reason"], "both miners sent the same file");
    let tinted = against_copy(|robot| {
        let colors = robot.colors.iter().map(|&[red, green, blue]| [red + 0.026, green, blue]).collect();
        Splats { colors, ..robot.clone() }
    });
    assert!(tinted["winner"].is_null(), "{tinted}");
    assert_eq!(tinted["reason"], "both miners made the same object");
}

#[test]
#[ignore = "scores and draws both sides of a duel; `cargo xtask ci long` runs it"]
fn a_blurred_copy_goes_to_the_judge() {
    let duel = against_copy(|robot| Damage::Blur.of(robot, 0.5, 0));
    assert!(duel["reason"].as_str().unwrap().contains("the scoring models"), "{duel}");
    assert!(duel["second"]["score"].is_number() && duel["synthetic"] == true, "{duel}");
}

#[test]
fn a_rejected_object_loses_and_no_picture_is_overwritten() {
    let user = user_with_copy(|robot| Splats { opacities: vec![-12.0; robot.len()], ..robot.clone() });
    user.write("duel.png", "mine");
    let words = [
        "robot.spz wins",
        "copy.spz is rejected",
        "transparent",
        "remedy for copy.spz",
        "SYNTHETIC",
        "picture: duel-2.png",
    ];
    user.is_told(&format!("duel copy.spz robot.spz {OPTIONS} --policy any.json"), 0, &words);
    assert_eq!(user.read_text("duel.png"), "mine");
    assert!(user.read("duel-2.png").starts_with(b"\x89PNG"));
}

#[test]
fn mistakes_are_refused_before_anything_is_scored() {
    let user = user_with_copy(Splats::clone);
    for (options, words) in [
        ("-o copy.spz", "would be overwritten"),
        ("-o duel.gif", "unsupported extension"),
        ("-o missing/duel.png", "missing"),
        ("--up y --up z --up x", "once for each file"),
        ("--policy on-demand", "has no duels"),
    ] {
        user.is_told(&format!("duel robot.spz copy.spz {OPTIONS} {options}"), 1, &[words]);
    }
    assert!(!user.path("duel.png").exists());
}
