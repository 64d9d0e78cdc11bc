//! What rustdoc says of a crate, in JSON.
//!
//! It is given the libraries that this program was built with. Cargo would have all dependencies checked once more for
//! it, which takes minutes.

use std::cmp::Reverse;
use std::collections::BTreeMap;
use std::env;
use std::fs;
use std::path::{Path, PathBuf};
use std::process::Command;

use crate::source::REPOSITORY;

/// Features that make more items public: the crate's folder, the feature, and the library that it adds.
const FEATURES: [(&str, &str, &str); 1] = [("wire", "openapi", "utoipa")];

/// How a library was built.
#[derive(Default)]
pub(crate) struct Build {
    edition: String,
    features: Vec<&'static str>,
    /// The libraries that it names, by their crates.
    dependencies: BTreeMap<String, PathBuf>,
    /// The folders of all its libraries, which may include several versions of a crate.
    folders: Vec<PathBuf>,
}

/// Describes one of our own crates, by its folder in `crates`; gives the file.
pub(crate) fn describe(folder: &str) -> PathBuf {
    let name = format!("sn17_{folder}");
    let libraries = &built_files();
    let source = Path::new(REPOSITORY).join("crates").join(folder).join("src/lib.rs");
    let features = || FEATURES.into_iter().filter(|(of, ..)| *of == folder);
    let has_features =
        |build: &Build| features().all(|(.., library)| build.dependencies.contains_key(library));
    let mut builds = newest_first(libraries, &name).into_iter().map(|library| Build::of(&library, libraries));
    let build = builds.find(has_features).unwrap_or_else(|| panic!("no build of {name} has been found"));
    document(
        &source,
        &name,
        &Build { features: features().map(|(_, feature, _)| feature).collect(), ..build },
    )
}

/// The outputs of this program's profile, by their file names. Cargo keeps each in `build/PACKAGE/HASH/out`.
fn built_files() -> BTreeMap<String, PathBuf> {
    let program = env::current_exe().unwrap();
    let build = program.ancestors().find(|folder| folder.ends_with("build")).unwrap();
    let units = children(build).flat_map(|package| children(&package));
    let files = units.flat_map(|unit| children(&unit.join("out")));
    files.map(|file| (file.file_name().unwrap().to_string_lossy().into_owned(), file)).collect()
}

fn children(folder: &Path) -> impl Iterator<Item = PathBuf> + use<> {
    fs::read_dir(folder).into_iter().flatten().map(|entry| entry.unwrap().path())
}

/// Describes the crate whose root is `source`.
pub(crate) fn document(source: &Path, name: &str, build: &Build) -> PathBuf {
    let output = Path::new(env!("CARGO_TARGET_TMPDIR")).join("rustdoc");
    let mut command = Command::new("rustdoc");
    command.arg(source).args(["--crate-name", name, "--cap-lints", "allow"]);
    command.args(["-Z", "unstable-options", "--output-format", "json"]).arg("--out-dir").arg(&output);
    // Programs can use a hidden public item, so such an item is released like any other.
    command.arg("--document-hidden-items");
    if !build.edition.is_empty() {
        command.args(["--edition", &build.edition]);
    }
    for feature in &build.features {
        command.arg("--cfg").arg(format!("feature=\"{feature}\""));
    }
    for (name, library) in &build.dependencies {
        command.arg("--extern").arg(format!("{name}={}", library.display()));
    }
    for folder in &build.folders {
        command.arg("-L").arg(format!("dependency={}", folder.display()));
    }
    run(&mut command);
    output.join(name).with_extension("json")
}

impl Build {
    /// Asks the compiler how it made a library.
    fn of(library: &Path, libraries: &BTreeMap<String, PathBuf>) -> Self {
        let text = run(Command::new("rustc").arg("-Zls=root").arg(library));
        let edition = text.lines().find_map(|line| line.strip_prefix("edition ")).unwrap().to_owned();
        let (_, listed) = text.split_once("=External Dependencies=").unwrap();
        let (mut dependencies, mut folders) = (BTreeMap::new(), Vec::new());
        for file in listed.lines().filter_map(|line| line.split(' ').nth(1)) {
            let (name, _) = file.rsplit_once('-').unwrap();
            let found = ["rlib", "so", "dylib"]
                .iter()
                .find_map(|ending| libraries.get(&format!("lib{file}.{ending}")));
            // What comes with the toolchain lies elsewhere.
            if let Some(found) = found {
                dependencies.entry(name.to_owned()).or_insert_with(|| found.clone());
                folders.push(found.parent().unwrap().to_owned());
            }
        }
        Self { edition, features: Vec::new(), dependencies, folders }
    }
}

/// The builds of a library. The one that was built last is of the source as it is.
fn newest_first(libraries: &BTreeMap<String, PathBuf>, name: &str) -> Vec<PathBuf> {
    let start = format!("lib{name}-");
    let builds = libraries.iter().filter(|(file, _)| file.starts_with(&start) && file.ends_with(".rlib"));
    let built = |path: &PathBuf| path.metadata().unwrap().modified().unwrap();
    let mut found: Vec<_> = builds.map(|(_, path)| path.clone()).collect();
    found.sort_by_key(|path| Reverse(built(path)));
    found
}

/// What a command prints. It may use what the pinned toolchain does not call stable; nothing else may, as the build
/// scripts of several dependencies look at this variable.
fn run(command: &mut Command) -> String {
    let output = command.env("RUSTC_BOOTSTRAP", "1").output().unwrap();
    assert!(output.status.success(), "{command:?} failed:\n{}", String::from_utf8_lossy(&output.stderr));
    String::from_utf8(output.stdout).unwrap()
}
