//! The objects of a folder, and the models that look at them.

use std::fs;
use std::path::{Path, PathBuf};

use anyhow::{Context as _, ensure};
use sn17_models::Choice;
use sn17_specimens::{Picture, Split};
use sn17_splat::{Limits, Splats, SpzDialect};

/// An object with the name of its file.
pub(crate) struct Object {
    pub(crate) name: String,
    pub(crate) splats: Splats,
}

/// Reads all splats of a folder, by name.
pub(crate) fn read(folder: &Path) -> anyhow::Result<Vec<Object>> {
    let objects = each(folder, &["spz", "ply"], |bytes| Ok(sn17_splat::decode(bytes, &Limits::default())?))?;
    ensure!(!objects.is_empty(), "{} holds no .spz or .ply files", folder.display());
    Ok(objects.into_iter().map(|(name, splats)| Object { name, splats }).collect())
}

/// Writes an object as a miner would submit it, and creates the file's folder.
pub(crate) fn write(file: &Path, splats: &Splats) -> anyhow::Result<()> {
    let spz = sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?;
    let folder = file.parent().map_or(Ok(()), fs::create_dir_all);
    folder.and_then(|()| fs::write(file, spz)).with_context(|| format!("cannot write {}", file.display()))
}

/// The cut-out photographs of a folder, with their names.
pub(crate) fn photos(folder: &Path) -> anyhow::Result<Vec<(String, Picture)>> {
    each(folder, &["png"], picture)
}

/// The photographs in a folder's `backgrounds`, if it has that.
pub(crate) fn backgrounds(folder: &Path, split: Split) -> anyhow::Result<Vec<Picture>> {
    let folder = folder.join("backgrounds");
    let all =
        if folder.exists() { each(&folder, &["jpg", "jpeg", "png", "webp"], picture)? } else { Vec::new() };
    Ok(split.of(all.into_iter().map(|(_, picture)| picture)))
}

fn picture(bytes: &[u8]) -> anyhow::Result<Picture> {
    let rgba = sn17_picture::Picture::new(bytes)?.decode()?.into_rgba8();
    Picture::from_rgba(rgba.width(), rgba.height(), &rgba).context("it is all transparent")
}

fn each<T>(
    folder: &Path,
    endings: &[&str],
    make: impl Fn(&[u8]) -> anyhow::Result<T>,
) -> anyhow::Result<Vec<(String, T)>> {
    let entries = fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    let mut files: Vec<PathBuf> = entries.filter_map(|entry| Some(entry.ok()?.path())).collect();
    files.retain(|file| file.extension().is_some_and(|ending| endings.iter().any(|known| ending == *known)));
    files.sort();
    let object = |file: PathBuf| {
        let name = file.file_stem().unwrap_or_default().to_string_lossy().into_owned();
        let made = fs::read(&file).map_err(anyhow::Error::from).and_then(|bytes| make(&bytes));
        Ok((name, made.with_context(|| format!("cannot read {}", file.display()))?))
    };
    files.into_iter().map(object).collect()
}

/// The folder of these models, which must be on this machine.
pub(crate) fn models(choice: &Choice) -> anyhow::Result<PathBuf> {
    use sn17_core::state::ModelSet;
    use sn17_models::sets;
    Ok(match choice {
        Choice::Folder(folder) => folder.clone(),
        Choice::Set(ModelSet::Synthetic) => sets::synthetic_folder()?,
        Choice::Set(set) => {
            let folder = sets::folder(*set)?;
            ensure!(
                sets::state(*set, &folder) == sets::State::Ready,
                "the models are not here; `sn17 models get {}` gets them",
                set.name()
            );
            folder
        }
    })
}
