//! Later editions, made of the published files in the user's cache.

use std::fs;

use sn17_models::download::download;
use sn17_models::open::{Edition, VGG};
use sn17_models::sets::{self, editions};

#[tokio::test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
async fn the_second_edition_is_made_without_a_download_and_mended() {
    let first = editions::folder(Edition::One).unwrap();
    if let Err(error) = editions::get(Edition::One, &first, &|_| {}).await {
        crate::cannot_run(&format!("no published files to convert: {error}"));
    }
    let folder = tempfile::tempdir().unwrap();
    let get = || editions::get(Edition::Two, folder.path(), &|progress| panic!("it downloads: {progress}"));
    let (one, other) = tokio::join!(get(), get());
    one.and(other).unwrap();
    let manifest = sets::whole(folder.path()).unwrap();
    assert_eq!(Edition::of(&manifest), Some(Edition::Two));

    // A file may be a hard link into the cache, so it is replaced and not written to.
    let graph = folder.path().join(&manifest.models.lpips.file.name);
    fs::remove_file(&graph).and_then(|()| fs::write(&graph, "damaged")).unwrap();
    get().await.unwrap();
    assert_eq!(sets::whole(folder.path()).unwrap(), manifest);
    let entries = fs::read_dir(folder.path()).unwrap();
    let mut names: Vec<String> =
        entries.map(|entry| entry.unwrap().file_name().into_string().unwrap()).collect();
    names.retain(|name| !Edition::Two.file_names().contains(name));
    assert_eq!(names, [".conversion.lock"]);
}

#[tokio::test]
#[ignore = "needs the real models; `cargo xtask ci long` runs it"]
async fn the_fifth_edition_takes_vgg_from_the_cache() {
    let first = editions::folder(Edition::One).unwrap();
    if let Err(error) = download(&Edition::Five.sources(), &first, &|_| {}).await {
        crate::cannot_run(&format!("no published files to convert: {error}"));
    }
    assert_eq!(editions::bytes_to_download(Edition::Five), 0);
    let folder = tempfile::tempdir().unwrap();
    editions::get(Edition::Five, folder.path(), &|progress| panic!("it downloads: {progress}"))
        .await
        .unwrap();
    assert_eq!(Edition::of(&sets::whole(folder.path()).unwrap()), Some(Edition::Five));
    assert!(!folder.path().join(&*VGG.name).exists() && first.join(&*VGG.name).exists());
}
