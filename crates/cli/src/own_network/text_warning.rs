//! Warns at start-up if none of the real generators accepts text prompts.

use sn17_generator::Generator;
use sn17_wire::synapse::PromptKind;

pub(super) fn warning(generators: &[Generator], names: &[String]) -> Option<String> {
    let mut image_only = Vec::new();
    let mut built_in = None;
    for (generator, name) in generators.iter().zip(names) {
        if generator.is_built_in() {
            built_in = Some(name);
        } else if generator.may_take(PromptKind::Text) {
            return None;
        } else {
            image_only.push(name.as_str());
        }
    }
    let effect = built_in.map_or_else(
        || "text prompts will fail".to_owned(),
        |name| format!("text prompts go to {name}, which only combines simple shapes"),
    );
    (!image_only.is_empty()).then(|| {
        format!(
            "{} can use only images, so {effect}. To generate from text, add `--generator fal` or `--generator meshy`, or pass \
             a text-to-image server with `--image-server URL`",
            image_only.join(", ")
        )
    })
}
