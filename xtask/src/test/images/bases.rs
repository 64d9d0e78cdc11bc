//! Stand-ins for the images that the Containerfiles begin with, made as their publishers make them. They have no package
//! that the real ones lack, so that a Containerfile that forgets one fails here too.

use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use fs_err as fs;

use super::buildah::{Buildah, LIMIT};
use super::empty_folder;
use crate::report::Skipped;
use crate::tools::cache;
use crate::{process, tools};

const SUITE: &str = "bookworm";
const DEBIAN: &str = "debian:bookworm-slim";
const RUST: &str = concat!("rust:", env!("CARGO_PKG_RUST_VERSION"), "-slim-bookworm");
/// What the slim image leaves out.
const LEFT_OUT: [&str; 6] = [
    "usr/share/doc",
    "usr/share/info",
    "usr/share/locale",
    "usr/share/man",
    "var/cache/apt",
    "var/lib/apt/lists",
];
/// Settings that the real image has too: they save time and space.
const SETTINGS: [(&str, &str); 3] = [
    ("etc/apt/apt.conf.d/no-cache", "Dir::Cache::pkgcache \"\";\nDir::Cache::srcpkgcache \"\";\n"),
    ("etc/apt/apt.conf.d/no-languages", "Acquire::Languages \"none\";\n"),
    ("etc/dpkg/dpkg.cfg.d/no-sync", "force-unsafe-io\n"),
];
/// Where a machine has the certificates that it trusts besides the usual ones, such as its proxy's. The package
/// `ca-certificates` takes them from there.
const OWN_CERTIFICATES: &str = "usr/local/share/ca-certificates";
const RUST_FILE: &str = "FROM debian:bookworm-slim
RUN apt-get update && apt-get install --yes --no-install-recommends ca-certificates gcc libc6-dev
COPY bin /usr/local/bin
COPY lib /usr/local/lib
ENV CARGO_HOME=/usr/local/cargo
";

/// Where this machine gets Debian's packages. The programs that are built here must run on the images' release.
pub(super) fn mirror() -> Result<String, Skipped> {
    let mut apt = Command::new("apt-get");
    apt.args(["indextargets", "--no-release-info", "--format", "$(RELEASE) $(COMPONENT) $(REPO_URI)"]);
    let sources = tools::step("images are built on Debian 12 alone", &mut apt, LIMIT)?;
    let mirror = mirror_in(&sources).map(str::to_owned);
    mirror
        .ok_or_else(|| Skipped(format!("images are built on Debian 12 alone: apt has no source for {SUITE}")))
}

fn mirror_in(sources: &str) -> Option<&str> {
    sources.lines().find_map(|line| line.strip_prefix(SUITE)?.strip_prefix(" main "))
}

/// Makes Debian's image unless it is there.
pub(super) fn debian(buildah: &Buildah, mirror: &str) -> anyhow::Result<()> {
    if buildah.has(DEBIAN) {
        return Ok(());
    }
    // Debian's packages and this machine's certificates change, so it is made anew every week.
    let week = SystemTime::UNIX_EPOCH.elapsed()?.as_secs() / (7 * 24 * 3600);
    let recipe = format!("{SUITE} {mirror} {LEFT_OUT:?} {SETTINGS:?} {week}");
    let context = cache::kept("debian", &recipe, |context| bootstrap(buildah, mirror, context))?;
    buildah.build(DEBIAN, &context.join("Containerfile"), &context, &[])
}

/// Fills a folder with the files of Debian's image, and with what builds it of them.
fn bootstrap(buildah: &Buildah, mirror: &str, context: &Path) -> anyhow::Result<()> {
    let root = context.join("root");
    // What it mounts is gone with it, however it ends.
    let mut bootstrap = Command::new("unshare");
    bootstrap.arg("--mount").arg(buildah.tool("usr/sbin/debootstrap"));
    bootstrap.env("DEBOOTSTRAP_DIR", buildah.tool("usr/share/debootstrap"));
    process::succeed(bootstrap.args(["--variant=minbase", SUITE]).arg(&root).arg(mirror), LIMIT)?;
    for folder in LEFT_OUT {
        empty_folder(root.join(folder))?;
    }
    for (file, text) in SETTINGS {
        fs::write(root.join(file), text)?;
    }
    let trusted = empty_folder(root.join(OWN_CERTIFICATES))?;
    for entry in fs::read_dir(Path::new("/").join(OWN_CERTIFICATES)).into_iter().flatten().flatten() {
        if entry.path().is_file() {
            fs::copy(entry.path(), trusted.join(entry.file_name()))?;
        }
    }
    Ok(fs::write(context.join("Containerfile"), "FROM scratch\nCOPY root /\n")?)
}

/// Makes Rust's image of this machine's toolchain unless it is there.
pub(super) fn rust(buildah: &Buildah) -> anyhow::Result<()> {
    if buildah.has(RUST) {
        return Ok(());
    }
    let toolchain = process::succeed(Command::new("rustc").args(["--print", "sysroot"]), LIMIT)?;
    let file = buildah.folder().join("rust");
    fs::write(&file, RUST_FILE)?;
    buildah.build(RUST, &file, Path::new(toolchain.trim()), &[])
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_mirror_is_that_of_the_release_itself() {
        let others = "bookworm-security main http://a.example/security/\nnodistro main http://b.example/\n";
        assert_eq!(mirror_in(others), None);
        let sources = format!("{others}bookworm main http://a.example/debian/\n");
        assert_eq!(mirror_in(&sources), Some("http://a.example/debian/"));
    }
}
