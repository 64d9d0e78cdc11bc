//! Serde representations of binary values: text in human-readable formats such as JSON, bytes in others.
//!
//! The local store's single writer encodes several such values in every item, so nothing here allocates or uses `format!`.

use std::fmt;

use serde::de::{Error, SeqAccess, Visitor};
use serde::{Deserializer, Serialize, Serializer};

const DIGITS: &[u8; 16] = b"0123456789abcdef";
/// What [`VALUES`] says of any other byte. Every bit is set, so that it shows in a union of digits.
const NO_DIGIT: u8 = u8::MAX;

/// The values of hexadecimal digits, in either case.
const VALUES: [u8; 256] = {
    let mut values = [NO_DIGIT; 256];
    let mut value = 0;
    while value < 16 {
        values[DIGITS[value as usize] as usize] = value;
        values[DIGITS[value as usize].to_ascii_uppercase() as usize] = value;
        value += 1;
    }
    values
};

/// Fills `digits` with two lowercase hexadecimal digits for each byte.
pub(crate) fn write_hex(bytes: &[u8], digits: &mut [u8]) {
    for (byte, pair) in bytes.iter().zip(digits.as_chunks_mut().0) {
        *pair = [DIGITS[usize::from(byte >> 4)], DIGITS[usize::from(byte & 0xf)]];
    }
}

/// Fills `bytes` from `digits`. Returns whether there are exactly two hexadecimal digits for each byte.
pub(crate) fn read_hex(digits: &[u8], bytes: &mut [u8]) -> bool {
    let mut union = 0;
    for (byte, &[high, low]) in bytes.iter_mut().zip(digits.as_chunks().0) {
        let (high, low) = (VALUES[usize::from(high)], VALUES[usize::from(low)]);
        union |= high | low;
        *byte = high << 4 | low;
    }
    union != NO_DIGIT && digits.len() == 2 * bytes.len()
}

/// ASCII characters as text.
pub(crate) fn ascii(characters: &[u8]) -> &str {
    str::from_utf8(characters).unwrap_or_default()
}

/// Deserialises a string and parses it, without copying the string.
pub(crate) fn parse<'de, D: Deserializer<'de>, T, E: fmt::Display>(
    deserializer: D,
    parse: impl FnOnce(&str) -> Result<T, E>,
) -> Result<T, D::Error> {
    deserializer.deserialize_str(Parser(parse))
}

struct Parser<F>(F);

impl<T, P: fmt::Display, F: FnOnce(&str) -> Result<T, P>> Visitor<'_> for Parser<F> {
    type Value = T;

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("a string")
    }

    fn visit_str<E: Error>(self, text: &str) -> Result<T, E> {
        self.0(text).map_err(E::custom)
    }
}

/// Reads an array in a loop. The reader of [`serde`] has its body 32 times, which nothing inlines, and takes twice as long.
struct Bytes32;

impl<'de> Visitor<'de> for Bytes32 {
    type Value = [u8; 32];

    fn expecting(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        formatter.write_str("32 bytes")
    }

    fn visit_seq<A: SeqAccess<'de>>(self, mut sequence: A) -> Result<[u8; 32], A::Error> {
        let mut bytes = [0; 32];
        for (place, byte) in bytes.iter_mut().enumerate() {
            *byte = sequence.next_element()?.ok_or_else(|| A::Error::invalid_length(place, &self))?;
        }
        Ok(bytes)
    }
}

/// For `#[serde(with = "crate::text::bytes32")]`: 32 bytes, written as 64 hexadecimal digits in human-readable formats.
pub(crate) mod bytes32 {
    use super::{Bytes32, Deserializer, Serialize, Serializer, ascii, parse, read_hex, write_hex};

    pub(crate) fn serialize<S: Serializer>(bytes: &[u8; 32], serializer: S) -> Result<S::Ok, S::Error> {
        if !serializer.is_human_readable() {
            return bytes.serialize(serializer);
        }
        let mut digits = [0; 64];
        write_hex(bytes, &mut digits);
        serializer.serialize_str(ascii(&digits))
    }

    pub(crate) fn deserialize<'de, D: Deserializer<'de>>(deserializer: D) -> Result<[u8; 32], D::Error> {
        if !deserializer.is_human_readable() {
            return deserializer.deserialize_tuple(32, Bytes32);
        }
        parse(deserializer, |text| {
            let mut bytes = [0; 32];
            read_hex(text.as_bytes(), &mut bytes).then_some(bytes).ok_or("not 64 hexadecimal digits")
        })
    }
}
