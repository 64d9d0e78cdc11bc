//! The choice between a file of splats and a mesh.

use std::path::Path;

use clap::ValueEnum as _;
use serde_json::{Value, json};
use sn17_splat::{Export, MeshFormat};
use sn17_teams::model::asset::MeshSettings;
use sn17_teams::model::mesh_export::Scale;

use crate::mesh::{MeshArgs, Origin, by_ending, mesh_format_of};
use crate::spz::{Target, format_of};

/// The values of `--format`.
pub(crate) const FORMATS: [&str; 9] = ["glb", "obj", "stl", "3mf", "usdz", "spz", "sog", "splat", "ply"];

/// What a result is saved as.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Saved {
    /// Only the size, the height and the origin are ever set.
    Splats(Export, MeshArgs),
    Mesh(MeshFormat, MeshArgs),
}

impl Saved {
    /// By what is asked for, and else by the file's ending. `.glb` means a mesh unless a splat format is named.
    pub(crate) fn of(
        file: Option<&Path>,
        named: Option<Target>,
        is_mesh: bool,
        mesh: MeshArgs,
    ) -> anyhow::Result<Self> {
        anyhow::ensure!(mesh.size.is_none() || mesh.height.is_none(), "give `size` or `height`, not both");
        let has_mesh_ending = file.and_then(by_ending).is_some();
        if named.is_none() && (is_mesh || has_mesh_ending || mesh != MeshArgs::default()) {
            let format = mesh_format_of(file)?;
            return Ok(Self::Mesh(format, mesh));
        }
        let format = format_of(named, file.unwrap_or(Path::new("object.spz")));
        format
            .map(Self::splats)
            .map_err(|error| anyhow::anyhow!("{error}, or .glb, .obj, .stl, .3mf or .usdz for a mesh"))
    }

    /// Splats at the size that they were generated in.
    pub(crate) fn splats(format: Export) -> Self {
        Self::Splats(format, MeshArgs::default())
    }

    /// For a file that is named after its object. That is a mesh in GLB unless something else is asked for.
    pub(crate) fn of_named(
        extension: Option<&str>,
        named: Option<Target>,
        is_mesh: bool,
        mesh: MeshArgs,
    ) -> anyhow::Result<Self> {
        let extension = extension.unwrap_or("glb").trim_start_matches('.');
        Self::of(Some(Path::new(&format!("object.{extension}"))), named, is_mesh, mesh)
    }

    /// A row's own settings take precedence over the command's options.
    pub(crate) fn with_mesh(self, settings: MeshSettings) -> Self {
        let (Self::Splats(_, common) | Self::Mesh(_, common)) = self;
        let options = settings.applied_to(common.options());
        let (size, height) = match options.scale {
            Some(Scale::LongestSide(size)) => (Some(size), None),
            Some(Scale::Height(height)) => (None, Some(height)),
            None => (None, None),
        };
        let origin = options.origin.map(Origin::from);
        // `options` limits the budget, which would change the description of files that are already saved.
        let triangles = settings.triangles.or(common.triangles);
        let placed = MeshArgs { size, height, origin, ..common };
        match self {
            Self::Splats(format, _) => Self::Splats(format, placed),
            Self::Mesh(format, _) => Self::Mesh(format, MeshArgs { triangles, ..placed }),
        }
    }

    /// For one object, the command's options take precedence over the asset's settings.
    pub(crate) fn with_default_mesh(self, mut settings: MeshSettings) -> Self {
        let (Self::Splats(_, given) | Self::Mesh(_, given)) = self;
        if given.triangles.is_some() {
            settings.triangles = None;
        }
        if given.size.is_some() || given.height.is_some() {
            (settings.size, settings.height) = (None, None);
        }
        if given.origin.is_some() {
            settings.origin = None;
        }
        self.with_mesh(settings)
    }

    /// It differs for all that gives another file. Lists' journals hold it.
    pub(crate) fn description(self) -> String {
        match self {
            Self::Splats(format, shape) if shape == MeshArgs::default() => format!("splats {format:?}"),
            Self::Splats(format, shape) => format!("splats {format:?} {}", shape.description()),
            Self::Mesh(format, shape) => {
                format!("mesh {} {}", format.ending(), shape.description())
            }
        }
    }

    /// The inverse of [`description`](Self::description), for a command's format. Only rows give splats a size.
    pub(crate) fn described_by(description: &str) -> Option<Self> {
        let plain = MeshArgs::default();
        let Some(mesh) = description.strip_prefix("mesh ") else {
            let targets =
                Target::value_variants().iter().map(|target| Self::of(None, Some(*target), false, plain));
            let extensions =
                FORMATS.iter().map(|extension| Self::of_named(Some(*extension), None, false, plain));
            return targets.chain(extensions).flatten().find(|format| format.description() == description);
        };
        let mut parts = mesh.split(' ');
        let format = MeshFormat::of_ending(parts.next()?)?;
        let (triangles, size, stands_on_base): (Value, Value, bool) =
            serde_json::from_str(parts.next()?).ok()?;
        let mut options =
            json!({ "triangles": triangles, "size": size, "origin": stands_on_base.then_some("base") });
        for part in parts {
            let (name, value) = part.split_once('=').unwrap_or((part, "true"));
            options[name] = serde_json::from_str::<Value>(value).unwrap_or_else(|_| json!(value));
        }
        Some(Self::Mesh(format, serde_json::from_value(options).ok()?))
    }

    pub(crate) const fn is_mesh(self) -> bool {
        matches!(self, Self::Mesh(..))
    }

    pub(crate) fn ending(self) -> &'static str {
        match self {
            Self::Splats(format, _) => format.ending(),
            Self::Mesh(format, _) => format.ending(),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    fn saved(file: &str, is_mesh: bool, mesh: MeshArgs) -> Result<Saved, String> {
        Saved::of(Some(Path::new(file)), None, is_mesh, mesh).map_err(|error| error.to_string())
    }

    #[test]
    fn a_description_gives_its_format_back() {
        let plain = MeshArgs::default();
        for format in [
            Saved::splats(Export::Ply),
            Saved::splats(Export::Glb),
            Saved::Mesh(MeshFormat::Glb, MeshArgs { triangles: Some(500), height: Some(400.0), ..plain }),
            Saved::Mesh(MeshFormat::Stl, MeshArgs { size: Some(0.1), origin: Some(Origin::Base), ..plain }),
            Saved::Mesh(
                MeshFormat::Obj,
                MeshArgs { origin: Some(Origin::Center), texture_size: Some(64), rebuild: true, ..plain },
            ),
        ] {
            assert_eq!(Saved::described_by(&format.description()), Some(format));
        }
    }

    #[test]
    fn a_rows_height_replaces_the_commands_size_and_keeps_the_other_options() {
        let common = MeshArgs { size: Some(80.0), triangles: Some(20_000_000), ..MeshArgs::default() };
        let format = Saved::Mesh(MeshFormat::Glb, common);
        assert_eq!(format.with_mesh(MeshSettings::default()), format);
        assert_eq!(
            format.with_mesh(MeshSettings { height: Some(5.0), ..MeshSettings::default() }),
            Saved::Mesh(MeshFormat::Glb, MeshArgs { size: None, height: Some(5.0), ..common })
        );
    }

    #[test]
    fn a_rows_height_makes_another_file_of_splats_but_its_triangle_budget_does_not() {
        let plain = Saved::splats(Export::Ply);
        let described = |settings| plain.with_mesh(settings).description();
        assert_eq!(described(MeshSettings { triangles: Some(500), ..MeshSettings::default() }), "splats Ply");
        assert_ne!(described(MeshSettings { height: Some(90.0), ..MeshSettings::default() }), "splats Ply");
    }

    #[test]
    fn a_glb_holds_a_mesh_unless_splats_are_asked_for() {
        let plain = MeshArgs::default();
        assert_eq!(
            Saved::of(Some(Path::new("a.glb")), Some(Target::Glb), false, plain).unwrap(),
            Saved::splats(Export::Glb)
        );
        assert_eq!(saved("a.glb", false, plain), Ok(Saved::Mesh(MeshFormat::Glb, plain)));
        assert_eq!(saved("A.STL", false, plain), Ok(Saved::Mesh(MeshFormat::Stl, plain)));
        let few = MeshArgs { triangles: Some(500), ..plain };
        assert_eq!(saved("a.glb", false, few), Ok(Saved::Mesh(MeshFormat::Glb, few)));
        assert_eq!(
            Saved::of(Some(Path::new("a.stl")), Some(Target::Ply), false, plain).unwrap(),
            Saved::splats(Export::Ply)
        );
        assert!(saved("a.ply", true, plain).unwrap_err().contains("unsupported extension .ply; use .glb"));
        assert!(saved("a.fbx", false, plain).unwrap_err().contains(".usdz"));
        assert_eq!(saved("a.glb", true, plain).unwrap().description(), "mesh glb [null,null,false]");
        let both = MeshArgs { size: Some(1.0), height: Some(1.0), ..plain };
        assert!(saved("a.glb", true, both).unwrap_err().contains("not both"));
    }
}
