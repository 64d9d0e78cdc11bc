//! Unpacks a generator's ZIP archive, and finds the one object in it.

use std::collections::BTreeSet;
use std::fs::{self, File};
use std::io::{self, Cursor, Read as _};
use std::path::{Path, PathBuf};

use anyhow::{Context as _, bail, ensure};
use zip::ZipArchive;

use crate::formats::rank_by_extension;

const ENTRIES_MAX: usize = 1000;
const DAMAGED: &str = "its ZIP archive is damaged, encrypted, or packed with another method than Deflate";

/// A `.sog` is a ZIP archive too, but is read as it is.
pub fn is_to_unpack(file: &[u8]) -> bool {
    let is_sog = || {
        let Ok(archive) = ZipArchive::new(Cursor::new(file)) else { return false };
        let names: Vec<_> = archive.file_names().flatten().collect();
        names.iter().any(|name| name.ends_with("meta.json"))
            && names.iter().all(|name| rank_by_extension(name).is_none())
    };
    file.starts_with(b"PK\x03\x04") && !is_sog()
}

/// Unpacks a ZIP archive of up to `bytes_max`. Returns the object's file, which has its textures beside it.
pub fn unpack(file: &[u8], folder: &Path, bytes_max: u64) -> anyhow::Result<PathBuf> {
    let mut archive = ZipArchive::new(Cursor::new(file)).context(DAMAGED)?;
    ensure!(archive.len() <= ENTRIES_MAX, "its ZIP archive has more than {ENTRIES_MAX} files");
    let mut names = Vec::new();
    let mut bytes_left = bytes_max;
    for index in 0..archive.len() {
        let mut entry = archive.by_index(index).context(DAMAGED)?;
        let written = entry.name().context(DAMAGED)?.replace('\\', "/");
        let is_inside = !written.starts_with('/') && written.split('/').all(|part| part != "..");
        ensure!(is_inside, "its ZIP archive names a file outside the archive: `{}`", written.escape_debug());
        // macOS adds a hidden file for each real one.
        let is_hidden = written.split('/').any(|part| part.starts_with("._") || part == "__MACOSX");
        if !entry.is_file() || is_hidden {
            continue;
        }
        let size = entry.size();
        let too_large = || format!("its ZIP archive has more than {bytes_max} bytes when unpacked");
        bytes_left = bytes_left.checked_sub(size).with_context(too_large)?;
        let path = folder.join(&written);
        let made = fs::create_dir_all(path.parent().unwrap_or(folder)).and_then(|()| File::create(&path));
        let mut target =
            made.with_context(|| format!("cannot unpack its ZIP archive into {}", folder.display()))?;
        // An entry may be larger than it says.
        let copied = io::copy(&mut entry.by_ref().take(size + 1), &mut target)
            .context("cannot unpack its ZIP archive")?;
        ensure!(copied == size, DAMAGED);
        names.push(written);
    }
    Ok(folder.join(only_object(&names)?))
}

/// One object may come in several formats, under the same name.
fn only_object(names: &[String]) -> anyhow::Result<&str> {
    let objects: Vec<_> =
        names.iter().filter_map(|name| Some((rank_by_extension(name)?, name.as_str()))).collect();
    let stems: BTreeSet<_> = objects.iter().map(|(_, name)| Path::new(name).file_stem()).collect();
    let Some(&(best_rank, best)) = objects.iter().min() else {
        let has_fbx = names.iter().any(|name| name.to_lowercase().ends_with(".fbx"));
        ensure!(
            !has_fbx,
            "its ZIP archive contains FBX, which is not supported: have the generator export GLB or OBJ"
        );
        bail!("its ZIP archive contains no splat or mesh");
    };
    let has_twin = objects.iter().filter(|(rank, _)| *rank == best_rank).count() > 1;
    ensure!(
        stems.len() == 1 && !has_twin,
        "its ZIP archive contains several objects ({}, …): have the generator return one",
        best.escape_debug()
    );
    Ok(best)
}

#[cfg(test)]
mod tests {
    use std::io::Write as _;

    use zip::ZipWriter;
    use zip::write::SimpleFileOptions;

    use super::*;

    const BYTES_MAX: u64 = crate::formats::ANSWER_BYTES_MAX as u64;

    fn packed(names: &[&str]) -> Vec<u8> {
        let mut archive = ZipWriter::new(Cursor::new(Vec::new()));
        for name in names {
            archive.start_file(*name, SimpleFileOptions::default()).unwrap();
            archive.write_all(name.as_bytes()).unwrap();
        }
        archive.finish().unwrap().into_inner()
    }

    #[test]
    fn the_one_object_is_found_with_its_textures() {
        let folder = tempfile::tempdir().unwrap();
        let file = packed(&["a/vase.obj", "a/vase.glb", "a/vase.fbx", "a/wood.png", "__MACOSX/a/._vase.glb"]);
        assert!(is_to_unpack(&file));
        assert_eq!(fs::read(unpack(&file, folder.path(), BYTES_MAX).unwrap()).unwrap(), b"a/vase.glb");
        assert!(folder.path().join("a/wood.png").is_file());
        assert!(!is_to_unpack(&packed(&["meta.json", "means_l.webp"])));
    }

    #[test]
    fn what_cannot_be_used_is_refused_with_its_cause() {
        let mut huge = packed(&["a.glb"]);
        let directory = huge.windows(4).position(|bytes| bytes == b"PK\x01\x02").unwrap();
        let unpacked_size = directory + 24..directory + 28;
        huge[unpacked_size].copy_from_slice(&((1_u32 << 30) + 1).to_le_bytes());
        let many: Vec<String> = (0..=ENTRIES_MAX).map(|number| format!("{number}.png")).collect();
        for (file, words) in [
            (packed(&["a.glb", "b.glb"]), "several objects"),
            (packed(&["1/a.glb", "2/a.glb"]), "several objects"),
            (packed(&["../a.glb"]), "outside the archive"),
            (packed(&["a.FBX", "a.png"]), "contains FBX"),
            (packed(&["a.png"]), "no splat or mesh"),
            (packed(&many.iter().map(String::as_str).collect::<Vec<_>>()), "more than 1000 files"),
            (huge, "when unpacked"),
            (b"PK\x03\x04".to_vec(), "damaged"),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let said = unpack(&file, &folder.path().join("in"), BYTES_MAX).unwrap_err().to_string();
            assert!(said.contains(words) && !folder.path().join("a.glb").exists(), "{said}");
        }
    }

    #[test]
    fn an_archive_may_reach_both_limits() {
        let textures: Vec<String> = (1..ENTRIES_MAX).map(|number| format!("{number}.png")).collect();
        let names: Vec<&str> = textures.iter().map(String::as_str).chain(["a.glb"]).collect();
        let bytes = names.concat().len() as u64;
        let file = packed(&names);
        let folder = tempfile::tempdir().unwrap();

        let said = unpack(&file, folder.path(), bytes - 1).unwrap_err().to_string();
        assert!(said.contains("when unpacked") && !folder.path().join("a.glb").exists(), "{said}");
        assert!(unpack(&file, folder.path(), bytes).unwrap().is_file());
    }
}
