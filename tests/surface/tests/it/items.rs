//! Public items of the crates that others compile against, with their signatures.

use std::collections::{BTreeMap, BTreeSet};
use std::fs;
use std::path::{Path, PathBuf};
use std::sync::LazyLock;
use std::thread;

use public_api::{Builder, PublicItem};
use rustdoc_types::{Crate, ItemEnum};
use sn17_surface::{Demand, Offer, Released};

use crate::frozen::{self, EXHAUSTIVE};
use crate::names::Names;
use crate::rustdoc;

const REMEDY: &str = "Keep the old name as well: `#[deprecated] pub type Old = New`, a deprecated function that calls the \
                      new one, or `pub use`. What gets another signature needs another name. A released type gains no field, \
                      no variant and no `#[non_exhaustive]`: put what is new into a new `#[non_exhaustive]` type. A new \
                      method of a released trait needs a default.";

/// New types that are exhaustive on purpose.
const ON_PURPOSE: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/exhaustive.txt");

/// The crates, by their folders.
const CRATES: [&str; 4] = ["core", "render", "splat", "wire"];

/// Of all crates at once, since items move from one to another.
static ITEMS: LazyLock<Items> = LazyLock::new(|| {
    thread::scope(|scope| {
        let running = CRATES.map(|folder| scope.spawn(move || rustdoc::describe(folder)));
        Items::read(&running.map(|description| description.join().unwrap()))
    })
});

#[test]
fn released_items_of_core_are_still_there() {
    check("core");
}

#[test]
fn released_items_of_render_are_still_there() {
    check("render");
}

#[test]
fn released_items_of_splat_are_still_there() {
    check("splat");
}

#[test]
fn released_items_of_wire_are_still_there() {
    check("wire");
}

fn check(folder: &str) {
    let released = Released::read(folder);
    let offer = ITEMS.offer(&format!("sn17_{folder}"), &released);
    let exhaustive = frozen::new_exhaustive(&released, &offer, &fs::read_to_string(ON_PURPOSE).unwrap());
    assert!(
        exhaustive.is_empty(),
        "once released, these new types could never gain a field or a variant: {}\nMark each `#[non_exhaustive]`, and give a \
         struct a constructor or `Default`. One that is closed on purpose goes into tests/surface/exhaustive.txt, with the \
         reason.\n",
        exhaustive.join(", "),
    );
    released.check(&offer, REMEDY, |item| ITEMS.has(item));
}

/// The public items of several crates.
pub(crate) struct Items {
    names: Names,
    /// What is said of each, with its crate.
    lines: BTreeMap<String, String>,
    /// What a literal, a pattern or an implementation must name, by the line of its type, variant or trait.
    members: BTreeMap<String, Vec<String>>,
}

impl Items {
    /// The items of a crate of one file. Tests that run at the same time need different names.
    pub(crate) fn of_sample(name: &str, source: &str) -> Self {
        let file = Path::new(env!("CARGO_TARGET_TMPDIR")).join(name).with_extension("rs");
        fs::write(&file, source).unwrap();
        Self::read(&[rustdoc::document(&file, name, &rustdoc::Build::default())])
    }

    /// Reads the descriptions of rustdoc.
    fn read(files: &[PathBuf]) -> Self {
        let crates: Vec<Crate> = files.iter().map(|file| read(file)).collect();
        let names = Names::of(&crates);
        let (mut lines, mut members) = (BTreeMap::new(), BTreeMap::new());
        for (file, described) in files.iter().zip(&crates) {
            let name = file.file_stem().and_then(|name| name.to_str()).unwrap();
            let api =
                Builder::from_rustdoc_json(file).omit_blanket_impls(true).omit_auto_trait_impls(true).build();
            for item in api.unwrap().items().filter(|item| !is_implied(described, item)) {
                let line = names.in_lists(&item.to_string());
                if let Some((frozen, its_members)) = frozen::members(described, item.id(), &line) {
                    let frozen = names.in_lists(&frozen);
                    lines.insert(frozen.clone(), name.to_owned());
                    members.insert(frozen, its_members);
                }
                lines.insert(line, name.to_owned());
            }
            let start = format!("{name}::");
            let others = names.others().filter(|path| path.starts_with(&start));
            lines.extend(others.map(|path| (format!("{USE}{path}"), name.to_owned())));
        }
        Self { names, lines, members }
    }

    /// What one crate offers. A released type that has moved, also to another crate, answers under its released name.
    pub(crate) fn offer(&self, name: &str, released: &Released) -> Offer {
        let lines = self.lines.iter().filter(|(_, of)| *of == name);
        let mut items: BTreeSet<_> = lines.map(|(line, _)| line.clone()).collect();
        for line in released.items().filter(|line| line.starts_with(EXHAUSTIVE)) {
            if items.remove(&self.names.in_lists(line)) {
                items.insert(line.to_owned());
            }
        }
        let mut demands = Vec::new();
        for line in items.iter().map(String::as_str).chain(released.items()).collect::<BTreeSet<_>>() {
            let members = self.members.get(&self.names.in_lists(line)).into_iter().flatten();
            demands
                .extend(members.map(|member| Demand { item: line.to_owned(), names: vec![member.clone()] }));
        }
        Offer { items, demands }
    }

    /// Whether programs that rely on a released line still compile.
    pub(crate) fn has(&self, line: &str) -> bool {
        if let Some(path) = line.strip_prefix(USE) {
            return self.names.has(path);
        }
        let line = self.names.in_lists(line);
        self.lines.contains_key(&line)
            || self.lines.contains_key(&line.replacen("pub fn ", "pub const fn ", 1))
    }
}

fn read(file: &Path) -> Crate {
    serde_json::from_slice(&fs::read(file).unwrap()).unwrap_or_else(|error| {
        panic!("take the version of public-api that reads what this toolchain's rustdoc writes: {error}")
    })
}

/// Stands before a path that leads to what has another name in the lists.
const USE: &str = "pub use ";

/// Whether another line says it: methods come with their trait, and re-exports are listed by their paths.
fn is_implied(described: &Crate, item: &PublicItem) -> bool {
    let inner = |id| described.index.get(&id).map(|item| &item.inner);
    match inner(item.id()) {
        Some(ItemEnum::Function(_)) => {
            matches!(item.parent_id().and_then(inner), Some(ItemEnum::Impl(parent)) if parent.trait_.is_some())
        }
        // The derives of `PartialEq` and `Clone` implement these two unstable traits for their own use.
        Some(ItemEnum::Impl(own)) => own.trait_.as_ref().is_none_or(|path| {
            path.path.ends_with("StructuralPartialEq") || path.path.ends_with("TrivialClone")
        }),
        Some(ItemEnum::Use(_)) => true,
        _ => false,
    }
}

#[test]
fn an_item_may_move_as_long_as_its_paths_lead_to_it() {
    let items = |source: &str| Items::of_sample("sample", source);
    let released = items(
        "mod inner { #[derive(Clone)] pub struct Old(pub u8); impl Old { pub fn get(&self) -> u8 { self.0 } } }
         pub mod outer { pub use crate::inner::Old; pub fn make() -> Old { todo!() } }",
    );
    let lines: Vec<_> = released.lines.keys().map(String::as_str).collect();
    let old = [
        "exhaustive sample::outer::Old",
        "impl core::clone::Clone for sample::outer::Old",
        "pub fn sample::outer::Old::get(&self) -> u8",
        "pub fn sample::outer::make() -> sample::outer::Old",
        "pub mod sample",
        "pub mod sample::outer",
        "pub struct sample::outer::Old(pub u8)",
    ];
    assert_eq!(lines, old);

    let new = "#[derive(Clone)] pub struct New(pub u8); impl New { pub const fn get(&self) -> u8 { self.0 } }
               pub fn make() -> New { todo!() }";
    for alias in ["pub use crate::New as Old;", "pub type Old = crate::New;"] {
        let now = items(&format!("{new} pub mod outer {{ {alias} pub use crate::make; }}"));
        let gone: Vec<_> = old.into_iter().filter(|line| !now.has(line)).collect();
        assert!(gone.is_empty(), "{alias} leaves out {gone:?}");
    }
    let now = items(&format!("{new} pub mod outer {{ pub use crate::make; }}"));
    assert!(!now.has("pub struct sample::outer::Old(pub u8)"));
}
