//! Finished pictures.

/// An 8-bit RGB picture, row by row from the top left.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Frame {
    /// Width in pixels.
    pub width: u32,
    /// Height in pixels.
    pub height: u32,
    /// `3 · width · height` bytes.
    pub pixels: Vec<u8>,
}

/// A picture that could not be written as PNG: it has no pixels, or not as many as its size says.
#[derive(Debug, thiserror::Error)]
#[error("cannot write a PNG of {width}x{height} px")]
pub struct PngError {
    width: u32,
    height: u32,
    source: png::EncodingError,
}

impl Frame {
    /// Makes a black picture.
    pub fn black(width: u32, height: u32) -> Self {
        Self { width, height, pixels: vec![0; width as usize * height as usize * 3] }
    }

    /// Encodes the picture as PNG.
    ///
    /// # Errors
    /// [`PngError`] if the picture has no pixels, or not as many as its size says.
    pub fn to_png(&self) -> Result<Vec<u8>, PngError> {
        self.encode().map_err(|source| PngError { width: self.width, height: self.height, source })
    }

    fn encode(&self) -> Result<Vec<u8>, png::EncodingError> {
        let mut bytes = Vec::new();
        let mut encoder = png::Encoder::new(&mut bytes, self.width, self.height);
        encoder.set_color(png::ColorType::Rgb);
        encoder.set_depth(png::BitDepth::Eight);
        // Compared with the default, views become a few percent larger and smooth pictures a third, in a twentieth of
        // the time.
        encoder.set_compression(png::Compression::Fast);
        let mut writer = encoder.write_header()?;
        writer.write_image_data(&self.pixels)?;
        writer.finish()?;
        Ok(bytes)
    }

    /// Scales the picture to half its size by averaging blocks of 2 × 2 pixels, and returns opaque RGBA.
    pub fn half_size_rgba(&self) -> Vec<u8> {
        let mut rgba = Vec::with_capacity(self.pixels.len() / 3);
        let row_bytes = 3 * self.width.max(1) as usize;
        for rows in self.pixels.chunks_exact(2 * row_bytes) {
            let (upper, lower) = rows.split_at(row_bytes);
            for (upper, lower) in upper.as_chunks::<6>().0.iter().zip(lower.as_chunks::<6>().0) {
                for channel in 0..3 {
                    let block = [upper[channel], upper[channel + 3], lower[channel], lower[channel + 3]];
                    let sum: u16 = block.map(u16::from).iter().sum();
                    rgba.push(u8::try_from((sum + 2) / 4).unwrap_or(u8::MAX));
                }
                rgba.push(u8::MAX);
            }
        }
        rgba
    }

    /// Copies `part` to (`left`, `top`); what does not fit is cut off.
    pub(crate) fn paste(&mut self, part: &Self, left: u32, top: u32) {
        let width = part.width.min(self.width.saturating_sub(left)) as usize * 3;
        let rows = part.height.min(self.height.saturating_sub(top)) as usize;
        let (from_stride, to_stride) = (part.width as usize * 3, self.width as usize * 3);
        for row in 0..rows {
            let from = row * from_stride;
            let to = (top as usize + row) * to_stride + left as usize * 3;
            self.pixels[to..to + width].copy_from_slice(&part.pixels[from..from + width]);
        }
    }
}
