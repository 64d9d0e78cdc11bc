//! Finds and reads the recordings.

use serde_json::Value;

/// The recorded bytes of the chain.
pub(crate) fn chain() -> Value {
    sn17_test_support::fixtures::bittensor("chain.json")
}

/// Bytes from a recording's hexadecimal text.
pub(crate) fn bytes(text: &Value) -> Vec<u8> {
    hex::decode(text.as_str().unwrap().strip_prefix("0x").unwrap()).unwrap()
}
