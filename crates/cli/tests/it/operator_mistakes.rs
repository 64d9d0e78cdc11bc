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
