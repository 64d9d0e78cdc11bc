//! A Vulkan driver for the tests of the renderer: the machine's own, or else Mesa's driver for the processor (lavapipe) out of
//! Debian's packages.

use std::env;
use std::path::PathBuf;

use anyhow::Context;
use fs_err as fs;
use serde_json::json;

use crate::report::Skipped;
use crate::tools::{Variables, debian};
use crate::workspace::Workspace;

/// The driver, and the loader that programs find it by.
const PACKAGES: [&str; 2] = ["mesa-vulkan-drivers", "libvulkan1"];
const DRIVER: &str = "libvulkan_lvp.so";
/// Where systems keep the manifests of installed drivers.
const MANIFESTS: [&str; 2] = ["/usr/share/vulkan/icd.d", "/etc/vulkan/icd.d"];

/// Variables by which test programs find a driver; with [`EXPECTED`] among them they fail where they find none.
pub(crate) fn variables(workspace: &Workspace) -> anyhow::Result<Variables> {
    let is_there = env::var_os("VK_DRIVER_FILES").is_some()
        || MANIFESTS
            .iter()
            .any(|folder| fs::read_dir(folder).is_ok_and(|mut entries| entries.next().is_some()));
    if is_there {
        // Whether it has a device is for the tests to find out.
        return Ok(Vec::new());
    }
    let root = debian::unpacked(&PACKAGES, |_| Ok(()))
        .context("no Vulkan driver; install mesa-vulkan-drivers and libvulkan1")?;
    let lost = || {
        Skipped(format!("{} has no {DRIVER}; delete the folder above it to fetch it again", root.display()))
    };
    let driver = debian::find(&root, DRIVER).ok_or_else(lost)?;
    fs::create_dir_all(workspace.keep())?;
    let manifest = workspace.keep().join("vulkan-driver.json");
    let text =
        json!({"file_format_version": "1.0.0", "ICD": {"library_path": driver, "api_version": "1.3.0"}});
    fs::write(&manifest, text.to_string())?;
    let libraries = driver.parent().unwrap_or(&root).to_owned();
    let before = env::var_os("LD_LIBRARY_PATH")
        .into_iter()
        .flat_map(|paths| env::split_paths(&paths).collect::<Vec<PathBuf>>());
    let libraries = env::join_paths([libraries].into_iter().chain(before)).context("a path has a colon")?;
    Ok(vec![
        ("VK_DRIVER_FILES", manifest),
        ("LD_LIBRARY_PATH", libraries.into()),
        (EXPECTED, PathBuf::from("1")),
    ])
}

/// Tells test programs that there is a driver.
const EXPECTED: &str = "SN17_EXPECT_VULKAN";
