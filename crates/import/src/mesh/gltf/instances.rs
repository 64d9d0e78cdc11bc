//! The copies of a node's mesh that `EXT_mesh_gpu_instancing` asks for.

use anyhow::Context as _;
use glam::{DMat4, Vec4};
use gltf::{Accessor, Document, Node};
use sn17_glb::Reader;

/// Each attribute, and its value where it is missing.
const ATTRIBUTES: [(&str, Vec4); 3] =
    [("SCALE", Vec4::ONE), ("ROTATION", Vec4::W), ("TRANSLATION", Vec4::ZERO)];

/// By default one, which is not moved.
#[derive(Default)]
pub(super) struct Instances<'a>([Option<Accessor<'a>>; 3]);

impl<'a> Instances<'a> {
    pub(super) fn of(node: &Node<'_>, document: &'a Document) -> anyhow::Result<Self> {
        let mut instances = Self::default();
        let Some(extension) = node.extension_value("EXT_mesh_gpu_instancing") else { return Ok(instances) };
        for (slot, (name, _)) in instances.0.iter_mut().zip(ATTRIBUTES) {
            let Some(index) = extension["attributes"][name].as_u64() else { continue };
            let accessor = usize::try_from(index).ok().and_then(|index| document.accessors().nth(index));
            *slot = Some(
                accessor.context("its instances name an accessor that does not exist: export it again")?,
            );
        }
        Ok(instances)
    }

    pub(super) fn count(&self) -> usize {
        self.0.iter().flatten().map(Accessor::count).min().unwrap_or(1)
    }

    /// Where each is within its node.
    pub(super) fn places<'b, 'c>(
        &self,
        buffers: &'b Reader<'c>,
    ) -> anyhow::Result<impl Iterator<Item = DMat4> + use<'b, 'c>> {
        let mut columns = Vec::new();
        for accessor in &self.0 {
            let read = accessor.as_ref().map(|accessor| buffers.vectors(accessor.index(), false)).transpose();
            columns.push(read.context("its instances cannot be read")?);
        }
        Ok((0..self.count()).map(move |_| {
            let [scale, rotation, translation] = std::array::from_fn(|at| {
                let given = columns[at].as_mut().and_then(Iterator::next);
                given.map_or(ATTRIBUTES[at].1, Vec4::from).as_dvec4()
            });
            let rotation = glam::DQuat::from_vec4(rotation).normalize();
            DMat4::from_scale_rotation_translation(scale.truncate(), rotation, translation.truncate())
        }))
    }
}
