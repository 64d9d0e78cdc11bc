//! Types and traits that cannot grow: one more field breaks a literal, one more variant a `match`, one more required
//! method an implementation.

use rustdoc_types::{Attribute, Crate, Id, Item, ItemEnum, StructKind, VariantKind};
use sn17_surface::{Offer, Released};

use crate::items::Items;

/// Stands before a struct or an enum of which other crates may name all fields or variants, without `..` or `_`.
pub(crate) const EXHAUSTIVE: &str = "exhaustive ";

/// What must be named by whoever uses an item, and the line that stands for this use. None if the item may grow.
///
/// The fields of tuples are left out: they are part of the item's own `line`.
pub(crate) fn members(described: &Crate, id: Id, line: &str) -> Option<(String, Vec<String>)> {
    let item = described.index.get(&id).filter(|item| !item.attrs.contains(&Attribute::NonExhaustive))?;
    let exhaustive = || format!("{EXHAUSTIVE}{}", described.paths[&id].path.join("::"));
    let (line, members) = if let ItemEnum::Struct(own) = &item.inner {
        match &own.kind {
            StructKind::Unit => (exhaustive(), &[][..]),
            StructKind::Tuple(fields) if fields.iter().all(Option::is_some) => (exhaustive(), &[][..]),
            StructKind::Plain { fields, has_stripped_fields: false } => (exhaustive(), &fields[..]),
            StructKind::Tuple(_) | StructKind::Plain { .. } => return None,
        }
    } else if let ItemEnum::Enum(own) = &item.inner {
        // A hidden variant breaks a `match` like any other.
        (!own.has_stripped_variants).then(|| (exhaustive(), &own.variants[..]))?
    } else if let ItemEnum::Variant(own) = &item.inner {
        let VariantKind::Struct { fields, .. } = &own.kind else { return None };
        (line.to_owned(), &fields[..])
    } else if let ItemEnum::Trait(own) = &item.inner {
        (line.to_owned(), &own.items[..])
    } else {
        return None;
    };
    let members = members.iter().map(|id| &described.index[id]).filter(|member| !has_default(member));
    Some((line, members.filter_map(|member| member.name.clone()).collect()))
}

fn has_default(member: &Item) -> bool {
    matches!(&member.inner, ItemEnum::Function(method) if method.has_body)
        || matches!(
            &member.inner,
            ItemEnum::AssocConst { value: Some(_), .. } | ItemEnum::AssocType { type_: Some(_), .. }
        )
}

/// The exhaustive types that were in no release, and for which `on_purpose` has no line `PATH: REASON`.
pub(crate) fn new_exhaustive<'a>(released: &Released, offer: &'a Offer, on_purpose: &str) -> Vec<&'a str> {
    let has_reason = |path: &str| {
        let mut lines = on_purpose.lines().filter_map(|line| line.split_once(": "));
        lines.any(|(listed, reason)| listed == path && !reason.trim().is_empty())
    };
    let new = released.unreleased(offer).into_iter().filter_map(|line| line.strip_prefix(EXHAUSTIVE));
    new.filter(|path| !has_reason(path)).collect()
}

const SAMPLE: &str = "
    pub struct Rules { pub limit: u8 }
    pub struct Marker;
    pub struct Opaque { pub shown: u8, hidden: u8 }
    #[non_exhaustive] pub struct Options { pub fast: bool }
    pub enum State { Open, Ended { at: u8 } }
    #[non_exhaustive] pub enum Fault { Late { by: u8 } }
    pub trait Draw { fn draw(&self); fn name(&self) {} }";

/// What the guard says when a release of `SAMPLE` is followed by these replacements in it.
fn objections(name: &str, changes: &[(&str, &str)], on_purpose: &str) -> Vec<String> {
    let released =
        Released::of(&Items::of_sample(name, SAMPLE).offer(name, &Released::of(&Offer::default())));
    let mut source = SAMPLE.to_owned();
    for (old, new) in changes {
        assert!(source.contains(old), "the sample has no `{old}`");
        source = source.replace(old, new);
    }
    let now = Items::of_sample(name, &source);
    let offer = now.offer(name, &released);
    let broken = released.broken(&offer.demands, |item| now.has(item));
    let broken = broken.lines().map(|line| line.split("    (").next().unwrap().trim().to_owned());
    let new = new_exhaustive(&released, &offer, on_purpose).into_iter().map(|path| format!("new {path}"));
    broken.chain(new).map(|line| line.replace(&format!("{name}::"), "")).collect()
}

#[test]
fn an_added_field_is_refused() {
    let changes = [
        ("pub limit: u8", "pub limit: u8, pub more: u8"),
        ("Marker;", "Marker { pub more: u8 }"),
        ("Open,", "Open { since: u8 },"),
        ("at: u8", "at: u8, why: u8"),
        ("by: u8", "by: u8, why: u8"),
    ];
    assert_eq!(
        objections("field", &changes, ""),
        [
            "exhaustive Marker without more",
            "exhaustive Rules without more",
            "pub Fault::Late without why",
            "pub State::Ended without why",
            "pub State::Open without since",
        ]
    );
}

#[test]
fn an_added_private_field_or_hidden_variant_is_refused() {
    let changes = [("pub limit: u8", "pub limit: u8, more: u8"), ("Open,", "Open, #[doc(hidden)] More,")];
    assert_eq!(objections("private", &changes, ""), ["exhaustive Rules", "exhaustive State without More"]);
}

#[test]
fn an_added_variant_is_refused() {
    assert_eq!(objections("variant", &[("Open,", "Open, Paused,")], ""), ["exhaustive State without Paused"]);
}

#[test]
fn an_added_required_method_is_refused() {
    let changes = [("fn name(&self) {}", "fn name(&self); fn clear(&self); type Colour;")];
    assert_eq!(
        objections("method", &changes, ""),
        ["pub trait Draw without name", "pub trait Draw without clear", "pub trait Draw without Colour"]
    );
}

#[test]
fn an_old_type_cannot_become_non_exhaustive() {
    let changes = [
        ("pub struct Rules", "#[non_exhaustive] pub struct Rules"),
        ("pub enum State", "#[non_exhaustive] pub enum State"),
        ("Late {", "#[non_exhaustive] Late {"),
    ];
    assert_eq!(
        objections("opened", &changes, ""),
        ["exhaustive Rules", "exhaustive State", "pub enum State", "pub Fault::Late", "pub struct Rules"]
    );
}

#[test]
fn a_renamed_type_stays_frozen() {
    let changes = [("pub struct Rules {", "pub type Rules = Limits; pub struct Limits { pub more: u8,")];
    assert_eq!(objections("renamed", &changes, ""), ["exhaustive Rules without more"]);
}

#[test]
fn a_new_exhaustive_type_needs_a_reason() {
    let changes = [(
        "Marker;",
        "Marker; pub enum Side { Left } pub struct Pair(pub u8); pub struct Size { pub x: u8 }",
    )];
    let on_purpose = "closed::Side: a duel has two\nclosed::Pair: \n";
    assert_eq!(objections("closed", &changes, on_purpose), ["new Pair", "new Size"]);
}

#[test]
fn what_was_made_to_grow_may_grow() {
    let changes = [
        ("hidden: u8", "hidden: u8, pub more: u8"),
        ("pub fast: bool", "pub fast: bool, pub more: u8"),
        ("Late {", "Early, Late {"),
        ("fn draw(&self);", "fn draw(&self) {} fn clear(&self) {}"),
        ("Marker;", "Marker; #[non_exhaustive] pub struct New { pub x: u8 } pub struct Id(u8);"),
    ];
    assert_eq!(objections("grown", &changes, ""), [""; 0]);
}
