//! Finds the image loaders of a multi-view workflow, and disconnects those whose view a task lacks.

use std::collections::{BTreeMap, BTreeSet};

use serde_json::{Map, Value};
use sn17_wire::inputs::View;

use super::graph::{inputs_of, nodes_of, source_of, upstream_of};

/// The start of the names of a node's numbered image inputs, as Meshy's node has them.
const NUMBERED: &str = "images.image";

/// Writes a placeholder into each loader that feeds a multi-view node. Returns false if the workflow has no such node.
pub(super) fn place(graph: &mut Value) -> bool {
    let Some(loaders) = nodes_of(graph).find_map(|(_, node)| loaders_of(graph, node)) else { return false };
    for (view, id) in loaders {
        graph[&id]["inputs"]["image"] = format!("{{{view}}}").into();
    }
    true
}

/// The views that have a placeholder. Empty if only the front has one.
pub(super) fn in_graph(graph: &Value) -> Vec<View> {
    let extra: Vec<View> = View::EXTRA.into_iter().filter(|view| has_placeholder(graph, *view)).collect();
    if extra.is_empty() { extra } else { [vec![View::Front], extra].concat() }
}

pub(super) fn has_placeholder(graph: &Value, view: View) -> bool {
    nodes_of(graph).any(|(_, node)| loads(node, view))
}

/// Removes the loaders of these views, and the nodes that process only their images. A node that also gets another view loses
/// just the input.
pub(super) fn remove(graph: &mut Value, missing: &[View]) {
    let loads_any = |node: &Value, views: &[View]| views.iter().any(|view| loads(node, *view));
    let given: Vec<View> = View::ALL.into_iter().filter(|view| !missing.contains(view)).collect();
    let mut removed = BTreeSet::new();
    for (id, node) in nodes_of(graph) {
        let sources: Vec<&Value> =
            upstream_of(graph, id).into_iter().map(|id| &graph[id]).chain([node]).collect();
        let needs = |views| sources.iter().any(|source| loads_any(source, views));
        if needs(missing) && !needs(&given) {
            removed.insert(id.clone());
        }
    }
    let Some(nodes) = graph.as_object_mut() else { return };
    nodes.retain(|id, _| !removed.contains(id));
    for inputs in nodes.values_mut().filter_map(|node| node.get_mut("inputs")?.as_object_mut()) {
        let count = inputs.len();
        inputs.retain(|_, input| source_of(input).is_none_or(|source| !removed.contains(source)));
        if inputs.len() < count {
            renumber(inputs);
        }
    }
}

fn loads(node: &Value, view: View) -> bool {
    let placeholder = format!("{{{view}}}");
    inputs_of(node).any(|(_, value)| *value == placeholder || view == View::Front && *value == "{image}")
}

/// The loader of each view, if this node takes the front and at least one other view from separate loaders.
fn loaders_of(graph: &Value, node: &Value) -> Option<BTreeMap<View, String>> {
    let mut loaders = BTreeMap::new();
    for (name, input) in inputs_of(node) {
        let Some((view, source)) = view_of_input(name).zip(source_of(input)) else { continue };
        let sources = upstream_of(graph, source).into_iter().chain([source]);
        let images: Vec<&str> = sources.filter(|id| graph[*id]["class_type"] == "LoadImage").collect();
        let [loader] = images[..] else { return None };
        loaders.insert(view, loader.to_owned());
    }
    let distinct = loaders.values().collect::<BTreeSet<_>>().len();
    (distinct > 1 && distinct == loaders.len() && loaders.contains_key(&View::Front)).then_some(loaders)
}

/// Hunyuan's node has `front` and `left`, Tripo's has `image` and `image_left`, and Meshy's numbers its images.
fn view_of_input(name: &str) -> Option<View> {
    if let Some(number) = name.strip_prefix(NUMBERED) {
        return View::ALL.get(number.parse::<usize>().ok()?).copied();
    }
    let side = name.strip_prefix("image_").or_else(|| name.strip_suffix("_image")).unwrap_or(name);
    if name == "image" { Some(View::Front) } else { View::named(side) }
}

/// Numbered inputs may have no gaps, and at least two are required. A single image is therefore given twice.
fn renumber(inputs: &mut Map<String, Value>) {
    let mut images: Vec<Value> =
        (0..View::ALL.len()).filter_map(|number| inputs.remove(&format!("{NUMBERED}{number}"))).collect();
    if let [only] = &images[..] {
        images.push(only.clone());
    }
    inputs
        .extend(images.into_iter().enumerate().map(|(number, image)| (format!("{NUMBERED}{number}"), image)));
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Loaders 1 to 4 feed these inputs of node 9. The last loader also feeds a preview.
    fn workflow(names: [&str; 4]) -> Value {
        let mut graph = json!({
            "8": { "class_type": "PreviewImage", "inputs": { "images": ["4", 0] } },
            "9": { "class_type": "Make", "inputs": {} },
        });
        for (id, name) in ["1", "2", "3", "4"].into_iter().zip(names) {
            graph[id] = json!({ "class_type": "LoadImage", "inputs": { "image": "example.png" } });
            graph["9"]["inputs"][name] = json!([id, 0]);
        }
        assert!(place(&mut graph));
        graph
    }

    fn placeholders(graph: &Value) -> [&str; 4] {
        ["1", "2", "3", "4"].map(|id| graph[id]["inputs"]["image"].as_str().unwrap())
    }

    #[test]
    fn each_loader_gets_the_view_that_its_input_names() {
        let tripo = workflow(["image_back", "image", "image_right", "image_left"]);
        assert_eq!(placeholders(&tripo), ["{back}", "{front}", "{right}", "{left}"]);
        assert_eq!(in_graph(&tripo), View::ALL);
    }

    #[test]
    fn missing_views_leave_no_dangling_link_and_no_gap() {
        let mut meshy = workflow(["images.image0", "images.image1", "images.image2", "images.image3"]);
        remove(&mut meshy, &[View::Left, View::Right]);
        assert_eq!(nodes_of(&meshy).count(), 3);
        assert_eq!(meshy["9"]["inputs"], json!({ "images.image0": ["1", 0], "images.image1": ["3", 0] }));
        remove(&mut meshy, &[View::Back]);
        assert_eq!(meshy["9"]["inputs"], json!({ "images.image0": ["1", 0], "images.image1": ["1", 0] }));
    }
}
