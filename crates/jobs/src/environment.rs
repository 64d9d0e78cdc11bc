//! Which environment variables the scoring process inherits. That process opens splats from untrusted miners.
//!
//! It gets only what it needs, so no key of the judge, the network or a cloud. This protects the keys from code that
//! prints or leaks the environment. It does not protect them from a compromised child: a process of the same user can
//! still read its parent's environment.

use std::ffi::OsStr;
use std::path::Path;

use sn17_score::runtime;
use tokio::process::Command;

/// Names passed on: the paths of programs, libraries, certificates and temporary files, the locale, and the log
/// settings.
const NAMES: [&str; 18] = [
    "PATH",
    "HOME",
    "LANG",
    "TZ",
    "TMPDIR",
    "TMP",
    "TEMP",
    "RUST_LOG",
    "RUST_BACKTRACE",
    "LD_LIBRARY_PATH",
    "DYLD_LIBRARY_PATH",
    "DYLD_FALLBACK_LIBRARY_PATH",
    "USERPROFILE",
    "LOCALAPPDATA",
    "APPDATA",
    "SYSTEMROOT",
    "SSL_CERT_FILE",
    "REQUESTS_CA_BUNDLE",
];
/// Prefixes passed on: settings of graphics drivers, of the models' runtime and its threads, of pip (which downloads
/// that runtime), and of the user's folders.
const BEGINNINGS: [&str; 18] = [
    "LC_", "XDG_", "VK_", "MESA_", "LP_", "WGPU_", "CUDA_", "NVIDIA_", "ORT_", "OMP_", "RAYON_", "PIP_",
    "PYTHON", "LIBGL_", "DRI_", "CUDNN_", "__NV_", "__EGL_",
];
/// Proxy settings, which pip uses to reach its index; matched in upper and lower case.
const PROXIES: [&str; 4] = ["HTTP_PROXY", "HTTPS_PROXY", "ALL_PROXY", "NO_PROXY"];

/// A subcommand of `program` with the environment of the scoring process. The child is killed when it is dropped.
pub(crate) fn child_command(program: &Path, subcommand: &str) -> Command {
    let mut command = Command::new(program);
    command.arg(subcommand).kill_on_drop(true);
    command.env_clear().envs(std::env::vars_os().filter(|(name, _)| is_inherited(name)));
    command.envs(runtime::variables());
    command
}

/// Whether the scoring process inherits this variable.
fn is_inherited(name: &OsStr) -> bool {
    let Some(name) = name.to_str() else { return false };
    // Variable names are case-insensitive on Windows.
    let name = name.to_ascii_uppercase();
    NAMES.contains(&name.as_str())
        || PROXIES.contains(&name.as_str())
        || BEGINNINGS.iter().any(|beginning| name.starts_with(beginning))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn keys_stay_where_they_are() {
        for name in [
            "AWS_SECRET_ACCESS_KEY",
            "SN17_JUDGE_KEY",
            "SN17_ADMIN_KEY",
            "SN17_API_KEY_SECRET",
            "OPENAI_API_KEY",
            "GITHUB_TOKEN",
            "SSH_AUTH_SOCK",
        ] {
            assert!(!is_inherited(OsStr::new(name)), "{name}");
        }
        for name in [
            "PATH",
            "Path",
            "https_proxy",
            "VK_DRIVER_FILES",
            "DRI_PRIME",
            "__NV_PRIME_RENDER_OFFLOAD",
            "ORT_DYLIB_PATH",
            "XDG_CACHE_HOME",
        ] {
            assert!(is_inherited(OsStr::new(name)), "{name}");
        }
    }
}
