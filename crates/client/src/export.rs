//! Exports a mesh on this machine, which works with every host and release of the network, and for every size.

use std::path::Path;

use sn17_export::{Export, HasNoHeight, Outcome, Rebuild, Request};
use sn17_splat::{MeshFormat, Splats};
use sn17_teams::model::mesh_export::MESH_REBUILT;
use sn17_wire::v1::Warning;

use crate::mesh::{Files, MeshArgs};
use crate::warnings::EXPORT_FAILED;

/// A mesh file to write.
#[derive(Clone, Copy, Debug)]
pub(crate) struct MeshFile<'a> {
    pub(crate) format: MeshFormat,
    pub(crate) shape: MeshArgs,
    /// None for standard output.
    pub(crate) path: Option<&'a Path>,
}

/// Why a mesh is rebuilt from splats although there is a source mesh.
#[derive(Debug)]
pub(crate) enum Fallback {
    /// The request needs a rebuild.
    Required(Rebuild),
    /// The source mesh cannot be used. This is the message of the warning.
    NoSource(String),
}

impl Fallback {
    pub(crate) fn after_error(error: &anyhow::Error) -> Self {
        Self::NoSource(format!(
            "the mesh is rebuilt from splats, without the source's scale, because the source mesh cannot be exported: {error:#}"
        ))
    }

    /// Adds to the error of a failed rebuild why the source mesh was not used.
    pub(crate) fn explain(self, error: anyhow::Error) -> anyhow::Error {
        match self {
            Self::Required(_) => error,
            Self::NoSource(message) => error.context(message),
        }
    }
}

impl MeshFile<'_> {
    /// Fails only for a request that makes no sense for this mesh.
    pub(crate) fn export_source(self, glb: Vec<u8>) -> anyhow::Result<Result<Files, Fallback>> {
        let obj_name = self.obj_name();
        Ok(match sn17_export::from_source(&glb, self.request(obj_name.as_deref())) {
            Ok(Outcome::Unchanged) => Ok(Files { main: glb, is_source: true, ..Files::default() }),
            Ok(Outcome::Exported(export)) => Ok(self.files(export)),
            Ok(Outcome::NeedsRebuild(rebuild)) => Err(Fallback::Required(rebuild)),
            Err(error) if error.is::<HasNoHeight>() => return Err(error),
            // Only its textures might have changed, so the source itself is closer to the request than a rebuild.
            Err(error) if self.format == MeshFormat::Glb && self.shape.options().is_plain() => {
                let message =
                    format!("the source mesh is saved as it is, because it cannot be converted: {error:#}");
                let warnings = vec![Warning::new(EXPORT_FAILED, message)];
                Ok(Files { main: glb, is_source: true, warnings, ..Files::default() })
            }
            Err(error) => Err(Fallback::after_error(&error)),
        })
    }

    /// `fallback` is None for an object that has never had a source mesh.
    pub(crate) fn rebuild(self, splats: Splats, fallback: Option<&Fallback>) -> anyhow::Result<Files> {
        let obj_name = self.obj_name();
        let rebuild = if let Some(Fallback::Required(rebuild)) = fallback { Some(rebuild) } else { None };
        let export = sn17_export::from_splats(splats, self.request(obj_name.as_deref()), rebuild);
        let mut files = self.files(export?);
        if let Some(Fallback::NoSource(message)) = fallback {
            files.warnings.push(Warning::new(MESH_REBUILT, message));
        }
        Ok(files)
    }

    fn request(self, obj_name: Option<&str>) -> Request<'_> {
        Request { format: self.format, options: self.shape.options(), obj_name }
    }

    fn obj_name(self) -> Option<String> {
        let name = self.path.filter(|_| self.format == MeshFormat::Obj)?.file_name()?;
        Some(name.to_string_lossy().into_owned())
    }

    fn files(self, Export { file, companions, warnings, triangles }: Export) -> Files {
        let path = self.path.unwrap_or(Path::new(""));
        let beside = companions.into_iter().map(|(name, bytes)| (path.with_file_name(name), bytes)).collect();
        Files { main: file, triangles, beside, warnings, ..Files::default() }
    }
}
