//! Ordinary mistakes of miners and operators get a message with a remedy.

use crate::user::new_user;

const ADDRESS: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";

#[test]
fn a_hotkey_that_cannot_be_created_gets_a_remedy() {
    let user = new_user();
    user.is_told("miner new-key missing/miner.json", 1, &["choose an existing folder"]);
    user.stdout("miner new-key miner.json");
    user.is_told("miner new-key miner.json", 1, &["use it with `sn17 miner --hotkey miner.json`"]);
}

#[test]
fn a_wrong_argument_of_an_operator_gets_a_remedy() {
    let user = new_user();
    user.is_told(&format!("miners add {ADDRESS}"), 2, &["put a name for the miner before its hotkey"]);
    user.is_told("miners add bob abc", 2, &["ask the miner for its hotkey's SS58 address"]);
    user.is_told("restore missing --data new", 1, &["pass a folder that `sn17 backup` wrote"]);
    std::fs::write(user.path("monday.tar.gz"), "").unwrap();
    user.is_told("restore monday.tar.gz --data new", 1, &["unpack it first"]);
}
