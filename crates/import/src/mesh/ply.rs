//! PLY with faces: coloured by vertex, by face, or by a texture that a comment names.

use anyhow::{Context as _, ensure};
use glam::{DVec3, Vec2, Vec3};
use ply_rs_bw::parser::{Parser, Reader};
use ply_rs_bw::ply::{ElementDef, Encoding, Property, PropertyAccess, PropertyAccessResult};

use super::material::Material;
use super::triangles::{Mesh, Vertex};

const DAMAGED: &str = "its PLY is damaged or cut off; download or export it again";

/// A vertex or a face.
struct Row {
    vertex: Vertex,
    position: DVec3,
    normal: Vec3,
    has_colour: bool,
    corners: Vec<u32>,
    /// Two for each corner.
    coordinates: Vec<f32>,
    texture: usize,
}

impl PropertyAccess for Row {
    fn new() -> Self {
        Self {
            vertex: Vertex::WHITE,
            position: DVec3::ZERO,
            normal: Vec3::ZERO,
            has_colour: false,
            corners: Vec::new(),
            coordinates: Vec::new(),
            texture: 0,
        }
    }

    fn set_property(&mut self, name: &str, property: Property) -> PropertyAccessResult {
        let number = property.to_f32_lossy().unwrap_or_default();
        #[expect(clippy::wildcard_enum_match_arm, reason = "other types are scaled by the largest colour")]
        let share = match property {
            Property::UChar(_) => number / 255.0,
            Property::UShort(_) => number / 65_535.0,
            _ => number,
        };
        let exact = if let Property::Double(exact) = property { exact } else { f64::from(number) };
        match (name, property) {
            ("x", _) => self.position.x = exact,
            ("y", _) => self.position.y = exact,
            ("z", _) => self.position.z = exact,
            ("nx", _) => self.normal.x = number,
            ("ny", _) => self.normal.y = number,
            ("nz", _) => self.normal.z = number,
            ("s" | "u" | "texture_u", _) => self.vertex.uv.x = number,
            ("t" | "v" | "texture_v", _) => self.vertex.uv.y = 1.0 - number,
            ("red" | "r" | "diffuse_red", _) => (self.vertex.colour[0], self.has_colour) = (share, true),
            ("green" | "g" | "diffuse_green", _) => self.vertex.colour[1] = share,
            ("blue" | "b" | "diffuse_blue", _) => self.vertex.colour[2] = share,
            ("vertex_indices" | "vertex_index", list) => {
                // A negative index is refused like one that is too large.
                self.corners = list.to_u32_list().unwrap_or_else(|| vec![u32::MAX]);
            }
            ("texcoord", Property::ListFloat(coordinates)) => self.coordinates = coordinates,
            ("texcoord", Property::ListDouble(coordinates)) => {
                let pairs =
                    coordinates.as_chunks().0.iter().map(|pair| glam::DVec2::from_array(*pair).as_vec2());
                self.coordinates = pairs.flat_map(|pair| pair.to_array()).collect();
            }
            ("texnumber", Property::Int(texture)) => self.texture = texture.try_into().unwrap_or(usize::MAX),
            _ => return PropertyAccessResult::Ignored,
        }
        PropertyAccessResult::Set
    }
}

/// Whether the header has an element for faces, and none of a splat's properties.
pub(super) fn has_faces(start: &[u8]) -> bool {
    let header = String::from_utf8_lossy(split_header(start).0);
    let words: Vec<&str> = header.split_whitespace().collect();
    words.windows(2).any(|pair| pair == ["element", "face"]) && !words.contains(&"rot_0")
}

fn split_header(file: &[u8]) -> (&[u8], &[u8]) {
    let mut length = 0;
    for line in file.split_inclusive(|byte| *byte == b'\n') {
        length += line.len();
        if line.trim_ascii() == b"end_header" {
            break;
        }
    }
    file.split_at(length)
}

pub(super) fn read(file: &[u8], mesh: &mut Mesh<'_>) -> anyhow::Result<()> {
    let (header, mut body) = split_header(file);
    let header = String::from_utf8_lossy(header);
    let header = Parser::<Row>::new().read_header(&mut Reader::new(header.as_bytes())).context(DAMAGED)?;
    let count = |name: &str| header.elements.get(name).map_or(0, |element| element.count);
    mesh.check_room(count("vertex"), count("face"))?;
    for name in header.comments.iter().filter_map(|comment| comment.strip_prefix("TextureFile ")) {
        let image = mesh.optional_image(name.trim())?;
        mesh.materials.push(Material { image, ..Material::WHITE });
    }
    let has_normals =
        header.elements.get("vertex").is_some_and(|vertex| vertex.properties.contains_key("nx"));
    let keeps_normals = has_normals && mesh.details.is_for_source_mesh;
    // Without a property, any number of rows would take no bytes.
    for element in header.elements.values().filter(|element| !element.properties.is_empty()) {
        for number in 1..=element.count {
            let row = read_row(&mut body, element, header.encoding);
            let row = row.with_context(|| format!("{DAMAGED}: {} {number}", element.name.escape_debug()))?;
            match element.name.as_str() {
                "vertex" => {
                    let position = mesh.near_origin(row.position);
                    mesh.vertices.push(Vertex { position, ..row.vertex });
                    mesh.details.normals.extend(keeps_normals.then_some(row.normal));
                }
                "face" => add_face(row, count("vertex"), mesh)?,
                _ => {}
            }
        }
    }
    mesh.scale_byte_colours();
    Ok(())
}

fn read_row(body: &mut &[u8], element: &ElementDef, encoding: Encoding) -> anyhow::Result<Row> {
    let parser = Parser::new();
    Ok(match encoding {
        Encoding::BinaryLittleEndian => parser.read_little_endian_element(body, element)?,
        Encoding::BinaryBigEndian => parser.read_big_endian_element(body, element)?,
        Encoding::Ascii => {
            let text = body.trim_ascii_start();
            let (line, rest) =
                text.split_at(text.iter().position(|byte| *byte == b'\n').unwrap_or(text.len()));
            *body = rest;
            let line = String::from_utf8_lossy(line.trim_ascii_end());
            // The parser knows no `nan` and `inf`. This number becomes infinite, and its triangles are left out.
            let line = if line.contains(['n', 'N']) {
                line.to_lowercase().replace("nan", "1e999").replace("inf", "1e999").into()
            } else {
                line
            };
            parser.read_ascii_element(&line, element).ok().context("it does not match the header")?
        }
    })
}

fn add_face(mut face: Row, vertices: usize, mesh: &mut Mesh<'_>) -> anyhow::Result<()> {
    let vertices = vertices.min(mesh.vertices.len());
    ensure!(
        face.corners.iter().all(|corner| (*corner as usize) < vertices),
        "a face names a vertex that does not exist: export it again"
    );
    // What a face says of its corners must not reach its neighbours, so it gets its own vertices.
    if face.has_colour || !face.coordinates.is_empty() {
        mesh.check_room(face.corners.len(), 0)?;
        for (at, corner) in face.corners.iter_mut().enumerate() {
            let shared = mesh.vertices[*corner as usize];
            let uv =
                face.coordinates.as_chunks().0.get(at).map_or(shared.uv, |[u, v]| Vec2::new(*u, 1.0 - v));
            let colour = if face.has_colour { face.vertex.colour } else { shared.colour };
            let normal = mesh.details.normals.get(*corner as usize).copied();
            mesh.details.normals.extend(normal);
            *corner = mesh.vertices.len().try_into()?;
            mesh.vertices.push(Vertex { uv, colour, ..shared });
        }
    }
    let material = if face.texture < mesh.materials.len() - 1 { face.texture + 1 } else { 0 };
    mesh.add_face(0, &face.corners, material)
}
