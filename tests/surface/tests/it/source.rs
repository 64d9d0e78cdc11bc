//! The source text of what is shipped, parsed.

use std::fs;
use std::path::{Path, PathBuf};

use syn::Attribute;

pub(crate) const REPOSITORY: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../..");
/// The folders of packages, or packages, that are shipped.
const SHIPPED: [&str; 4] = ["crates", "edge", "functions", "gpu-workers"];
/// Modules that have moved, each with the name under which the lists have it. The first that fits counts.
const MOVED: [(&str, &str); 5] = [
    ("console::bench::duel", "cli::bench::comparison"),
    ("console", "cli"),
    ("client", "cli::client"),
    ("miner", "cli::miner"),
    ("serve", "cli::serve"),
];

pub(crate) struct Source {
    /// Its module, after the package's folder: `wire::client`.
    pub(crate) module: String,
    pub(crate) file: syn::File,
}

/// The source files that are shipped, without tests, as far as `is_wanted` says so of their module and text: parsing all
/// of them takes seconds.
pub(crate) fn shipped(is_wanted: impl Fn(&str, &str) -> bool) -> Vec<Source> {
    let mut files = Vec::new();
    for folder in SHIPPED {
        find(&Path::new(REPOSITORY).join(folder), &mut files);
    }
    assert!(!files.is_empty(), "there is no source in {REPOSITORY}");
    files.iter().filter_map(|path| read(path, &is_wanted)).collect()
}

fn find(folder: &Path, files: &mut Vec<PathBuf>) {
    for entry in fs::read_dir(folder).unwrap() {
        let path = entry.unwrap().path();
        let name = path.file_stem().and_then(|name| name.to_str()).unwrap();
        if ["tests", "examples", "target", "build"].contains(&name) {
            continue;
        }
        if path.is_dir() {
            find(&path, files);
        } else if path.extension().is_some_and(|extension| extension == "rs") {
            files.push(path);
        }
    }
}

fn read(path: &Path, is_wanted: impl Fn(&str, &str) -> bool) -> Option<Source> {
    let text = fs::read_to_string(path).unwrap();
    let inner = path.strip_prefix(REPOSITORY).unwrap().with_extension("");
    let parts = inner.iter().map(|part| part.to_str().unwrap());
    let parts: Vec<_> =
        parts.filter(|part| !["crates", "src", "lib", "main", "mod"].contains(part)).collect();
    let module = parts.join("::");
    let as_listed = |(now, listed): (&str, &str)| {
        let rest = module.strip_prefix(now).filter(|rest| rest.is_empty() || rest.starts_with("::"))?;
        Some(format!("{listed}{rest}"))
    };
    let module = MOVED.into_iter().find_map(as_listed).unwrap_or(module);
    is_wanted(&module, &text).then(|| {
        let file = syn::parse_file(&text).unwrap_or_else(|error| panic!("{}: {error}", path.display()));
        Source { module, file }
    })
}

/// Whether an item is there for tests alone.
pub(crate) fn is_for_tests(attributes: &[Attribute]) -> bool {
    let is_test = |attribute: &Attribute| {
        attribute.path().is_ident("cfg")
            && attribute.parse_args::<syn::Path>().is_ok_and(|path| path.is_ident("test"))
    };
    attributes.iter().any(is_test)
}
