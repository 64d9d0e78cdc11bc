//! The triangles of a glTF scene, in its rest pose.

mod data;
mod document;
mod instances;
mod materials;
mod vertices;

use anyhow::{Context as _, ensure};
use glam::{DMat4, Mat4, Vec2, Vec4Swizzles as _};
use gltf::mesh::Mode;
use gltf::{Document, Node, Primitive, Semantic};
use sn17_glb::Container;

use super::material::to_srgb;
use super::triangles::{Mesh, Vertex};
use instances::Instances;
use materials::Materials;
use vertices::{Attributes, Renumbering, Term};

/// A mesh of the document, as a node shows it.
struct Shown<'a> {
    shape: gltf::Mesh<'a>,
    place: DMat4,
    instances: Instances<'a>,
    /// Of its morph targets.
    weights: Vec<f32>,
}

/// What the primitives of a document share.
struct Reader<'a> {
    buffers: &'a sn17_glb::Reader<'a>,
    materials: Materials<'a>,
    attributes: Attributes,
    renumbering: Renumbering,
}

pub(super) fn read(file: &[u8], mesh: &mut Mesh<'_>) -> anyhow::Result<()> {
    let (root, container) = document::parse(file)?;
    if !document::needs_decompression(&root) {
        return read_plain(&document::validate(root)?, container, mesh);
    }
    let plain = to_plain_glb(file, mesh)?;
    let (root, container) = document::parse(&plain)?;
    read_plain(&document::validate(root)?, container, mesh)
}

/// Embeds the files that the document refers to, and decompresses its geometry and textures.
pub(super) fn to_plain_glb(file: &[u8], mesh: &mut Mesh<'_>) -> anyhow::Result<Vec<u8>> {
    let mut document = sn17_glb::Document::load(file, |uri| data::read_uri(uri, mesh))?;
    document.decompress()?;
    document.to_glb()
}

fn read_plain(document: &Document, container: Container<'_>, mesh: &mut Mesh<'_>) -> anyhow::Result<()> {
    let buffers = data::load(document, container, mesh)?;
    let all = shown(document, &buffers)?;
    check_room(&all, mesh)?;
    let mut reader = Reader {
        buffers: &buffers,
        materials: Materials::new(document, &buffers),
        attributes: Attributes::default(),
        renumbering: Renumbering::default(),
    };
    for Shown { shape, place, instances, weights } in &all {
        for primitive in shape.primitives() {
            for instance in instances.places(&buffers)? {
                reader.add(&primitive, *place * instance, weights, mesh)?;
            }
        }
    }
    Ok(())
}

fn shown<'a>(document: &'a Document, buffers: &sn17_glb::Reader<'_>) -> anyhow::Result<Vec<Shown<'a>>> {
    let places = places(document)?;
    let mut all = Vec::new();
    for (node, place) in document.nodes().zip(&places) {
        let Some((shape, place)) = node.mesh().zip(*place) else { continue };
        let place = skinned_place(&node, &places, buffers).unwrap_or(place);
        let weights = node.weights().or_else(|| shape.weights()).unwrap_or_default().to_vec();
        all.push(Shown { shape, place, instances: Instances::of(&node, document)?, weights });
    }
    if all.is_empty() {
        for shape in document.meshes() {
            let weights = shape.weights().unwrap_or_default().to_vec();
            all.push(Shown { shape, place: DMat4::IDENTITY, instances: Instances::default(), weights });
        }
    }
    Ok(all)
}

/// A small file can place a mesh any number of times, so everything is counted first.
fn check_room(all: &[Shown<'_>], mesh: &Mesh<'_>) -> anyhow::Result<()> {
    let mut vertices = 0_usize;
    let mut triangles = 0_usize;
    for Shown { shape, instances, .. } in all {
        let copies = instances.count().max(1);
        for primitive in shape.primitives() {
            let count = primitive.get(&Semantic::Positions).map_or(0, |positions| positions.count());
            let corners = primitive.indices().map_or(count, |indices| indices.count());
            vertices = vertices.saturating_add(count.min(corners).max(1).saturating_mul(copies));
            triangles = triangles.saturating_add((corners / 3).saturating_mul(copies));
            mesh.check_room(vertices, triangles)?;
        }
    }
    Ok(())
}

/// Where each node is; `None` for those outside the scene.
fn places(document: &Document) -> anyhow::Result<Vec<Option<DMat4>>> {
    let mut is_child = vec![false; document.nodes().len()];
    document.nodes().flat_map(|node| node.children()).for_each(|child| is_child[child.index()] = true);
    let mut next: Vec<(Node<'_>, DMat4)> = match document.default_scene().or_else(|| document.scenes().next())
    {
        Some(scene) => scene.nodes().map(|node| (node, DMat4::IDENTITY)).collect(),
        None => document
            .nodes()
            .filter(|node| !is_child[node.index()])
            .map(|node| (node, DMat4::IDENTITY))
            .collect(),
    };
    let mut places = vec![None; is_child.len()];
    while let Some((node, parent)) = next.pop() {
        let place = parent * Mat4::from_cols_array_2d(&node.transform().matrix()).as_dmat4();
        ensure!(
            places[node.index()].replace(place).is_none(),
            "its node {} is in a cycle or has two parents: export it again",
            node.index()
        );
        next.extend(node.children().map(|child| (child, place)));
    }
    Ok(places)
}

/// Joints place a skinned mesh, not its node. In the pose that it was bound in they all agree, so the first one does.
fn skinned_place(node: &Node<'_>, places: &[Option<DMat4>], buffers: &sn17_glb::Reader<'_>) -> Option<DMat4> {
    let skin = node.skin()?;
    let inverse_bind = buffers.first_matrix(skin.inverse_bind_matrices()?.index()).ok()?;
    Some(places[skin.joints().next()?.index()]? * Mat4::from_cols_array(&inverse_bind).as_dmat4())
}

impl Reader<'_> {
    fn add(
        &mut self,
        primitive: &Primitive<'_>,
        place: DMat4,
        weights: &[f32],
        mesh: &mut Mesh<'_>,
    ) -> anyhow::Result<()> {
        let has_faces = matches!(primitive.mode(), Mode::Triangles | Mode::TriangleStrip | Mode::TriangleFan);
        let positions =
            primitive.get(&Semantic::Positions).filter(|positions| has_faces && positions.count() > 0);
        let Some(accessor) = positions else { return Ok(()) };
        let count = accessor.count();
        let material = self.materials.get(&primitive.material(), mesh)?;

        let Attributes { positions, coordinates, colours } = &mut self.attributes;
        let plain = |semantic| Vec::from_iter(primitive.get(&semantic).map(Term::whole));
        let morphed = Term::of_positions(accessor, primitive, weights);
        positions.load(&morphed, count, false, self.buffers, mesh).context("its positions cannot be read")?;
        coordinates.load(&plain(Semantic::TexCoords(material.uv_set)), count, false, self.buffers, mesh)?;
        colours.load(&plain(Semantic::Colors(0)), count, true, self.buffers, mesh)?;
        let mut corners = match primitive.indices() {
            Some(indices) => self.buffers.indices(indices.index()).context("its faces cannot be read")?,
            None => (0..positions.vectors.len().try_into()?).collect(),
        };

        // glTF says linear, but generators that write no material write sRGB.
        let is_linear = primitive.material().index().is_some();
        let first = mesh.vertices.len();
        for old in self.renumbering.apply(&mut corners, positions.vectors.len())? {
            let position = mesh.near_origin(place.transform_point3(positions.vectors[old].xyz().as_dvec3()));
            let uv = coordinates
                .vectors
                .get(old)
                .map_or(Vec2::ZERO, |uv| material.uv_transform.transform_point2(uv.xy()));
            let colour = match colours.vectors.get(old).map(|colour| colour.to_array()) {
                Some(colour) if is_linear => to_srgb(colour),
                Some(colour) => colour,
                None => Vertex::WHITE.colour,
            };
            mesh.vertices.push(Vertex { position, uv, colour });
        }
        let is_fan = primitive.mode() == Mode::TriangleFan;
        let step = if primitive.mode() == Mode::Triangles { 3 } else { 1 };
        for three in corners.windows(3).step_by(step) {
            let tip = if is_fan { corners[0] } else { three[0] };
            mesh.add_face(first, &[tip, three[1], three[2]], material.index)?;
        }
        Ok(())
    }
}
