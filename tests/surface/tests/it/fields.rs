//! Members of JSON bodies, forms, queries and files that users write.
//!
//! A type may be renamed and moved: what was released holds as long as some type reads or writes all of it.

use std::collections::BTreeSet;

use sn17_surface::{Offer, Released};

use crate::body::Body;
use crate::serde_types::{self, SerdeType};
use crate::source;
use crate::words;

const REMEDY: &str = "Read the old name beside the new one: `#[serde(alias = \"old\")]`. Let what is new be left out: \
                      `#[serde(default)]`. Write the old member as well as the new one.";

/// Modules of bodies that go over the line, in either direction. With them go the types of their members.
const BODIES: [&str; 4] = ["cli::client::mcp", "http", "teams::model::report", "wire"];
/// Modules of files that people write or keep. What we write of those, we read again.
const FILES: [&str; 8] = [
    "cli::bench",
    "cli::client::login",
    "cli::miner::wallet",
    "cli::serve::simulate",
    "core::policy",
    "generator::preset",
    "score::manifest",
    "weights::inputs",
];

#[test]
fn released_members_are_still_there() {
    let sources = source::shipped(|module, text| text.contains("erialize") || words::may_have(module, text));
    let types = serde_types::all(&sources);
    let words = words::all(&sources);
    let bodies = of_users(&types).into_iter().map(|body| body.to_string());
    let items = bodies.chain(words.iter().map(|word| format!("word {word}"))).collect();
    let holds = |item: &str| match item.strip_prefix("word ") {
        Some(word) => words.contains(word) || types.iter().any(|kind| kind.body.has(word)),
        None => Body::parse(item).is_some_and(|released| has(&types, &released)),
    };
    Released::read("fields").check(&Offer { items, demands: Vec::new() }, REMEDY, holds);
}

/// Types that are still where they were answer for themselves, and any other one for what is gone from its place.
/// Several may have one name, in functions of one module.
fn has(types: &[SerdeType], released: &Body) -> bool {
    let is_there =
        |kind: &&SerdeType| (&kind.body.name, kind.body.is_read) == (&released.name, released.is_read);
    let there: Vec<_> = types.iter().filter(is_there).collect();
    let stands = |kind: &SerdeType| kind.body.stands_for(released);
    if there.is_empty() { types.iter().any(stands) } else { there.into_iter().any(stands) }
}

fn of_users(types: &[SerdeType]) -> Vec<&Body> {
    let is_in = |body: &Body, modules: &[&str]| {
        let is_below = |module| body.name.strip_prefix(module).is_some_and(|rest| rest.starts_with("::"));
        modules.iter().copied().any(is_below)
    };
    let is_met =
        |kind: &&SerdeType| is_in(&kind.body, &BODIES) || kind.body.is_read && is_in(&kind.body, &FILES);
    let mut waiting: Vec<_> = types.iter().filter(is_met).collect();
    let (mut seen, mut bodies) = (BTreeSet::new(), Vec::new());
    while let Some(kind) = waiting.pop() {
        if seen.insert(kind.body.to_string()) {
            bodies.push(&kind.body);
            waiting.extend(kind.below.iter().filter_map(|name| serde_types::named(types, name, &kind.body)));
        }
    }
    bodies
}

#[test]
fn a_type_may_move_but_not_lose_a_member() {
    let types = |text: &str| {
        let file = syn::parse_str(text).unwrap();
        serde_types::all(&[source::Source { module: "wire".into(), file }])
    };
    let released = Body::parse("reads wire::Prompt: seed, text!").unwrap();
    let moved =
        "#[derive(Deserialize)] struct LoadedPrompt { text: String, seed: Option<u8>, more: Option<u8> }";
    assert!(has(&types(moved), &released));
    let shorter = format!("{moved} #[derive(Deserialize)] struct Prompt {{ text: String }}");
    assert!(!has(&types(&shorter), &released), "another type has no say while the first one is there");
}
