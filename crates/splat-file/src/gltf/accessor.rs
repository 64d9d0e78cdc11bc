//! Numbers in the data of a glTF file.

use anyhow::{Context as _, bail, ensure};

use super::document::{Buffers, Document};

/// The numbers of one attribute.
pub(super) struct Column<'a> {
    /// Number of elements, one for each splat.
    pub(super) count: usize,
    bytes: &'a [u8],
    /// Distance from one element to the next.
    stride: usize,
    component: Component,
    is_normalized: bool,
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Component {
    I8,
    U8,
    I16,
    U16,
    U32,
    F32,
}

impl Component {
    fn of(number: u32) -> Option<Self> {
        Some(match number {
            5120 => Self::I8,
            5121 => Self::U8,
            5122 => Self::I16,
            5123 => Self::U16,
            5125 => Self::U32,
            5126 => Self::F32,
            _ => return None,
        })
    }

    const fn bytes(self) -> usize {
        match self {
            Self::I8 | Self::U8 => 1,
            Self::I16 | Self::U16 => 2,
            Self::U32 | Self::F32 => 4,
        }
    }

    /// A number from its bytes, and the one that stands for 1 if numbers are normalised.
    #[expect(clippy::cast_precision_loss, reason = "splats are f32")]
    fn read(self, bytes: &[u8]) -> (f32, f32) {
        let four = |at: usize| bytes.get(at).copied().unwrap_or_default();
        let two = [four(0), four(1)];
        let four = [four(0), four(1), four(2), four(3)];
        match self {
            Self::I8 => (i8::from_le_bytes([four[0]]).into(), 127.0),
            Self::U8 => (four[0].into(), 255.0),
            Self::I16 => (i16::from_le_bytes(two).into(), 32_767.0),
            Self::U16 => (u16::from_le_bytes(two).into(), 65_535.0),
            Self::U32 => (u32::from_le_bytes(four) as f32, u32::MAX as f32),
            Self::F32 => (f32::from_le_bytes(four), 1.0),
        }
    }
}

impl<'a> Column<'a> {
    /// The column of an accessor whose elements have so many numbers.
    pub(super) fn new(
        document: &Document,
        buffers: &'a Buffers<'_>,
        accessor: usize,
        width: usize,
    ) -> anyhow::Result<Self> {
        let accessor = document.accessors.get(accessor).context("it has attributes without an accessor")?;
        let found = match accessor.shape.as_str() {
            "SCALAR" => 1,
            "VEC3" => 3,
            "VEC4" => 4,
            other => bail!("an attribute of its splats has the type {}", other.escape_debug()),
        };
        ensure!(found == width, "an attribute of its splats has {found} numbers instead of {width}");
        let component = Component::of(accessor.component_type)
            .with_context(|| format!("its component type {} does not exist", accessor.component_type))?;
        ensure!(accessor.sparse.is_none(), "it has sparse accessors, which are not read: export it as PLY");
        let view = accessor
            .buffer_view
            .context("its splats are packed in a way that is not read: export it as PLY")?;
        let (bytes, stride) = buffers.strided_view(document, view)?;
        let element_bytes = width * component.bytes();
        let stride = stride.unwrap_or(element_bytes);
        let end = match accessor.count.checked_sub(1) {
            Some(last) => last.checked_mul(stride).and_then(|bytes| bytes.checked_add(element_bytes)),
            None => Some(0),
        };
        let bytes = bytes.get(accessor.byte_offset..);
        let bytes = bytes.filter(|bytes| end.is_some_and(|end| end <= bytes.len()));
        let bytes = bytes.context("its data end too early: fetch or export it again")?;
        Ok(Self { count: accessor.count, bytes, stride, component, is_normalized: accessor.normalized })
    }

    /// The numbers of one splat.
    pub(super) fn numbers<const N: usize>(&self, splat: usize) -> [f32; N] {
        let element = self.bytes.get(splat * self.stride..).unwrap_or_default();
        std::array::from_fn(|part| {
            let (number, whole) =
                self.component.read(element.get(part * self.component.bytes()..).unwrap_or_default());
            // The lowest number of a signed type stands for -1 as the one above it.
            if self.is_normalized { (number / whole).max(-1.0) } else { number }
        })
    }
}
