//! Checks the files of a models folder against its manifest, one by one.

use std::path::Path;

use crate::error::ScoreError;
use crate::graphs::GraphChoice;
use crate::manifest::{Manifest, Role};
use crate::provider::Provider;
use crate::session::{LoadedModel, Options};

/// The result for one file of a models folder.
#[derive(Debug)]
pub struct Checked {
    /// The model's role, or "tokenizer".
    pub name: &'static str,
    /// The file's name; empty for a tokenizer without one.
    pub file: String,
    /// The file's size in bytes; 0 if it cannot be read.
    pub bytes: u64,
    /// The error, if there is one.
    pub fault: Option<ScoreError>,
}

/// Checks every file's checksum, and the inputs and outputs of every graph in ONNX Runtime. All files are checked, even
/// if one has an error.
///
/// # Errors
/// If the manifest itself is invalid.
pub fn verify(folder: &Path) -> Result<(Manifest, Vec<Checked>), ScoreError> {
    let manifest = Manifest::read(folder)?;
    let bytes = |file: &str| folder.join(file).metadata().map_or(0, |metadata| metadata.len());
    let mut whole = Vec::new();
    let mut check = |manifest: &Manifest, role: Role, options| {
        let file = manifest.models.get(role).file.name.clone();
        let loaded = LoadedModel::open(folder, manifest, role, options, &mut whole);
        Checked { name: role.name(), bytes: bytes(&file), file, fault: loaded.err() }
    };
    let mut checked: Vec<Checked> =
        Role::ALL.map(|role| check(&manifest, role, Options::optimised(Provider::Cpu, 1))).into();
    for role in Role::ALL.into_iter().filter(|&role| manifest.models.get(role).float_graph.is_some()) {
        checked.push(check(
            &manifest.clone().with_graphs(GraphChoice::Float, Provider::Cpu),
            role,
            Options::UNOPTIMISED,
        ));
    }
    let file = manifest.tokenizer.file().map(|file| file.name.clone()).unwrap_or_default();
    let fault = manifest.tokenizer(folder).err().map(ScoreError::from);
    checked.push(Checked {
        name: "tokenizer",
        bytes: if file.is_empty() { 0 } else { bytes(&file) },
        file,
        fault,
    });
    Ok((manifest, checked))
}
