//! The vertices of a primitive. Exporters let many primitives share one accessor, of which each uses a part.

use anyhow::{Context as _, ensure};
use glam::Vec4;
use gltf::{Accessor, Primitive};
use sn17_glb::Reader;

use crate::mesh::triangles::Mesh;

/// A small file can name large accessors by turns, so that each has to be read again.
const READ_VECTORS_MAX: usize = 500_000_000;
const UNUSED: u32 = u32::MAX;

/// The accessors that were read last, one of each attribute.
#[derive(Default)]
pub(super) struct Attributes {
    pub(super) positions: Decoded,
    pub(super) coordinates: Decoded,
    pub(super) colours: Decoded,
}

#[derive(Default)]
pub(super) struct Decoded {
    pub(super) vectors: Vec<Vec4>,
    /// The index and the weight's bits of each accessor that they are the sum of.
    source: Vec<(usize, u32)>,
    read_so_far: usize,
}

/// An accessor, and how much of it counts.
pub(super) struct Term<'a> {
    accessor: Accessor<'a>,
    weight: f32,
}

impl<'a> Term<'a> {
    pub(super) const fn whole(accessor: Accessor<'a>) -> Self {
        Self { accessor, weight: 1.0 }
    }

    /// A primitive's positions, and the morph targets that have a weight at rest.
    pub(super) fn of_positions(
        positions: Accessor<'a>,
        primitive: &Primitive<'a>,
        weights: &[f32],
    ) -> Vec<Self> {
        let weighted = primitive.morph_targets().zip(weights).filter(|(_, weight)| weight.abs() > 0.0);
        let targets =
            weighted.filter_map(|(target, &weight)| Some(Self { accessor: target.positions()?, weight }));
        std::iter::once(Self::whole(positions)).chain(targets).collect()
    }
}

impl Decoded {
    /// Reads at most `count` vectors, unless it has them. Without a term it has none afterwards.
    pub(super) fn load(
        &mut self,
        terms: &[Term<'_>],
        count: usize,
        is_colour: bool,
        buffers: &Reader<'_>,
        mesh: &Mesh<'_>,
    ) -> anyhow::Result<()> {
        let source: Vec<_> =
            terms.iter().map(|term| (term.accessor.index(), term.weight.to_bits())).collect();
        let count = terms.first().map_or(0, |first| first.accessor.count().min(count));
        if source == self.source && self.vectors.len() >= count {
            return Ok(());
        }
        mesh.check_vertices(count)?;
        self.read_so_far = self.read_so_far.saturating_add(count.saturating_mul(terms.len()));
        ensure!(
            self.read_so_far <= READ_VECTORS_MAX,
            "its parts name more than {READ_VECTORS_MAX} vertices in all: join them, or decimate it"
        );
        self.vectors.clear();
        for (number, Term { accessor, weight }) in terms.iter().enumerate() {
            // Colours in integers are normalised, whether or not the file says so.
            let read = buffers.vectors(accessor.index(), is_colour)?.take(count).map(Vec4::from);
            if number == 0 {
                self.vectors.extend(read);
            } else {
                self.vectors.iter_mut().zip(read).for_each(|(sum, change)| *sum += change * *weight);
            }
        }
        self.source = source;
        Ok(())
    }
}

/// Numbers the vertices that a primitive uses from zero.
#[derive(Default)]
pub(super) struct Renumbering {
    /// By the old number. Between two primitives all are [`UNUSED`].
    new_numbers: Vec<u32>,
}

impl Renumbering {
    /// Changes `corners`, which name `count` vertices, and returns the old number of each new one.
    pub(super) fn apply(&mut self, corners: &mut [u32], count: usize) -> anyhow::Result<Vec<usize>> {
        self.new_numbers.resize(count.max(self.new_numbers.len()), UNUSED);
        let mut used = Vec::new();
        for corner in corners {
            let old = *corner as usize;
            let new = self.new_numbers[..count].get_mut(old);
            let new = new.context("a face names a vertex that does not exist: export it again")?;
            if *new == UNUSED {
                *new = used.len().try_into()?;
                used.push(old);
            }
            *corner = *new;
        }
        used.iter().for_each(|old| self.new_numbers[*old] = UNUSED);
        Ok(used)
    }
}

#[cfg(test)]
mod tests {
    use gltf::Gltf;
    use sn17_splat::Limits;

    use super::*;

    const TWO_VECTORS: &str = r#"{
        "asset": { "version": "2.0" },
        "buffers": [{ "byteLength": 24 }],
        "bufferViews": [{ "buffer": 0, "byteLength": 24 }],
        "accessors": [{ "bufferView": 0, "componentType": 5126, "count": 2, "type": "VEC3" }]
    }"#;

    #[test]
    fn the_vectors_that_are_read_are_limited_in_all() {
        let document = Gltf::from_slice(TWO_VECTORS.as_bytes()).unwrap().document;
        let mesh = Mesh::new(None, &Limits::default());
        let buffers =
            Reader { tables: serde_json::from_str(TWO_VECTORS).unwrap(), buffers: vec![vec![0; 24].into()] };
        let terms = [Term::whole(document.accessors().next().unwrap())];
        let load_after = |read_so_far| {
            Decoded { read_so_far, ..Decoded::default() }.load(&terms, 2, false, &buffers, &mesh)
        };

        load_after(READ_VECTORS_MAX - 2).unwrap();
        assert!(load_after(READ_VECTORS_MAX - 1).unwrap_err().to_string().contains("vertices in all"));
    }
}
