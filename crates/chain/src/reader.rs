//! A reader for SCALE, the chain's encoding, that decodes field by field and rejects surplus bytes.

use parity_scale_codec::{Compact, Decode, Error};

/// Why bytes do not match the runtime's layout.
#[derive(Debug, PartialEq, thiserror::Error)]
pub enum DecodeError {
    /// A field is truncated, out of range or not in its canonical encoding.
    #[error("`{field}` cannot be read: {reason}")]
    Field {
        /// The field's name in the runtime's struct.
        field: &'static str,
        reason: Error,
    },
    /// Bytes are left after the last field.
    #[error("{bytes} bytes too many")]
    Surplus {
        /// The number of surplus bytes.
        bytes: usize,
    },
    /// A list has more entries than allowed, such as more than a subnet has slots.
    #[error("{count} entries of `{field}`, more than a subnet has")]
    TooMany {
        /// The list's name in the runtime's struct.
        field: &'static str,
        count: u32,
    },
    /// The uids are not consecutive from 0 on, as the runtime writes them.
    #[error("uid {uid} in place of uid {expected}")]
    Uid {
        uid: u16,
        /// The uid expected at this position.
        expected: usize,
    },
    /// Two slots have the same hotkey.
    #[error("uid {uid} has the hotkey of another")]
    HotkeyTwice {
        /// The second slot.
        uid: u16,
    },
    /// The answer is about another subnet.
    #[error("it is of subnet {netuid}")]
    Netuid { netuid: u16 },
    /// The sum of a neuron's stakes overflows, so it cannot be right.
    #[error("the stakes of uid {uid} exceed every supply")]
    Stake { uid: u16 },
    /// There is no such subnet.
    #[error("there is no such subnet")]
    NoSubnet,
    /// A value is present that was not requested, or a requested one is missing.
    #[error("value {index} is {}", if *.present { "there unasked" } else { "missing" })]
    Value {
        /// The value's index.
        index: u16,
        present: bool,
    },
}

/// The bytes that are left to read.
#[derive(Debug)]
pub(crate) struct Reader<'a> {
    rest: &'a [u8],
}

impl<'a> Reader<'a> {
    pub(crate) const fn new(bytes: &'a [u8]) -> Self {
        Self { rest: bytes }
    }

    /// Reads a field of fixed width.
    pub(crate) fn fixed<T: Decode>(&mut self, field: &'static str) -> Result<T, DecodeError> {
        T::decode(&mut self.rest).map_err(|reason| DecodeError::Field { field, reason })
    }

    /// Reads a number in compact form; only its shortest encoding is accepted.
    pub(crate) fn compact<T>(&mut self, field: &'static str) -> Result<T, DecodeError>
    where
        Compact<T>: Decode,
    {
        self.fixed::<Compact<T>>(field).map(|compact| compact.0)
    }

    /// Reads a list's length, which must be at most `max`, before anything is allocated for the list.
    pub(crate) fn length(&mut self, field: &'static str, max: usize) -> Result<usize, DecodeError> {
        let count = self.compact::<u32>(field)?;
        match usize::try_from(count) {
            Ok(length) if length <= max => Ok(length),
            Ok(_) | Err(_) => Err(DecodeError::TooMany { field, count }),
        }
    }

    /// The number of bytes left.
    pub(crate) const fn remaining(&self) -> usize {
        self.rest.len()
    }

    /// Fails if any bytes are left.
    pub(crate) const fn finish(self) -> Result<(), DecodeError> {
        match self.rest.len() {
            0 => Ok(()),
            bytes => Err(DecodeError::Surplus { bytes }),
        }
    }
}
