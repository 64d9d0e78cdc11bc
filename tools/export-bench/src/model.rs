//! Reads a GLB file with the `gltf` crate, so that the measurement shares no code with the pipeline that it judges.

use std::path::Path;

use anyhow::Context as _;
use glam::{Mat3, Mat4, Vec2, Vec3};
use gltf::{Gltf, Node, Primitive};
use image::RgbImage;

#[derive(Default)]
pub(crate) struct Model {
    pub(crate) triangles: Vec<Triangle>,
    /// Indexed like the document's images. Only base colour textures are decoded.
    pub(crate) textures: Vec<Option<RgbImage>>,
}

pub(crate) struct Triangle {
    pub(crate) positions: [Vec3; 3],
    pub(crate) normals: [Vec3; 3],
    pub(crate) uvs: [Vec2; 3],
    /// The vertex colours times the material's factor, roughly in sRGB.
    pub(crate) colors: [Vec3; 3],
    pub(crate) texture: Option<usize>,
}

impl Model {
    pub(crate) fn read(path: &Path) -> anyhow::Result<Self> {
        let file = Gltf::from_slice_without_validation(&std::fs::read(path)?)?;
        let binary = file.blob.as_deref().context("it has no binary chunk")?;
        let mut matrices = vec![None; file.nodes().len()];
        let scene = file.scenes().next().context("it has no scene")?;
        let mut pending: Vec<(Node<'_>, Mat4)> = scene.nodes().map(|node| (node, Mat4::IDENTITY)).collect();
        while let Some((node, parent)) = pending.pop() {
            let matrix = parent * Mat4::from_cols_array_2d(&node.transform().matrix());
            matrices[node.index()] = Some(matrix);
            pending.extend(node.children().map(|child| (child, matrix)));
        }
        let mut model = Self { triangles: Vec::new(), textures: vec![None; file.images().len()] };
        for node in file.nodes() {
            let Some((mesh, matrix)) = node.mesh().zip(matrices[node.index()]) else { continue };
            for primitive in mesh.primitives() {
                model.add(&primitive, bind_matrix(&node, &matrices, binary).unwrap_or(matrix), binary)?;
            }
        }
        Ok(model)
    }

    pub(crate) fn bounds(&self) -> (Vec3, Vec3) {
        let points = self.triangles.iter().flat_map(|triangle| triangle.positions);
        points.fold((Vec3::MAX, Vec3::MIN), |(min, max), point| (min.min(point), max.max(point)))
    }

    fn add(&mut self, primitive: &Primitive<'_>, matrix: Mat4, binary: &[u8]) -> anyhow::Result<()> {
        let reader = primitive.reader(|_| Some(binary));
        let positions = reader.read_positions().context("it has no positions")?;
        let positions: Vec<Vec3> =
            positions.map(|position| matrix.transform_point3(position.into())).collect();
        let normal_matrix = Mat3::from_mat4(matrix).inverse().transpose();
        let normals = reader.read_normals().into_iter().flatten();
        let normals: Vec<Vec3> = normals.map(|normal| normal_matrix * Vec3::from(normal)).collect();
        let uvs: Vec<Vec2> =
            reader.read_tex_coords(0).into_iter().flat_map(|all| all.into_f32()).map(Vec2::from).collect();
        let colors: Vec<Vec3> =
            reader.read_colors(0).into_iter().flat_map(|all| all.into_rgb_f32()).map(Vec3::from).collect();
        let indices: Vec<u32> = match reader.read_indices() {
            Some(indices) => indices.into_u32().collect(),
            None => (0..positions.len() as u32).collect(),
        };
        let material = primitive.material().pbr_metallic_roughness();
        let factor = Vec3::from_slice(&material.base_color_factor());
        let image = material.base_color_texture().and_then(|info| info.texture().source());
        if let Some(image) = image.as_ref().filter(|image| self.textures[image.index()].is_none())
            && let gltf::image::Source::View { view, .. } = image.source()
        {
            let decoded = image::load_from_memory(&binary[view.offset()..][..view.length()])?;
            self.textures[image.index()] = Some(decoded.into_rgb8());
        }
        for corners in indices.as_chunks::<3>().0 {
            let corners = [0, 1, 2].map(|corner| corners[corner] as usize);
            let [a, b, c] = corners.map(|vertex| positions[vertex]);
            let flat_normal = (b - a).cross(c - a);
            self.triangles.push(Triangle {
                positions: [a, b, c],
                normals: corners
                    .map(|vertex| normals.get(vertex).unwrap_or(&flat_normal).normalize_or_zero()),
                uvs: corners.map(|vertex| uvs.get(vertex).copied().unwrap_or_default()),
                colors: corners
                    .map(|vertex| (factor * colors.get(vertex).unwrap_or(&Vec3::ONE)).powf(1.0 / 2.2)),
                texture: image.as_ref().map(gltf::Image::index),
            });
        }
        Ok(())
    }
}

/// In the bind pose, all joints place a skinned mesh alike, so the first joint is enough.
fn bind_matrix(node: &Node<'_>, matrices: &[Option<Mat4>], binary: &[u8]) -> Option<Mat4> {
    let skin = node.skin()?;
    let inverse_bind = skin.reader(|_| Some(binary)).read_inverse_bind_matrices()?.next()?;
    Some(matrices[skin.joints().next()?.index()]? * Mat4::from_cols_array_2d(&inverse_bind))
}
