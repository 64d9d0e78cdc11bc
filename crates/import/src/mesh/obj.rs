//! Wavefront OBJ, with vertex colours or with materials beside it.

mod mtl;

use std::borrow::Cow;
use std::collections::{BTreeMap, HashMap};

use anyhow::{Context as _, ensure};
use glam::{DVec3, Vec2, Vec3};

use super::material::Material;
use super::triangles::{Mesh, Vertex};
use mtl::{Added, Library};

const LIBRARIES_MAX: usize = 256;
/// tobj allocates a model for each change of group. Later faces stay in the last group.
const GROUP_CHANGES_MAX: usize = 1 << 18;
/// Generators that bake a texture write it under this name, beside an OBJ that names no material.
const BAKED_TEXTURE: &str = "texture.png";

/// A file as tobj reads it, and the names that were taken out of it.
#[derive(Default)]
struct Simplified<'a> {
    geometry: Vec<u8>,
    libraries: Vec<&'a str>,
    /// In `geometry`, a material is called by its place in this list.
    materials: Vec<&'a str>,
    /// In `geometry`, a group is called by its place in this list. The first group has no name.
    groups: Vec<&'a str>,
    has_colours: bool,
    has_coordinates: bool,
}

pub(super) fn is_one(start: &[u8]) -> bool {
    let is_vertex =
        |(keyword, rest): (&str, &str)| keyword == "v" && rest.split_ascii_whitespace().count() >= 3;
    !start.contains(&0) && statements(&String::from_utf8_lossy(start)).any(is_vertex)
}

pub(super) fn read(file: &[u8], mesh: &mut Mesh<'_>) -> anyhow::Result<()> {
    let text = with_lines_joined(String::from_utf8_lossy(file));
    let Simplified { geometry, libraries, materials, groups, has_colours, has_coordinates } =
        simplified(&text, mesh)?;
    let library = Library::read(&libraries, mesh)?;
    let options =
        tobj::LoadOptions { ignore_points: true, ignore_lines: true, ..tobj::LoadOptions::default() };
    let placeholders = |_: &std::path::Path| {
        let numbers: HashMap<_, _> =
            (0..materials.len()).map(|number| (number.to_string(), number)).collect();
        Ok((vec![tobj::Material::default(); materials.len()], numbers))
    };
    let (models, _) = tobj::load_obj_buf(&mut &geometry[..], &options, placeholders)
        .context("its OBJ is damaged; export it again")?;
    drop(geometry);

    let may_be_baked = libraries.is_empty() && has_coordinates && !has_colours;
    let fallback = if may_be_baked { baked_texture(mesh)? } else { None };
    // Only the materials that are used get their textures read.
    let mut added = BTreeMap::new();
    let mut missed = Vec::new();
    for tobj::Model { mesh: part, name } in models {
        if let Some(id) = part.material_id.filter(|id| !added.contains_key(id)) {
            let material = library.add(materials[id], mesh)?;
            if material.is_none() && fallback.is_none() && library.is_missed(materials[id]) {
                missed.push(materials[id]);
            }
            added.insert(id, material);
        }
        let material = part.material_id.and_then(|id| added[&id]).or(fallback);
        add_part(&part, material.unwrap_or(Added::NONE), mesh)?;
        if mesh.details.is_for_source_mesh {
            mesh.details.parts.resize(mesh.triangles.len(), name.parse().unwrap_or(0));
        }
    }
    mesh.details.part_names = groups.into_iter().map(str::to_owned).collect();
    if let [first, others @ ..] = &missed[..] {
        let more = if others.is_empty() { String::new() } else { format!(" and {} more", others.len()) };
        let name = first.escape_debug();
        mesh.notes.push(format!("no MTL file has the material `{name}`{more}, so its colours are missing"));
    }
    mesh.scale_byte_colours();
    Ok(())
}

/// A backslash at the end of a line continues it, except in a comment such as `# from C:\models\`.
fn with_lines_joined(text: Cow<'_, str>) -> Cow<'_, str> {
    if !text.contains('\\') {
        return text;
    }
    let mut joined = String::with_capacity(text.len());
    for line in text.split_inclusive('\n') {
        match line.trim_end_matches(['\r', '\n']).strip_suffix('\\') {
            Some(beginning) if !beginning.contains('#') => joined.extend([beginning, " "]),
            Some(_) | None => joined.push_str(line),
        }
    }
    joined.into()
}

fn baked_texture(mesh: &mut Mesh<'_>) -> anyhow::Result<Option<Added>> {
    if !mesh.has_beside(BAKED_TEXTURE) {
        return Ok(None);
    }
    let image = mesh.optional_image(BAKED_TEXTURE)?;
    let index = mesh.materials.len();
    mesh.materials.push(Material { image, ..Material::WHITE });
    mesh.notes.push(format!("it names no MTL file, so `{BAKED_TEXTURE}` beside it is used as its texture"));
    Ok(Some(Added { index, ..Added::NONE }))
}

/// The keyword and the rest of each line.
fn statements(text: &str) -> impl Iterator<Item = (&str, &str)> {
    let lines = text.split(if text.contains('\n') { '\n' } else { '\r' });
    let statements = lines.filter_map(|line| line.trim_ascii().split_once([' ', '\t']));
    statements.map(|(keyword, rest)| (keyword, rest.trim_ascii_start()))
}

/// Checks the limits, and mends what tobj would refuse or round: comments after numbers, an alpha after a vertex's colour, colours on
/// only some vertices, and map coordinates.
fn simplified<'a>(text: &'a str, mesh: &mut Mesh<'_>) -> anyhow::Result<Simplified<'a>> {
    let mut file =
        Simplified { geometry: Vec::with_capacity(text.len()), groups: vec![""], ..Simplified::default() };
    let keeps_normals = mesh.details.is_for_source_mesh && has_valid_normals(text);
    let mut group_numbers = BTreeMap::new();
    let mut group_changes = 0;
    file.geometry.extend(b"mtllib all\n");
    let mut material_numbers = BTreeMap::new();
    let (mut vertices, mut coordinates, mut triangles) = (0, 0, 0);
    for (keyword, rest) in statements(text) {
        let numbers = rest.split('#').next().unwrap_or_default();
        let mut words = numbers.split_ascii_whitespace();
        let mut keep =
            |parts: &[&str]| parts.iter().for_each(|part| file.geometry.extend_from_slice(part.as_bytes()));
        match keyword {
            "v" => {
                vertices += 1;
                let [x, y, z, red, green, blue] = std::array::from_fn(|_| words.next().unwrap_or_default());
                ensure!(
                    !z.is_empty(),
                    "its vertex {vertices} has fewer than three coordinates: export it again"
                );
                let may_move = vertices == 1 || mesh.is_moved();
                match may_move.then(|| moved([x, y, z], mesh)).flatten() {
                    Some(position) => keep(&["v ", &position]),
                    None => keep(&["v ", x, " ", y, " ", z]),
                }
                file.has_colours |= !blue.is_empty();
                let [red, green, blue] = if blue.is_empty() { ["1"; 3] } else { [red, green, blue] };
                keep(&[" ", red, " ", green, " ", blue, "\n"]);
            }
            "vt" => {
                coordinates += 1;
                keep(&["vt ", numbers, " 0\n"]);
            }
            "vn" if keeps_normals => keep(&["vn ", numbers, "\n"]),
            "o" | "g" if mesh.details.is_for_source_mesh && group_changes < GROUP_CHANGES_MAX => {
                group_changes += 1;
                let number = *group_numbers.entry(rest).or_insert(file.groups.len());
                if number == file.groups.len() {
                    file.groups.push(rest);
                }
                keep(&["g ", &number.to_string(), "\n"]);
            }
            "f" => {
                triangles += words.count().saturating_sub(2).max(1);
                keep(&["f ", numbers, "\n"]);
            }
            "usemtl" => {
                let number = *material_numbers.entry(rest).or_insert(file.materials.len());
                if number == file.materials.len() {
                    file.materials.push(rest);
                }
                keep(&["usemtl ", &number.to_string(), "\n"]);
            }
            "mtllib" if !file.libraries.contains(&rest) => {
                ensure!(
                    file.libraries.len() < LIBRARIES_MAX,
                    "it names more than {LIBRARIES_MAX} MTL files: merge them"
                );
                file.libraries.push(rest);
            }
            _ => {}
        }
    }
    mesh.check_room(usize::max(vertices, coordinates), triangles)?;
    file.has_coordinates = coordinates > 0;
    Ok(file)
}

/// Whether every corner has a normal that exists. tobj would make up the missing normals, and reject invalid ones.
fn has_valid_normals(text: &str) -> bool {
    let mut normals = 0;
    for (keyword, rest) in statements(text) {
        let mut words = rest.split('#').next().unwrap_or_default().split_ascii_whitespace();
        let is_valid = match keyword {
            "vn" => {
                normals += 1;
                words.take(3).filter(|word| word.parse::<f32>().is_ok()).count() == 3
            }
            "f" => words.all(|corner| {
                let index = corner.split('/').nth(2).and_then(|index| index.parse::<isize>().ok());
                index.is_some_and(|index| (1..=normals).contains(&index.unsigned_abs()))
            }),
            _ => true,
        };
        if !is_valid {
            return false;
        }
    }
    true
}

/// A vertex's coordinates near the origin. None if they are no numbers, which tobj then reports.
fn moved(coordinates: [&str; 3], mesh: &mut Mesh<'_>) -> Option<String> {
    let [x, y, z] = coordinates.map(|coordinate| coordinate.parse().ok());
    let position = mesh.near_origin(DVec3::new(x?, y?, z?));
    Some(format!("{} {} {}", position.x, position.y, position.z))
}

fn add_part(part: &tobj::Mesh, material: Added, mesh: &mut Mesh<'_>) -> anyhow::Result<()> {
    let first = mesh.vertices.len();
    let vertices = part.positions.as_chunks().0.iter().zip(part.vertex_color.as_chunks().0);
    mesh.vertices.extend(vertices.map(|(position, &[red, green, blue])| Vertex {
        position: Vec3::from_array(*position),
        uv: Vec2::NAN,
        colour: [red, green, blue, 1.0],
    }));
    let mut corners = part.indices.clone();
    for (corner, coordinates) in corners.iter_mut().zip(&part.texcoord_indices) {
        let given = Vec2::from_array(part.texcoords.as_chunks().0[*coordinates as usize]);
        let [u, v] = material.uv_transform.transform_point2(given).to_array();
        let (uv, shared) = (Vec2::new(u, 1.0 - v), &mut mesh.vertices[first + *corner as usize]);
        if shared.uv.is_nan() {
            shared.uv = uv;
        } else if shared.uv != uv {
            // On a seam of the texture.
            let own = Vertex { uv, ..*shared };
            *corner = (mesh.vertices.len() - first).try_into()?;
            mesh.vertices.push(own);
        }
    }
    if !part.normal_indices.is_empty() {
        add_normals(part, first, &mut corners, mesh)?;
    }
    // tobj lists no sizes if all faces are triangles.
    let mut sizes = part.face_arities.iter();
    let mut rest = &corners[..];
    while let Some((face, others)) = rest.split_at_checked(sizes.next().map_or(3, |size| *size as usize)) {
        mesh.add_face(first, face, material.index)?;
        rest = others;
    }
    Ok(())
}

/// Gives a vertex on a sharp edge a copy for each further normal.
fn add_normals(
    part: &tobj::Mesh,
    first: usize,
    corners: &mut [u32],
    mesh: &mut Mesh<'_>,
) -> anyhow::Result<()> {
    let normals = &mut mesh.details.normals;
    normals.resize(mesh.vertices.len(), Vec3::NAN);
    for (corner, index) in corners.iter_mut().zip(&part.normal_indices) {
        let normal = Vec3::from_array(part.normals.as_chunks().0[*index as usize]);
        let shared = first + *corner as usize;
        if normals[shared].is_nan() {
            normals[shared] = normal;
        } else if normals[shared] != normal {
            *corner = (mesh.vertices.len() - first).try_into()?;
            mesh.vertices.push(mesh.vertices[shared]);
            normals.push(normal);
        }
    }
    Ok(())
}
