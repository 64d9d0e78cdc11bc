//! Small synthetic models with the inputs and outputs of the real ones, so that the rest of the program runs and can be
//! tested without the real weights.
//!
//! The graphs compute simple features of pixels and tokens. An intact object, noise and an empty view get clearly
//! different metrics, and a colour named in the prompt raises or lowers a view's similarity. The metrics say nothing
//! about quality as a person would see it. The graphs' bytes are the same on every machine.

mod hash;
mod quality;
mod towers;

use std::fs;
use std::path::Path;

use sn17_score::manifest::{
    Calibrations, FILE_NAME, File, Manifest, Model, Models, Preprocessing, Role, Vocabulary, sha256_hex,
};

use crate::files::{WriteError, replace};

/// These models' version in the manifest; it changes whenever their bytes do.
pub const VERSION: &str = "synthetic-2";

/// Writes the five graphs and then the manifest to a folder, which is created if necessary. Each file is written
/// atomically.
pub fn write(folder: &Path) -> Result<Manifest, WriteError> {
    fs::create_dir_all(folder).map_err(|cause| WriteError { path: folder.to_owned(), cause })?;
    let model = |role: Role| {
        let bytes = bytes(role);
        let name = file_name(role);
        replace(folder, &name, &bytes)?;
        let (inputs, outputs) = role.contract();
        let file = File { name, sha256: sha256_hex(&bytes) };
        Ok(Model {
            file,
            float_graph: None,
            weights: Vec::new(),
            inputs,
            outputs,
            views: Vec::new(),
            preprocessing: preprocessing(role),
        })
    };
    let manifest = Manifest {
        version: VERSION.to_owned(),
        synthetic: true,
        set: None,
        tokenizer: Vocabulary::Bytes,
        tricks: None,
        subjects: None,
        judged_flaws: Vec::new(),
        own_views_only: false,
        damage: None,
        calibration: Calibrations::default(),
        models: Models {
            clip_image: model(Role::ClipImage)?,
            clip_text: model(Role::ClipText)?,
            image_image: model(Role::ImageImage)?,
            iqa: model(Role::Iqa)?,
            lpips: model(Role::Lpips)?,
        },
    };
    let mut json = serde_json::to_vec_pretty(&manifest).expect("a manifest has only string keys");
    json.push(b'\n');
    replace(folder, FILE_NAME, &json)?;
    Ok(manifest)
}

pub(crate) fn file_name(role: Role) -> String {
    format!("{role}.onnx")
}

/// The bytes of a role's graph.
pub fn bytes(role: Role) -> Vec<u8> {
    match role {
        Role::ClipImage => towers::clip_image(),
        Role::ClipText => towers::clip_text(),
        Role::ImageImage => towers::image_image(),
        Role::Iqa => quality::iqa(),
        Role::Lpips => quality::lpips(),
    }
}

fn preprocessing(role: Role) -> Option<Preprocessing> {
    let pixels = |size_px, filter: &str| {
        Some(Preprocessing { size_px, filter: filter.to_owned(), mean: [0.0; 3], std: [1.0; 3] })
    };
    match role {
        Role::ClipText => None,
        Role::ClipImage => pixels(74, "box"),
        Role::ImageImage => pixels(74, "bilinear, antialiased"),
        Role::Iqa | Role::Lpips => pixels(518, "none"),
    }
}

#[cfg(test)]
mod tests {
    use std::path::PathBuf;

    use super::*;

    #[test]
    fn graphs_are_small_and_always_the_same() {
        for role in Role::ALL {
            let graph = bytes(role);
            assert!(graph.len() < 300_000, "{role} has {} bytes", graph.len());
            assert_eq!(graph, bytes(role));
        }
    }

    #[cfg(unix)]
    #[test]
    fn files_may_be_read_by_whom_the_umask_lets() {
        use std::os::unix::fs::PermissionsExt as _;
        let folder = tempfile::tempdir().unwrap();
        write(folder.path()).unwrap();
        let ordinary = folder.path().join("ordinary");
        fs::write(&ordinary, "").unwrap();
        let mode = |path: PathBuf| fs::metadata(path).unwrap().permissions().mode();
        assert_eq!(mode(folder.path().join(FILE_NAME)), mode(ordinary));
    }

    #[test]
    fn a_folder_can_be_written_again_and_read() {
        let folder = tempfile::tempdir().unwrap();
        let manifest = write(folder.path()).unwrap();
        assert_eq!(write(folder.path()).unwrap(), manifest);
        assert_eq!(Manifest::read(folder.path()).unwrap(), manifest);
        manifest.check_files(folder.path()).unwrap();
        assert_eq!(fs::read_dir(folder.path()).unwrap().count(), 6, "no scratch files are left");
    }
}
