//! Reads untrusted pictures: PNG, JPEG and WebP. They are seen as people see them: turned upright by their metadata, and in
//! the colours that their profile means.
//!
//! Outside of tests, only this crate uses the decoders directly: they are compiled again for each crate that does,
//! which takes longer than the rest of that crate.

mod colour;
mod content;
mod metadata;
mod png;
mod webp;

use std::borrow::Cow;
use std::io::Cursor;

use image::codecs::jpeg::JpegEncoder;
use image::codecs::png::PngEncoder;
use image::error::DecodingError;
use image::imageops::FilterType;
use image::metadata::Orientation;
use image::{
    DynamicImage, ImageDecoder as _, ImageEncoder as _, ImageError, ImageFormat, ImageReader, Limits,
};

use colour::Conversion;

/// Maximum memory in bytes for reading a header, which decodes no pixel.
const HEADER_ALLOC_BYTES_MAX: u64 = 4 << 20;
/// Quality of the JPEGs that are written, 1 to 100.
const JPEG_QUALITY: u8 = 95;

/// Why a picture is not accepted.
#[derive(Debug, thiserror::Error)]
pub enum PictureError {
    /// The picture has another format, whose name this is.
    #[error("an image must be PNG, JPEG or WebP, not {0}")]
    Format(&'static str),
    /// The data is text: a file's name, for example, or a picture in base64.
    #[error("it is text, not an image file")]
    Text,
    /// The data is not a picture, or is damaged.
    #[error("it is not an image, or is damaged: {0}")]
    Unreadable(ImageError),
}

/// The decoder's error is not the source: its message has its own cause, and a chain of errors would repeat both.
impl From<ImageError> for PictureError {
    fn from(error: ImageError) -> Self {
        Self::Unreadable(error)
    }
}

/// An encoded picture, as received.
#[derive(Clone, Copy, Debug)]
pub struct Picture<'a> {
    bytes: &'a [u8],
    format: ImageFormat,
}

/// What a picture's header says.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Header {
    /// Width in pixels, as stored.
    pub width: u32,
    /// Height in pixels, as stored.
    pub height: u32,
    /// Size of the decoded pixels in bytes.
    pub decoded_bytes: u64,
}

/// A decoded picture, and what its metadata says of the pixels.
struct Pixels {
    /// The pixels as stored.
    image: DynamicImage,
    orientation: Orientation,
    /// What their colours mean, as ICC has it.
    profile: Option<Vec<u8>>,
}

/// What a picture has to fit into.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Maximum width and height in pixels.
    pub side_max: u32,
    /// Maximum size of the file in bytes.
    pub bytes_max: usize,
}

impl<'a> Picture<'a> {
    /// Detects the format from the first bytes; nothing else is checked.
    ///
    /// # Errors
    /// If the format is not one of the three. Others are named if they are known.
    pub fn new(bytes: &'a [u8]) -> Result<Self, PictureError> {
        let guessed = image::guess_format(bytes);
        if let Ok(format @ (ImageFormat::Png | ImageFormat::Jpeg | ImageFormat::WebP)) = guessed {
            return Ok(Self { bytes, format });
        }
        if let Some(name) = content::format_of(bytes) {
            return Err(PictureError::Format(name));
        }
        if content::is_text(bytes) {
            return Err(PictureError::Text);
        }
        let format = guessed?;
        Err(PictureError::Format(format.extensions_str().first().copied().unwrap_or("unknown")))
    }

    /// Reads the header. No pixel is decoded, so a decompression bomb is harmless here.
    ///
    /// # Errors
    /// When the header is damaged.
    pub fn header(&self) -> Result<Header, PictureError> {
        let decoder = self.reader(Some(HEADER_ALLOC_BYTES_MAX)).into_decoder();
        let decoder = decoder.map_err(|error| self.explained(error))?;
        let (width, height) = decoder.dimensions();
        Ok(Header { width, height, decoded_bytes: decoder.total_bytes() })
    }

    /// Width and height from the header, see [`header`](Self::header).
    ///
    /// # Errors
    /// When the header is damaged.
    pub fn size(&self) -> Result<(u32, u32), PictureError> {
        let size = self.reader(Some(HEADER_ALLOC_BYTES_MAX)).into_dimensions();
        Ok(size.map_err(|error| self.explained(error))?)
    }

    /// Says why a header takes more memory than it may, which the decoders leave open.
    fn explained(&self, error: ImageError) -> ImageError {
        if !matches!(error, ImageError::Limits(_)) {
            return error;
        }
        self.broken("its header takes more than 4 MiB, so it is too wide or has too much metadata")
    }

    fn broken(&self, reason: &'static str) -> ImageError {
        ImageError::Decoding(DecodingError::new(self.format.into(), reason))
    }

    /// Decodes the pixels of a picture that has been checked before, such as for its [`size`](Self::size), turns them
    /// upright, and converts their colours to sRGB.
    ///
    /// # Errors
    /// When the picture is damaged, or needs more than 512 MiB of memory.
    pub fn decode(&self) -> Result<DynamicImage, PictureError> {
        let Pixels { mut image, orientation, profile } = self.pixels(None)?;
        image.apply_orientation(orientation);
        let conversion = profile.and_then(|profile| Conversion::of(&profile, &image));
        Ok(match conversion {
            Some(conversion) => conversion.apply(image),
            None => image,
        })
    }

    /// The same without regard to metadata, as glTF asks for textures.
    pub fn decode_as_stored(&self) -> Result<DynamicImage, PictureError> {
        Ok(self.pixels(None)?.image)
    }

    /// The file without its metadata, and with its pixels and colour profile as they are encoded. `None` if it is damaged,
    /// so that its parts cannot be told apart.
    pub fn without_metadata(&self) -> Option<Cow<'a, [u8]>> {
        metadata::removed(self.bytes, self.format)
    }

    /// The picture as programs get it that know nothing of metadata: upright, in sRGB, without any, and scaled down until it
    /// fits. A picture that is all this keeps its pixels as they are encoded. All pixels are decoded in any case, in at
    /// most `alloc_bytes_max` bytes for the decoder's output.
    ///
    /// # Errors
    /// When the picture is damaged or needs more memory.
    pub fn fitted(&self, frame: Frame, alloc_bytes_max: u64) -> Result<Cow<'a, [u8]>, PictureError> {
        let Pixels { image, orientation, profile } = self.pixels(Some(alloc_bytes_max))?;
        let conversion = profile.as_ref().and_then(|profile| Conversion::of(profile, &image));
        if conversion.is_none()
            && image.width().max(image.height()) <= frame.side_max
            && orientation == Orientation::NoTransforms
            && let Some(bytes) = self.without_metadata()
            && bytes.len() <= frame.bytes_max
            && self.is_still_readable(&bytes, alloc_bytes_max)
        {
            return Ok(bytes);
        }
        let mut image = scaled(image, frame.side_max);
        image.apply_orientation(orientation);
        let profile = match conversion {
            // Last, when the picture is small.
            Some(conversion) => {
                image = conversion.apply(image);
                None
            }
            None => profile.as_deref().and_then(colour::kept),
        };
        Ok(encoded(image, profile, frame.bytes_max)?.into())
    }

    /// In a WebP, a chunk of pixels with a damaged name is removed like metadata. The decoder forgives the name, but not the gap.
    fn is_still_readable(&self, without_metadata: &[u8], alloc_bytes_max: u64) -> bool {
        let may_have_a_gap = self.format == ImageFormat::WebP && without_metadata != self.bytes;
        !may_have_a_gap
            || Picture { bytes: without_metadata, format: self.format }.pixels(Some(alloc_bytes_max)).is_ok()
    }

    /// A JPEG of this size with the whole picture in its middle, on white.
    pub fn on_white(&self, width: u32, height: u32) -> Result<Vec<u8>, PictureError> {
        let picture = scaled(self.decode_as_stored()?, width.min(height)).into_rgb8();
        let mut card = image::RgbImage::from_pixel(width, height, image::Rgb([u8::MAX; 3]));
        let [left, top] =
            [width - picture.width(), height - picture.height()].map(|free| i64::from(free / 2));
        image::imageops::replace(&mut card, &picture, left, top);
        Ok(encoded(card.into(), None, usize::MAX)?)
    }

    fn pixels(&self, alloc_bytes_max: Option<u64>) -> Result<Pixels, PictureError> {
        if self.format == ImageFormat::Png && png::has_cut_palette(self.bytes) {
            return Err(self.broken("its palette ends within a colour").into());
        }
        if self.format == ImageFormat::WebP && webp::has_wrong_frame_size(self.bytes) {
            return Err(self.broken("the size of its first frame does not match the pixel data").into());
        }
        let mut decoder = self.reader(alloc_bytes_max).into_decoder()?;
        let mut limits = limits(alloc_bytes_max);
        limits.reserve(decoder.total_bytes())?;
        decoder.set_limits(limits)?;
        // Broken metadata is no reason to refuse a picture.
        let orientation = decoder.orientation().unwrap_or(Orientation::NoTransforms);
        let profile = decoder.icc_profile().unwrap_or_default();
        Ok(Pixels { image: DynamicImage::from_decoder(decoder)?, orientation, profile })
    }

    fn reader(&self, alloc_bytes_max: Option<u64>) -> ImageReader<Cursor<&'a [u8]>> {
        let mut reader = ImageReader::with_format(Cursor::new(self.bytes), self.format);
        reader.limits(limits(alloc_bytes_max));
        reader
    }
}

fn limits(alloc_bytes_max: Option<u64>) -> Limits {
    let mut limits = Limits::default();
    limits.max_alloc = alloc_bytes_max.or(limits.max_alloc);
    limits
}

/// Scales a picture down until no side is longer than `side_max`.
fn scaled(image: DynamicImage, side_max: u32) -> DynamicImage {
    let side = image.width().max(image.height());
    if side <= side_max {
        return image;
    }
    // The filter needs 16 bytes for each pixel, so the mean of whole blocks first makes a large picture small.
    let halfway = side_max.saturating_mul(2);
    let image = if side > halfway { image.thumbnail(halfway, halfway) } else { image };
    image.resize(side_max, side_max, FilterType::CatmullRom)
}

/// A JPEG, or a PNG if parts of the picture are transparent. Scaled down further if it has too many bytes.
fn encoded(mut image: DynamicImage, profile: Option<&[u8]>, bytes_max: usize) -> Result<Vec<u8>, ImageError> {
    let is_opaque =
        !image.color().has_alpha() || image.to_rgba8().pixels().all(|pixel| pixel.0[3] == u8::MAX);
    loop {
        let mut bytes = Cursor::new(Vec::new());
        if is_opaque {
            let mut encoder = JpegEncoder::new_with_quality(&mut bytes, JPEG_QUALITY);
            // Both formats have a place for it.
            let _ = profile.map(|profile| encoder.set_icc_profile(profile.to_vec()));
            image.to_rgb8().write_with_encoder(encoder)?;
        } else {
            let mut encoder = PngEncoder::new(&mut bytes);
            let _ = profile.map(|profile| encoder.set_icc_profile(profile.to_vec()));
            image.to_rgba8().write_with_encoder(encoder)?;
        }
        let side = image.width().max(image.height());
        if bytes.get_ref().len() <= bytes_max || side == 1 {
            return Ok(bytes.into_inner());
        }
        image = scaled(image, (side * 3 / 4).max(1));
    }
}

#[cfg(test)]
mod tests {
    use image::{Rgb, RgbImage};

    use super::*;

    const FRAME: Frame = Frame { side_max: 64, bytes_max: 1 << 20 };

    /// Exif that says only how to turn the picture.
    fn exif(orientation: u8) -> Vec<u8> {
        let mut exif = b"MM\0*\0\0\0\x08\0\x01\x01\x12\0\x03\0\0\0\x01\0".to_vec();
        exif.extend([orientation, 0, 0, 0, 0, 0, 0]);
        exif
    }

    /// Red on top and blue below, and wider than high.
    fn flag(width: u32) -> DynamicImage {
        let height = width / 2;
        let colour = |_, y| if y < height / 2 { Rgb([255, 0, 0]) } else { Rgb([0, 0, 255]) };
        RgbImage::from_fn(width, height, colour).into()
    }

    /// The flag as a camera stores it that was held so that this orientation turns it upright.
    #[expect(clippy::wildcard_enum_match_arm, reason = "no picture of another format is taken")]
    fn photo(width: u32, orientation: u8, format: ImageFormat) -> Vec<u8> {
        let stored = match orientation {
            1 => flag(width),
            3 => flag(width).rotate180(),
            6 => flag(width).rotate270(),
            8 => flag(width).rotate90(),
            _ => panic!("no camera is held like this"),
        };
        let mut bytes = Vec::new();
        match format {
            ImageFormat::Jpeg => {
                let mut encoder = JpegEncoder::new_with_quality(&mut bytes, 100);
                encoder.set_exif_metadata(exif(orientation)).unwrap();
                stored.write_with_encoder(encoder).unwrap();
            }
            ImageFormat::Png => {
                let mut encoder = PngEncoder::new(&mut bytes);
                encoder.set_exif_metadata(exif(orientation)).unwrap();
                stored.write_with_encoder(encoder).unwrap();
            }
            _ => {
                let mut encoder = image::codecs::webp::WebPEncoder::new_lossless(&mut bytes);
                encoder.set_exif_metadata(exif(orientation)).unwrap();
                stored.write_with_encoder(encoder).unwrap();
            }
        }
        bytes
    }

    #[track_caller]
    fn check_flag(image: &DynamicImage, width: u32) {
        let image = image.to_rgb8();
        assert_eq!(image.dimensions(), (width, width / 2));
        let (above, below) = (image.get_pixel(width / 4, 1).0, image.get_pixel(width / 4, width / 2 - 2).0);
        assert!(above[0] > 200 && above[2] < 50 && below[0] < 50 && below[2] > 200, "{above:?} {below:?}");
    }

    #[test]
    fn a_frame_with_a_damaged_chunk_name_is_not_emptied() {
        let file = include_bytes!("../../../tests/fuzz/corpus/picture/webp_animated_damaged_frame");
        let picture = Picture::new(file).unwrap();
        assert!(picture.without_metadata().is_none());
        let fitted = picture.fitted(FRAME, 1 << 20).unwrap();
        assert_eq!(Picture::new(&fitted).unwrap().size().unwrap(), (8, 6));
    }

    #[test]
    fn a_transparent_frame_of_the_wrong_size_is_refused() {
        let intact = include_bytes!("../../../tests/fuzz/corpus/picture/webp_animated_alpha");
        assert_eq!(Picture::new(intact).unwrap().decode().unwrap().width(), 24);
        let damaged = include_bytes!("../../../tests/fuzz/corpus/picture/bad_webp_frame_size");
        let error = Picture::new(damaged).unwrap().decode().unwrap_err();
        assert!(error.to_string().contains("first frame"), "{error}");
    }

    #[test]
    fn a_damaged_animation_is_refused_or_becomes_a_picture_that_can_be_read() {
        let whole = include_bytes!("../../../tests/fuzz/corpus/picture/webp_animated");
        let mut encoded_anew = 0;
        for at in 0..whole.len() {
            let mut damaged = *whole;
            damaged[at] = 0;
            let Ok(fitted) = Picture::new(&damaged).and_then(|picture| picture.fitted(FRAME, 1 << 20)) else {
                continue;
            };
            let picture = Picture::new(&fitted).unwrap();
            assert!(picture.size().is_ok() && picture.decode().is_ok(), "byte {at}");
            if let Some(stripped) = Picture::new(&damaged).unwrap().without_metadata() {
                assert!(Picture::new(&stripped).unwrap().decode().is_ok(), "byte {at}");
            }
            encoded_anew += usize::from(picture.format != ImageFormat::WebP);
        }
        assert!(encoded_anew > 0, "no damage has left a gap");
    }

    #[test]
    fn pictures_are_turned_and_lose_their_metadata() {
        for format in [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::WebP] {
            for orientation in [1, 3, 6, 8] {
                let photo = photo(64, orientation, format);
                let picture = Picture::new(&photo).unwrap();
                check_flag(&picture.decode().unwrap(), 64);
                let fitted = picture.fitted(FRAME, 1 << 20).unwrap();
                let fitted = Picture::new(&fitted).unwrap();
                let mut decoder = fitted.reader(None).into_decoder().unwrap();
                assert_eq!(decoder.exif_metadata().unwrap(), None, "{format:?} {orientation}");
                let Pixels { image, orientation, .. } = fitted.pixels(None).unwrap();
                assert_eq!(orientation, Orientation::NoTransforms);
                check_flag(&image, 64);
            }
        }
    }

    #[test]
    fn a_picture_without_metadata_stays_as_it_is() {
        for format in [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::WebP] {
            let mut bytes = Cursor::new(Vec::new());
            flag(64).write_to(&mut bytes, format).unwrap();
            let bytes = bytes.into_inner();
            let fitted = Picture::new(&bytes).unwrap().fitted(FRAME, 1 << 20).unwrap();
            assert!(matches!(fitted, Cow::Borrowed(same) if same == bytes), "{format:?}");
        }
    }

    #[test]
    fn only_metadata_is_taken_out() {
        for format in [ImageFormat::Jpeg, ImageFormat::Png, ImageFormat::WebP] {
            let bytes = photo(64, 1, format);
            let without = metadata::removed(&bytes, format).unwrap();
            assert!(without.len() < bytes.len(), "{format:?}");
            let pixels = |bytes: &[u8]| Picture::new(bytes).unwrap().decode().unwrap();
            assert_eq!(pixels(&without), pixels(&bytes), "{format:?}");
            for end in 0..bytes.len() {
                // No panic, whatever is missing.
                metadata::removed(&bytes[..end], format);
            }
        }
    }

    #[test]
    fn large_pictures_are_scaled_down() {
        for (width, orientation) in [(66, 1), (500, 6), (1000, 8)] {
            let photo = photo(width, orientation, ImageFormat::Jpeg);
            let fitted = Picture::new(&photo).unwrap().fitted(FRAME, 8 << 20).unwrap();
            check_flag(&Picture::new(&fitted).unwrap().decode().unwrap(), 64);
        }
        let line = DynamicImage::new_rgb8(3000, 1);
        assert_eq!((scaled(line.clone(), 64).width(), scaled(line, 64).height()), (64, 1));
    }

    #[test]
    fn in_1_a_header_takes_little_memory() {
        let wide = |width| {
            let mut bytes = Cursor::new(Vec::new());
            DynamicImage::new_rgb8(width, 1).write_to(&mut bytes, ImageFormat::Png).unwrap();
            bytes.into_inner()
        };
        assert_eq!(Picture::new(&wide(1_000_000)).unwrap().size().unwrap(), (1_000_000, 1));
        let error = Picture::new(&wide(2_000_000)).unwrap().header().unwrap_err().to_string();
        assert!(
            error.ends_with("its header takes more than 4 MiB, so it is too wide or has too much metadata"),
            "{error}"
        );
    }

    #[test]
    fn a_file_with_too_many_bytes_is_made_smaller() {
        let mut state = 1_u32;
        let noise = image::RgbaImage::from_fn(64, 64, |_, _| {
            state = state.wrapping_mul(1_664_525).wrapping_add(1_013_904_223);
            image::Rgba(state.to_be_bytes())
        });
        let mut bytes = Cursor::new(Vec::new());
        noise.write_to(&mut bytes, ImageFormat::Png).unwrap();
        let bytes = bytes.into_inner();
        let frame = Frame { side_max: 64, bytes_max: 8000 };
        assert!(bytes.len() > frame.bytes_max);
        let fitted = Picture::new(&bytes).unwrap().fitted(frame, 1 << 20).unwrap();
        let image = Picture::new(&fitted).unwrap().decode().unwrap();
        assert!(fitted.len() <= frame.bytes_max && image.width() >= 32, "{} {}", fitted.len(), image.width());
        assert!(image.color().has_alpha(), "what is transparent stays so");
    }
}
