//! The query parameters of `mesh.*` and `original.*`.

use std::borrow::Cow;
use std::ops::RangeInclusive;
use std::str::FromStr;

use axum::http::request::Parts;
use sn17_app::FileKind;
use sn17_splat::MeshOptions;
use sn17_teams::model::mesh_export::{ExportOptions, Scale, TEXTURE_SIZES, TRIANGLES};
use sn17_wire::v1::WrongField;

use crate::refusal::Refusal;
use crate::reply::{parameter, parameter_names};
use crate::signed_url::EXPIRES;

const EXPORT_PARAMETERS: [&str; 7] =
    ["triangles", "size", "height", "origin", "texture_size", "texture_format", "rebuild"];
/// The names that other services use, and ours.
const SYNONYMS: [[&str; 2]; 8] = [
    ["faces", "triangles"],
    ["face_count", "triangles"],
    ["polycount", "triangles"],
    ["polygons", "triangles"],
    ["triangle", "triangles"],
    ["tris", "triangles"],
    ["scale", "size"],
    ["size_mm", "size"],
];

/// Whether a request for `original.glb` asks for an export rather than for the stored file.
pub(super) fn has_export_options(parts: &Parts) -> bool {
    EXPORT_PARAMETERS.into_iter().any(|name| given(parts, name).is_some())
}

pub(super) fn export_options(parts: &Parts) -> Result<ExportOptions, Refusal> {
    reject_synonyms(parts)?;
    let size = millimetres(parts, "size", "the longest side")?;
    let height = millimetres(parts, "height", "the vertical extent")?;
    if size.is_some() && height.is_some() {
        return Err(wrong("height", "set either `size` or `height`, because the mesh keeps its proportions"));
    }
    Ok(ExportOptions {
        triangles: whole_number(parts, "triangles", TRIANGLES)?,
        scale: size.map(Scale::LongestSide).or(height.map(Scale::Height)),
        origin: keyword(parts, "origin")?,
        texture_size: whole_number(parts, "texture_size", TEXTURE_SIZES)?,
        texture_format: keyword(parts, "texture_format")?.unwrap_or_default(),
        rebuild: match given(parts, "rebuild").as_deref() {
            None | Some("0" | "false") => false,
            Some("1" | "true") => true,
            Some(_) => return Err(wrong("rebuild", "rebuild must be 1 or 0")),
        },
    })
}

/// Checks a URL that will be signed. Its visitors cannot correct a mistake, so an unknown parameter is an error too.
pub(super) fn check_query(parts: &Parts) -> Result<(), Refusal> {
    let file = parts.uri.path().rsplit('/').next().map(FileKind::named);
    if matches!(file, Some(Ok(FileKind::Mesh(_) | FileKind::SourceMesh(_)))) {
        export_options(parts)?;
    }
    let is_known =
        |name: &str| EXPORT_PARAMETERS.contains(&name) || ["direct", "link", EXPIRES].contains(&name);
    match parameter_names(parts).into_iter().find(|name| !is_known(name)) {
        Some(name) => Err(wrong("file", &format!("a file has no parameter `{name}`"))),
        None => Ok(()),
    }
}

fn reject_synonyms(parts: &Parts) -> Result<(), Refusal> {
    for name in parameter_names(parts) {
        if let Some([_, meant]) = SYNONYMS.iter().find(|[synonym, _]| *synonym == name) {
            return Err(wrong(&name, &format!("there is no such parameter: did you mean `{meant}`?")));
        }
    }
    Ok(())
}

/// An HTML form sends its empty fields too.
fn given<'a>(parts: &'a Parts, name: &str) -> Option<Cow<'a, str>> {
    parameter(parts, name).filter(|text| !text.is_empty())
}

fn whole_number(parts: &Parts, name: &str, allowed: RangeInclusive<u32>) -> Result<Option<u32>, Refusal> {
    let Some(text) = given(parts, name) else { return Ok(None) };
    let rule = format!("{name} must be a whole number from {} to {}", allowed.start(), allowed.end());
    let number = text.parse().ok().filter(|number| allowed.contains(number));
    number.map(Some).ok_or_else(|| wrong(name, &rule))
}

fn millimetres(parts: &Parts, name: &str, meaning: &str) -> Result<Option<f32>, Refusal> {
    let Some(text) = given(parts, name) else { return Ok(None) };
    let allowed = MeshOptions::SIZES_MM;
    let rule = format!("{name} is {meaning} in millimetres, from {} to {}", allowed.start(), allowed.end());
    let length = text.trim_end_matches("mm").parse().ok().filter(|length| allowed.contains(length));
    length.map(Some).ok_or_else(|| wrong(name, &rule))
}

fn keyword<T: FromStr<Err = &'static str>>(parts: &Parts, name: &str) -> Result<Option<T>, Refusal> {
    given(parts, name).map(|text| text.parse().map_err(|rule| wrong(name, rule))).transpose()
}

fn wrong(name: &str, rule: &str) -> Refusal {
    Refusal::field(WrongField::new(name, rule.to_owned()))
}
