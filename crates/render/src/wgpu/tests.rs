//! Tests that look into the device or change its limits.

use std::path::Path;

use sn17_splat::procedural::{Quality, object};
use sn17_splat::{Limits, Splats, decode};

use super::device::Traffic;
use super::*;
use crate::{
    camera::{FRONT_VIEW, scoring_views},
    framing::Framed,
    render::WHITE,
    scene::{Gaussian, normalise},
    surface::Surface,
};

/// What the host may do for the views and depths of one result.
const RESULT_BYTES_READ_MAX: u64 = 10_000_000;
const RESULT_WAITS_MAX: u64 = 4;
/// With previews, an object that touches more than about 40 % of the tiles exceeds [`RESULT_BYTES_READ_MAX`].
const BULKY_RESULT_BYTES_READ_MAX: u64 = 23_000_000;

/// A renderer on a device with those of `features` that it supports. Ends the test where there is no device.
fn renderer(features: wgpu::Features) -> WgpuRenderer {
    let adapters = Adapters::Any;
    match Gpu::open_with(adapters, None, features) {
        Ok(gpu) => WgpuRenderer {
            adapters,
            pci_address: None,
            name: gpu.name.clone(),
            gpu: Some(gpu),
            uploaded: None,
        },
        Err(error) => {
            assert!(std::env::var_os("SN17_EXPECT_VULKAN").is_none(), "{error}");
            panic!("cannot run here: {error}");
        }
    }
}

fn usual_renderer() -> WgpuRenderer {
    renderer(wgpu::Features::SHADER_F64)
}

fn gpu(renderer: &mut WgpuRenderer) -> &mut Gpu {
    renderer.gpu.as_mut().unwrap()
}

/// The traffic since this was last called.
fn take_traffic(renderer: &mut WgpuRenderer) -> Traffic {
    std::mem::take(&mut gpu(renderer).traffic)
}

fn robot() -> Scene {
    normalise(&object("a red robot", Quality::Intact, 1), 1.5).unwrap()
}

/// Equal splats at the origin.
fn pile(count: usize, scale: f32) -> Scene {
    Scene { gaussians: vec![Gaussian::new([0.0; 3], [scale; 3], [1.0, 0.0, 0.0, 0.0], 0.9, [0.0; 3]); count] }
}

fn front(size_px: u32) -> Camera {
    Camera::orbit(0.0, 0.0, 2.5, size_px)
}

fn views(renderer: &mut WgpuRenderer, scene: &Scene, cameras: &[Camera]) -> Views {
    renderer.views(scene, cameras, WHITE, &RenderBudget::default()).unwrap()
}

fn cameras_without_previews(framed: &Framed) -> Vec<Camera> {
    [&framed.own_views()[..], &scoring_views()[FRONT_VIEW..=FRONT_VIEW]].concat()
}

fn cameras_with_previews(framed: &Framed) -> Vec<Camera> {
    [&framed.own_views()[..], &scoring_views()].concat()
}

/// Makes the two calls that scoring makes for a result: its views, and six depth maps.
fn draw_result(renderer: &mut WgpuRenderer, scene: &Scene, cameras: &[Camera]) -> Traffic {
    views(renderer, scene, cameras);
    Surface::of(scene, renderer, &RenderBudget::default()).unwrap();
    let traffic = take_traffic(renderer);
    let (splats, kept_mib) = (scene.gaussians.len(), gpu(renderer).buffers.bytes() >> 20);
    eprintln!("{splats} splats, {} views: {traffic:?}, {kept_mib} MiB kept", cameras.len());
    traffic
}

fn assert_within_limits(traffic: Traffic) {
    assert!(traffic.bytes_read <= RESULT_BYTES_READ_MAX, "{traffic:?}");
    assert!(traffic.waits <= RESULT_WAITS_MAX, "{traffic:?}");
}

fn assert_results_are_within_limits(splats: &Splats) {
    let (mut renderer, framed) = (usual_renderer(), Framed::new(splats).unwrap());
    for cameras in [cameras_without_previews(&framed), cameras_with_previews(&framed)] {
        assert_within_limits(draw_result(&mut renderer, &framed.scene, &cameras));
    }
}

fn framed_object(prompt: &str) -> Framed {
    Framed::new(&object(prompt, Quality::Intact, 1)).unwrap()
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn a_result_stays_within_the_hosts_limits() {
    assert_results_are_within_limits(&object("a red robot", Quality::Intact, 1));
}

/// Its 268,000 splats need several batches.
#[test]
#[ignore = "needs a Vulkan device and SN17_FIXTURES; `cargo xtask ci long` runs it"]
fn a_large_result_stays_within_the_hosts_limits() {
    let folder = std::env::var_os("SN17_FIXTURES");
    let Some(folder) = folder else { panic!("cannot run here: SN17_FIXTURES is not set") };
    let bytes = std::fs::read(Path::new(&folder).join("robocop with hammer in one hand.spz")).unwrap();
    assert_results_are_within_limits(&decode(&bytes, &Limits::default()).unwrap());
}

/// This is the worst case, because no tile is blank.
#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn an_object_that_fills_every_view_stays_within_the_limits_without_previews() {
    let (mut renderer, scene, framed) = (usual_renderer(), pile(1, 2.0), framed_object("a red robot"));
    assert_within_limits(draw_result(&mut renderer, &scene, &cameras_without_previews(&framed)));

    let traffic = draw_result(&mut renderer, &scene, &cameras_with_previews(&framed));
    assert!(traffic.bytes_read <= BULKY_RESULT_BYTES_READ_MAX, "{traffic:?}");
    assert!(traffic.waits <= RESULT_WAITS_MAX, "{traffic:?}");
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn later_results_create_no_buffers() {
    let (mut renderer, objects) = (usual_renderer(), ["a red robot", "a hamburger"].map(framed_object));
    let mut created_after_both = || {
        for framed in &objects {
            draw_result(&mut renderer, &framed.scene, &cameras_without_previews(framed));
        }
        gpu(&mut renderer).buffers.created
    };
    assert_eq!(created_after_both(), created_after_both());
}

/// Draws on a device whose bindings hold at most `splats` projected splats.
fn with_bindings_of(splats: u64) -> Result<Views, RenderError> {
    let mut renderer = usual_renderer();
    gpu(&mut renderer).buffers.binding_bytes_max = splats * PROJECTED_BYTES;
    let cameras = [0.0, 90.0, 180.0].map(|azimuth| Camera::orbit(azimuth, -15.0, 2.5, 40));
    let views = renderer.views(&robot(), &cameras, WHITE, &RenderBudget::default())?;
    assert_eq!(take_traffic(&mut renderer).waits, 2, "batches need no waits of their own");
    Ok(views)
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn views_that_do_not_fit_into_one_binding_are_drawn_in_batches() {
    let count = robot().gaussians.len() as u64;
    let together = with_bindings_of(100 * count).unwrap();
    for of_room in [3 * count, 2 * count, 2 * count - 1] {
        let apart = with_bindings_of(of_room).unwrap();
        assert!(apart == together, "room for {of_room} splats");
    }
    let refused = with_bindings_of(count - 1);
    assert!(matches!(refused, Err(RenderError::Device(_))), "{:?}", refused.err());
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn a_scene_is_uploaded_again_only_when_it_changes() {
    let (mut renderer, mut scene) = (usual_renderer(), pile(10_000, 0.1));
    let scene_bytes = size_of_val(&scene.gaussians[..]) as u64;
    let black = views(&mut renderer, &scene, &[front(32)]);
    assert!(take_traffic(&mut renderer).bytes_written > scene_bytes);

    renderer.depths(&scene, &[front(32)], &RenderBudget::default()).unwrap();
    assert!(take_traffic(&mut renderer).bytes_written < scene_bytes);

    scene.gaussians[0].color = [1.0, 0.0, 0.0];
    assert!(views(&mut renderer, &scene, &[front(32)]) != black);
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn equal_cameras_are_drawn_once() {
    let (mut renderer, scene) = (usual_renderer(), pile(1, 0.3));
    let (near, far) = (front(64), Camera::orbit(0.0, 0.0, 5.0, 64));
    let distinct = views(&mut renderer, &scene, &[near.clone(), far.clone()]);
    let bytes_read = take_traffic(&mut renderer).bytes_read;

    let repeated = views(&mut renderer, &scene, &[near.clone(), near, far]);

    assert_eq!(take_traffic(&mut renderer).bytes_read, bytes_read);
    assert!([0, 1, 2].map(|view| repeated.view(view)) == [0, 0, 1].map(|view| distinct.view(view)));
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn a_refused_scene_takes_no_memory_for_drawing() {
    let mut renderer = usual_renderer();
    let budget = RenderBudget { tile_pairs_max: 1_000_000, ..RenderBudget::default() };
    let refused = renderer.views(&pile(10_000, 50.0), &scoring_views(), WHITE, &budget);
    assert!(matches!(refused, Err(RenderError::TooManyTilePairs { .. })), "{:?}", refused.err());
    let kept = gpu(&mut renderer).buffers.bytes();
    assert!(kept < 2 << 20, "{kept} bytes");
}

#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn buffers_beyond_the_limit_are_released() {
    let (mut renderer, scene) = (usual_renderer(), pile(1, 0.3));
    let expected = views(&mut renderer, &scene, &[front(32)]);
    let buffers = &mut gpu(&mut renderer).buffers;
    for role in [Role::Projected, Role::Rects, Role::Sums, Role::Tiles] {
        buffers.get(role, KEPT_BYTES_MAX / 4);
    }

    views(&mut renderer, &scene, &[front(32)]);

    assert_eq!(gpu(&mut renderer).buffers.bytes(), 0);
    assert!(views(&mut renderer, &scene, &[front(32)]) == expected);
}

/// Splats for every branch of the reach in f32: round ones, needles beyond its bound, and centres beyond the farthest.
#[test]
#[ignore = "needs a Vulkan device; `cargo xtask ci long` runs it"]
fn devices_without_f64_draw_what_the_reference_draws() {
    let mut renderer = renderer(wgpu::Features::empty());
    let intact = robot();
    let fan = |thin: f32, away: f32| {
        let needle = |number: u16| {
            let turn = f32::from(number) * 0.1;
            let place = [away + 0.5 * turn.sin(), 0.3 * turn.cos(), 0.2 * (3.0 * turn).sin()];
            let rotation = [turn.cos(), 0.3, turn.sin(), 0.2];
            Gaussian::new(place, [0.6, thin, thin], rotation, 0.5, [0.9, 0.2, 0.4])
        };
        Scene { gaussians: (0..60).map(needle).collect() }
    };
    let scenes =
        [("object", intact), ("blades", fan(0.1, 0.0)), ("needles", fan(1e-4, 0.0)), ("far", fan(0.1, 40.0))];
    for (what, scene) in scenes {
        let cameras = [0.0, 75.0, 200.0].map(|azimuth| Camera::orbit(azimuth, -15.0, 2.5, 97));
        let on_cpu = CpuRenderer.views(&scene, &cameras, WHITE, &RenderBudget::default()).unwrap();
        let on_device = renderer.views(&scene, &cameras, WHITE, &RenderBudget::default()).unwrap();
        let differences = on_cpu.pixels.iter().zip(&on_device.pixels).map(|(a, b)| a.abs_diff(*b));
        let squares: f64 = differences.map(|difference| f64::from(difference).powi(2)).sum();
        let db = 10.0 * (255.0_f64.powi(2) * on_cpu.pixels.len() as f64 / squares).log10();
        eprintln!("{what}: {db:.1} dB");
        assert!(db >= 70.0, "{what}: {db:.1} dB");
    }
}
