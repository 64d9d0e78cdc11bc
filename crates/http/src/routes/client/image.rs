//! Makes prompts of the pictures that clients send.

use std::borrow::Cow;

use bytes::Bytes;
use sn17_core::policy::TaskRules;
use sn17_picture::{Frame, Picture, PictureError};
use sn17_wire::client::ClientError;

use crate::refusal::Refusal;
use crate::{Holder, HttpOptions, Pictures, Server};

/// Largest photo that is scaled down to a prompt, in bytes; those of today's phones have up to 15 MB.
const PHOTO_BYTES_MAX: usize = 20 << 20;
/// Maximum number of pixels of such a photo, in units of 2^20.
const PHOTO_MEGAPIXELS_MAX: u64 = 50;
/// Memory for decoding any picture as small as miners get it, in bytes: three times the 8 MiB of 1024² pixels with four
/// 16-bit channels, and a little more.
const DECODE_ALLOC_BYTES_MIN: usize = 32 << 20;
/// How often the pixels are in memory while a picture is decoded: a decoder keeps planes or an earlier frame beside its
/// output.
const DECODE_COPIES: u64 = 3;
/// Seconds after which to retry a request whose picture found no memory.
const DECODE_RETRY_SECS: u64 = 2;

/// Maximum size in bytes of a picture that a client may send to this host.
pub(super) fn bytes_max(options: &HttpOptions, rules: &TaskRules) -> usize {
    if options.takes_photos() { rules.image_bytes_max.max(PHOTO_BYTES_MAX) } else { rules.image_bytes_max }
}

/// The same for the host that takes the largest.
pub(super) fn bytes_max_anywhere(rules: &TaskRules) -> usize {
    rules.image_bytes_max.max(PHOTO_BYTES_MAX)
}

impl Server {
    /// Makes the picture that miners get: upright, without metadata, and within the policy's limits. First its size, format
    /// and dimensions are checked by its header alone, so that a decompression bomb is not unpacked (IN-1). Then all
    /// pixels are decoded, so that miners get no picture that our workers cannot read.
    pub(in crate::routes) async fn fit_image(
        &self,
        picture: Bytes,
        sender: Holder,
    ) -> Result<Bytes, Refusal> {
        let rules = &self.app.policy().tasks;
        let decoded_bytes = check_header(&picture, &self.options, rules)?;
        let needed = usize::try_from(decoded_bytes.saturating_mul(DECODE_COPIES)).unwrap_or(usize::MAX);
        let alloc_bytes_max = match self.options.pictures {
            Pictures::Photos => needed.max(DECODE_ALLOC_BYTES_MIN),
            Pictures::Small { memory_bytes_max } => needed.max(DECODE_ALLOC_BYTES_MIN).min(memory_bytes_max),
        };
        let share = self.conversions.take(sender, alloc_bytes_max).map_err(|shortage| {
            let message = "too many images are being read";
            Refusal::short_of(shortage, "conversion_memory", message, DECODE_RETRY_SECS)
        })?;
        let frame = Frame { side_max: rules.image_pixels_max, bytes_max: rules.image_bytes_max };
        let fit = move || {
            let _share = share;
            let fitted = match Picture::new(&picture)?.fitted(frame, alloc_bytes_max as u64)? {
                Cow::Owned(fitted) => Some(fitted),
                Cow::Borrowed(_) => None,
            };
            Ok(fitted.map_or(picture, Bytes::from))
        };
        let picture = self.options.blocking.run(fit).await?.map_err(unreadable)?;
        check_bytes(&picture, frame.bytes_max)?;
        Ok(picture)
    }
}

/// Checks what can be known before a pixel is decoded. Returns the size of the decoded pixels in bytes.
fn check_header(picture: &[u8], options: &HttpOptions, rules: &TaskRules) -> Result<u64, ClientError> {
    check_bytes(picture, bytes_max(options, rules))?;
    let header = Picture::new(picture).and_then(|picture| picture.header()).map_err(unreadable)?;
    let (width, height, pixels_max) = (header.width, header.height, rules.image_pixels_max);
    if width <= pixels_max && height <= pixels_max {
        return Ok(header.decoded_bytes);
    }
    if options.takes_photos() {
        if u64::from(width) * u64::from(height) <= PHOTO_MEGAPIXELS_MAX << 20 {
            return Ok(header.decoded_bytes);
        }
        return Err(ClientError::ImagePixels { width, height, megapixels_max: PHOTO_MEGAPIXELS_MAX });
    }
    Err(if width > pixels_max {
        ClientError::ImageTooWide { pixels: width, pixels_max }
    } else {
        ClientError::ImageTooTall { pixels: height, pixels_max }
    })
}

fn check_bytes(picture: &[u8], bytes_max: usize) -> Result<(), ClientError> {
    if picture.len() <= bytes_max {
        return Ok(());
    }
    Err(ClientError::ImageTooLarge { bytes: picture.len() as u64, bytes_max: bytes_max as u64 })
}

fn unreadable(error: PictureError) -> ClientError {
    match error {
        PictureError::Format(name) => ClientError::ImageFormat(name.to_owned()),
        PictureError::Text => {
            let message =
                "the content is text, not an image file; curl sends a file with `-F image=@photo.jpg`";
            ClientError::ImageUnreadable(message.to_owned())
        }
        PictureError::Unreadable(error) => ClientError::ImageUnreadable(error.to_string()),
    }
}
