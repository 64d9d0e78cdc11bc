//! The keys of values in the chain's storage, for `state_getStorage`.
//!
//! A key consists of the pallet's name and the item's name, each hashed with [`twox128`], and then of the item's
//! arguments, hashed as the runtime declares for that item. These keys have been stable for years, so the storage
//! serves to check the answers of the runtime's calls.

use twox_hash::XxHash64;

/// The pallet that most of these items belong to.
const PALLET: &str = "SubtensorModule";

/// Hashes a name as Substrate does: XXH64 with the seeds 0 and 1, both little-endian.
pub fn twox128(name: &str) -> [u8; 16] {
    let mut hash = [0; 16];
    hash[..8].copy_from_slice(&XxHash64::oneshot(0, name.as_bytes()).to_le_bytes());
    hash[8..].copy_from_slice(&XxHash64::oneshot(1, name.as_bytes()).to_le_bytes());
    hash
}

/// The key of an item without arguments; for an item with arguments, the common prefix of its keys.
pub fn item(name: &str) -> Vec<u8> {
    [twox128(PALLET), twox128(name)].concat()
}

/// The block's time: a `u64` in milliseconds since the Unix epoch.
pub fn timestamp() -> Vec<u8> {
    [twox128("Timestamp"), twox128("Now")].concat()
}

/// The number of neurons in a subnet: a `u16`.
pub fn subnetwork_n(netuid: u16) -> Vec<u8> {
    under(item("SubnetworkN"), netuid)
}

/// The first block of a subnet's last epoch: a `u64`, absent in runtimes that derive epochs from block numbers alone.
pub fn last_epoch_block(netuid: u16) -> Vec<u8> {
    under(item("LastEpochBlock"), netuid)
}

/// The hotkey in a slot: a 32-byte account id.
pub fn hotkey_at(netuid: u16, uid: u16) -> Vec<u8> {
    under(under(item("Keys"), netuid), uid)
}

/// Appends a number with the hasher `Identity`.
fn under(mut key: Vec<u8>, number: u16) -> Vec<u8> {
    key.extend(number.to_le_bytes());
    key
}
