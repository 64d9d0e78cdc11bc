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

/// The events of a block: a list of records.
pub fn events() -> Vec<u8> {
    [twox128("System"), twox128("Events")].concat()
}

/// The weights of a validator that are in force, in mechanism 0: a `Vec<(u16, u16)>`.
pub fn weights(netuid: u16, uid: u16) -> Vec<u8> {
    under(under(item("Weights"), netuid), uid)
}

/// The block at which a slot's neuron registered: a `u64`.
pub fn registration_block(netuid: u16, uid: u16) -> Vec<u8> {
    under(under(item("BlockAtRegistration"), netuid), uid)
}

/// The number of a subnet's current epoch: a `u64`.
pub fn epoch_index(netuid: u16) -> Vec<u8> {
    under(item("SubnetEpochIndex"), netuid)
}

/// The timelocked commits of an epoch that are neither revealed nor dropped yet, in mechanism 0.
pub fn commits(netuid: u16, epoch: u64) -> Vec<u8> {
    let of_subnet = under_hashed(item("TimelockedWeightCommits"), &netuid.to_le_bytes());
    under_hashed(of_subnet, &epoch.to_le_bytes())
}

/// The number of a subnet's mechanisms: a `u8`, absent for one.
pub fn mechanism_count(netuid: u16) -> Vec<u8> {
    under_hashed(item("MechanismCountCurrent"), &netuid.to_le_bytes())
}

/// A subnet's consensus: one byte, 0 or absent for Yuma and 1 for Null. The item is known from the Python SDK, which does not
/// name its hasher, so these are its keys by the two hashers that the pallet usually takes for subnets.
pub fn consensus(netuid: u16) -> [Vec<u8>; 2] {
    let prefix = item("SubnetEpochConsensus");
    [under(prefix.clone(), netuid), under_hashed(prefix, &netuid.to_le_bytes())]
}

/// Appends an encoded argument with the hasher `Twox64Concat`.
fn under_hashed(mut key: Vec<u8>, argument: &[u8]) -> Vec<u8> {
    key.extend(XxHash64::oneshot(0, argument).to_le_bytes());
    key.extend(argument);
    key
}

/// Appends a number with the hasher `Identity`.
fn under(mut key: Vec<u8>, number: u16) -> Vec<u8> {
    key.extend(number.to_le_bytes());
    key
}
