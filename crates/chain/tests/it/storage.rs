//! Storage keys against the recorded ones, and against one that every Substrate chain shares.

use sn17_chain::storage;

use crate::fixtures;

#[test]
fn the_prefixes_are_the_recorded_ones() {
    let recording = fixtures::chain();
    let prefixes = recording["storage_prefix"].as_object().unwrap();
    assert!(prefixes.len() >= 12);
    for (name, prefix) in prefixes {
        assert_eq!(storage::item(name), fixtures::bytes(prefix), "{name}");
    }
}

#[test]
fn the_keys_are_the_recorded_ones() {
    let recording = fixtures::chain();
    let keys = &recording["keys_netuid17"];
    let recorded = |name: &str| fixtures::bytes(&keys[name]);
    assert_eq!(storage::hotkey_at(17, 0), recorded("Keys(17,0)"));
    assert!(storage::hotkey_at(17, 255).starts_with(&recorded("Keys(17,*) prefix")));
    let prefix = fixtures::bytes(&recording["storage_prefix"]["SubnetworkN"]);
    assert_eq!(storage::subnetwork_n(17), [prefix.as_slice(), &[17, 0]].concat());
}

#[test]
fn names_hash_as_in_substrate() {
    // `System`, the first half of the keys of every Substrate chain's accounts.
    assert_eq!(hex::encode(storage::twox128("System")), "26aa394eea5630e07c48ae0c9558cef7");
    assert_eq!(hex::encode(storage::twox128("Account")), "b99d880ec681799c0cf30e8886371da9");
    let timestamp = "f0c365c3cf59d671eb72da0e7a4113c49f1f0515f462cdcf84e0f1d6045dfcbb";
    assert_eq!(hex::encode(storage::timestamp()), timestamp);
}

#[test]
fn hashed_arguments_follow_their_hashes() {
    // `Twox64Concat` of 17 as a `u16` and of 5 as a `u64`, by Python's xxhash.
    let netuid = "eaf82da66ec670491100";
    let epoch = "3d59c2d52d0bbe890500000000000000";
    assert_eq!(hex::encode(&storage::mechanism_count(17)[32..]), netuid);
    assert_eq!(hex::encode(&storage::commits(17, 5)[32..]), [netuid, epoch].concat());
}
