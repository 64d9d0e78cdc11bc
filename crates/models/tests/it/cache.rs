//! The open set, made of the published files in the user's cache.

use std::fs;

use sn17_models::open;
use sn17_models::sets::{self, open_set};

#[tokio::test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
async fn the_set_is_made_without_a_download_and_mended() {
    if let Err(error) = open_set::get_published(&|_| {}).await {
        crate::cannot_run(&format!("no published files to convert: {error}"));
    }
    let folder = tempfile::tempdir().unwrap();
    let get = || open_set::get(folder.path(), &|progress| panic!("it downloads: {progress}"));
    let (one, other) = tokio::join!(get(), get());
    one.and(other).unwrap();
    let manifest = sets::whole(folder.path()).unwrap();
    assert_eq!(manifest.version, open::VERSION);

    fs::write(folder.path().join(&manifest.models.lpips.file.name), "damaged").unwrap();
    get().await.unwrap();
    assert_eq!(sets::whole(folder.path()).unwrap(), manifest);
    let entries = fs::read_dir(folder.path()).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.retain(|name| !open::file_names().contains(name));
    assert_eq!(names, [".conversion.lock"]);
}
