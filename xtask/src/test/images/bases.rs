//! Stand-ins for the images that the Containerfiles begin with, made as their publishers make them. They have no package
//! that the real ones lack, so that a Containerfile that forgets one fails here too. NVIDIA's image is the exception: its
//! stand-in has the same CUDA libraries, but on Debian instead of Ubuntu.

use std::path::Path;
use std::process::Command;
use std::time::SystemTime;

use fs_err as fs;

use super::buildah::{Buildah, LIMIT};
use super::empty_folder;
use crate::report::Skipped;
use crate::tools::{cache, onnx_runtime};
use crate::{process, tools};

const SUITE: &str = "bookworm";
const DEBIAN: &str = "debian:bookworm-slim";
const RUST: &str = concat!("rust:", env!("CARGO_PKG_RUST_VERSION"), "-slim-bookworm");
const CUDA: &str = "nvidia/cuda:13.0.1-cudnn-runtime-ubuntu24.04";
/// NVIDIA's wheels of CUDA 13.0.1 and its cuDNN, as far as ONNX Runtime uses them.
const CUDA_WHEELS: [&str; 7] = [
    "nvidia-cublas==13.0.2.14",
    "nvidia-cuda-nvrtc==13.0.88",
    "nvidia-cuda-runtime==13.0.88",
    "nvidia-cudnn-cu13==9.13.0.50",
    "nvidia-cufft==12.0.0.61",
    "nvidia-curand==10.4.0.35",
    "nvidia-nvjitlink==13.0.88",
];
const CUDA_FILE: &str = "FROM debian:bookworm-slim
COPY nvidia/cu13/lib nvidia/cudnn/lib /usr/local/cuda/lib64/
RUN echo /usr/local/cuda/lib64 > /etc/ld.so.conf.d/cuda.conf && ldconfig
";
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

/// Makes NVIDIA's image unless it is there. The wheels have 2 GB, so only the image keeps their libraries.
pub(super) fn cuda(buildah: &Buildah) -> anyhow::Result<()> {
    if buildah.has(CUDA) {
        return Ok(());
    }
    let context = tempfile::tempdir_in(buildah.folder())?;
    let mut pip = Command::new(onnx_runtime::PIP.programs()?.join("python"));
    pip.args(["-m", "pip", "install", "--quiet", "--no-cache-dir", "--no-deps", "--only-binary=:all:"]);
    process::succeed(pip.arg("--target").arg(context.path()).args(CUDA_WHEELS), LIMIT)?;
    let file = context.path().join("Containerfile");
    fs::write(&file, CUDA_FILE)?;
    buildah.build(CUDA, &file, context.path(), &[])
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
