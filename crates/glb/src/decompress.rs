//! Replaces compressed geometry and textures with plain data.

mod draco;
mod ktx2;
mod meshopt;
#[cfg(test)]
mod tests;

use std::panic::{AssertUnwindSafe, catch_unwind};

use anyhow::{Context as _, bail};
use serde_json::Value;

use crate::document::{DECODED_BYTES_MAX, Document};
use crate::unused::remove_unused_views;

/// The extensions that [`Document::decompress`] removes.
pub const COMPRESSION_EXTENSIONS: [&str; 4] =
    [draco::EXTENSION, meshopt::EXTENSIONS[0], meshopt::EXTENSIONS[1], ktx2::EXTENSION];

/// The number of bytes that decoders may still produce.
#[derive(Clone, Copy)]
struct Budget {
    bytes_left: usize,
}

impl Budget {
    fn spend(&mut self, bytes: usize, what: &str) -> anyhow::Result<()> {
        self.bytes_left = self.bytes_left.checked_sub(bytes).with_context(|| exceeded(what))?;
        Ok(())
    }
}

fn exceeded(what: &str) -> String {
    format!(
        "its {what} would expand the file beyond the limit of {} MiB; use fewer triangles or smaller textures",
        DECODED_BYTES_MAX >> 20
    )
}

impl Document<'_> {
    /// Whether the document lists one of the [`COMPRESSION_EXTENSIONS`].
    pub fn is_compressed(&self) -> bool {
        COMPRESSION_EXTENSIONS.iter().any(|name| self.uses_extension(name))
    }

    /// Decodes Draco and meshopt geometry, and converts KTX2 textures to PNG. An uncompressed fallback is preferred. Returns
    /// whether the document has changed, in which case its accessors, buffer views and images are renumbered.
    ///
    /// # Errors
    /// If compressed data are damaged, or expand beyond [`DECODED_BYTES_MAX`] in total. The document is then unusable.
    pub fn decompress(&mut self) -> anyhow::Result<bool> {
        if !self.is_compressed() {
            return Ok(false);
        }
        let mut budget = Budget { bytes_left: DECODED_BYTES_MAX };
        // All declared sizes are added up first, so that a bomb is rejected before anything is decoded.
        let views = meshopt::take_views(self, &mut budget)?;
        let images = ktx2::take_images(self, &mut budget)?;
        let primitives = draco::take_primitives(self, budget)?;

        meshopt::decode(self, &views)?;
        draco::decode(self, &primitives, &mut budget)?;
        ktx2::decode(self, &images)?;
        for name in COMPRESSION_EXTENSIONS {
            self.unlist_extension(name);
        }
        remove_unused_views(&mut self.json)?;
        Ok(true)
    }
}

/// The items of an array field. A missing field has none.
fn items_mut<'a>(object: &'a mut Value, field: &str) -> &'a mut [Value] {
    object.get_mut(field).and_then(Value::as_array_mut).map(Vec::as_mut_slice).unwrap_or_default()
}

/// Removes an extension from an object, and returns the extension's fields.
fn take_extension(object: &mut Value, name: &str) -> Option<Value> {
    let extensions = object.get_mut("extensions")?.as_object_mut()?;
    let taken = extensions.remove(name)?;
    if extensions.is_empty() {
        object.as_object_mut()?.remove("extensions");
    }
    Some(taken)
}

/// Runs a third-party decoder, which may panic on damaged input.
fn catch_panic<T>(decode: impl FnOnce() -> anyhow::Result<T>) -> anyhow::Result<T> {
    match catch_unwind(AssertUnwindSafe(decode)) {
        Ok(result) => result,
        Err(_) => bail!("the data are damaged; export the mesh again"),
    }
}
