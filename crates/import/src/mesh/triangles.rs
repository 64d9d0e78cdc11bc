//! A mesh in memory, whatever its file's format.

use std::path::Path;

use anyhow::{Context as _, ensure};
use earcut::Earcut;
use earcut::utils3d::project3d_to_2d;
use glam::{DVec3, Mat3, Vec2, Vec3};
use sn17_splat::Limits;

use super::details::Details;
use super::material::Material;
use super::texture::Image;
use crate::beside;

/// Generators give up to 2 million. Each instance of a mesh counts.
const TRIANGLES_MAX: u32 = 10_000_000;
/// Polygons with more corners are taken to be convex, since ear clipping may take quadratic time.
const CLIPPED_CORNERS_MAX: usize = 512;
/// A mesh whose first vertex lies within this range is in map coordinates, which 32 bits would round to a metre or so.
const FAR_AWAY: std::ops::Range<f64> = 1e3..1e8;
pub(super) const NO_FACES: &str =
    "it has no faces, and points or lines have no surface: export it with faces";

#[derive(Clone, Copy)]
pub(super) struct Vertex {
    pub(super) position: Vec3,
    /// From the texture's top left corner.
    pub(super) uv: Vec2,
    /// sRGB and alpha, from 0 to 1.
    pub(super) colour: [f32; 4],
}

impl Vertex {
    pub(super) const WHITE: Self = Self { position: Vec3::ZERO, uv: Vec2::ZERO, colour: [1.0; 4] };
}

#[derive(Clone, Copy)]
pub(super) struct Triangle {
    pub(super) corners: [u32; 3],
    pub(super) material: u32,
}

pub(super) struct Mesh<'a> {
    pub(super) vertices: Vec<Vertex>,
    pub(super) triangles: Vec<Triangle>,
    /// The first is that of triangles without one.
    pub(super) materials: Vec<Material>,
    pub(super) images: Vec<Image>,
    pub(super) metal_maps: Vec<Image>,
    pub(super) emissive_maps: Vec<Image>,
    pub(super) details: Details,
    pub(super) notes: Vec<String>,
    folder: Option<&'a Path>,
    /// What is subtracted from every position. The first one decides it.
    origin: Option<DVec3>,
    triangles_max: usize,
    /// For all textures and other files that the mesh names.
    bytes_left: u64,
}

impl<'a> Mesh<'a> {
    pub(super) fn new(folder: Option<&'a Path>, limits: &Limits) -> Self {
        Self {
            vertices: Vec::new(),
            triangles: Vec::new(),
            materials: vec![Material::WHITE],
            images: Vec::new(),
            metal_maps: Vec::new(),
            emissive_maps: Vec::new(),
            details: Details::default(),
            notes: Vec::new(),
            folder,
            origin: None,
            triangles_max: TRIANGLES_MAX.min(limits.splats_max) as usize,
            bytes_left: limits.compressed_bytes_max,
        }
    }

    pub(super) fn note_once(&mut self, note: &str) {
        if !self.notes.iter().any(|known| known == note) {
            self.notes.push(note.to_owned());
        }
    }

    /// Fails if so many more would exceed the limits.
    pub(super) fn check_room(&self, vertices: usize, triangles: usize) -> anyhow::Result<()> {
        let (triangles_max, vertices_max) = (self.triangles_max, 3 * self.triangles_max);
        ensure!(
            self.triangles.len().saturating_add(triangles) <= triangles_max
                && self.vertices.len().saturating_add(vertices) <= vertices_max,
            "it has more than {triangles_max} triangles or {vertices_max} vertices: decimate it"
        );
        Ok(())
    }

    /// Fails for more vertices than a whole mesh may have.
    pub(super) fn check_vertices(&self, count: usize) -> anyhow::Result<()> {
        let vertices_max = 3 * self.triangles_max;
        ensure!(count <= vertices_max, "it has more than {vertices_max} vertices: decimate it");
        Ok(())
    }

    /// A position as it is stored: a mesh that lies far away is moved to the origin before it is rounded.
    pub(super) fn near_origin(&mut self, position: DVec3) -> Vec3 {
        let shift = |coordinate: f64| if FAR_AWAY.contains(&coordinate.abs()) { coordinate } else { 0.0 };
        let origin = self.origin.get_or_insert_with(|| position.map(shift));
        (position - *origin).as_vec3()
    }

    /// What was subtracted from every position.
    pub(super) fn origin(&self) -> DVec3 {
        self.origin.unwrap_or_default()
    }

    pub(super) fn is_moved(&self) -> bool {
        self.origin() != DVec3::ZERO
    }

    pub(super) fn has_beside(&self, name: &str) -> bool {
        beside::check_name(name).is_ok() && self.folder.is_some_and(|folder| folder.join(name).is_file())
    }

    /// Counts data that is copied, since a small file can name the same data many times.
    pub(super) fn count_bytes(&mut self, bytes: usize) -> anyhow::Result<()> {
        let left = self.bytes_left.checked_sub(bytes as u64);
        self.bytes_left = left.context("its textures and buffers are too large: scale its textures down")?;
        Ok(())
    }

    pub(super) fn read_beside(&mut self, name: &str) -> anyhow::Result<Vec<u8>> {
        beside::check_name(name)?;
        let real = |name| Path::new(".").join(self.folder?).join(name).canonicalize().ok();
        if let Some((file, folder)) = real(name).zip(real(".")) {
            ensure!(
                file.starts_with(folder) && file.is_file(),
                "`{}` is a link out of its folder, or not a regular file: put a copy there",
                name.escape_debug()
            );
        }
        let file = beside::read(self.folder, name, self.bytes_left)?;
        self.count_bytes(file.len())?;
        Ok(file)
    }

    /// The name under which a file exists. Exporters write paths of their own machine, so the bare name is tried too.
    pub(super) fn find_beside(&self, name: &str) -> Option<String> {
        let name = with_slashes(name);
        let candidates = [name.as_str(), name.rsplit('/').next().unwrap_or_default()];
        candidates.into_iter().find(|name| self.has_beside(name)).map(str::to_owned)
    }

    /// Reads a file that the mesh can do without.
    pub(super) fn read_optional(&mut self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
        if let Some(found) = self.find_beside(name) {
            return self.read_beside(&found).map(Some);
        }
        let name = with_slashes(name);
        beside::check_name(&name)?;
        self.notes
            .push(format!("`{}` is not beside the mesh, so its colours are missing", name.escape_debug()));
        Ok(None)
    }

    /// The index of the image in a file beside the mesh; `None` if that is missing.
    pub(super) fn optional_image(&mut self, name: &str) -> anyhow::Result<Option<usize>> {
        if let Some(known) = self.images.iter().position(|image| image.name == name) {
            return Ok(Some(known));
        }
        self.read_optional(name)?.map(|file| Image::add(&mut self.images, name, file)).transpose()
    }

    /// Adds a face whose corners count from the vertex `first`. One with fewer than three adds nothing.
    pub(super) fn add_face(&mut self, first: usize, corners: &[u32], material: usize) -> anyhow::Result<()> {
        self.check_room(0, corners.len().saturating_sub(2))?;
        let vertices = &self.vertices[first..];
        ensure!(
            corners.iter().all(|corner| (*corner as usize) < vertices.len()),
            "a face names a vertex that does not exist: export it again"
        );
        let (first, material) = (u32::try_from(first)?, u32::try_from(material)?);
        let triangle =
            |places: [usize; 3]| Triangle { corners: places.map(|at| first + corners[at]), material };
        match clip_if_concave(corners.len(), |at| vertices[corners[at] as usize].position) {
            Some(places) => self.triangles.extend(places.as_chunks().0.iter().copied().map(triangle)),
            None => self.triangles.extend((2..corners.len()).map(|last| triangle([0, last - 1, last]))),
        }
        Ok(())
    }

    pub(super) fn corners(&self, triangle: &Triangle) -> [&Vertex; 3] {
        triangle.corners.map(|corner| &self.vertices[corner as usize])
    }

    pub(super) fn positions(&self, triangle: &Triangle) -> [Vec3; 3] {
        self.corners(triangle).map(|vertex| vertex.position)
    }

    pub(super) fn material(&self, triangle: &Triangle) -> &Material {
        &self.materials[triangle.material as usize]
    }

    /// OBJ and PLY do not say whether colours in floats end at 1 or at 255.
    pub(super) fn scale_byte_colours(&mut self) {
        if self.vertices.iter().any(|vertex| vertex.colour[..3].iter().any(|value| *value > 2.0)) {
            let values = self.vertices.iter_mut().flat_map(|vertex| &mut vertex.colour[..3]);
            values.for_each(|value| *value /= 255.0);
        }
    }

    /// Drops the triangles that cannot be drawn, and puts the others upright into a cube of size 1 around the origin.
    pub(super) fn normalise(&mut self, upright: Mat3) -> anyhow::Result<()> {
        let mut triangles = std::mem::take(&mut self.triangles);
        let (all, mut broken) = (triangles.len(), 0);
        ensure!(all > 0, NO_FACES);
        let (mut low, mut high) = (Vec3::INFINITY, Vec3::NEG_INFINITY);
        triangles.retain(|triangle| {
            let [a, b, c] = self.positions(triangle);
            let is_finite = a.is_finite() && b.is_finite() && c.is_finite();
            broken += usize::from(!is_finite);
            let is_drawn = is_finite && (b - a).as_dvec3().cross((c - a).as_dvec3()).length_squared() > 0.0;
            if is_drawn {
                (low, high) = (low.min(a).min(b).min(c), high.max(a).max(b).max(c));
            }
            is_drawn
        });
        ensure!(
            broken < all,
            "each of its triangles has a coordinate that is NaN or infinite: generate it again"
        );
        ensure!(!triangles.is_empty(), "none of its triangles has an area: generate it again");
        if broken > 0 {
            self.notes
                .push(format!("{broken} of {all} triangles are left out: a coordinate is NaN or infinite"));
        }
        self.triangles = triangles;
        let (low, high) = (low.as_dvec3(), high.as_dvec3());
        let (centre, scale) = (low.midpoint(high), (high - low).max_element().recip());
        for vertex in &mut self.vertices {
            vertex.position = upright * ((vertex.position.as_dvec3() - centre) * scale).as_vec3();
        }
        Ok(())
    }
}

fn with_slashes(path: &str) -> String {
    path.trim_matches('"').replace('\\', "/")
}

/// The corners of a polygon's triangles, unless a fan from its first corner covers it.
fn clip_if_concave(count: usize, corner: impl Fn(usize) -> Vec3) -> Option<Vec<usize>> {
    if !(4..=CLIPPED_CORNERS_MAX).contains(&count) {
        return None;
    }
    let mut normals = (2..count).map(|last| (corner(last - 1) - corner(0)).cross(corner(last) - corner(0)));
    let overall: Vec3 = normals.clone().sum();
    if !overall.is_finite() || normals.all(|normal| normal.dot(overall) >= 0.0) {
        return None;
    }
    let corners: Vec<[f64; 3]> = (0..count).map(|at| corner(at).as_dvec3().into()).collect();
    let (mut flat, mut places) = (Vec::new(), Vec::new());
    project3d_to_2d(&corners, count, &mut flat).then(|| {
        Earcut::new().earcut(flat, &[], &mut places);
        places
    })
}
