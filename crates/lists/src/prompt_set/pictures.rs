//! Pictures for synthetic image tasks. They are checked like a client's picture, and stay in the blob store forever.

use std::borrow::Cow;
use std::fs::File;
use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use futures_util::{StreamExt as _, stream};
use sn17_app::PromptImage;
use sn17_app::ports::{BlobKey, Blobs, PortResult};
use sn17_core::policy::TaskRules;
use sn17_picture::{Frame, Picture};

use sn17_environment::file::{PICTURE_BYTES_MAX, WRITTEN_BYTES_MAX, read_within};
use sn17_outbound::Outbound;

use crate::{Entry, Kind, ListFile};

/// Maximum memory for the pixels of a picture in bytes.
const DECODED_BYTES_MAX: u64 = 512 << 20;
/// Maximum number of URLs in a list, the same as the original's validators take in a batch of pictures.
pub(crate) const URLS_MAX: usize = 10_000;
/// Maximum number of pictures fetched at the same time.
pub(crate) const FETCHED_AT_ONCE: usize = 16;

/// Files that systems put into folders of pictures, in lower case, besides those whose names begin with a dot.
const SYSTEM_FILES: [&str; 4] = ["thumbs.db", "ehthumbs.db", "desktop.ini", "icon\r"];

/// File name endings of pictures, also of formats that are refused: those must not be left out as if they were notes.
const ENDINGS: [&str; 13] =
    ["png", "jpg", "jpeg", "jfif", "webp", "avif", "bmp", "gif", "heic", "heif", "jxl", "tif", "tiff"];
/// Number of bytes by which PNG, JPEG and WebP are known.
const SIGNATURE_BYTES: u64 = 16;

/// Stores every picture of a folder. Fails, naming the file, if one would not be accepted from
/// a client.
pub async fn load(folder: &Path, rules: &TaskRules, blobs: &dyn Blobs) -> anyhow::Result<Vec<PromptImage>> {
    let files = files_in(folder)?;
    let mut images = Vec::with_capacity(files.len());
    for file in files {
        let bytes = read_within(&file, PICTURE_BYTES_MAX)?;
        let upright = checked(&bytes, rules)
            .with_context(|| format!("{} cannot be used as a prompt", file.display()))?;
        images.push(keep(upright, blobs).await?);
    }
    anyhow::ensure!(!images.is_empty(), "{} contains no images", folder.display());
    Ok(images)
}

/// The pictures that people have put into a folder, by name. Other files, such as captions, are left out with a warning.
pub fn files_in(folder: &Path) -> anyhow::Result<Vec<PathBuf>> {
    let entries = std::fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
    let mut files: Vec<_> = entries
        .filter_map(|entry| Some(entry.ok()?.path()))
        .filter(|path| path.is_file() && is_shown(path))
        .collect();
    files.sort();
    let (pictures, others): (Vec<_>, Vec<_>) =
        files.into_iter().partition(|file| has_picture_name(file) || begins_as_picture(file));
    match others.as_slice() {
        [] => {}
        [one] => tracing::warn!("{} is not an image, and is left out", one.display()),
        [first, ..] => {
            tracing::warn!(
                "{} files are not images, and are left out, such as {}",
                others.len(),
                first.display()
            );
        }
    }
    Ok(pictures)
}

pub(crate) fn has_picture_name(path: &Path) -> bool {
    path.extension().is_some_and(|ending| ENDINGS.iter().any(|known| ending.eq_ignore_ascii_case(known)))
}

/// Downloaded pictures often have no ending, or a wrong one.
fn begins_as_picture(path: &Path) -> bool {
    let mut start = Vec::new();
    let read = File::open(path).and_then(|file| file.take(SIGNATURE_BYTES).read_to_end(&mut start));
    read.is_ok() && Picture::new(&start).is_ok()
}

/// Whether a file is one that people put into its folder: not one of macOS or Windows.
pub(crate) fn is_shown(path: &Path) -> bool {
    let name = path.file_name().unwrap_or_default().to_string_lossy().to_lowercase();
    !name.starts_with('.') && !SYSTEM_FILES.contains(&name.as_str())
}

/// Fetches and stores every picture of a list of URLs. A URL without a valid picture is logged as a warning; it is an
/// error only if no URL has one.
pub async fn prefetch(
    list: &Path,
    rules: &TaskRules,
    blobs: &dyn Blobs,
    outbound: &Outbound,
) -> anyhow::Result<Vec<PromptImage>> {
    let mut images: Vec<PromptImage> = Vec::new();
    fetch(list, rules, outbound, async |bytes| {
        let image = keep(bytes, blobs).await?;
        if !images.contains(&image) {
            images.push(image);
        }
        Ok(())
    })
    .await?;
    Ok(images)
}

/// Fetches every picture of a list of URLs, and passes each one that would be accepted from a client to `take`, in the
/// order of arrival. Returns how many there were.
///
/// # Errors
/// Those of `take`. Also if the list cannot be read, is empty or too long, or leads to no valid picture.
pub async fn fetch(
    list: &Path,
    rules: &TaskRules,
    outbound: &Outbound,
    mut take: impl AsyncFnMut(Vec<u8>) -> anyhow::Result<()>,
) -> anyhow::Result<usize> {
    let urls = urls_in(&ListFile::read(list, WRITTEN_BYTES_MAX)?)?;
    let get = |(line, url): (usize, String)| async move { (line, get(&url, rules, outbound).await) };
    let mut answers = stream::iter(urls.into_iter().map(get)).buffer_unordered(FETCHED_AT_ONCE);
    let (mut taken, mut failures) = (0, Vec::new());
    while let Some((line, answer)) = answers.next().await {
        match answer {
            Ok(bytes) => {
                take(bytes).await?;
                taken += 1;
            }
            Err(error) => {
                tracing::warn!(line, "{}: not an image: {error:#}", list.display());
                failures.push((line, error));
            }
        }
    }
    if taken == 0 {
        let (line, error) = failures.swap_remove(0);
        return Err(error).with_context(|| {
            format!("no URL in {} leads to an image; for example, line {line}", list.display())
        });
    }
    Ok(taken)
}

/// The URLs of a list, each with its line.
pub(crate) fn urls_in(file: &ListFile) -> anyhow::Result<Vec<Entry>> {
    let (list, urls) = (file.path.display(), file.entries(Kind::Urls)?);
    anyhow::ensure!(!urls.is_empty(), "{list} contains no URLs; write one URL per line");
    anyhow::ensure!(urls.len() <= URLS_MAX, "{list} contains more than {URLS_MAX} URLs");
    Ok(urls)
}

async fn get(url: &str, rules: &TaskRules, outbound: &Outbound) -> anyhow::Result<Vec<u8>> {
    checked(&outbound.get(url, rules.image_bytes_max).await?, rules)
}

/// Checks a picture and turns it upright, since miners do not look at its metadata.
pub(crate) fn checked(bytes: &[u8], rules: &TaskRules) -> anyhow::Result<Vec<u8>> {
    anyhow::ensure!(bytes.len() <= rules.image_bytes_max, "it has more than {} bytes", rules.image_bytes_max);
    let picture = Picture::new(bytes)?;
    let (width, height) = picture.size()?;
    let pixels_max = rules.image_pixels_max;
    anyhow::ensure!(width.max(height) <= pixels_max, "it is larger than {pixels_max} pixels a side");
    Ok(fitted(bytes, rules)?.into_owned())
}

/// A picture as miners get it: upright and within the limits.
pub fn fitted<'a>(bytes: &'a [u8], rules: &TaskRules) -> anyhow::Result<Cow<'a, [u8]>> {
    let frame = Frame { side_max: rules.image_pixels_max, bytes_max: rules.image_bytes_max };
    Ok(Picture::new(bytes)?.fitted(frame, DECODED_BYTES_MAX)?)
}

/// Stores a picture under its hash, in a folder that is never swept.
pub(crate) async fn keep(bytes: Vec<u8>, blobs: &dyn Blobs) -> PortResult<PromptImage> {
    let sha256 = sn17_app::sha256(&bytes);
    let blob = format!("library/{}", hex::encode(sha256));
    let upload = blobs.begin(&BlobKey(blob.clone())).await?;
    blobs.part(&upload, bytes.into()).await?;
    blobs.finish(&upload).await?;
    Ok(PromptImage { blob, sha256 })
}

#[cfg(test)]
pub(crate) mod tests {
    use sn17_store::MemoryBlobs;

    use super::*;
    use sn17_outbound::testing::{found, outbound, serve};

    pub(crate) fn picture(side: u32) -> Vec<u8> {
        let mut bytes = std::io::Cursor::new(Vec::new());
        image::DynamicImage::new_rgb8(side, side).write_to(&mut bytes, image::ImageFormat::Png).unwrap();
        bytes.into_inner()
    }

    #[tokio::test]
    async fn other_files_are_left_out_and_a_faulty_picture_is_named() {
        let folder = tempfile::tempdir().unwrap();
        let write = |name: &str, bytes: &[u8]| std::fs::write(folder.path().join(name), bytes).unwrap();
        let load = async || {
            let blobs = MemoryBlobs::default();
            load(folder.path(), &TaskRules::default(), &blobs).await.map_err(|error| format!("{error:#}"))
        };
        for name in [".DS_Store", "._red.png", "Thumbs.db", "desktop.ini", "Icon\r"] {
            write(name, b"\0\0\0\x01Bud1");
        }
        assert!(load().await.unwrap_err().ends_with("contains no images"));
        write("red.png", &picture(64));
        assert_eq!(load().await.unwrap().len(), 1);
        write("red.txt", b"a red one");
        write("LICENSE", b"free");
        write("download", &picture(32));
        assert_eq!(load().await.unwrap().len(), 2);
        write("notes.PNG", b"red ones");
        let error = load().await.unwrap_err();
        assert!(error.contains("notes.PNG cannot be used as a prompt: it is text, not an image"), "{error}");
    }

    #[test]
    fn the_cause_of_a_cut_picture_is_told_once() {
        for format in [image::ImageFormat::Jpeg, image::ImageFormat::Png] {
            let mut whole = std::io::Cursor::new(Vec::new());
            image::DynamicImage::new_rgb8(64, 64).write_to(&mut whole, format).unwrap();
            for length in [20, whole.get_ref().len() / 2] {
                let error = checked(&whole.get_ref()[..length], &TaskRules::default()).unwrap_err();
                assert_eq!(error.chain().count(), 1, "{error:#}");
            }
        }
    }

    /// Prefetches a list with these lines, in which `{here}` stands for the URL of the test's own server.
    async fn prefetched(lines: &str) -> anyhow::Result<(Vec<PromptImage>, MemoryBlobs)> {
        let here = serve(|path| match path {
            "/64.png" => found(&picture(64)),
            "/same.png" => found(&picture(64)),
            "/1024.png" => found(&picture(1024)),
            "/1025.png" => found(&picture(1025)),
            "/half.png" => found(&picture(512)[..600]),
            "/page.html" => found(b"<html>"),
            "/large.png" => found(&vec![0; (2 << 20) + 1]),
            _ => b"HTTP/1.1 404 Not Found\r\ncontent-length: 0\r\nconnection: close\r\n\r\n".to_vec(),
        })
        .await;
        let list = tempfile::NamedTempFile::new().unwrap();
        std::fs::write(list.path(), lines.replace("{here}", &here)).unwrap();
        let blobs = MemoryBlobs::default();
        let images = prefetch(list.path(), &TaskRules::default(), &blobs, &outbound()).await?;
        Ok((images, blobs))
    }

    #[tokio::test]
    async fn what_can_be_had_is_kept_under_its_hash_and_the_rest_is_passed_over() {
        let lines = "# pictures\n\n{here}/64.png\n  {here}/1024.png  \n{here}/same.png\n{here}/1025.png\n\
                     {here}/half.png\n{here}/page.html\n{here}/large.png\n{here}/gone.png\nftp://{here}/64.png\n";
        let (images, blobs) = prefetched(lines).await.unwrap();
        assert_eq!(images.len(), 2, "{images:?}");
        for image in images {
            let kept = blobs.get(&BlobKey(image.blob.clone())).await.unwrap();
            assert!(kept.bytes > 0);
            assert_eq!(image.blob, format!("library/{}", hex::encode(image.sha256)));
        }
    }

    #[tokio::test]
    async fn a_list_of_which_nothing_can_be_had_is_an_error_that_names_a_line() {
        let error = prefetched("# nothing\n{here}/gone.png\n").await.map(|_| ()).unwrap_err();
        let words = format!("{error:#}");
        assert!(words.contains("for example, line 2: the server responded with status 404"), "{words}");
        let inside = prefetched("https://inside.example/1.png").await.map(|_| ()).unwrap_err();
        assert!(format!("{inside:#}").contains("which is not on the public internet"), "{inside:#}");
        let empty = prefetched("# none yet\n").await.map(|_| ()).unwrap_err();
        assert!(empty.to_string().contains("write one URL per line"), "{empty}");
        let many = "{here}/64.png\n".repeat(URLS_MAX + 1);
        assert!(prefetched(&many).await.map(|_| ()).unwrap_err().to_string().contains("more than 10000"));
    }
}
