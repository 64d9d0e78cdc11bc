//! Scales and moves a mesh. In a GLB file, a new root node does both, so vertices, skins and animations stay as they are.

use anyhow::ensure;
use glam::DVec3;
use serde_json::{Value, json};
use sn17_glb::{Document, index_of, items};
use sn17_splat::{MeshFormat, MeshOptions};
use sn17_teams::model::mesh_export::{ExportOptions, Origin, Scale};

use crate::scene::{Bounds, roots};

/// Below this share of its longest side, an object's height is rounding noise.
const FLAT_SHARE: f64 = 1e-6;

/// An error in the request, which a rebuild would not cure.
#[derive(Debug, thiserror::Error)]
#[error("the mesh is flat, so it cannot be scaled to a height; set its size instead")]
pub struct HasNoHeight;

/// A uniform scale, followed by a translation. The result is in metres.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Placement {
    pub(crate) scale: f64,
    pub(crate) offset: DVec3,
}

/// The options with the format's defaults. Formats for printing and AR always have a size, and stand on their base.
fn with_format_defaults(format: MeshFormat, options: ExportOptions) -> ExportOptions {
    let default_scale = format.has_size().then_some(Scale::LongestSide(MeshOptions::SIZE_DEFAULT_MM));
    ExportOptions { scale: options.scale.or(default_scale), ..options }
}

/// The factor that gives a box with these sides the requested size in metres.
fn scale_factor(extent: DVec3, scale: Scale) -> anyhow::Result<f64> {
    match scale {
        Scale::LongestSide(millimetres) => Ok(f64::from(millimetres) / 1000.0 / extent.max_element()),
        Scale::Height(millimetres) => {
            ensure!(extent.y > FLAT_SHARE * extent.max_element(), HasNoHeight);
            Ok(f64::from(millimetres) / 1000.0 / extent.y)
        }
    }
}

impl Placement {
    pub(crate) const IDENTITY: Self = Self { scale: 1.0, offset: DVec3::ZERO };

    pub(crate) fn of(bounds: Bounds, format: MeshFormat, options: ExportOptions) -> anyhow::Result<Self> {
        let options = with_format_defaults(format, options);
        let scale = options.scale.map_or(Ok(1.0), |scale| scale_factor(bounds.extent(), scale))?;
        let pivot = match options.effective_origin() {
            Origin::Base => bounds.center().with_y(bounds.min.y),
            Origin::Center => bounds.center(),
            Origin::Source => DVec3::ZERO,
        };
        Ok(Self { scale, offset: -pivot * scale })
    }

    /// This placement, followed by `next`.
    pub(crate) fn then(self, next: Self) -> Self {
        Self { scale: self.scale * next.scale, offset: next.of_point(self.offset) }
    }

    pub(crate) fn of_point(self, point: DVec3) -> DVec3 {
        point * self.scale + self.offset
    }

    pub(crate) fn of_bounds(self, bounds: Bounds) -> Bounds {
        Bounds { min: self.of_point(bounds.min), max: self.of_point(bounds.max) }
    }

    /// Puts the top-level nodes of every scene below a new root node. Returns whether anything has changed.
    pub(crate) fn apply(self, document: &mut Document<'_>) -> anyhow::Result<bool> {
        if self == Self::IDENTITY {
            return Ok(false);
        }
        if document.list("scenes").is_empty() {
            document.json["scenes"] = json!([{ "nodes": roots(document) }]);
            document.json["scene"] = 0.into();
        }
        // A node can have only one parent, so scenes that share a top-level node share its new parent too.
        let mut parents = vec![None; document.list("nodes").len()];
        let is_shared = shared_roots(document);
        for scene in 0..document.list("scenes").len() {
            let listed = items(&document.item("scenes", &scene.into())?["nodes"]);
            let listed: Vec<usize> =
                listed.iter().filter_map(index_of).filter(|node| *node < parents.len()).collect();
            let mut new_roots = Vec::new();
            let mut children = Vec::new();
            for node in listed {
                if is_placed_by_joints(&document.list("nodes")[node]) {
                    new_roots.push(node);
                } else if is_shared[node] {
                    new_roots.push(
                        *parents[node].get_or_insert_with(|| document.push("nodes", self.node(&[node]))),
                    );
                } else {
                    children.push(node);
                }
            }
            if !children.is_empty() {
                new_roots.push(document.push("nodes", self.node(&children)));
            }
            if !new_roots.is_empty() {
                document.json["scenes"][scene]["nodes"] = new_roots.into();
            }
        }
        Ok(true)
    }

    fn node(self, children: &[usize]) -> Value {
        json!({
            "name": "Root",
            "scale": DVec3::splat(self.scale).to_array(),
            "translation": self.offset.to_array(),
            "children": children,
        })
    }
}

/// For each node, whether several scenes list the node.
fn shared_roots(document: &Document<'_>) -> Vec<bool> {
    let mut counts = vec![0_usize; document.list("nodes").len()];
    for node in document.list("scenes").iter().flat_map(|scene| items(&scene["nodes"])).filter_map(index_of) {
        if let Some(count) = counts.get_mut(node) {
            *count += 1;
        }
    }
    counts.into_iter().map(|count| count > 1).collect()
}

/// glTF ignores the transform of a skinned mesh's node, and validators warn if the node has a parent.
fn is_placed_by_joints(node: &Value) -> bool {
    !node["skin"].is_null() && node["children"].is_null()
}
