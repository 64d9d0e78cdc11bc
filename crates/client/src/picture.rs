//! The picture of a wish: a file, an address, or the picture itself in a `data:` address.

use std::io::Read as _;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use reqwest::Url;
use serde_json::json;
use sn17_core::policy::TaskRules;
use sn17_core::typed::bare;
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_environment::{from_home, trimmed};
pub(super) use sn17_lists::image::named_by;
use sn17_lists::image::{OTHER_EXTENSIONS, scheme};
use sn17_picture::{Frame, Picture, PictureError};
use sn17_wire::v1::{CreateTask, FieldError, ImageSource, Usage, Warning};

const IMAGE_SCALED: &str = "image_scaled";
/// Maximum size of all images in one request. Lambda accepts 6 MB, and may base64-encode the base64 images once more.
pub(super) const IMAGES_BYTES_MAX: usize = 3_000_000;

/// Memory for the pixels of a picture that is scaled down.
pub(super) const DECODED_BYTES_MAX: u64 = 512 << 20;

/// Where a picture is.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Source {
    File(PathBuf),
    /// The network fetches it, by its rules for such addresses. So no assistant reaches into its user's own network.
    Web(String),
    /// A `data:` address.
    Data(String),
}

impl Source {
    pub(super) fn of(named: &Path) -> anyhow::Result<Self> {
        let text = named.to_str().map(meant).unwrap_or_default();
        Ok(match scheme(text).as_deref() {
            Some("data") => Self::Data(format!("data:{}", &text["data:".len()..])),
            Some("http" | "https") => {
                Self::Web(Url::parse(text).with_context(|| format!("{text} is not a valid URL"))?.into())
            }
            _ => Self::File(path_of(named)?),
        })
    }

    pub(super) fn file(&self) -> Option<&Path> {
        if let Self::File(file) = self { Some(file) } else { None }
    }

    /// The field `image` of a request, and a warning if the image was scaled down.
    pub(super) fn field(&self, frame: Frame) -> anyhow::Result<(String, Option<Warning>)> {
        match self {
            Self::Web(url) => Ok((url.clone(), None)),
            Self::File(file) => {
                anyhow::ensure!(
                    !matches!(file.try_exists(), Ok(false)),
                    "{} does not exist; check the path",
                    file.display()
                );
                read_within(file, PICTURE_BYTES_MAX).and_then(|bytes| encoded(&bytes, frame)).with_context(
                    || format!("cannot use {} as an image; give a PNG, JPEG or WebP file", file.display()),
                )
            }
            Self::Data(address) => decoded(address)
                .and_then(|bytes| encoded(&bytes, frame))
                .context("cannot use the `data:` URL as an image; give a PNG, JPEG or WebP file in base64"),
        }
    }
}

/// The limits of the images that a network passes to its miners. Without an account, those of the default policy.
pub(super) fn frame_of(account: Option<&Usage>) -> Frame {
    let usual = TaskRules::default();
    let bytes_max = account.and_then(|account| account.image_bytes_max).unwrap_or(usual.image_bytes_max);
    Frame {
        side_max: account.and_then(|account| account.image_pixels_max).unwrap_or(usual.image_pixels_max),
        bytes_max: bytes_max.min(IMAGES_BYTES_MAX),
    }
}

/// The path of a file that is named by a path, also one from `~`, or by a `file:` address.
pub(super) fn path_of(named: &Path) -> anyhow::Result<PathBuf> {
    let text = named.to_str().map(meant).unwrap_or_default();
    match scheme(text).as_deref() {
        Some("file") => Url::parse(text)
            .ok()
            .and_then(|url| url.to_file_path().ok())
            .with_context(|| format!("{text} is not a file on this machine; give its path")),
        Some(scheme) => anyhow::bail!("`{scheme}:` URLs cannot be used here; give the path of a file"),
        None => from_home(named).map_err(anyhow::Error::msg),
    }
}

/// Whether there is such a file, and a picture of some format by its first bytes.
pub(super) fn is_picture(file: &Path) -> bool {
    let mut start = Vec::new();
    file.is_file()
        && std::fs::File::open(file).and_then(|file| file.take(4096).read_to_end(&mut start)).is_ok()
        && Picture::new(&start).err().is_none_or(
            |error| matches!(error, PictureError::Format(name) if OTHER_EXTENSIONS.contains(&name)),
        )
}

/// File managers put quotes around a path that is copied.
pub(super) fn meant(text: &str) -> &str {
    bare(trimmed(text))
}

/// Reads a `data:` address as the network does.
fn decoded(address: &str) -> anyhow::Result<Vec<u8>> {
    anyhow::ensure!(
        address.len() as u64 / 4 * 3 <= PICTURE_BYTES_MAX,
        "it has more than {PICTURE_BYTES_MAX} bytes"
    );
    match CreateTask::of(json!({ "image": address })) {
        Ok(CreateTask { image: Some(ImageSource::Bytes(bytes)), .. }) => Ok(bytes),
        Err(FieldError::Field(wrong)) => anyhow::bail!(wrong.detail),
        Ok(_) | Err(FieldError::Body(_)) => anyhow::bail!("it contains no image"),
    }
}

/// A picture in base64. A photo is scaled down here, since not every host does that.
fn encoded(bytes: &[u8], frame: Frame) -> anyhow::Result<(String, Option<Warning>)> {
    let picture = Picture::new(bytes)?;
    let fitted = picture.fitted(frame, DECODED_BYTES_MAX)?;
    let given = longest_side(&picture)?;
    let sent = longest_side(&Picture::new(&fitted)?)?;
    let limit = if sent < frame.side_max {
        format!("{} bytes (the policy's `tasks.image_bytes_max`, or its share of a request)", frame.bytes_max)
    } else {
        "the policy's `tasks.image_pixels_max`".to_owned()
    };
    let message =
        format!("the image was scaled down from {given} to {sent} pixels on its longest side to fit {limit}");
    Ok((BASE64_STANDARD.encode(fitted), (sent < given).then(|| Warning::new(IMAGE_SCALED, message))))
}

fn longest_side(picture: &Picture<'_>) -> anyhow::Result<u32> {
    let (width, height) = picture.size()?;
    Ok(width.max(height))
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_missing_image_is_reported_without_the_formats() {
        let error = Source::File("no/such.png".into()).field(frame_of(None)).unwrap_err();
        assert_eq!(format!("{error:#}"), "no/such.png does not exist; check the path");
    }

    #[test]
    fn names_and_addresses_of_pictures_are_no_words() {
        for name in [
            "mug.png",
            "my mug.JPG",
            "IMG 0007.HEIC",
            "'scan.tiff' \n",
            "https://pictures.example/photo?id=7",
            "HTTP://pictures.example",
            "www.pictures.example/7",
            "pictures.example/mug.jpg?width=300",
            "s3://bucket/mug",
            "file:///photos/mug",
            "data:image/png;base64,AAAA\nAAAA",
            "~/photos/mug",
            "./mug",
        ] {
            assert!(named_by(name).is_some(), "{name}");
        }
        for words in [
            "node.js",
            "web 2.0",
            "a red robot.",
            "AC/DC",
            "/imagine a robot",
            "an animated .gif",
            "data: a bar chart",
            "file: a steel tool",
            "https://shop.example as a neon sign",
            "mug.png on a screen",
            "amazon.com",
        ] {
            assert_eq!(named_by(words), None);
        }
    }

    #[test]
    fn a_picture_is_named_by_path_or_address() {
        let source = |text: &str| Source::of(Path::new(text)).map_err(|error| error.to_string());
        for text in
            ["/my photos/mug.jpg", "file:///my%20photos/mug.jpg", "FILE://localhost/my photos/mug.jpg"]
        {
            assert_eq!(source(text), Ok(Source::File("/my photos/mug.jpg".into())));
        }
        assert_eq!(source(" HTTPS://a.example/b?c"), Ok(Source::Web("https://a.example/b?c".to_owned())));
        for text in ["file://elsewhere.example/mug.jpg", "ftp://a.example/mug.jpg"] {
            assert!(source(text).unwrap_err().contains("path"), "{text}");
        }
    }

    #[test]
    fn only_an_image_that_is_scaled_down_has_a_warning() {
        let limit = TaskRules::default().image_pixels_max;
        for (width, is_scaled) in [(limit, false), (limit + 1, true)] {
            let mut png = std::io::Cursor::new(Vec::new());
            image::RgbImage::new(width, 64).write_to(&mut png, image::ImageFormat::Png).unwrap();
            assert_eq!(encoded(png.get_ref(), frame_of(None)).unwrap().1.is_some(), is_scaled);
        }
    }
}
