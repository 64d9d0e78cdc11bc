//! The entries of the parameter `Generators`, and how a deployment changes the list.

use std::collections::BTreeSet;

use anyhow::{bail, ensure};
use serde::{Deserialize, Serialize};
use serde_json::{Map, Value};

/// The JSON of `sn17_teams::model::stack_generator::Definition`. xtask uses this crate and must not wait for `teams` to compile,
/// so `sn17 check-generators` checks the options.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Definition {
    pub generator: String,
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub name: Option<String>,
    #[serde(flatten)]
    pub options: Map<String, Value>,
}

impl Definition {
    pub(super) fn of(generator: &str) -> Self {
        Self { generator: generator.trim().to_owned(), name: None, options: Map::new() }
    }

    /// Empty until the generator has been checked.
    pub fn name(&self) -> &str {
        self.name.as_deref().unwrap_or_default()
    }

    /// The options of `sn17-aws deploy` and `sn17 serve` that create this generator, quoted for a shell.
    pub fn arguments(&self) -> String {
        let mut words = format!("--generator {} --name {}", quoted(&self.generator), quoted(self.name()));
        for (field, value) in &self.options {
            let value = value.as_str().map_or_else(|| value.to_string(), quoted);
            words += &format!(" --{} {value}", field.replace('_', "-"));
        }
        words
    }

    /// A definition without a name refers to the generator with the same `--generator` value.
    fn refers_to(&self, other: &Self) -> bool {
        if self.name.is_some() { self.name == other.name } else { self.generator == other.generator }
    }
}

fn quoted(word: &str) -> String {
    let is_plain = word.chars().all(|char| char.is_ascii_alphanumeric() || "-_.:/@".contains(char));
    if is_plain { word.to_owned() } else { format!("'{}'", word.replace('\'', r"'\''")) }
}

/// Removes generators from `list`, and then changes or adds the `wanted` generators. Omitted options keep their values.
pub(super) fn merge(
    mut list: Vec<Definition>,
    removed: &[String],
    wanted: Vec<Definition>,
) -> anyhow::Result<Vec<Definition>> {
    let names: Vec<&str> = list.iter().map(Definition::name).collect();
    if let Some(unknown) = removed.iter().find(|name| !names.contains(&name.as_str())) {
        let known = if names.is_empty() { "none".to_owned() } else { names.join(", ") };
        bail!("--remove-generator: the stack has no generator called {unknown}; its generators are: {known}");
    }
    list.retain(|definition| !removed.iter().any(|name| name == definition.name()));
    let mut changed = BTreeSet::new();
    for Definition { generator, name, options } in wanted {
        let new = Definition { generator, name, options: Map::new() };
        let matches: Vec<usize> = (0..list.len()).filter(|at| new.refers_to(&list[*at])).collect();
        let at = matches.first().copied().unwrap_or(list.len());
        ensure!(
            matches.len() <= 1 && changed.insert(at),
            "two generators have the same --generator value or the same name: give each a different --name"
        );
        match list.get_mut(at) {
            Some(existing) => existing.generator = new.generator,
            None => list.push(new),
        }
        list[at].options.extend(options);
        list[at].options.retain(|_, value| !value.is_null());
    }
    Ok(list)
}

pub(super) fn changes(before: &[Definition], after: &[Definition]) -> Vec<String> {
    let mut lines = Vec::new();
    for new in after {
        match before.iter().find(|old| old.name == new.name) {
            None => lines.push(format!("add {}: {}", new.name(), new.arguments())),
            Some(old) if old != new => {
                lines.push(format!("change {}: {} (was {})", new.name(), new.arguments(), old.arguments()));
            }
            Some(_) => {}
        }
    }
    lines.extend(removed(before, after).map(|old| format!("remove {}", old.name())));
    lines
}

pub(super) fn removed<'a>(
    before: &'a [Definition],
    after: &'a [Definition],
) -> impl Iterator<Item = &'a Definition> {
    before.iter().filter(|old| after.iter().all(|new| new.name != old.name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::generators::args::tests::definitions;

    const STACK: &str =
        "--generator meshy --name meshy --price 0.4 --generator fal:a/b --name fal --price 0.1";

    fn merged(removed: &[&str], line: &str) -> anyhow::Result<Vec<String>> {
        let removed: Vec<String> = removed.iter().map(ToString::to_string).collect();
        let before = definitions(STACK)?;
        Ok(changes(&before, &merge(before.clone(), &removed, definitions(line)?)?))
    }

    #[test]
    fn a_deployment_keeps_the_generators_and_options_that_it_omits() {
        assert!(merged(&[], "").unwrap().is_empty() && merged(&[], "--generator meshy").unwrap().is_empty());
        let [changed] = merged(&[], "--generator meshy --calls-per-day 5").unwrap().try_into().unwrap();
        assert!(changed.starts_with("change meshy: "), "{changed}");
        let (new, _) = changed.split_once("(was").unwrap();
        assert!(new.contains("--calls-per-day 5") && new.contains("--price 0.4"), "{changed}");
    }

    #[test]
    fn only_a_name_lets_another_model_replace_a_generator() {
        assert!(merged(&[], "--generator fal:c/d").unwrap()[0].starts_with("add "));
        let replaced = merged(&[], "--generator fal:c/d --name fal --price none").unwrap();
        assert!(replaced[0].starts_with("change fal: --generator fal:c/d --name fal (was"), "{replaced:?}");
    }

    #[test]
    fn removing_and_adding_a_generator_resets_its_options() {
        assert_eq!(merged(&["fal"], "").unwrap(), ["remove fal"]);
        let reset = merged(&["meshy"], "--generator meshy --name meshy").unwrap();
        assert!(reset[0].starts_with("change meshy: --generator meshy --name meshy (was"), "{reset:?}");
    }

    #[test]
    fn unknown_and_ambiguous_generators_are_refused() {
        let error = merged(&["tripo"], "").unwrap_err().to_string();
        assert!(error.ends_with("its generators are: meshy, fal"), "{error}");
        for line in ["--generator tripo --generator tripo", "--generator a --name x --generator b --name x"] {
            assert!(merged(&[], line).unwrap_err().to_string().contains("different --name"), "{line}");
        }
    }
}
