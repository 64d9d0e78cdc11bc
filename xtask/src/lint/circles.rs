//! No files of a crate import each other in a circle. A module may use its parents.
//!
//! It reads the `use` lines at the top of each file, as the formatter leaves them. In `sn17-app` it also reads calls, and no two folders
//! may depend on each other. In `sn17-teams` the model and the decisions are layers, and no two
//! folders of a layer may depend on each other.

mod calls;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use fs_err as fs;
use walkdir::WalkDir;

use crate::workspace::Workspace;

/// A path within a crate, without `crate`.
type Module = Vec<String>;

/// The top-level modules of `sn17-teams`. A layer may use only the layers before it.
const TEAMS_LAYERS: [&str; 2] = ["model", "decisions"];

/// One line for each circle.
pub(crate) fn check(workspace: &Workspace) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for package in &workspace.packages {
        let folder = package.manifest_path.with_file_name("src");
        let mut sources = BTreeMap::new();
        for file in WalkDir::new(&folder).into_iter().flatten() {
            if file.path().extension().is_some_and(|ending| ending == "rs") {
                sources
                    .insert(module_of(file.path().strip_prefix(&folder)?), fs::read_to_string(file.path())?);
            }
        }
        let fault = |circle| format!("{}: these modules import each other: {circle}", package.name);
        faults.extend(circles(&sources).into_iter().map(fault));
        // Its commands share much, and two folders can import each other while no two files do.
        if package.name == "xtask" {
            faults.extend(circles(&by_folder(&sources, 1)).into_iter().map(fault));
        }
        if package.name == "sn17-app" {
            faults.extend(
                folder_cycles(&sources).into_iter().map(|cycle| {
                    format!("{}: these folders import or call each other: {cycle}", package.name)
                }),
            );
        }
        if package.name == "sn17-teams" {
            faults
                .extend(layer_faults(&sources).into_iter().map(|fault| format!("{}: {fault}", package.name)));
        }
    }
    Ok(faults)
}

/// One line for each file that is outside [`TEAMS_LAYERS`] or uses a later layer, and for each cycle among the layers' folders.
fn layer_faults(sources: &BTreeMap<Module, String>) -> Vec<String> {
    let mut faults = Vec::new();
    for (module, source) in sources.iter().filter(|(module, _)| !module.is_empty()) {
        let name = module.join("::");
        let Some(own_layer) = layer_of(module) else {
            faults.push(format!("{name} is in no layer: move it into one of {}", TEAMS_LAYERS.join(", ")));
            continue;
        };
        for path in imports(source).into_iter().chain(calls::inline_paths(source)) {
            if let Some(layer) = layer_of(&resolved(module, &path)).filter(|layer| *layer > own_layer) {
                faults.push(format!("{name} must not use {}, which is a later layer", TEAMS_LAYERS[layer]));
            }
        }
    }
    faults.dedup();
    for cycle in circles(&by_folder(sources, 2)) {
        faults.push(format!("these folders import each other: {cycle}"));
    }
    faults
}

fn layer_of(module: &Module) -> Option<usize> {
    let top_module = module.first()?;
    TEAMS_LAYERS.iter().position(|layer| layer == top_module)
}

/// The cycles among a crate's top-level modules, counting calls of `App`'s methods and imports through the crate's root.
fn folder_cycles(sources: &BTreeMap<Module, String>) -> BTreeSet<String> {
    let re_exports = sources.get(&Module::new()).map(|root| imports(root)).unwrap_or_default();
    let mut homes = BTreeMap::new();
    for (module, source) in sources {
        homes.extend(calls::defined_methods(source).into_iter().map(|method| (method, module.join("::"))));
    }
    let mut explicit = sources.clone();
    for (module, source) in &mut explicit {
        let mut paths: Vec<String> = calls::called_methods(source)
            .iter()
            .filter_map(|method| homes.get(method.as_str()).cloned())
            .collect();
        for path in imports(source).into_iter().chain(calls::inline_paths(source)) {
            let Some(first) = resolved(module, &path).into_iter().next() else { continue };
            let re_export = re_exports.iter().find(|export| export.ends_with(&format!("::{first}")));
            paths.push(re_export.cloned().unwrap_or(first));
        }
        source.extend(paths.iter().map(|path| format!("\nuse crate::{path};")));
    }
    circles(&by_folder(&explicit, 1))
}

/// The sources as if each module that is `depth` levels below the crate's root were one file, with the imports of all files below it.
fn by_folder(sources: &BTreeMap<Module, String>, depth: usize) -> BTreeMap<Module, String> {
    let mut joined: BTreeMap<Module, String> = BTreeMap::new();
    for (module, source) in sources {
        let folder = module.iter().take(depth).cloned().collect();
        let text = joined.entry(folder).or_default();
        for path in imports(source) {
            *text += &format!("\nuse crate::{};", resolved(module, &path).join("::"));
        }
    }
    joined
}

fn module_of(file: &Path) -> Module {
    let mut parts: Module =
        file.with_extension("").iter().map(|part| part.to_string_lossy().into_owned()).collect();
    parts.pop_if(|last| ["lib", "main", "mod"].contains(&last.as_str()));
    parts
}

fn circles(sources: &BTreeMap<Module, String>) -> BTreeSet<String> {
    let imported_by = |module: &Module| -> BTreeSet<&Module> {
        let file_of = |path: String| {
            let path = resolved(module, &path);
            (0..=path.len()).rev().find_map(|length| Some(sources.get_key_value(&path[..length])?.0))
        };
        imports(&sources[module])
            .into_iter()
            .filter_map(file_of)
            .filter(|file| !module.starts_with(file))
            .collect()
    };
    let direct: BTreeMap<_, _> = sources.keys().map(|module| (module, imported_by(module))).collect();
    let reached_from = |start: &Module| {
        let (mut reached, mut open) = (BTreeSet::new(), Vec::from_iter(&direct[start]));
        while let Some(&module) = open.pop() {
            if reached.insert(module) {
                open.extend(&direct[module]);
            }
        }
        reached
    };
    let reached: BTreeMap<_, _> = sources.keys().map(|module| (module, reached_from(module))).collect();
    let circle_of = |(module, others): (&&Module, &BTreeSet<&Module>)| {
        let members = others.iter().filter(|other| reached[*other].contains(module));
        members.map(|member| member.join("::")).collect::<Vec<_>>().join(", ")
    };
    reached.iter().map(circle_of).filter(|circle| !circle.is_empty()).collect()
}

/// A path as seen from the crate's root. That of another crate ends up below the module itself.
fn resolved(module: &Module, path: &str) -> Module {
    let mut whole = module.clone();
    for part in path.split("::") {
        match part {
            // `src/bin/NAME` is the root of a crate of its own.
            "crate" => whole.truncate(if module.first().is_some_and(|top| top == "bin") { 2 } else { 0 }),
            "super" => drop(whole.pop()),
            "self" => {}
            name => whole.push(name.to_owned()),
        }
    }
    whole
}

/// The paths that a file imports outside of its tests, with their braces taken apart.
fn imports(source: &str) -> Vec<String> {
    let starts = ["\nuse ", "\npub use ", "\npub(crate) use ", "\npub(super) use "];
    let trees =
        starts.iter().flat_map(|start| source.split(start).skip(1)).filter_map(|rest| rest.split(';').next());
    let mut paths = Vec::new();
    for tree in trees {
        let mut prefixes = Vec::new();
        for piece in tree.split_inclusive(['{', '}', ',']) {
            let name = piece.trim_end_matches(['{', '}', ',']).split_whitespace().next().unwrap_or_default();
            if piece.ends_with('{') {
                prefixes.push(name);
            } else if !name.is_empty() {
                paths.push(prefixes.concat() + name);
            }
            prefixes.pop_if(|_| piece.ends_with('}'));
        }
    }
    paths
}

#[cfg(test)]
mod tests {
    use super::*;

    fn found(files: &[(&str, &str)]) -> Vec<String> {
        let sources =
            files.iter().map(|(file, text)| (module_of(Path::new(file)), format!("//! A file.\n{text}")));
        circles(&sources.collect()).into_iter().collect()
    }

    #[test]
    fn a_circle_is_found_however_its_imports_are_written() {
        let files = [
            ("a/mod.rs", "pub use inner::Thing;"),
            ("a/inner.rs", "use crate::{\n    other::Name as _,\n    b::{self, Some},\n};"),
            ("b.rs", "use super::a::Thing;"),
            ("c.rs", "use crate::b::Some;"),
        ];
        assert_eq!(found(&files), ["a, a::inner, b"]);
    }

    #[test]
    fn a_program_beside_a_library_has_its_own_root() {
        let files = [("bin/p/a.rs", "use crate::b::B;"), ("bin/p/b.rs", "use crate::a::A;"), ("a.rs", "")];
        assert_eq!(found(&files), ["bin::p::a, bin::p::b"]);
    }

    #[test]
    fn two_folders_that_import_each_other_make_a_circle() {
        let files = [
            ("a/one.rs", "\nuse crate::b::two::Thing;"),
            ("a/two.rs", ""),
            ("b/one.rs", "\nuse super::super::a::two::Thing;"),
            ("b/two.rs", ""),
        ];
        let sources =
            files.iter().map(|(file, text)| (module_of(Path::new(file)), (*text).to_owned())).collect();
        assert_eq!(circles(&sources), BTreeSet::new());
        assert_eq!(circles(&by_folder(&sources, 1)), BTreeSet::from(["a, b".to_owned()]));
    }

    #[test]
    fn folders_depend_on_each_other_through_calls_and_re_exports() {
        let cases = [
            ("fn f(app: &App) {\n    app\n        .in_a::<T>();\n}", true),
            ("impl App {\n    fn f(&self) {\n        self.in_a();\n    }\n}", true),
            ("fn f() {\n    apps.map(App::in_a);\n}", true),
            ("fn f() {\n    crate::a::one::helper();\n}", true),
            ("use crate::Thing;", true),
            ("impl Other {\n    fn f(&self) {\n        self.in_a();\n    }\n}", false),
            ("/// See [`App::in_a`].\nfn f(app: &App) {\n    app.in_a.len();\n}", false),
        ];
        for (text, has_cycle) in cases {
            let files = [
                ("lib.rs", "pub use a::one::Thing;"),
                ("a/one.rs", "use crate::b::two::helper;\nimpl App {\n    pub async fn in_a<T>(&self) {}\n}"),
                ("b/one.rs", text),
            ];
            let sources = files
                .iter()
                .map(|(file, text)| (module_of(Path::new(file)), format!("\n{text}\n")))
                .collect();
            assert_eq!(folder_cycles(&sources).contains("a, b"), has_cycle, "{text}");
        }
    }

    fn teams_faults(files: &[(&str, &str)]) -> Vec<String> {
        let sources = files.iter().map(|(file, text)| (module_of(Path::new(file)), format!("\n{text}\n")));
        layer_faults(&sources.collect())
    }

    #[test]
    fn a_layer_uses_only_earlier_layers() {
        let allowed = [("lib.rs", ""), ("decisions/a.rs", "use crate::model::A;")];
        assert_eq!(teams_faults(&allowed), [""; 0]);
        for text in ["use crate::decisions::B;", "fn f() {\n    crate::decisions::run();\n}"] {
            let faults = teams_faults(&[("model/a.rs", text)]);
            assert_eq!(faults, ["model::a must not use decisions, which is a later layer"], "{text}");
        }
        let outside = teams_faults(&[("extra.rs", "")]);
        assert_eq!(outside, ["extra is in no layer: move it into one of model, decisions"]);
    }

    #[test]
    fn the_folders_of_a_layer_form_no_cycle() {
        let files = [
            ("model/a/one.rs", "use crate::model::b::two::Thing;"),
            ("model/b/one.rs", "use crate::model::a::two::Thing;"),
        ];
        assert_eq!(teams_faults(&files), ["these folders import each other: model::a, model::b"]);
    }

    #[test]
    fn parents_tests_and_other_crates_make_none() {
        let files = [
            ("lib.rs", "use a::Thing;"),
            ("a.rs", "use crate::Root;\nuse inner::Part;\nuse crate::b::Some;"),
            ("a/inner.rs", "use super::Thing;"),
            ("b.rs", "use other::a::Thing;\nmod tests {\n    use crate::a::Thing;\n}"),
        ];
        assert_eq!(found(&files), [""; 0]);
    }
}
