//! Walks the nodes and links of a workflow in ComfyUI's API format.

use std::collections::BTreeSet;

use serde_json::Value;

pub(super) fn nodes_of(graph: &Value) -> impl Iterator<Item = (&String, &Value)> {
    graph.as_object().into_iter().flatten()
}

pub(super) fn inputs_of(node: &Value) -> impl Iterator<Item = (&String, &Value)> {
    node["inputs"].as_object().into_iter().flatten()
}

/// A link is a list that begins with the id of the node that it comes from.
pub(super) fn source_of(input: &Value) -> Option<&str> {
    input.as_array()?.first()?.as_str()
}

/// The nodes that this node needs, directly or not.
pub(super) fn upstream_of<'a>(graph: &'a Value, id: &'a str) -> BTreeSet<&'a str> {
    let mut found = BTreeSet::new();
    let mut next = vec![id];
    while let Some(id) = next.pop() {
        let sources = inputs_of(&graph[id]).filter_map(|(_, value)| source_of(value));
        next.extend(sources.filter(|source| found.insert(*source)));
    }
    found
}
