//! Finds the images that the command line names.

use std::collections::BTreeMap;
use std::ffi::OsString;
use std::path::Path;

use anyhow::Context as _;

use super::MakeArgs;
use crate::picture::{self, Source};

/// The image of `--image` or `--front`, or the one that the prompt names.
pub(super) fn front(args: &MakeArgs) -> anyhow::Result<Option<Source>> {
    let named = match (args.image.as_ref().or(args.front.as_ref()), args.prompt.as_deref()) {
        (Some(image), _) => Some(path(image)),
        (None, Some(words)) if picture::is_picture(Path::new(words)) => Some(Path::new(words)),
        (None, words) => return words.and_then(picture::named_by).map(named_by_prompt).transpose(),
    };
    named.map(Source::of).transpose()
}

fn named_by_prompt(words: &str) -> anyhow::Result<Source> {
    let source = Source::of(Path::new(words))?;
    if let Some(file) = source.file().filter(|file| matches!(file.try_exists(), Ok(false))) {
        anyhow::bail!(
            "{} does not exist; check the path, or pass a text prompt with --prompt",
            file.display()
        );
    }
    Ok(source)
}

pub(super) fn sides(args: &MakeArgs) -> anyhow::Result<BTreeMap<&'static str, Source>> {
    let mut sides = BTreeMap::new();
    for (view, image) in args.side_views() {
        sides.insert(view, Source::of(path(image)).with_context(|| format!("--{view}"))?);
    }
    Ok(sides)
}

pub(super) fn check(args: &MakeArgs) -> anyhow::Result<()> {
    let Some((view, _)) = args.side_views().next() else { return Ok(()) };
    anyhow::ensure!(
        front(args)?.is_some(),
        "--{view} needs a front view: add --front IMAGE. Views cannot be combined with a text prompt or a list"
    );
    let images = args.side_views().map(|(_, image)| image).chain(&args.image).chain(&args.front);
    anyhow::ensure!(
        images.filter(|image| *image == "-").count() <= 1,
        "only one view can come from standard input; pass the others as files"
    );
    Ok(())
}

fn path(image: &OsString) -> &Path {
    if image == "-" { Path::new("/dev/stdin") } else { Path::new(image) }
}
