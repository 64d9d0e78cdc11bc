//! The public paths of items. An item may have several, and move, as long as each of them still leads to it.

use std::collections::{BTreeMap, BTreeSet};

use rustdoc_types::{Crate, Id, Item, ItemEnum, Type, Use};

/// Where the standard library defines an item now, and the item's path in the released lists.
const MOVED_IN_STD: [[&str; 2]; 3] = [
    ["alloc::io::buf_read::BufRead", "std::io::BufRead"],
    ["core::io::error::Error", "std::io::error::Error"],
    ["core::io::write::Write", "std::io::Write"],
];

/// Every path of every public item.
#[derive(Debug, Default)]
pub(crate) struct Names {
    /// The crates, by their names.
    crates: BTreeSet<String>,
    /// The public paths, by the path of the definition.
    public: BTreeMap<String, BTreeSet<String>>,
    /// What an item is called in the lists, by each of its paths: the shortest public one.
    canonical: BTreeMap<String, String>,
}

impl Names {
    pub(crate) fn of(crates: &[Crate]) -> Self {
        let name = |described: &Crate| described.index[&described.root].name.clone().unwrap_or_default();
        let mut names = Self { crates: crates.iter().map(name).collect(), ..Self::default() };
        for described in crates {
            names.enter(described, described.root, &name(described), &mut Vec::new());
        }
        for (definition, paths) in &names.public {
            let shortest = paths.iter().min_by_key(|path| (path.matches("::").count(), path.as_str()));
            for path in paths.iter().chain([definition]) {
                names.canonical.extend(shortest.map(|shortest| (path.clone(), shortest.clone())));
            }
        }
        names
    }

    /// Notes what is in a module whose items stand at `at`. A module may lead back to one that it is in: `entered`.
    fn enter(&mut self, described: &Crate, id: Id, at: &str, entered: &mut Vec<Id>) {
        let module = match described.index.get(&id).map(|item| &item.inner) {
            Some(ItemEnum::Module(module)) if !entered.contains(&id) => module,
            _ => return,
        };
        entered.push(id);
        for item in module.items.iter().filter_map(|id| described.index.get(id)) {
            let (id, name) = if let ItemEnum::Use(Use { is_glob, id: Some(id), name, .. }) = &item.inner {
                if *is_glob {
                    self.enter(described, *id, at, entered);
                    continue;
                }
                (*id, name)
            } else if let Some(name) = &item.name {
                (item.id, name)
            } else {
                continue;
            };
            let path = format!("{at}::{name}");
            let of_type = described.index.get(&id).and_then(aliased).unwrap_or(id);
            // What others define keeps its name.
            let definition = described.paths.get(&of_type).filter(|of| self.crates.contains(&of.path[0]));
            let definition = definition.map_or_else(|| path.clone(), |definition| definition.path.join("::"));
            self.public.entry(definition).or_default().insert(path.clone());
            self.enter(described, id, &path, entered);
        }
        entered.pop();
    }

    /// Whether a path leads anywhere.
    pub(crate) fn has(&self, path: &str) -> bool {
        self.public.values().any(|paths| paths.contains(path))
    }

    /// The public paths that are not what their items are called in the lists.
    pub(crate) fn others(&self) -> impl Iterator<Item = &str> {
        self.public
            .values()
            .flatten()
            .map(String::as_str)
            .filter(|path| self.canonical.get(*path).is_none_or(|name| name != path))
    }

    /// The text with every path as the lists have it.
    pub(crate) fn in_lists(&self, text: &str) -> String {
        let is_of_path = |letter: char| letter.is_alphanumeric() || letter == '_' || letter == ':';
        let mut result = String::new();
        let mut rest = text;
        while !rest.is_empty() {
            let end = rest.find(|letter| !is_of_path(letter)).unwrap_or(rest.len());
            result.push_str(&self.path_in_lists(&rest[..end]));
            let next = rest[end..].find(is_of_path).map_or(rest.len(), |start| end + start);
            result.push_str(&rest[end..next]);
            rest = &rest[next..];
        }
        result
    }

    /// Replaces the longest part that is known, which may have members behind it.
    fn path_in_lists(&self, path: &str) -> String {
        if let Some([_, listed]) = MOVED_IN_STD.into_iter().find(|[defined, _]| *defined == path) {
            return listed.to_owned();
        }
        let mut end = path.len();
        loop {
            if let Some(name) = self.canonical.get(&path[..end]) {
                return format!("{name}{}", &path[end..]);
            }
            match path[..end].rfind("::") {
                Some(start) => end = start,
                None => return path.to_owned(),
            }
        }
    }
}

/// The type that an alias without parameters is another name of.
fn aliased(item: &Item) -> Option<Id> {
    let ItemEnum::TypeAlias(alias) = &item.inner else { return None };
    let Type::ResolvedPath(path) = &alias.type_ else { return None };
    (alias.generics.params.is_empty() && path.args.is_none()).then_some(path.id)
}
