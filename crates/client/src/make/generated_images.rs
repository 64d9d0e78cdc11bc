//! Saves the image that a miner generated from a text prompt, and then turned into the object.

use std::path::Path;

use anyhow::Context as _;
use sn17_program::output::Output;
use sn17_program::terminal::printable;
use sn17_wire::v1::TaskResult;

use crate::download::Download;

/// Writes the image beside the object's file, as in `robot.glb.input.png`. Returns the path, unless there is no such image.
/// A failure is only reported, because the object itself is saved.
pub(super) async fn save(download: Download<'_>, result: &TaskResult, object: &Path) -> Option<String> {
    let url = download.task.generated_images.get(&result.hotkey)?;
    match fetch(download, url, object).await {
        Ok(path) => {
            eprintln!("the image that was generated from the prompt is in {}", printable(&path));
            Some(path)
        }
        Err(error) => {
            eprintln!("cannot save the generated image: {}", printable(&format!("{error:#}")));
            None
        }
    }
}

async fn fetch(download: Download<'_>, url: &str, object: &Path) -> anyhow::Result<String> {
    let bytes = download.api.file(url).await?;
    let extension = image::guess_format(&bytes)?.extensions_str().first().context("unknown image format")?;
    let file = Output::File(object.with_added_extension("input").with_added_extension(extension));
    file.write(&bytes)?;
    Ok(file.to_string())
}
