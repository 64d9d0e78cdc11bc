//! Pixel parity with the original validator's CUDA renderer.

use sn17_render::{
    BBOX_DEFAULT, Camera, CpuRenderer, Frame, RenderBudget, Renderer, WHITE, normalise, render_views,
    scoring_views,
};

use crate::{fixtures, wgpu};

/// How far a renderer's picture of the sample is from the one that the original drew.
fn difference(renderer: &mut dyn Renderer) -> Difference {
    let splats = fixtures::splats("hamburger.ply");
    let golden = fixtures::path("hamburger.1080.az45.el0.r3.bbox1.png");
    let golden = read_png(&std::fs::read(golden).unwrap());
    let scene = normalise(&splats, 1.0).unwrap();
    let camera = Camera::orbit(45.0, 0.0, 3.0, 1080);
    let views = renderer.views(&scene, &[camera], WHITE, &RenderBudget::default()).unwrap();
    let difference = Difference::between(&views.frame(0), &golden);
    eprintln!("hamburger by {}: {difference}", renderer.device());
    difference
}

#[test]
#[ignore = "needs others' files in SN17_FIXTURES; `cargo xtask ci long` runs it"]
fn hamburger_matches_the_original_picture() {
    let difference = difference(&mut CpuRenderer);
    // The picture was drawn by an older gsplat, which cut splats off at 3 instead of 3.33 standard deviations; that
    // alone is half of the difference.
    assert!(difference.psnr_db >= 88.0, "{difference}");
    assert!(difference.largest <= 2, "{difference}");
}

#[test]
#[ignore = "needs a Vulkan device and SN17_FIXTURES; `cargo xtask ci long` runs it"]
fn hamburger_matches_the_original_picture_on_a_device_too() {
    let difference = difference(&mut wgpu::renderer());
    assert!(difference.psnr_db >= 70.0, "{difference}");
}

#[test]
fn first_and_last_judge_view_are_the_same_picture() {
    for (_, splats) in fixtures::objects().take(2) {
        let scene = normalise(&splats, BBOX_DEFAULT).unwrap();
        let frames = render_views(&scene, &scoring_views(), &RenderBudget::default()).unwrap();
        assert_eq!(frames[0], frames[15], "0° and 360°");
        assert_ne!(frames[0], frames[1], "0° and 24°");
    }
}

struct Difference {
    psnr_db: f64,
    identical_share: f64,
    largest: u8,
}

impl Difference {
    fn between(a: &Frame, b: &Frame) -> Self {
        assert_eq!((a.width, a.height), (b.width, b.height), "sizes");
        let pairs = || a.pixels.iter().zip(&b.pixels).map(|(a, b)| a.abs_diff(*b));
        let count = a.pixels.len() as f64;
        let mean_square = pairs().map(|distance| f64::from(distance).powi(2)).sum::<f64>() / count;
        Self {
            psnr_db: 10.0 * (255.0_f64.powi(2) / mean_square).log10(),
            identical_share: pairs().filter(|&distance| distance == 0).count() as f64 / count,
            largest: pairs().max().unwrap(),
        }
    }
}

impl std::fmt::Display for Difference {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        let Self { psnr_db, identical_share, largest } = self;
        write!(
            formatter,
            "PSNR {psnr_db:.2} dB, {:.4} % identical, largest {largest}",
            identical_share * 100.0
        )
    }
}

fn read_png(bytes: &[u8]) -> Frame {
    let mut decoder = png::Decoder::new(std::io::Cursor::new(bytes));
    decoder.set_transformations(png::Transformations::EXPAND);
    let mut reader = decoder.read_info().unwrap();
    let mut pixels = vec![0; reader.output_buffer_size().unwrap()];
    let info = reader.next_frame(&mut pixels).unwrap();
    let channels = info.color_type.samples();
    let pixels = pixels.chunks(channels).flat_map(|pixel| pixel[..3].to_vec()).collect();
    Frame { width: info.width, height: info.height, pixels }
}
