//! WASM programs and the runtimes that they run in, as processes of their own.

use std::collections::BTreeSet;
use std::env;
use std::ffi::{OsStr, OsString};
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

/// Where a module names what it imports from its host (WASI, preview 1), after the length of that name.
const WASI: &[u8] = b"\x16wasi_snapshot_preview1";

/// A runtime, and what it is given before a program's own arguments.
#[derive(Debug)]
pub(crate) struct Runtime {
    command: OsString,
    first: Vec<OsString>,
}

/// `NAME.wasm` in the folder that `SN17_WASM` names; `cargo xtask ci tools` builds what is there.
pub(crate) fn program(name: &str) -> PathBuf {
    let Some(folder) = env::var_os("SN17_WASM") else {
        panic!("cannot run here: SN17_WASM is not set");
    };
    PathBuf::from(folder).join(name).with_extension("wasm")
}

/// The functions of its host that a program needs. In the import section each stands behind the name of what it is part of,
/// with its length in front (WebAssembly Core Specification, section 5.5.5).
pub(crate) fn imports(program: &Path) -> BTreeSet<String> {
    let module = read(program);
    let after_wasi = module.windows(WASI.len()).enumerate().filter(|(_, bytes)| *bytes == WASI);
    let names = after_wasi.map(|(at, _)| {
        let (&length, rest) = module[at + WASI.len()..].split_first().expect("a name follows");
        String::from_utf8_lossy(&rest[..usize::from(length)]).into_owned()
    });
    names.collect()
}

/// Whether one of a program's symbol names contains `part`.
pub(crate) fn has_symbol(program: &Path, part: &str) -> bool {
    String::from_utf8_lossy(&read(program)).contains(part)
}

fn read(program: &Path) -> Vec<u8> {
    fs::read(program).unwrap_or_else(|error| panic!("cannot read {}: {error}", program.display()))
}

impl Runtime {
    /// Wasmtime, which Spin runs on: compiled by Cranelift.
    pub(crate) fn wasmtime() -> Self {
        Self { command: tool("SN17_WASMTIME", "wasmtime"), first: Vec::new() }
    }

    /// Node.js, with the engine that Cloudflare runs: V8.
    pub(crate) fn node() -> Self {
        let script = Path::new(env!("CARGO_MANIFEST_DIR")).join("tests/it/console.mjs");
        Self { command: tool("SN17_NODE", "node"), first: vec!["--no-warnings".into(), script.into()] }
    }

    #[track_caller]
    pub(crate) fn run(&self, program: &Path, arguments: &[String]) -> String {
        let output = Command::new(&self.command)
            .args(&self.first)
            .arg(program)
            .args(arguments)
            .output()
            .unwrap_or_else(|error| panic!("cannot run {}: {error}", self.command.display()));
        let [printed, complaints] =
            [&output.stdout, &output.stderr].map(|text| String::from_utf8_lossy(text));
        let runtime = OsStr::new(&self.command).display();
        assert!(output.status.success(), "{} in {runtime}: {printed}{complaints}", program.display());
        printed.into_owned()
    }
}

/// A program of that name: what the variable says, or what is on the path. Ends the test where there is none.
fn tool(variable: &str, name: &str) -> OsString {
    let named = env::var_os(variable);
    let paths = env::var_os("PATH").unwrap_or_default();
    let found = || env::split_paths(&paths).map(|folder| folder.join(name)).find(|path| path.is_file());
    let tool = named.or_else(|| found().map(PathBuf::into_os_string));
    tool.unwrap_or_else(|| panic!("cannot run here: no {name} on the path, and {variable} is not set"))
}
