//! The views and options that a miner's generator supports, and the check of a request against them.

use std::collections::{BTreeMap, BTreeSet};

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sn17_wire::inputs::{OptionValues, TaskInputs, View, ascii_json};
use sn17_wire::names::{Name, meant};
use sn17_wire::v1::{Generator, GeneratorOption, WrongField};

/// In a pull: the miner's [`Capabilities`] as JSON. Absent if the generator has none.
pub const CAPABILITIES_HEADER: &str = "x-sn17-capabilities";
/// Proxies allow 8 KB for a header, and every miner's status record holds a copy.
pub const CAPABILITIES_BYTES_MAX: usize = 4000;

/// The option names that the built-in presets share, and what services call the same thing.
const COMMON_NAMES: [Name; 4] = [
    ("pbr", &["enablepbr", "materials"]),
    ("polycount", &["targetpolycount", "facelimit", "facecount", "faces", "polygons", "triangles"]),
    ("resolution", &["octreeresolution", "res"]),
    ("topology", &["quad", "quads"]),
];

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[serde(default)]
pub struct Capabilities {
    /// Includes `front`, unless the list is empty. The names are strings, because a later miner may know more views.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub views: Vec<String>,
    #[serde(skip_serializing_if = "BTreeMap::is_empty")]
    pub options: BTreeMap<String, GeneratorOption>,
}

impl Capabilities {
    pub fn is_empty(&self) -> bool {
        self.views.is_empty() && self.options.is_empty()
    }

    /// Parses the header's value. The error is a message for the miner.
    pub fn parse(header: &[u8]) -> Result<Self, String> {
        if header.len() > CAPABILITIES_BYTES_MAX {
            return Err(format!("it has more than {CAPABILITIES_BYTES_MAX} bytes"));
        }
        serde_json::from_slice(header).map_err(|error| error.to_string())
    }

    /// The header's value, which is ASCII.
    pub fn to_header(&self) -> Option<String> {
        (!self.is_empty()).then(|| ascii_json(self))
    }

    pub fn supports(&self, inputs: &TaskInputs) -> bool {
        supports(&self.views, &self.options, inputs)
    }

    /// What both generators support in the same way.
    #[must_use]
    pub fn shared_with(mut self, other: &Self) -> Self {
        self.views.retain(|view| other.views.contains(view));
        self.options.retain(|name, option| other.options.get(name) == Some(option));
        self
    }
}

/// Whether an option takes this value.
pub fn allows(option: &GeneratorOption, value: &Value) -> bool {
    let has_type = match option.kind.as_str() {
        "boolean" => value.is_boolean(),
        "integer" => value.is_i64(),
        "number" => value.is_number(),
        "string" => value.is_string(),
        _ => false,
    };
    let is_in_range = value.as_f64().is_none_or(|number| {
        option.minimum.is_none_or(|minimum| number >= minimum)
            && option.maximum.is_none_or(|maximum| number <= maximum)
    });
    has_type && is_in_range && (option.choices.is_empty() || option.choices.contains(value))
}

/// The generators among `candidates` that support all views and options of a request.
///
/// `are_named` says that the client has asked for these generators, so that each of them must support the request.
pub fn supporting<'a>(
    candidates: &[&'a Generator],
    are_named: bool,
    inputs: &TaskInputs,
) -> Result<Vec<&'a Generator>, WrongField> {
    let (able, unable): (Vec<&Generator>, Vec<&Generator>) =
        candidates.iter().partition(|generator| supports(&generator.views, &generator.options, inputs));
    match unable.first() {
        _ if inputs.is_empty() => Ok(able),
        Some(generator) if are_named => Err(explain(&[generator], inputs)),
        _ if able.is_empty() => Err(explain(candidates, inputs)),
        Some(_) | None => Ok(able),
    }
}

/// [`supporting`] for a row of a list, which has options but no views. The error is a message for the client.
pub fn supporting_options<'a>(
    candidates: &[&'a Generator],
    are_named: bool,
    options: &OptionValues,
) -> Result<Vec<&'a Generator>, String> {
    let options = sn17_wire::inputs::read_options(&options.clone().into_iter().collect())
        .map_err(|fault| format!("the options: {fault}"))?;
    supporting(candidates, are_named, &TaskInputs { options, ..TaskInputs::default() })
        .map_err(|wrong| wrong.detail)
}

fn supports(views: &[String], options: &BTreeMap<String, GeneratorOption>, inputs: &TaskInputs) -> bool {
    inputs.views.keys().all(|view| has_view(views, *view))
        && inputs
            .options
            .iter()
            .all(|(name, value)| options.get(name).is_some_and(|option| allows(option, value)))
}

fn has_view(views: &[String], view: View) -> bool {
    views.iter().any(|name| name == view.name())
}

/// Why none of the generators supports the inputs.
fn explain(generators: &[&Generator], inputs: &TaskInputs) -> WrongField {
    let is_taken = |view: &&View| generators.iter().any(|generator| has_view(&generator.views, **view));
    if let Some(view) = inputs.views.keys().find(|view| !is_taken(view)) {
        let detail = format!(
            "{} the view `{view}`; omit that view, or use a generator that accepts it",
            nobody_takes(generators)
        );
        return WrongField::new("views", detail);
    }
    if let Some(detail) =
        inputs.options.iter().find_map(|(name, value)| option_fault(generators, name, value))
    {
        return WrongField::new("options", detail);
    }
    let views = inputs.views.keys().map(|view| format!("`{view}`"));
    let names: Vec<String> = views.chain(inputs.options.keys().map(|name| format!("`{name}`"))).collect();
    let detail = format!(
        "no generator supports {} together; `sn17 generators` or `GET /v1/generators` lists the views and options \
         of each",
        names.join(", ")
    );
    WrongField::new(if inputs.options.is_empty() { "views" } else { "options" }, detail)
}

fn nobody_takes(generators: &[&Generator]) -> String {
    match generators {
        [only] => format!("{} does not take", only.name),
        _ => "no generator of this network takes".to_owned(),
    }
}

/// `None` if some generator takes this value.
fn option_fault(generators: &[&Generator], name: &str, value: &Value) -> Option<String> {
    let mut rules = Vec::new();
    for generator in generators {
        let Some(option) = generator.options.get(name) else { continue };
        if allows(option, value) {
            return None;
        }
        rules.push(format!("{} for {}", describe(option), generator.name));
    }
    if rules.is_empty() {
        return Some(unknown_option(generators, name));
    }
    Some(format!("the option `{name}` cannot be {value}; it must be {}", rules.join(", or ")))
}

fn unknown_option(generators: &[&Generator], name: &str) -> String {
    let known: BTreeSet<&str> =
        generators.iter().flat_map(|generator| generator.options.keys()).map(String::as_str).collect();
    let start = format!("{} the option `{}`", nobody_takes(generators), name.escape_debug());
    if known.is_empty() {
        return format!("{start} or any other option; omit it");
    }
    let similar = || known.iter().copied().find(|known| is_similar(name, known));
    let suggestion = meant(name, &COMMON_NAMES).filter(|common| known.contains(common)).or_else(similar);
    let names: Vec<String> = known.iter().map(|known| format!("`{known}`")).collect();
    let suggestion = suggestion.map(|known| format!("did you mean `{known}`? ")).unwrap_or_default();
    format!("{start}; {suggestion}the options are {}", names.join(", "))
}

/// A question to append to a message, if exactly one of the `known` names resembles `name`. Otherwise empty.
pub(crate) fn suggest_name(name: &str, known: &[&str]) -> String {
    let similar: Vec<&str> = known.iter().copied().filter(|known| is_similar(name, known)).collect();
    match similar[..] {
        [only] => format!(" (did you mean `{only}`?)"),
        _ => String::new(),
    }
}

/// Whether two names differ only in case, separators, or a stretch of at most two letters.
fn is_similar(one: &str, other: &str) -> bool {
    let [one, other]: [Vec<u8>; 2] = [one, other].map(|name| {
        name.bytes().filter(u8::is_ascii_alphanumeric).map(|byte| byte.to_ascii_lowercase()).collect()
    });
    let prefix = one.iter().zip(&other).take_while(|(a, b)| a == b).count();
    let suffix =
        one[prefix..].iter().rev().zip(other[prefix..].iter().rev()).take_while(|(a, b)| a == b).count();
    prefix + suffix > 0 && one.len().max(other.len()) - prefix - suffix <= 2
}

/// The values that an option takes, as a phrase.
pub fn describe(option: &GeneratorOption) -> String {
    if !option.choices.is_empty() {
        let choices: Vec<String> = option.choices.iter().map(Value::to_string).collect();
        return format!("one of {}", choices.join(", "));
    }
    let kind = match option.kind.as_str() {
        "boolean" => "true or false",
        "integer" => "a whole number",
        "number" => "a number",
        _ => "a string",
    };
    match (option.minimum, option.maximum) {
        (Some(minimum), Some(maximum)) => format!("{kind} from {minimum} to {maximum}"),
        (Some(minimum), None) => format!("{kind} of at least {minimum}"),
        (None, Some(maximum)) => format!("{kind} of at most {maximum}"),
        (None, None) => kind.to_owned(),
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn generator(name: &str, capabilities: Value) -> Generator {
        let Capabilities { views, options } = serde_json::from_value(capabilities).unwrap();
        let mut generator = Generator::default();
        generator.name = name.to_owned();
        generator.views = views;
        generator.options = options;
        generator
    }

    fn check(views: &[View], options: Value, are_named: bool) -> Result<Vec<String>, String> {
        let polycount = json!({ "type": "integer", "minimum": 100, "maximum": 300 });
        let all = [
            generator("plain", json!({})),
            generator("multi", json!({ "views": ["front", "back"], "options": { "polycount": polycount } })),
            generator("shiny", json!({ "options": { "pbr": { "type": "boolean" } } })),
        ];
        let views = views.iter().map(|view| (*view, "image")).collect();
        let inputs = TaskInputs::new(&views, serde_json::from_value(options).unwrap());
        let able = supporting(&all.each_ref(), are_named, &inputs).map_err(|wrong| wrong.detail)?;
        Ok(able.into_iter().map(|generator| generator.name.clone()).collect())
    }

    #[test]
    fn a_task_goes_to_the_generators_that_support_all_of_it() {
        assert_eq!(check(&[], json!({}), true).unwrap().len(), 3);
        assert_eq!(check(&[], json!({ "pbr": false }), false).unwrap(), ["shiny"]);
        for polycount in [100, 300] {
            assert_eq!(check(&[View::Back], json!({ "polycount": polycount }), false).unwrap(), ["multi"]);
        }
    }

    #[test]
    fn a_rejection_says_what_would_work() {
        for (views, options, expected) in [
            (&[View::Left][..], json!({}), "no generator of this network takes the view `left`"),
            (&[View::Back], json!({ "pbr": true }), "no generator supports `back`, `pbr` together"),
            (&[], json!({ "polycount": 99 }), "a whole number from 100 to 300 for multi"),
            (&[], json!({ "polycount": 301 }), "cannot be 301"),
            (&[], json!({ "polycount": 100.5 }), "a whole number"),
            (&[], json!({ "pbr": "yes" }), "true or false for shiny"),
            (&[], json!({ "prb": true }), "did you mean `pbr`? the options are `pbr`, `polycount`"),
            (&[], json!({ "face_limit": 200 }), "did you mean `polycount`?"),
            (&[], json!({ "colour": 1 }), "`colour`; the options are"),
        ] {
            let message = check(views, options, false).unwrap_err();
            assert!(message.contains(expected), "{message}");
        }
        let named = check(&[], json!({ "pbr": true }), true).unwrap_err();
        assert!(named.starts_with("plain does not take the option `pbr`"), "{named}");
    }

    #[test]
    fn only_an_unambiguous_name_is_suggested() {
        let known = ["fal", "meshy", "gpu1", "gpu2"];
        assert_eq!(suggest_name("Meshi", &known), " (did you mean `meshy`?)");
        assert_eq!(suggest_name("gpu3", &known), "");
        assert_eq!(suggest_name("tripo", &known), "");
    }

    #[test]
    fn the_header_has_a_size_limit() {
        let padded = |bytes| format!("{:bytes$}", "{}");
        assert!(Capabilities::parse(padded(CAPABILITIES_BYTES_MAX).as_bytes()).is_ok());
        assert!(Capabilities::parse(padded(CAPABILITIES_BYTES_MAX + 1).as_bytes()).is_err());
    }
}
