//! Tells the user when the generators that they expect to run cannot take a text prompt.

use sn17_wire::v1::Generator;

use crate::api::Api;

const REMEDY: &str = "Pass an image, use a generator that accepts text (such as fal or meshy), or set SN17_PICTURE_SERVER to a \
                      text-to-image server where the generator runs";

/// Checks a text prompt for the `chosen` generators, or for all generators if none is chosen. Returns a warning, if any.
pub(crate) async fn check(api: &Api, chosen: &[String]) -> anyhow::Result<Option<String>> {
    // The network's response to the task itself is authoritative, so this request may fail.
    let Ok(list) = api.generators().await else { return Ok(None) };
    assess(&list.generators, chosen)
}

fn assess(all: &[Generator], chosen: &[String]) -> anyhow::Result<Option<String>> {
    let candidates: Vec<&Generator> =
        all.iter().filter(|generator| chosen.is_empty() || chosen.contains(&generator.name)).collect();
    let image_only =
        names(&candidates, |generator| generator.text_calls.is_none() && generator.image_calls.is_some());
    let takers = names(&candidates, |generator| generator.text_calls.is_some());
    // The built-in generator is the usual text-only one, and it may have any name.
    let has_full_taker =
        candidates.iter().any(|generator| generator.text_calls.is_some() && generator.image_calls.is_some());
    if image_only.is_empty() || has_full_taker {
        return Ok(None);
    }
    let problem = format!("{image_only} cannot take text prompts, only images");
    if !takers.is_empty() {
        return Ok(Some(format!("warning: {problem}, so this prompt goes to {takers}. {REMEDY}")));
    }
    // A task without chosen generators may wait for a generator that joins later.
    anyhow::ensure!(chosen.is_empty() || candidates.len() < chosen.len(), "{problem}. {REMEDY}");
    Ok(Some(format!("warning: {problem}. {REMEDY}")))
}

fn names(generators: &[&Generator], is_included: impl Fn(&Generator) -> bool) -> String {
    let included = generators.iter().filter(|generator| is_included(generator));
    included.map(|generator| generator.name.as_str()).collect::<Vec<_>>().join(", ")
}

#[cfg(test)]
mod tests {
    use super::*;

    fn assess_names(available: &[&str], chosen: &[&str]) -> anyhow::Result<Option<String>> {
        let describe = |name: &&str| {
            let mut generator = Generator::default();
            generator.name = (*name).to_owned();
            generator.text_calls = (*name != "triposplat").then_some(0);
            generator.image_calls = (*name != "procedural").then_some(0);
            generator
        };
        let chosen: Vec<String> = chosen.iter().map(|name| (*name).to_owned()).collect();
        assess(&available.iter().map(describe).collect::<Vec<_>>(), &chosen)
    }

    #[test]
    fn a_text_that_skips_the_real_generator_gets_a_warning() {
        let warning = assess_names(&["triposplat", "procedural"], &[]).unwrap().unwrap();
        assert!(
            warning.contains("triposplat cannot take text prompts") && warning.contains("goes to procedural")
        );
        assert_eq!(assess_names(&["triposplat", "procedural"], &["procedural"]).unwrap(), None);
        assert_eq!(assess_names(&["triposplat", "fal"], &[]).unwrap(), None);
        assert_eq!(assess_names(&["procedural"], &[]).unwrap(), None);
    }

    #[test]
    fn only_a_task_that_could_never_run_is_rejected() {
        assert!(assess_names(&["triposplat", "fal"], &["triposplat"]).is_err());
        assert!(assess_names(&["triposplat"], &[]).unwrap().is_some());
    }
}
