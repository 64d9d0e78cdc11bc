//! The main branch carries the next release's version, so that a released build reports its own version.

use semver::Version;

const CHANGELOG: &str = include_str!("../../../../CHANGELOG.md");
const SPIN_MANIFEST: &str = include_str!("../../../../edge/spin/spin.toml");
const VERSION: &str = env!("CARGO_PKG_VERSION");

/// The version of a heading such as `## 0.8.0 (2027-01-04)`.
fn release_of(line: &str) -> Option<Version> {
    line.strip_prefix("## ")?.split(' ').next()?.parse().ok()
}

#[test]
fn the_version_is_above_the_latest_release() {
    let latest = CHANGELOG.lines().filter_map(release_of).max().expect("CHANGELOG.md names a release");
    assert!(
        Version::parse(VERSION).unwrap() > latest,
        "Cargo.toml has the version {VERSION}, but CHANGELOG.md lists {latest} as released. Set the next version; see \
         \"Making a release\" in CONTRIBUTING.md"
    );
}

#[test]
fn the_spin_manifest_has_the_same_version() {
    let expected = format!("version = \"{VERSION}\"");
    assert!(SPIN_MANIFEST.lines().any(|line| line == expected), "set `{expected}` in edge/spin/spin.toml");
}
