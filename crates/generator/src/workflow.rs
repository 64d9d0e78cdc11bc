//! A user's workflow for ComfyUI, and the places in it that take a prompt.

mod graph;
mod views;

use std::collections::{BTreeMap, BTreeSet};
use std::path::Path;

use anyhow::{Context as _, bail, ensure};
use serde_json::Value;
use sn17_wire::inputs::View;
use sn17_wire::synapse::PromptKind;

use crate::catalogue::read_json;
use crate::order::Inputs;
use crate::parameters::Parameters;
use crate::placeholders::names_in;
use graph::{inputs_of, nodes_of, source_of, upstream_of};

/// A seed may come through reroutes and switches.
const LINKS_MAX: usize = 16;

#[derive(Debug)]
pub(crate) struct Workflow {
    /// With placeholders.
    pub(crate) graph: Value,
    pub(crate) takes: PromptKind,
    /// The id of the node whose file is the object, if the user has named one.
    pub(crate) output: Option<String>,
}

impl Workflow {
    /// `FILE`, or `FILE#NODE` with a node's id or title.
    pub(crate) fn read(named: &Path) -> anyhow::Result<Self> {
        let parts = named.to_str().filter(|_| !named.exists()).and_then(|named| named.rsplit_once('#'));
        let file = parts.map_or(named, |(file, _)| Path::new(file));
        Self::new(read_json(file)?, parts.map(|(_, node)| node))
            .with_context(|| format!("the workflow {} cannot be used", file.display()))
    }

    /// A workflow as it was exported needs no placeholders: its only `LoadImage` gets the picture, or else its only input
    /// called `prompt` the text, and its samplers get the seed.
    pub(crate) fn new(mut graph: Value, output: Option<&str>) -> anyhow::Result<Self> {
        // ComfyUI exports a node that it does not know with its inputs, but without a class.
        let is_unknown = |node: &Value| node["inputs"].is_object() && node["class_type"].is_null();
        if let Some((id, _)) = nodes_of(&graph).find(|(_, node)| is_unknown(node)) {
            bail!(
                "its node {id} has no `class_type`: install the missing nodes in ComfyUI, and export it again"
            );
        }
        let is_api_format =
            graph.as_object().is_some_and(|nodes| nodes.values().all(|node| node["class_type"].is_string()));
        ensure!(is_api_format, "it is not in API format: save it in ComfyUI with Export (API)");
        let [has_text, has_picture, has_seed] =
            ["prompt", "image", "seed"].map(|name| names_in(&graph).any(|one| one == name));
        let takes = if has_picture || views::has_placeholder(&graph, View::Front) {
            PromptKind::Image
        } else if has_text {
            PromptKind::Text
        } else {
            place_prompt(&mut graph)?
        };
        if !has_seed {
            for (id, input) in seed_inputs(&graph) {
                graph[&id]["inputs"][&input] = "{seed}".into();
            }
        }
        let output = output.map(|named| id_of(&graph, named)).transpose()?;
        Ok(Self { graph, takes, output })
    }

    pub(crate) fn takes_seed(&self) -> bool {
        names_in(&self.graph).any(|name| name == "seed")
    }

    /// The names of the inputs that may get the seed, by the class of their node.
    pub(crate) fn seeds_by_class(&self) -> BTreeMap<&str, Vec<&str>> {
        let mut classes: BTreeMap<_, Vec<_>> = BTreeMap::new();
        for (_, node) in nodes_of(&self.graph) {
            let class = node["class_type"].as_str().unwrap_or_default();
            for (name, _) in inputs_of(node).filter(|(name, value)| is_seed(name) || *value == "{seed}") {
                classes.entry(class).or_default().push(name.as_str());
            }
        }
        classes
    }

    /// The number of nodes that this one needs, directly or not.
    pub(crate) fn nodes_before(&self, id: &str) -> usize {
        upstream_of(&self.graph, id).len()
    }

    /// A preset's parameters, with this workflow's views, and with only the options that the workflow has a place for.
    pub(crate) fn supported(&self, mut parameters: Parameters) -> Parameters {
        parameters.views = views::in_graph(&self.graph);
        parameters.options.retain(|name, option| {
            if option.inputs.is_empty() {
                return names_in(&self.graph).any(|placeholder| placeholder == name);
            }
            !literal_inputs(&self.graph, &option.inputs).is_empty()
        });
        parameters
    }

    /// The graph without the views that a task lacks, and with its options. The placeholders are not filled in yet.
    pub(crate) fn graph_for(&self, parameters: &Parameters, inputs: &Inputs) -> Value {
        let mut graph = self.graph.clone();
        let missing: Vec<View> =
            View::EXTRA.into_iter().filter(|view| !inputs.views.contains_key(view)).collect();
        if !parameters.views.is_empty() {
            views::remove(&mut graph, &missing);
        }
        for (name, option) in &parameters.options {
            let value = option.value(name, &inputs.options);
            for (id, input) in literal_inputs(&graph, &option.inputs).into_iter().filter(|_| !value.is_null())
            {
                graph[&id]["inputs"][&input] = value.clone();
            }
        }
        graph
    }
}

/// Writes a placeholder into the one input that can take a prompt.
fn place_prompt(graph: &mut Value) -> anyhow::Result<PromptKind> {
    let mut loaders = nodes_with_input(graph, "image");
    loaders.retain(|id| graph[id]["class_type"] == "LoadImage");
    if loaders.len() > 1 {
        // Templates keep loaders for further views, which lead nowhere until their user connects them.
        let inputs = nodes_of(graph).flat_map(|(_, node)| inputs_of(node));
        let used: BTreeSet<_> = inputs.filter_map(|(_, value)| source_of(value)).collect();
        if loaders.iter().any(|id| used.contains(id.as_str())) {
            loaders.retain(|id| used.contains(id.as_str()));
        }
    }
    if loaders.len() > 1 && views::place(graph) {
        return Ok(PromptKind::Image);
    }
    let mut prompted = nodes_with_input(graph, "prompt");
    prompted.retain(|id| graph[id]["inputs"]["prompt"].is_string());

    match (loaders.as_slice(), prompted.as_slice()) {
        ([id], _) => {
            graph[id]["inputs"]["image"] = "{image}".into();
            Ok(PromptKind::Image)
        }
        ([], [id]) => {
            graph[id]["inputs"]["prompt"] = "{prompt}".into();
            Ok(PromptKind::Text)
        }
        _ => bail!(
            "it has {} LoadImage nodes: write {{image}} where the image's name goes, or {{prompt}} where the text goes",
            loaders.len()
        ),
    }
}

fn nodes_with_input(graph: &Value, input: &str) -> Vec<String> {
    nodes_of(graph)
        .filter(|(_, node)| node["inputs"].get(input).is_some())
        .map(|(id, _)| id.clone())
        .collect()
}

/// The node and the name of each input that has one of these names, and a value instead of a link.
fn literal_inputs(graph: &Value, names: &[String]) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (id, node) in nodes_of(graph) {
        let literal =
            inputs_of(node).filter(|(name, value)| names.contains(name) && source_of(value).is_none());
        found.extend(literal.map(|(name, _)| (id.clone(), name.clone())));
    }
    found
}

fn is_seed(input: &str) -> bool {
    let name = input.to_ascii_lowercase();
    name == "seed" || name.ends_with("_seed")
}

/// The node and the input of each number that is a seed.
fn seed_inputs(graph: &Value) -> Vec<(String, String)> {
    let mut found = Vec::new();
    for (id, node) in nodes_of(graph) {
        let seeds = inputs_of(node).filter(|(name, _)| is_seed(name));
        found.extend(seeds.filter_map(|(name, _)| origin_of(graph, id, name)));
    }
    found
}

/// Follows an input's link back through nodes that only hold or pass on one value, such as `PrimitiveInt`.
fn origin_of<'a>(graph: &'a Value, mut id: &'a str, mut input: &'a str) -> Option<(String, String)> {
    for _ in 0..LINKS_MAX {
        let value = &graph[id]["inputs"][input];
        if value.is_number() {
            return Some((id.to_owned(), input.to_owned()));
        }
        id = source_of(value)?;
        let mut candidates = inputs_of(&graph[id]).filter(|(_, value)| value.is_number() || value.is_array());
        input = candidates.next().filter(|_| candidates.next().is_none())?.0;
    }
    None
}

fn id_of(graph: &Value, named: &str) -> anyhow::Result<String> {
    if graph[named].is_object() {
        return Ok(named.to_owned());
    }
    let nodes = nodes_of(graph);
    let titled: Vec<&String> =
        nodes.filter(|(_, node)| node["_meta"]["title"] == named).map(|(id, _)| id).collect();
    ensure!(
        titled.len() == 1,
        "{} of its nodes have the id or title `{named}`: after `#`, name exactly one",
        titled.len()
    );
    Ok(titled[0].clone())
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    fn with_seed_from(inputs: &Value, output: Option<&str>) -> anyhow::Result<Workflow> {
        let sampler = json!({ "class_type": "KSampler", "inputs": { "seed": ["2", 0], "text": "{prompt}" } });
        let source = json!({ "class_type": "Source", "inputs": inputs, "_meta": { "title": "Mine" } });
        Workflow::new(json!({ "1": sampler, "2": source }), output)
    }

    #[test]
    fn a_linked_seed_is_set_where_it_comes_from_if_that_is_certain() {
        let plain = with_seed_from(&json!({ "value": 42, "control": "fixed" }), None).unwrap();
        assert_eq!(plain.graph["2"]["inputs"]["value"], "{seed}");
        for unclear in [json!({ "low": 1, "high": 9 }), json!({ "value": ["2", 0] })] {
            assert!(!with_seed_from(&unclear, None).unwrap().takes_seed(), "{unclear}");
        }
    }

    #[test]
    fn a_node_is_named_by_its_id_or_its_title() {
        let output = |named| with_seed_from(&json!({}), Some(named)).map(|workflow| workflow.output.unwrap());
        assert_eq!([output("2").unwrap(), output("Mine").unwrap()], ["2", "2"]);
        assert!(output("7").unwrap_err().to_string().contains("0 of its nodes"));
    }

    #[test]
    fn a_workflow_that_cannot_take_a_prompt_says_what_to_do() {
        let load = json!({ "class_type": "LoadImage", "inputs": { "image": "a.png" } });
        for (graph, words) in [
            (json!({ "nodes": [], "links": [], "version": 0.4 }), "Export (API)"),
            (json!({ "1": load, "2": load }), "2 LoadImage nodes: write {image}"),
            (json!({ "1": load, "2": { "inputs": { "UNKNOWN": 1 } } }), "node 2 has no `class_type`"),
            (json!({}), "0 LoadImage nodes"),
        ] {
            assert!(Workflow::new(graph, None).unwrap_err().to_string().contains(words), "{words}");
        }
    }

    #[test]
    fn without_a_picture_the_only_prompt_gets_the_text() {
        let make =
            json!({ "class_type": "Make", "inputs": { "prompt": "a fox", "negative_prompt": "ugly" } });
        let workflow = Workflow::new(json!({ "1": make }), None).unwrap();
        assert_eq!(workflow.takes, PromptKind::Text);
        assert_eq!(workflow.graph["1"]["inputs"], json!({ "prompt": "{prompt}", "negative_prompt": "ugly" }));
        assert!(Workflow::new(json!({ "1": make, "2": make }), None).is_err());
    }

    #[test]
    fn a_loader_that_leads_nowhere_does_not_count() {
        let load = json!({ "class_type": "LoadImage", "inputs": { "image": "a.png" } });
        let make = json!({ "class_type": "Make", "inputs": { "image": ["2", 0], "prompt": "shiny" } });
        let graph = Workflow::new(json!({ "1": load, "2": load, "3": make }), None).unwrap().graph;
        assert_eq!(graph["2"]["inputs"]["image"], "{image}");
        assert_eq!([&graph["1"], &graph["3"]], [&load, &make]);
    }
}
