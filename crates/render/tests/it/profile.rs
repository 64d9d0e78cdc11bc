//! Profiles: an object is recognised however it is handed in, and things of one shape are not confused.

use sn17_core::repeats::{Entry, Profile, Recent};
use sn17_core::state::Prompt;
use sn17_core::window::RewardRules;
use sn17_core::{TaskId, UnixMs};
use sn17_render::{
    BBOX_DEFAULT, Camera, CpuRenderer, RenderBudget, Renderer as _, Surface, WHITE, normalise, profile,
    scoring_views,
};
use sn17_splat::Splats;
use sn17_splat::procedural::{Quality, known_object, prompts};

fn thing(prompt: &str) -> Splats {
    known_object(prompt, Quality::Intact, 1).unwrap_or_else(|| panic!("{prompt} is not known"))
}

/// From views of half the size, to save time.
fn profile_of(splats: &Splats) -> Profile {
    let (scene, budget) = (normalise(splats, BBOX_DEFAULT).unwrap(), RenderBudget::default());
    let half = |camera: Camera| Camera {
        size_px: 259,
        principal_px: 129.0,
        focal_px: camera.focal_px / 2.0,
        ..camera
    };
    let views = CpuRenderer.views(&scene, &scoring_views().map(half), WHITE, &budget).unwrap();
    profile(&Surface::of(&scene, &mut CpuRenderer, &budget).unwrap(), &views)
}

/// Turned about the vertical, enlarged, shaken by 0.3 % of its size, and without each third splat.
fn disguised(splats: &Splats, degrees: f32) -> Splats {
    let ((sin, cos), (half_sin, half_cos)) =
        (degrees.to_radians().sin_cos(), (degrees / 2.0).to_radians().sin_cos());
    let (mut copy, mut state) = (Splats::default(), 1_u32);
    let mut noise = || {
        state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
        0.003 * (f32::from(state.to_be_bytes()[0]) / 127.5 - 1.0)
    };
    for at in (0..splats.len()).filter(|at| at % 3 != 0) {
        let [x, y, z] = splats.positions[at].map(|along| 1.2 * (along + noise()));
        copy.positions.push([x * cos + z * sin, y, z * cos - x * sin].map(|along| along + 5.0));
        let [real, i, j, k] = splats.rotations[at];
        let turned = [[real, -j], [i, k], [j, real], [k, -i]];
        copy.rotations.push(turned.map(|[own, other]| half_cos * own + half_sin * other));
        copy.scales.push(splats.scales[at].map(|scale| scale + 1.2_f32.ln()));
        copy.opacities.push(splats.opacities[at]);
        copy.colors.push(splats.colors[at]);
    }
    copy
}

#[test]
#[ignore = "renders many pictures; `cargo xtask ci long` runs it"]
fn rw_1_a_turned_thinned_and_shaken_copy_has_the_same_profile() {
    for (prompt, degrees) in [("a red robot", 41.0), ("a wooden chair", 200.0), ("a tomato", 77.0)] {
        let original = thing(prompt);
        let distance = profile_of(&original).distance(&profile_of(&disguised(&original, degrees)));
        assert!(distance <= 1.0, "{prompt}: {distance}");
    }
}

#[test]
#[ignore = "renders many pictures; `cargo xtask ci long` runs it"]
fn hidden_splats_change_no_profile() {
    let ball = thing("a red ball");
    let mut stuffed = ball.clone();
    let middle = [0, 1, 2]
        .map(|axis| ball.positions.iter().step_by(37).take(900).map(|at| at[axis]).sum::<f32>() / 900.0);
    for at in 0..ball.len() {
        // In turn a green splat inside, and a transparent one beside the ball.
        let (factor, shift, opacity) = if at % 2 == 0 { (0.2, 0.0, 5.0) } else { (1.0, 0.1, -9.0) };
        stuffed.positions.push(
            [0, 1, 2].map(|axis| middle[axis] + shift + factor * (ball.positions[at][axis] - middle[axis])),
        );
        stuffed.rotations.push(ball.rotations[at]);
        stuffed.scales.push(ball.scales[at]);
        stuffed.opacities.push(opacity);
        stuffed.colors.push([-1.0, 1.0, -1.0]);
    }
    let distance = profile_of(&ball).distance(&profile_of(&stuffed));
    assert!(distance < 0.5, "{distance}");
}

#[test]
#[ignore = "renders many pictures; `cargo xtask ci long` runs it"]
fn things_of_nearly_one_shape_are_told_apart() {
    let prompts = [
        "an orange",
        "a tomato",
        "a red ball",
        "a red apple",
        "a wooden crate",
        "a red dice",
        "a green bottle",
    ];
    let profiles = prompts.map(|prompt| profile_of(&thing(prompt)));
    for one in 0..prompts.len() {
        for other in 0..one {
            let distance = profiles[one].distance(&profiles[other]);
            assert!(distance > 1.0, "{} and {}: {distance}", prompts[one], prompts[other]);
        }
    }
}

#[test]
#[ignore = "takes minutes, with SN17_FULL=1 only; `cargo xtask ci long` runs it"]
fn rw_1_no_procedural_thing_is_a_repeat_of_another() {
    if std::env::var_os("SN17_FULL").is_none() {
        panic!("cannot run here: it takes minutes; SN17_FULL=1 runs it");
    }
    let (prompts, mut recent, mut repeats) = (prompts(), Recent::default(), Vec::new());
    for (number, prompt) in (0_u64..).zip(&prompts) {
        let (text, profile) = (Prompt::Text(prompt.clone()), profile_of(&thing(prompt)));
        let entry = Entry::new(TaskId(number.into()), UnixMs(number * 1000), &text, profile);
        let repeated = recent.add(entry, &RewardRules::default());
        repeats.extend(
            repeated.into_iter().map(|earlier| (&prompts[usize::try_from(earlier).unwrap()], prompt)),
        );
    }
    println!("{} prompts, {} pairs are taken for repeats", prompts.len(), repeats.len());
    assert!(repeats.is_empty(), "{repeats:?}");
}
