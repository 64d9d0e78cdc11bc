//! Writes seeds for the corpus of `tests/fuzz`.

use std::fs;
use std::path::PathBuf;

use sn17_test_support::chain_node::{WireNeuron, scale};

fn folder() -> PathBuf {
    PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../../tests/fuzz/corpus/chain")
}

/// The seeds of the target: the two layouts, and each kind of trouble.
fn seeds() -> Vec<(&'static str, Vec<u8>)> {
    let serving = WireNeuron { axon_ip: 0xCB00_710A, axon_port: 8091, axon_ip_type: 4, ..WireNeuron::at(1) };
    let list = scale::neurons(&[WireNeuron::at(0), serving]);
    let many_stakes = WireNeuron { stakes: vec![([1; 32], u64::MAX / 2); 3], ..WireNeuron::at(0) };
    vec![
        ("list", list.clone()),
        ("empty", vec![0]),
        ("bad_cut", list[..300].to_vec()),
        ("bad_surplus", [list.as_slice(), &[0]].concat()),
        ("bad_lying_count", [&[0x03, 255, 255, 255, 255], &list[1..]].concat()),
        ("bad_many_stakes", scale::neurons(&[many_stakes])),
        ("bad_twice", scale::neurons(&[WireNeuron::at(0), WireNeuron::at(0)])),
        ("subnet", scale::subnet(17, true, &[1, 1 << 20, 1 << 40])),
        ("no_subnet", vec![0]),
    ]
}

/// Run with `SN17_WRITE_CORPUS=1` and `-- --ignored write_the_seeds` after a change of the seeds, and commit the result.
#[test]
#[ignore = "writes into the source tree"]
fn write_the_seeds() {
    if std::env::var_os("SN17_WRITE_CORPUS").is_none() {
        panic!("cannot run here: it writes into the source tree; SN17_WRITE_CORPUS=1 lets it");
    }
    fs::create_dir_all(folder()).expect("the folder can be made");
    for (name, bytes) in seeds() {
        fs::write(folder().join(name), bytes).expect("the seed can be written");
    }
}
