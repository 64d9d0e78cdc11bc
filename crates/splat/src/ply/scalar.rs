//! The types of numbers in a PLY file.

use crate::spz::half_to_f32;

/// The scalar types of PLY, under both of their names.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Scalar {
    I8,
    U8,
    I16,
    U16,
    I32,
    U32,
    /// Declared as an integer, see [`half_floats`].
    F16,
    F32,
    F64,
}

impl Scalar {
    pub(crate) fn parse(name: &str) -> Option<Self> {
        Some(match name {
            "char" | "int8" => Self::I8,
            "uchar" | "uint8" => Self::U8,
            "short" | "int16" => Self::I16,
            "ushort" | "uint16" => Self::U16,
            "int" | "int32" => Self::I32,
            "uint" | "uint32" => Self::U32,
            "float" | "float32" => Self::F32,
            "double" | "float64" => Self::F64,
            _ => return None,
        })
    }

    pub(crate) const fn bytes(self) -> usize {
        match self {
            Self::I8 | Self::U8 => 1,
            Self::I16 | Self::U16 | Self::F16 => 2,
            Self::I32 | Self::U32 | Self::F32 => 4,
            Self::F64 => 8,
        }
    }

    /// A number from its little-endian bytes.
    pub(crate) fn read(self, bytes: &[u8]) -> f64 {
        fn of<const N: usize>(bytes: &[u8]) -> [u8; N] {
            bytes.first_chunk().copied().unwrap_or([0; N])
        }
        match self {
            Self::I8 => i8::from_le_bytes(of(bytes)).into(),
            Self::U8 => u8::from_le_bytes(of(bytes)).into(),
            Self::I16 => i16::from_le_bytes(of(bytes)).into(),
            Self::U16 => u16::from_le_bytes(of(bytes)).into(),
            Self::I32 => i32::from_le_bytes(of(bytes)).into(),
            Self::U32 => u32::from_le_bytes(of(bytes)).into(),
            Self::F16 => half_to_f32(u16::from_le_bytes(of(bytes))).into(),
            Self::F32 => f32::from_le_bytes(of(bytes)).into(),
            Self::F64 => f64::from_le_bytes(of(bytes)),
        }
    }

    /// The number that stands for the whole where a share is stored, such as a colour.
    pub(crate) const fn whole(self) -> f32 {
        match self {
            Self::I8 => 127.0,
            Self::U8 => 255.0,
            Self::I16 => 32_767.0,
            Self::U16 => 65_535.0,
            Self::I32 | Self::U32 => 4_294_967_295.0,
            Self::F16 | Self::F32 | Self::F64 => 1.0,
        }
    }
}
