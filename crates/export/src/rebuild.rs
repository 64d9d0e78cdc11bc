//! The fallback: a closed mesh that [`crate::mesh`] rebuilds from the result's splats.

use glam::Vec3;
use sn17_splat::{MeshFormat, MeshOptions, Splats};
use sn17_teams::model::mesh_export::{ExportOptions, MESH_REBUILT, Origin, TextureFormat};
use sn17_wire::v1::Warning;

use crate::format::printing::is_printed;
use crate::mesh::{Mesh, MeshError};
use crate::placement::Placement;
use crate::reason::Reason;
use crate::scene::Bounds;
use crate::{Export, Request};

/// A rebuilt mesh whose size is this close to that of its splats has lost no part, and is fitted to the source's bounds exactly.
const COMPLETE_TOLERANCE: f64 = 0.05;

/// Why a source mesh cannot meet a request, and what the rebuilt mesh keeps of the source.
#[derive(Clone, Copy, Debug)]
pub struct Rebuild {
    pub(crate) reason: Reason,
    pub(crate) source_bounds: Bounds,
}

pub(crate) struct Rebuilt {
    pub(crate) mesh: Mesh,
    splat_bounds: Bounds,
}

impl Rebuild {
    pub(crate) fn warning(&self) -> Warning {
        let cause = self.reason;
        let message = format!(
            "the mesh is rebuilt from splats because {cause}; a rebuilt mesh has one colour texture, and no named parts or rig"
        );
        Warning::new(MESH_REBUILT, message)
    }
}

impl Rebuilt {
    pub(crate) fn of(splats: Splats, request: Request<'_>) -> Result<Self, MeshError> {
        let points = splats.positions.iter().map(|position| Vec3::from(*position).as_dvec3());
        let splat_bounds = points.fold(Bounds::EMPTY, Bounds::including);
        let triangles = request.options.triangles.unwrap_or(MeshOptions::DEFAULT.triangles);
        let mut options = MeshOptions::DEFAULT.with_triangles_max(triangles);
        options.origin = request.options.origin.filter(|origin| *origin == Origin::Base);
        Ok(Self { mesh: Mesh::for_format(splats, options, request.format)?, splat_bounds })
    }

    /// Encodes the file with [`Mesh::encode`], as the `mesh.*` routes do. Returns `None` if that method lacks an option.
    pub(crate) fn write_directly(
        &mut self,
        request: Request<'_>,
        rebuild: Option<&Rebuild>,
    ) -> anyhow::Result<Option<Export>> {
        let Request { format, options, obj_name } = request;
        let needs_source_scale = rebuild.is_some() && options.scale.is_none() && !format.has_size();
        if !is_printed(format) && (needs_source_scale || !can_write_directly(options)) {
            return Ok(None);
        }
        self.mesh.set_scale(options.scale);
        let mut export = Export { triangles: self.mesh.triangle_count(), ..Export::default() };
        match obj_name.filter(|_| format == MeshFormat::Obj) {
            Some(name) => {
                let stem = crate::format::obj::stem_of(name);
                let [(_, obj), companions @ ..] = self.mesh.obj_files(&stem)?;
                export.file = obj;
                export.companions =
                    companions.map(|(extension, bytes)| (format!("{stem}.{extension}"), bytes)).into();
            }
            None => export.file = self.mesh.encode(format)?,
        }
        Ok(Some(export))
    }

    /// Maps the rebuilt mesh, which has these bounds, to the place and scale of the source mesh.
    pub(crate) fn to_source(&self, bounds: Bounds, rebuild: &Rebuild) -> Placement {
        let longest_side = bounds.extent().max_element();
        let is_complete =
            (longest_side / self.splat_bounds.extent().max_element() - 1.0).abs() <= COMPLETE_TOLERANCE;
        // A mesh that has lost its glass shell must not be enlarged to the size of that shell.
        let from = if is_complete { bounds } else { self.splat_bounds };
        let scale = rebuild.source_bounds.extent().max_element() / from.extent().max_element();
        Placement { scale, offset: rebuild.source_bounds.center() - from.center() * scale }
    }
}

fn can_write_directly(options: ExportOptions) -> bool {
    let has_supported_origin = match options.effective_origin() {
        Origin::Base => true,
        Origin::Center => false,
        Origin::Source => options.origin.is_none(),
    };
    has_supported_origin && options.texture_size.is_none() && options.texture_format != TextureFormat::Png
}
