//! Reads and validates a manifest.

use std::path::Path;
use std::{fs, io};

use sn17_core::scoring::Calibration;

use super::contract::{check_tensors, fits_contract};
use super::error::ManifestError;
use super::role::Role;
use super::{FILE_NAME, MANIFEST_BYTES_MAX, Manifest, migrate};
use crate::views::VIEW_COUNT;

impl Manifest {
    /// Reads a folder's manifest and checks its inputs and outputs against the roles' contracts. Does not read the
    /// models.
    ///
    /// # Errors
    /// If the manifest is missing or invalid, or describes models that do not fit their roles.
    pub fn read(folder: &Path) -> Result<Self, ManifestError> {
        let path = folder.join(FILE_NAME);
        let read_error = |source: io::Error| {
            if matches!(source.kind(), io::ErrorKind::NotFound | io::ErrorKind::NotADirectory) {
                return ManifestError::NoModels(folder.to_owned());
            }
            ManifestError::Read { path: path.clone(), source }
        };
        if fs::metadata(&path).map_err(read_error)?.len() > MANIFEST_BYTES_MAX {
            return Err(ManifestError::TooLarge(path));
        }
        let text = fs::read(&path).map_err(read_error)?;
        if let Some(version) = migrate::retired_version(&text) {
            return Err(ManifestError::Retired { folder: folder.to_owned(), version });
        }
        let manifest: Self =
            migrate::parse(&text).map_err(|source| ManifestError::Parse { path: path.clone(), source })?;
        if manifest.tricks.is_some() && !(manifest.subjects.is_some() && manifest.own_views_only) {
            return Err(ManifestError::IncompleteTricks(path));
        }
        for role in Role::ALL {
            let model = manifest.models.get(role);
            let (inputs, outputs) = role.contract();
            check_tensors(role, "the manifest", "inputs", &model.inputs, &inputs, fits_contract)?;
            check_tensors(role, "the manifest", "outputs", &model.outputs, &outputs, fits_contract)?;
            check_views(role, &model.views)?;
        }
        manifest.check_vectors()?;
        check_calibration("texts", manifest.calibration.text)?;
        check_calibration("pictures", manifest.calibration.image)?;
        Ok(manifest)
    }

    fn check_vectors(&self) -> Result<(), ManifestError> {
        let [image, text] =
            [Role::ClipImage, Role::ClipText].map(|role| self.models.get(role).output_length());
        if image == text { Ok(()) } else { Err(ManifestError::VectorLengths { image, text }) }
    }
}

/// LPIPS compares each view with the next view, so that role needs either all views or two neighbours.
fn check_views(role: Role, views: &[usize]) -> Result<(), ManifestError> {
    let is_new = |(index, view): (usize, &usize)| *view < VIEW_COUNT && !views[..index].contains(view);
    let allows_subset = match role {
        Role::ClipImage | Role::ImageImage | Role::Iqa => true,
        Role::Lpips => matches!(views, [one, other] if one.abs_diff(*other) == 1),
        Role::ClipText => false,
    };
    if views.is_empty() || (allows_subset && views.iter().enumerate().all(is_new)) {
        return Ok(());
    }
    Err(ManifestError::Views { role, views: views.to_vec() })
}

fn check_calibration(prompts: &'static str, calibration: Option<Calibration>) -> Result<(), ManifestError> {
    let Some(Calibration { offset, scale }) = calibration else { return Ok(()) };
    if (-1.0..=1.0).contains(&offset) && scale > 0.0 && scale <= 2.0 {
        return Ok(());
    }
    Err(ManifestError::Calibration { prompts, offset, scale })
}
