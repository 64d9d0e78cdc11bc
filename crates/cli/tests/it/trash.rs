//! The commands that undo mistakes and remove people: `objects trash`, `objects restore` and `keys remove`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use sn17_test_support::harness::User;

use crate::lists::found;
use crate::user::new_user;

const NETWORK: &str = "--generator builtin:procedural --simulate";

fn make(user: &User, prompt: &str) -> String {
    user.json(&format!("make '{prompt}' --to network --json"))["id"].as_str().unwrap().to_owned()
}

#[test]
fn an_object_is_rejected_trashed_restored_and_finally_deleted() {
    let user = new_user();
    let _server = user.serve(NETWORK);
    let id = make(&user, "a red robot");
    let kept = make(&user, "a blue robot");
    user.is_told(&format!("votes neither {id}"), 0, &["finds no result good"]);
    assert_eq!(found(&user, "--rejected").len(), 1);

    user.is_told(&format!("objects trash {id}"), 0, &["to be deleted on", "objects restore"]);
    assert_eq!(found(&user, "").len(), 1);
    user.is_told("objects list --trash", 0, &[&id, "trashed by", "operator"]);
    user.is_told(&format!("objects restore {id}"), 0, &["restored"]);
    user.is_told(&format!("objects restore {id}"), 0, &["was not in the trash", "objects list --trash"]);
    user.is_told("objects empty-trash", 0, &["the trash is empty"]);

    user.is_told(&format!("objects trash {id}"), 0, &[]);
    user.is_told("objects empty-trash", 1, &["nothing was deleted", "--yes"]);
    user.is_told("objects empty-trash --yes", 0, &[&format!("deleted {id}")]);
    user.is_told(&format!("objects restore {id}"), 1, &["no such task"]);
    assert_eq!(found(&user, "")[0]["id"], kept);

    user.is_told(&format!("objects tag {kept} hall draft"), 0, &["hall, draft"]);
    user.is_told(&format!("objects tag {kept} final --remove draft"), 0, &["hall, final"]);
}

#[test]
fn a_person_is_removed_only_after_a_preview_and_consent() {
    let operator = new_user();
    drop(operator.serve(NETWORK));
    for team in ["props", "props", "sets"] {
        operator.is_told(&format!("keys add --owner Bo --team {team}"), 0, &[]);
    }
    operator.is_told("keys invite Cy --team props --address studio.example", 0, &[]);
    let key_count = || operator.json("keys list --json").as_array().unwrap().len();

    operator.is_told("keys revoke Bo", 1, &["sn17 keys remove Bo"]);
    operator.is_told("keys remove Bo --yes", 1, &["in the team props and in the team sets", "--team"]);
    operator.is_told("keys remove Bo --team props --dry-run", 0, &["(team props)", "What remains"]);
    operator.is_told("keys remove Bo --team props", 1, &["nothing was removed", "--yes"]);
    assert_eq!(key_count(), 4);

    operator.is_told("keys remove Bo --team props --yes", 0, &["revoked 2 keys"]);
    operator.is_told("keys remove Bo --team props --yes", 0, &["revoked 0 keys"]);
    operator.is_told("keys remove Cy --yes", 0, &["0 keys and 1 login link"]);
    assert_eq!(key_count(), 2);
}
