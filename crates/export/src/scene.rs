//! Where a document's meshes are in its default scene, in the pose that a viewer shows before any animation plays.

use anyhow::{Context as _, ensure};
use glam::{DMat4, DQuat, DVec3, Mat4, Vec3, Vec4};
use serde_json::Value;
use sn17_glb::{Accessor, Document, index_of, items};

use crate::geometry::{Primitive, declared_count, primitives};

/// A small file can repeat a mesh any number of times, so these limits bound the work for a whole scene.
const INSTANCES_MAX: usize = 1_000_000;
const POSED_VALUES_MAX: usize = 200_000_000;
const JOINTS_MAX: usize = 1_000_000;
/// With four influences each. glTF allows more sets, but engines read at most two.
const JOINT_SETS: [[&str; 2]; 2] = [["JOINTS_0", "WEIGHTS_0"], ["JOINTS_1", "WEIGHTS_1"]];

pub(crate) struct Scene {
    pub(crate) instances: Vec<Instance>,
    /// For each skin, the matrices that take a vertex from its mesh into the scene.
    skins: Vec<Vec<DMat4>>,
}

/// One appearance of a mesh.
pub(crate) struct Instance {
    pub(crate) mesh: usize,
    pub(crate) node: usize,
    /// For a skinned mesh, this is the matrix of the first joint.
    pub(crate) matrix: DMat4,
    skin: Option<usize>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) struct Bounds {
    pub(crate) min: DVec3,
    pub(crate) max: DVec3,
}

/// Computes the positions and normals of one instance of a primitive.
pub(crate) struct Pose<'a> {
    matrix: DMat4,
    joints: &'a [DMat4],
    positions: Accessor<'a>,
    /// The sum of the weighted morph targets. Empty if no target has a weight.
    offsets: Vec<Vec3>,
    influences: Vec<(Accessor<'a>, Accessor<'a>)>,
}

impl Bounds {
    pub(crate) const EMPTY: Self = Self { min: DVec3::INFINITY, max: DVec3::NEG_INFINITY };

    /// Ignores a point that is not finite, as renderers do.
    pub(crate) fn including(self, point: DVec3) -> Self {
        if point.is_finite() { Self { min: self.min.min(point), max: self.max.max(point) } } else { self }
    }

    pub(crate) fn extent(self) -> DVec3 {
        self.max - self.min
    }

    pub(crate) fn center(self) -> DVec3 {
        self.min.midpoint(self.max)
    }
}

impl Instance {
    /// The factor by which the instance enlarges a typical area of its mesh, up to a constant.
    pub(crate) fn magnification(&self) -> f64 {
        let [x, y, z] =
            [self.matrix.x_axis, self.matrix.y_axis, self.matrix.z_axis].map(glam::DVec4::truncate);
        x.cross(y).length() + y.cross(z).length() + z.cross(x).length()
    }
}

impl Scene {
    pub(crate) fn of(document: &Document<'_>) -> anyhow::Result<Self> {
        let matrices = world_matrices(document)?;
        let skins = skins(document, &matrices)?;
        let is_hidden = hidden_nodes(document);
        let mut instances = Vec::new();
        for (node, json) in document.list("nodes").iter().enumerate().filter(|(node, _)| !is_hidden[*node]) {
            let Some((mesh, matrix)) = index_of(&json["mesh"]).zip(matrices[node]) else { continue };
            let skin = index_of(&json["skin"]).filter(|skin| *skin < skins.len());
            let matrix = skin.and_then(|skin| skins[skin].first().copied()).unwrap_or(matrix);
            for copy in copies(document, json, INSTANCES_MAX - instances.len())? {
                instances.push(Instance { mesh, node, matrix: matrix * copy, skin });
            }
        }
        let scene = Self { instances, skins };
        scene.check_work(document)?;
        Ok(scene)
    }

    fn check_work(&self, document: &Document<'_>) -> anyhow::Result<()> {
        // Opening a primitive costs about as much as posing this many vertices.
        const PRIMITIVE_COST: usize = 200;
        let mut values = 0_usize;
        for instance in &self.instances {
            let listed = items(&document.item("meshes", &instance.mesh.into())?["primitives"]).len();
            values = values.saturating_add(listed * PRIMITIVE_COST);
            for primitive in primitives(document, instance.mesh)? {
                let streams = 1 + items(&primitive.json["targets"]).len();
                values = values.saturating_add(primitive.vertex_count.saturating_mul(streams));
                values = values.saturating_add(primitive.triangle_count());
            }
            ensure!(
                values <= POSED_VALUES_MAX,
                "its scene has over {POSED_VALUES_MAX} vertices and triangles, counting every instance and morph target"
            );
        }
        Ok(())
    }

    pub(crate) fn triangle_count(&self, document: &Document<'_>) -> anyhow::Result<usize> {
        let mut count = 0;
        for instance in &self.instances {
            count += primitives(document, instance.mesh)?
                .into_iter()
                .map(Primitive::triangle_count)
                .sum::<usize>();
        }
        Ok(count)
    }

    /// The bounds of the vertices that triangles use.
    pub(crate) fn bounds(&self, document: &Document<'_>) -> anyhow::Result<Bounds> {
        let mut bounds = Bounds::EMPTY;
        for instance in &self.instances {
            for primitive in primitives(document, instance.mesh)? {
                let pose = self.pose(document, instance, primitive)?;
                let mut is_seen = vec![false; primitive.vertex_count];
                for vertex in primitive.triangles()?.as_flattened() {
                    if !std::mem::replace(&mut is_seen[*vertex as usize], true) {
                        bounds = bounds.including(pose.position(*vertex as usize));
                    }
                }
            }
        }
        let longest_side = bounds.extent().max_element();
        ensure!(longest_side.is_normal() && longest_side > 0.0, "its scene shows no triangles");
        Ok(bounds)
    }

    pub(crate) fn pose<'a>(
        &'a self,
        document: &'a Document<'a>,
        instance: &Instance,
        primitive: Primitive<'a>,
    ) -> anyhow::Result<Pose<'a>> {
        let of_node = &document.list("nodes")[instance.node]["weights"];
        let weights =
            if of_node.is_null() { &document.list("meshes")[instance.mesh]["weights"] } else { of_node };
        // Each target is expanded and added on its own, because all of them together may not fit into memory.
        let mut offsets = Vec::new();
        for (weight, target) in items(weights).iter().zip(items(&primitive.json["targets"])) {
            let weight = weight.as_f64().unwrap_or(0.0) as f32;
            if weight != 0.0 && !target["POSITION"].is_null() {
                let target = primitive.per_vertex(&target["POSITION"])?;
                offsets.resize(primitive.vertex_count, Vec3::ZERO);
                for (vertex, offset) in offsets.iter_mut().enumerate() {
                    *offset += weight * Vec3::from(target.get(vertex));
                }
            }
        }
        let joints = instance.skin.map_or(&[][..], |skin| &self.skins[skin]);
        let mut influences = Vec::new();
        for [joint_set, weight_set] in JOINT_SETS.into_iter().filter(|_| !joints.is_empty()) {
            influences.extend(primitive.attribute(joint_set)?.zip(primitive.attribute(weight_set)?));
        }
        Ok(Pose { matrix: instance.matrix, joints, positions: primitive.positions()?, offsets, influences })
    }
}

impl Pose<'_> {
    pub(crate) fn position(&self, vertex: usize) -> DVec3 {
        let local = Vec3::from(self.positions.get(vertex)) + self.offsets.get(vertex).unwrap_or(&Vec3::ZERO);
        self.matrix(vertex).transform_point3(local.as_dvec3())
    }

    pub(crate) fn normal(&self, vertex: usize, local: Vec3) -> Vec3 {
        // The cofactor matrix keeps normals perpendicular under a non-uniform scale, and exists even if an axis is flat.
        let matrix = self.matrix(vertex);
        let [x, y, z] = [matrix.x_axis, matrix.y_axis, matrix.z_axis].map(glam::DVec4::truncate);
        let local = local.as_dvec3();
        let normal = y.cross(z) * local.x + z.cross(x) * local.y + x.cross(y) * local.z;
        (normal * x.cross(y).dot(z).signum()).normalize_or(DVec3::Y).as_vec3()
    }

    /// Whether the instance is mirrored, which reverses the winding of its triangles.
    pub(crate) fn is_mirrored(&self) -> bool {
        self.matrix.determinant() < 0.0
    }

    fn matrix(&self, vertex: usize) -> DMat4 {
        let mut sum = DMat4::ZERO;
        let mut total_weight = 0.0;
        for (joints, weights) in &self.influences {
            for (joint, weight) in joints.get::<4>(vertex).into_iter().zip(weights.get::<4>(vertex)) {
                if let Some(matrix) = self.joints.get(joint as usize).filter(|_| weight > 0.0) {
                    sum += *matrix * f64::from(weight);
                    total_weight += f64::from(weight);
                }
            }
        }
        if total_weight > 0.0 { sum / total_weight } else { self.matrix }
    }
}

/// The top-level nodes of the default scene. A document without scenes shows every node that has no parent.
pub(crate) fn roots(document: &Document<'_>) -> Vec<usize> {
    if let Some(scene) = document.list("scenes").get(default_scene(document)) {
        return items(&scene["nodes"]).iter().filter_map(index_of).collect();
    }
    let nodes = document.list("nodes");
    let mut is_child = vec![false; nodes.len()];
    for child in nodes.iter().flat_map(|node| items(&node["children"])).filter_map(index_of) {
        if let Some(flag) = is_child.get_mut(child) {
            *flag = true;
        }
    }
    (0..nodes.len()).filter(|node| !is_child[*node]).collect()
}

fn default_scene(document: &Document<'_>) -> usize {
    index_of(&document.json["scene"]).unwrap_or(0)
}

/// `None` for the nodes outside the default scene.
fn world_matrices(document: &Document<'_>) -> anyhow::Result<Vec<Option<DMat4>>> {
    let mut matrices = vec![None; document.list("nodes").len()];
    let mut pending: Vec<_> = roots(document).into_iter().map(|node| (node, DMat4::IDENTITY)).collect();
    while let Some((node, parent)) = pending.pop() {
        let json = document.item("nodes", &node.into())?;
        let matrix = parent * local_matrix(json);
        ensure!(
            matrices[node].replace(matrix).is_none(),
            "its node {node} is in a cycle or has two parents; export it again"
        );
        pending.extend(items(&json["children"]).iter().filter_map(index_of).map(|child| (child, matrix)));
    }
    Ok(matrices)
}

/// For each node, whether `KHR_node_visibility` hides the node or one of its ancestors.
fn hidden_nodes(document: &Document<'_>) -> Vec<bool> {
    let nodes = document.list("nodes");
    let is_switched_off =
        |node: &usize| nodes[*node]["extensions"]["KHR_node_visibility"]["visible"] == false;
    let mut pending: Vec<usize> = (0..nodes.len()).filter(is_switched_off).collect();
    let mut is_hidden = vec![false; nodes.len()];
    while let Some(node) = pending.pop() {
        if node < nodes.len() && !std::mem::replace(&mut is_hidden[node], true) {
            pending.extend(items(&nodes[node]["children"]).iter().filter_map(index_of));
        }
    }
    is_hidden
}

fn local_matrix(node: &Value) -> DMat4 {
    if let Some(columns) = numbers(&node["matrix"]) {
        return DMat4::from_cols_array(&columns);
    }
    DMat4::from_scale_rotation_translation(
        numbers(&node["scale"]).map_or(DVec3::ONE, DVec3::from),
        numbers(&node["rotation"]).map_or(DQuat::IDENTITY, rotation_of),
        numbers(&node["translation"]).map_or(DVec3::ZERO, DVec3::from),
    )
}

fn rotation_of(components: [f64; 4]) -> DQuat {
    glam::DVec4::from(components).try_normalize().map_or(DQuat::IDENTITY, DQuat::from_vec4)
}

/// A JSON array of exactly `N` numbers.
pub(crate) fn numbers<const N: usize>(array: &Value) -> Option<[f64; N]> {
    items(array).iter().map(Value::as_f64).collect::<Option<Vec<_>>>()?.try_into().ok()
}

fn skins(document: &Document<'_>, matrices: &[Option<DMat4>]) -> anyhow::Result<Vec<Vec<DMat4>>> {
    let mut skins = Vec::new();
    let mut joint_count = 0_usize;
    for skin in document.list("skins") {
        let index = &skin["inverseBindMatrices"];
        let bind_count = declared_count(document, index).unwrap_or(0);
        joint_count = joint_count.saturating_add(bind_count.max(items(&skin["joints"]).len()));
        ensure!(joint_count <= JOINTS_MAX, "its skins have over {JOINTS_MAX} joints");
        let inverse_binds = (!index.is_null()).then(|| document.accessor(index)).transpose()?;
        let mut joints = Vec::new();
        for (number, node) in items(&skin["joints"]).iter().enumerate() {
            let world = index_of(node).and_then(|node| matrices.get(node));
            let world = world.context("one of its joints does not exist; export it again")?;
            let inverse_bind = inverse_binds.as_ref().filter(|accessor| number < accessor.count);
            let inverse_bind = inverse_bind.map(|accessor| Mat4::from_cols_array(&accessor.get(number)));
            joints.push(world.unwrap_or_default() * inverse_bind.unwrap_or_default().as_dmat4());
        }
        skins.push(joints);
    }
    Ok(skins)
}

/// The copies of a node's mesh: one, unless the node uses `EXT_mesh_gpu_instancing`.
fn copies(document: &Document<'_>, node: &Value, count_max: usize) -> anyhow::Result<Vec<DMat4>> {
    let attributes = &node["extensions"]["EXT_mesh_gpu_instancing"]["attributes"];
    let indices = ["SCALE", "ROTATION", "TRANSLATION"].map(|name| &attributes[name]);
    let mut counts = indices.into_iter().filter_map(|index| declared_count(document, index).ok());
    let count = counts.next().map_or(1, |count| count.max(1));
    ensure!(
        counts.all(|other| other == count),
        "its instances have attributes of different lengths; export it again"
    );
    ensure!(count <= count_max, "its scene has over {INSTANCES_MAX} parts; merge some of them");
    let open = |index: &Value| document.accessor(index).ok().filter(|accessor| accessor.count == count);
    let [scales, rotations, translations] = indices.map(open);
    let copy = |index| {
        let scale = scales.as_ref().map_or(Vec3::ONE, |all| all.get(index).into());
        let rotation = rotations.as_ref().map_or(Vec4::W, |all| all.get(index).into());
        let translation = translations.as_ref().map_or(Vec3::ZERO, |all| all.get(index).into());
        DMat4::from_scale_rotation_translation(
            scale.as_dvec3(),
            rotation_of(rotation.as_dvec4().into()),
            translation.as_dvec3(),
        )
    };
    Ok((0..count).map(copy).collect())
}
