//! `sn17 devices`, and commands that require a device that the machine lacks.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::env;

use serde_json::Value;
use sn17_test_support::harness::User;

use crate::user::new_user;

/// The variables by which `cargo xtask ci long` provides a software Vulkan driver.
const VULKAN_VARIABLES: [&str; 2] = ["VK_DRIVER_FILES", "LD_LIBRARY_PATH"];

/// A user for whom neither Vulkan nor CUDA finds a device, whatever the machine has.
fn without_gpu() -> User {
    let mut user = new_user();
    user.set_variable("VK_DRIVER_FILES", "/nowhere.json");
    user.set_variable("CUDA_VISIBLE_DEVICES", String::new());
    user
}

fn names(stages: &Value) -> Vec<&str> {
    stages.as_array().unwrap().iter().map(|stage| stage["name"].as_str().unwrap()).collect()
}

fn score(report: &Value) -> f64 {
    report["timing"]["score"].as_f64().unwrap()
}

#[test]
fn every_stage_is_timed_without_a_network_or_a_data_folder() {
    let report = without_gpu().json("devices --models synthetic --renderer cpu --json");

    assert!(report["graphics"]["renderer"].as_str().unwrap().starts_with("CPU"), "{report}");
    assert_eq!(report["onnx_runtime"]["provider"], "CPU");
    assert!(report["onnx_runtime"]["no_cuda"].is_string(), "{report}");
    let timing = &report["timing"];
    assert_eq!(timing["synthetic"], true);
    assert_eq!(report.get("capacity"), Some(&Value::Null), "stubs say nothing about the capacity");
    assert_eq!(names(&timing["stages"]), ["decode", "render", "models", "previews", "total"]);
    assert_eq!(names(&timing["models"]), ["clip_text", "clip_image", "iqa", "lpips", "ssim"]);
    assert!(timing["stages"][1]["cpu_secs"].as_f64().unwrap() > 0.0 && score(&report) > 0.0, "{report}");
}

#[test]
fn a_missing_device_is_an_error_only_if_it_is_required() {
    let user = without_gpu();
    user.is_told("devices --no-timing", 0, &["CUDA      no: ", "runs on   CPU"]);
    user.is_refused("devices --provider cuda", &["Rendering", "error: the models cannot run on CUDA: "]);
}

#[test]
fn a_server_without_its_cuda_device_fails_before_it_downloads_or_stores_anything() {
    let words = ["error: scoring cannot start", "the models cannot run on CUDA: "];
    without_gpu().is_refused("serve --listen 127.0.0.1:0 --provider cuda", &words);
}

#[cfg(target_os = "linux")]
#[test]
fn a_container_without_the_graphics_capability_is_told_so() {
    let mut user = without_gpu();
    user.set_variable("NVIDIA_DRIVER_CAPABILITIES", "compute,utility");
    for line in [
        "devices --renderer gpu --json",
        "serve --listen 127.0.0.1:0 --renderer wgpu",
        "worker --models nowhere --renderer gpu",
    ] {
        user.is_refused(
            line,
            &["finds no device to render on", "NVIDIA_DRIVER_CAPABILITIES is `compute,utility`"],
        );
    }
}

#[cfg(target_os = "linux")]
#[test]
fn a_server_spreads_its_scoring_processes_over_the_visible_gpus() {
    use std::fs::{Permissions, set_permissions};
    use std::os::unix::fs::PermissionsExt as _;

    // The stub lists three GPUs, and records which of them each caller may use.
    const STUB: &str = r#"#!/bin/sh
echo "$CUDA_VISIBLE_DEVICES" >> "$0.calls"
for n in 0 1 2; do echo "GPU-stub$n, 00000000:A$n:00.0"; done
"#;
    let mut user = without_gpu();
    user.write("nvidia-smi", STUB);
    set_permissions(user.path("nvidia-smi"), Permissions::from_mode(0o755)).unwrap();
    user.set_variable("PATH", user.path("."));
    user.set_variable("CUDA_VISIBLE_DEVICES", "2,0");

    let _network = user.serve("--models synthetic --renderer auto --processes 2");

    assert_eq!(user.read_text("nvidia-smi.calls"), "2,0\nGPU-stub2\nGPU-stub0\n");
}

#[test]
#[ignore = "needs a Vulkan driver; `cargo xtask ci long` runs it"]
fn vulkan_scores_like_the_cpu_and_a_software_driver_is_no_gpu() {
    let mut user = new_user();
    for (name, value) in env::vars().filter(|(name, _)| VULKAN_VARIABLES.contains(&name.as_str())) {
        user.set_variable(&name, value);
    }
    let found = user.json("devices --no-timing --json");
    let adapters = found["graphics"]["adapters"].as_array().unwrap();
    if adapters.is_empty() {
        assert!(env::var_os("SN17_EXPECT_VULKAN").is_none(), "{found}");
        panic!("cannot run here: no graphics device found");
    }

    let on_vulkan = user.json("devices --models synthetic --renderer wgpu --render-secs 900 --json");
    let on_cpu = user.json("devices --models synthetic --renderer cpu --json");
    let listed = on_vulkan["graphics"]["adapters"].as_array().unwrap();
    assert_eq!(listed.iter().filter(|adapter| adapter["renders"] == true).count(), 1, "{on_vulkan}");
    assert!((score(&on_vulkan) - score(&on_cpu)).abs() < 0.005, "{on_vulkan} {on_cpu}");

    if adapters.iter().all(|adapter| adapter["hardware"] == false) {
        let name = adapters[0]["name"].as_str().unwrap();
        user.is_told("devices --renderer gpu", 1, &[&format!("the only graphics device is {name}")]);
    }
}
