//! The 3D files that a job's nodes list, and the queries that fetch them.

use serde_json::Value;

use crate::formats::rank_by_extension;
use crate::placeholders::descendants;
use crate::workflow::Workflow;

/// 3D formats that ComfyUI shows, and that are not read here.
const UNREAD: [&str; 4] = [".fbx", ".stl", ".usdz", ".3mf"];
/// ComfyUI's folders, which are a file's `type` too.
const FOLDERS: [&str; 2] = ["output", "temp"];

/// A file as a node lists it.
#[derive(Clone, Copy)]
enum Listed<'a> {
    /// With `filename`, `subfolder` and `type`.
    Described(&'a Value),
    /// The previews name only a path.
    Path(&'a str),
}

impl<'a> Listed<'a> {
    fn all_in(output: &'a Value) -> Vec<Self> {
        let values = descendants(output);
        let described: Vec<_> = values
            .iter()
            .filter(|value| value["filename"].is_string())
            .map(|file| Self::Described(file))
            .collect();
        let is_described = |path: &str| described.iter().any(|file| file.name() == path);
        let paths: Vec<_> = values
            .iter()
            .filter_map(|value| value.as_str())
            .filter(|path| !is_described(path))
            .map(Self::Path)
            .collect();
        [described, paths].concat()
    }

    fn name(self) -> &'a str {
        match self {
            Self::Described(file) => file["filename"].as_str().unwrap_or_default(),
            // A path may end with its folder, as in `a.glb [temp]`.
            Self::Path(path) => path.trim_end_matches(" [output]").trim_end_matches(" [temp]"),
        }
    }

    fn is_saved(self) -> bool {
        matches!(self, Self::Described(file) if file["type"] == "output")
    }

    /// A path does not say which of ComfyUI's folders it is in, so there may be several to try.
    fn queries(self) -> Result<Vec<String>, String> {
        if let Self::Described(file) = self {
            let [subfolder, folder] =
                ["subfolder", "type"].map(|member| file[member].as_str().unwrap_or_default());
            return Ok(vec![query(folder, subfolder, self.name())]);
        }
        let path = self.name().replace('\\', "/");
        let is_absolute = path.starts_with('/') || path.contains(":/");
        let mut places = Vec::new();
        if !is_absolute {
            places.extend(FOLDERS.map(|folder| (folder, path.as_str())));
        }
        let rooted = format!("/{path}");
        for folder in FOLDERS {
            let marker = format!("/{folder}/");
            places
                .extend(rooted.match_indices(&marker).map(|(at, _)| (folder, &rooted[at + marker.len()..])));
        }
        places.retain(|(_, within)| within.split('/').all(|part| part != ".."));
        if places.is_empty() {
            let name = path.rsplit('/').next().unwrap_or_default();
            return Err(format!(
                "lists `{name}` outside its output folder, so the file cannot be downloaded; save it in that folder"
            ));
        }
        let to_query = |(folder, within): (&str, &str)| {
            let (subfolder, name) = within.rsplit_once('/').unwrap_or(("", within));
            query(folder, subfolder, name)
        };
        Ok(places.into_iter().map(to_query).collect())
    }
}

/// The queries for `/view` that may give the object, the likeliest first. The error follows the server's name.
///
/// Workflows save the bare shape before the textured one, so of several files the one that most nodes have worked on is taken.
pub(super) fn object_queries(outputs: &Value, workflow: &Workflow) -> Result<Vec<String>, String> {
    let nodes = outputs.as_object().into_iter().flatten();
    let chosen = nodes.filter(|(id, _)| workflow.output.as_ref().is_none_or(|named| named == *id));
    let files: Vec<_> = chosen
        .flat_map(|(id, output)| Listed::all_in(output).into_iter().map(move |file| (id, file)))
        .collect();

    let order = |(id, file): &(&String, Listed<'_>)| {
        let format = std::cmp::Reverse(rank_by_extension(file.name())?);
        // In a subgraph, an id is like `9:5`.
        let numbers: Vec<Option<u64>> = id.split(':').map(|part| part.parse().ok()).collect();
        Some((workflow.nodes_before(id), file.is_saved(), numbers, format))
    };
    let readable = files.iter().filter_map(|file| Some((order(file)?, file.1)));
    if let Some((_, file)) = readable.max_by(|one, other| one.0.cmp(&other.0)) {
        return file.queries();
    }

    let unread = UNREAD
        .iter()
        .find(|ending| files.iter().any(|(_, file)| file.name().to_lowercase().ends_with(**ending)));
    Err(match (unread, &workflow.output) {
        (Some(ending), _) => format!("returned {}, which is not supported; have the workflow export GLB", ending[1..].to_uppercase()),
        (None, Some(named)) => format!("lists no 3D file for node {named}; name the node that saves or previews it"),
        (None, None) => "lists no 3D file among the outputs; end the workflow with a node that saves or previews one, such as \
                         SaveGLB or Preview3D"
            .to_owned(),
    })
}

fn query(folder: &str, subfolder: &str, name: &str) -> String {
    let pairs = [("filename", name), ("subfolder", subfolder), ("type", folder)];
    form_urlencoded::Serializer::new(String::new()).extend_pairs(pairs).finish()
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// Node 9 saves a shape, and node 4 shows it after node 3 has painted it.
    fn workflow(output: Option<&str>) -> Workflow {
        let after = |id: &str| json!({ "class_type": "Step", "inputs": { "mesh": [id, 0] } });
        let load = json!({ "class_type": "LoadImage", "inputs": { "image": "a.png" } });
        let graph = json!({ "1": load, "2": after("1"), "9": after("2"), "3": after("2"), "4": after("3"), "12:5": after("2") });
        Workflow::new(graph, output).unwrap()
    }

    fn saved(name: &str) -> Value {
        json!({ "3d": [{ "filename": name, "subfolder": "3d", "type": "output" }] })
    }

    #[test]
    fn the_last_stage_is_taken_unless_a_node_is_named() {
        let first = |outputs: &Value, named| object_queries(outputs, &workflow(named)).unwrap().remove(0);
        let stages = json!({ "9": saved("bare.glb"), "4": { "result": ["3d/painted.glb", null] } });
        assert_eq!(first(&stages, None), "filename=painted.glb&subfolder=3d&type=output");
        assert!(first(&stages, Some("9")).starts_with("filename=bare.glb"));
        let in_subgraph = json!({ "9": saved("bare.glb"), "12:5": saved("inner.glb") });
        assert!(first(&in_subgraph, None).starts_with("filename=inner.glb"));
    }

    #[test]
    fn a_preview_s_path_is_looked_for_in_the_folders_of_comfyui() {
        for (path, expected) in [
            ("a.glb", "filename=a.glb&subfolder=&type=temp"),
            ("a.glb [temp]", "filename=a.glb&subfolder=&type=temp"),
            ("output/3d/a.glb", "filename=a.glb&subfolder=3d&type=output"),
            ("/srv/output/ComfyUI/output/3d/a.glb", "filename=a.glb&subfolder=3d&type=output"),
            (r"C:\ComfyUI\output\3d\a.glb", "filename=a.glb&subfolder=3d&type=output"),
        ] {
            let queries =
                object_queries(&json!({ "4": { "previews": [{ "filepath": path }] } }), &workflow(None))
                    .unwrap();
            assert!(queries.iter().any(|query| query == expected), "{path}: {queries:?}");
        }
    }

    #[test]
    fn without_a_usable_file_the_cause_is_named() {
        for (path, named, words) in [
            ("/home/me/a.glb", None, "`a.glb` outside its output folder"),
            ("../a.glb", None, "outside its output folder"),
            ("a.fbx", None, "returned FBX"),
            ("a.png", None, "SaveGLB or Preview3D"),
            ("a.glb", Some("9"), "no 3D file for node 9"),
        ] {
            let said = object_queries(&json!({ "4": { "result": [path] } }), &workflow(named)).unwrap_err();
            assert!(said.contains(words), "{said}");
        }
    }
}
