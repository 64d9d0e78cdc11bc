//! The lone operator of `serve --generator` begins a team, and pastes the commands that `sn17 keys` suggests.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use sn17_test_support::harness::User;

use crate::user::new_user;

const NETWORK: &str = "--generator builtin:procedural --simulate";

struct Said {
    printed: String,
    /// The last command on standard error, without `sn17`.
    suggested: String,
}

fn keys(operator: &User, line: &str) -> Said {
    let output = operator.run(line);
    assert!(output.status.success(), "sn17 {line}: {output:?}");
    let notes = String::from_utf8(output.stderr).unwrap();
    let suggested = notes.lines().rev().find_map(|line| line.strip_prefix("  sn17 ")).unwrap_or_default();
    Said {
        printed: String::from_utf8(output.stdout).unwrap().trim().to_owned(),
        suggested: suggested.to_owned(),
    }
}

#[test]
fn the_operators_objects_join_a_team_and_outlast_all_its_keys_and_a_backup() {
    let operator = new_user();
    let server = operator.serve(NETWORK);
    let fetch = format!("make --task {}", operator.json("make 'a red robot' --json")["id"]);
    let invitation = keys(&operator, "keys invite Zoë --team \"Ann's props\"");
    assert!(invitation.printed.starts_with("http://127.0.0.1:"), "{}", invitation.printed);
    operator.is_told("keys invite Bo --team sets", 0, &["only on this machine", "--listen 0.0.0.0:"]);

    drop(server);
    operator.is_told("keys invite Cy --team sets", 1, &["--address"]);
    operator.is_told(
        "keys invite Cy --team sets --address studio.example",
        0,
        &["https://studio.example/#/login/"],
    );
    operator.is_told(&invitation.suggested, 0, &["moved with it: 1"]);
    operator.is_told("keys list", 0, &["Team Ann's props", "Zoë (invited"]);
    let table = keys(&operator, "keys list").printed;
    assert!(table.lines().count() == 2 && table.ends_with("  operator"), "{table}");
    let take_back = format!("keys revoke '{}'", invitation.printed);
    operator.is_told(&take_back, 0, &["revoked 1"]);
    operator.is_told(&take_back, 1, &["no such login link"]);

    // `serve` finds the replacement of its key by itself.
    let prefix = &operator.json("keys list --json")[0]["prefix"];
    let replacement = keys(&operator, &format!("keys replace {prefix}")).printed;
    let server = operator.serve(NETWORK);
    operator.is_told(&fetch, 0, &["procedural"]);

    operator.is_told("backup saved", 0, &["is written"]);
    drop(server);
    operator.is_told("restore saved --data 'new place'", 0, &["is restored"]);
    let _server = operator.serve(&format!("{NETWORK} --data 'new place'"));
    let revocation = keys(&operator, &format!("keys revoke {replacement} --data 'new place'"));
    assert_eq!(revocation.printed, "revoked 1");
    let key = keys(&operator, &revocation.suggested).printed;
    operator.is_told(&format!("{fetch} --key {key}"), 0, &["procedural"]);
}

#[test]
fn a_key_is_moved_by_its_owners_name() {
    let operator = new_user();
    let _server = operator.serve(NETWORK);
    operator.is_told("keys move Operator --no-team", 0, &["is in no team"]);
    keys(&operator, "keys add --owner operator");
    operator.is_told("keys move operator --no-team", 1, &["operator has several keys"]);
}

#[test]
fn a_mistyped_team_gets_a_warning() {
    let operator = new_user();
    let _server = operator.serve(NETWORK);
    keys(&operator, "keys add --owner Ann --team props");
    operator.is_told(
        "keys invite Bo --team prop",
        0,
        &[r#"no team "prop" yet. Did you mean "props"?"#, "A new team is being created", "keys revoke LINK"],
    );
}

#[test]
fn keys_finds_the_network_of_make_in_another_folder() {
    let mut operator = new_user();
    operator.set_variable("SN17_SIMULATE", "true");
    operator.stdout("make 'a red robot' --generator builtin:procedural --data studio");
    operator.is_told("keys list", 0, &["Using your local network in ", "operator"]);
    operator.is_told("keys list --data data", 1, &["data contains no network"]);
    operator.is_told("keys --data data list", 1, &["data contains no network"]);
}
