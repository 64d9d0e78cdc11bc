//! The program against a node: what it prints, and that it sends nothing unless it is told to.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]

use std::process::Command;
use std::time::{SystemTime, UNIX_EPOCH};

use parity_scale_codec::{Decode as _, Encode as _};
use serde_json::{Value, json};
use sn17_chain::storage;
use sn17_core::{Hotkey, ss58};
use sn17_test_support::chain_node::{Chain, FakeNode, Reveal, WireNeuron, scale};
use sn17_wire::sr25519::Keypair;

/// A validator at uid 0 with two miners, on a subnet that takes plain weights, or asks for commits.
fn chain(keypair: &Keypair, commit_reveal: bool) -> Chain {
    let hotkey = keypair.hotkey().0;
    let validator = WireNeuron { hotkey, validator_permit: true, last_update: 1, ..WireNeuron::at(0) };
    let mut chain = Chain::of_now(&[validator, WireNeuron::at(1), WireNeuron::at(2)]);
    chain.subnet = scale::subnet(17, commit_reveal, &[1_000_000_000_000, 0, 0]);
    chain
}

/// A leaderboard of `taken` with these rows: hotkey, uid, reward and weight.
fn leaderboard(taken: f64, synthetic: bool, rows: &[([u8; 32], u16, f64, f64)]) -> Value {
    let row = |(rank, (hotkey, uid, reward, weight)): (usize, &([u8; 32], u16, f64, f64))| {
        json!({
            "rank": rank, "hotkey": ss58::encode(&Hotkey(*hotkey)), "uid": uid, "rating": 1500.0,
            "deviation": 100.0, "accepted": 1, "reward": reward, "weight": weight, "duels": 0, "wins": 0,
            "draws": 0, "win_rate": null,
        })
    };
    let rows: Vec<Value> = (1..).zip(rows).map(row).collect();
    json!({ "taken": taken, "synthetic": synthetic, "rows": rows })
}

fn now_secs() -> f64 {
    SystemTime::now().duration_since(UNIX_EPOCH).unwrap().as_secs_f64()
}

/// The two miners of [`chain`], one that has left, and one that has earned nothing.
fn usual_leaderboard(taken: f64, synthetic: bool) -> Value {
    let [first, second] = [1, 2].map(|uid| WireNeuron::at(uid).hotkey);
    let rows = [
        ([9; 32], 0, 6000.0, 0.25),
        (second, 2, 12_000.0, 0.5),
        (first, 1, 6000.0, 0.25),
        ([8; 32], 7, 0.0, 0.0),
    ];
    leaderboard(taken, synthetic, &rows)
}

/// A network that knows nothing but its leaderboard: its URL.
async fn network(leaderboard: Value) -> String {
    let listener = tokio::net::TcpListener::bind("127.0.0.1:0").await.unwrap();
    let url = format!("http://{}", listener.local_addr().unwrap());
    let answer = move || std::future::ready(leaderboard.to_string());
    let router = axum::Router::new().route("/leaderboard", axum::routing::get(answer));
    tokio::spawn(async move { axum::serve(listener, router).await.unwrap() });
    url
}

/// The signer and the call of an extrinsic, as the runtime reads them: version 4, signed with sr25519, mortal, the nonce
/// of the test's node, no tip, no hash of the metadata.
fn signer_and_call(extrinsic: &[u8]) -> ([u8; 32], Vec<u8>) {
    let bytes = Vec::<u8>::decode(&mut &*extrinsic).unwrap();
    let (head, rest) = bytes.split_at(2 + 32 + 1 + 64);
    assert_eq!((&head[..2], head[34]), (&[0x84, 0][..], 1));
    assert_eq!(rest[2..5], [5 << 2, 0, 0]);
    (head[2..34].try_into().unwrap(), rest[5..].to_vec())
}

/// Runs the program with the key `03…`: whether it succeeded, and all that it printed.
async fn run(node: &FakeNode, arguments: &[&str]) -> (bool, String) {
    let address = ss58::encode(&Keypair::from_mini_secret(&[3; 32]).hotkey());
    run_as(node, "secretSeed", &"03".repeat(32), &address, arguments).await
}

/// The same with a hotkey file that holds this secret by this name.
async fn run_as(
    node: &FakeNode,
    name: &str,
    secret: &str,
    address: &str,
    arguments: &[&str],
) -> (bool, String) {
    let folder = tempfile::tempdir().unwrap();
    let hotkey = json!({ name: secret, "ss58Address": address }).to_string();
    let weights = r#"[{"uid": 1, "weight": 0.25}, {"uid": 2, "weight": 0.5}]"#;
    for (name, content) in [("hotkey", hotkey.as_str()), ("weights.json", weights)] {
        std::fs::write(folder.path().join(name), content).unwrap();
    }
    let mut command = Command::new(env!("CARGO_BIN_EXE_sn17-weights"));
    command.current_dir(folder.path()).args(["--hotkey", "hotkey", "--endpoint", &node.endpoint.to_string()]);
    command.args(arguments);
    let output = tokio::task::spawn_blocking(move || command.output().unwrap()).await.unwrap();
    let printed = [output.stdout, output.stderr].concat();
    let printed = String::from_utf8(printed).unwrap();
    assert!(!printed.contains(secret), "the key is never printed");
    (output.status.success(), printed)
}

#[tokio::test(flavor = "multi_thread")]
async fn weights_are_shown_and_sent_when_told() {
    let keypair = Keypair::from_mini_secret(&[3; 32]);
    let node = FakeNode::truthful(chain(&keypair, false)).await;
    let (succeeded, printed) = run(&node, &["set", "weights.json"]).await;
    assert!(succeeded, "{printed}");
    for words in [
        "set_weights (call 0): netuid 17, version_key 0",
        "uid   1  32768",
        "uid   2  65535",
        "nonce 5, runtime says: valid for 64 blocks",
        "dry run, nothing was sent",
    ] {
        assert!(printed.contains(words), "{words}: {printed}");
    }
    assert_eq!(node.asked_for("author_submitExtrinsic"), 0);

    let (succeeded, printed) = run(&node, &["--send", "set", "weights.json"]).await;
    assert!(succeeded && printed.contains("sent as 0x"), "{printed}");
    let (succeeded, printed) =
        run(&node, &["--send", "serve-axon", "--ip", "203.0.113.10", "--port", "8091"]).await;
    assert!(succeeded && printed.contains("serve_axon: netuid 17, 203.0.113.10 port 8091"), "{printed}");
    assert_eq!(node.asked_for("author_submitExtrinsic"), 2);

    let (succeeded, printed) = run(&node, &["--send", "set", "weights.json", "--reveal-round", "9"]).await;
    assert!(!succeeded && printed.contains("takes plain weights"), "{printed}");
    assert_eq!(node.asked_for("author_submitExtrinsic"), 2);
}

/// With a file as btcli writes it for a key that was made of words.
#[tokio::test(flavor = "multi_thread")]
async fn any_hotkey_file_of_a_wallet_signs() {
    let phrase = "bottom drive obey lake curtain smoke basket hold race lonely fit walk";
    let address = "5DfhGyQdFobKM8NsWvEeAKk5EQQgYe9AydgJ7rMB6E1EqRzV";
    let node = FakeNode::truthful(Chain::of_now(&[WireNeuron::at(0)])).await;
    let serve_axon = ["serve-axon", "--ip", "203.0.113.10", "--port", "8091"];
    let (succeeded, printed) = run_as(&node, "secretPhrase", phrase, address, &serve_axon).await;
    assert!(succeeded && printed.starts_with(address), "{printed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_leaderboard_becomes_weights_on_the_chain() {
    let keypair = Keypair::from_mini_secret(&[3; 32]);
    let node = FakeNode::truthful(chain(&keypair, false)).await;
    let url = network(usual_leaderboard(now_secs() - 30.0, false)).await;
    let (succeeded, printed) = run(&node, &["set", "--leaderboard", &url]).await;
    assert!(succeeded, "{printed}");
    for words in [
        "leaderboard of 4 miners, 3",
        "reward      12000.0  weight 0.500000",
        "  uid   2  65535\n  uid   1  32768\nnonce",
        "dry run, nothing was sent",
    ] {
        assert!(printed.contains(words), "{words}: {printed}");
    }
    assert!(node.submitted().is_empty());

    let (succeeded, printed) =
        run(&node, &["--send", "set", "--leaderboard", &url, "--version-key", "1120"]).await;
    assert!(succeeded && printed.contains("sent as 0x"), "{printed}");
    let by_rank = ["--send", "set", "--leaderboard", &url, "--scheme", "rank-curve"];
    let (succeeded, printed) = run(&node, &by_rank).await;
    assert!(succeeded, "{printed}");
    let (succeeded, printed) = run(&node, &["set", "--leaderboard", &url, "--scheme", "fifth-power"]).await;
    assert!(succeeded && printed.contains("  uid   2  65535\n  uid   1   2048\n"), "{printed}");
    let calls = node.submitted();
    let calls = calls.iter().map(|extrinsic| {
        let (signer, call) = signer_and_call(extrinsic);
        assert_eq!(signer, keypair.hotkey().0);
        <(u8, u8, u16, Vec<u16>, Vec<u16>, u64)>::decode(&mut &*call).unwrap()
    });
    let calls: Vec<_> = calls.collect();
    assert_eq!(calls[0], (7, 0, 17, vec![2, 1], vec![65_535, 32_768], 1120));
    // Of three paid rewards the largest is rank 2: 0.003 + 0.005 / (1 + exp(-0.06 * 0.5)), and the others lie below.
    assert_eq!((&calls[1].3, calls[1].4[0]), (&vec![2, 1], 65_535));
    assert!((63_000..65_000).contains(&calls[1].4[1]), "{calls:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn standings_that_nobody_should_be_paid_by_are_not_sent() {
    let keypair = Keypair::from_mini_secret(&[3; 32]);
    let node = FakeNode::truthful(chain(&keypair, false)).await;
    let check = async |send: bool, leaderboard: Value, words: &str| {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("leaderboard.json");
        std::fs::write(&file, leaderboard.to_string()).unwrap();
        let arguments = ["set", "--leaderboard", file.to_str().unwrap()];
        let arguments = if send { [&["--send"], &arguments[..]].concat() } else { arguments.to_vec() };
        let (succeeded, printed) = run(&node, &arguments).await;
        assert!(printed.contains(words), "{printed}");
        succeeded
    };
    let now = now_secs();
    let synthetic = "made with synthetic model weights";
    assert!(check(false, usual_leaderboard(now, true), synthetic).await, "they may be looked at");
    assert!(!check(true, usual_leaderboard(now, true), "not sent: the standings come from synthetic").await);
    assert!(!check(true, usual_leaderboard(now - 4000.0, false), "s old, and the limit is 3600").await);
    assert!(!check(true, json!({ "taken": null, "synthetic": false, "rows": [] }), "no standings yet").await);
    assert!(!check(true, json!([]), "it is not a leaderboard").await);
    let poor = leaderboard(now, false, &[(WireNeuron::at(1).hotkey, 1, 0.0, 0.0)]);
    assert!(!check(true, poor, "nobody on the leaderboard has earned anything").await);
    let moved = leaderboard(now, false, &[(WireNeuron::at(1).hotkey, 2, 1500.0, 1.0)]);
    assert!(check(false, moved, "uid   1  65535").await, "RW-3: a hotkey is paid at the uid that it has now");
    let departed = leaderboard(now, false, &[([9; 32], 1, 1500.0, 1.0)]);
    assert!(!check(true, departed, "nobody on the leaderboard has earned anything").await);
    let negative = leaderboard(now, false, &[(WireNeuron::at(1).hotkey, 1, 1500.0, -1.0)]);
    assert!(!check(true, negative, "the weight of uid 1 is negative or not a number").await);
    for (from, words) in [("http://example.com", "https://"), ("no/such.json", "cannot read")] {
        let (succeeded, printed) = run(&node, &["--send", "set", "--leaderboard", from]).await;
        assert!(!succeeded && printed.contains(words), "{printed}");
    }
    assert!(node.submitted().is_empty());
}

#[tokio::test(flavor = "multi_thread")]
async fn a_commit_is_encrypted_to_the_last_round_that_the_chain_can_use() {
    let keypair = Keypair::from_mini_secret(&[3; 32]);
    let made_at = now_secs();
    let node = FakeNode::truthful(chain(&keypair, true)).await;
    for (round, words) in
        [("9", "round 9 hides nothing"), ("1000000000", "after the chain has looked for it")]
    {
        let arguments = ["--send", "set", "weights.json", "--reveal-round", round];
        let (succeeded, printed) = run(&node, &arguments).await;
        assert!(!succeeded && printed.contains(words), "{printed}");
    }
    assert_eq!(node.asked_for("author_submitExtrinsic"), 0);

    let (succeeded, printed) = run(&node, &["--send", "set", "weights.json"]).await;
    assert!(succeeded, "{printed}");
    let shown = printed.lines().find_map(|line| line.strip_prefix("commit, revealed at round ")).unwrap();
    let (round, commit) = shown.split_once(": 0x").unwrap();
    let round: u64 = round.parse().unwrap();
    // The next epoch of subnet 17 begins a hundred blocks after the chain's; 24 rounds are kept for the key's way there.
    let expected = (made_at + 1200.0 - 1_692_803_367.0) / 3.0 - 24.0;
    assert!((round as f64 - expected).abs() < 2.0, "{round} is not about {expected}");
    let sent = node.submitted();
    let [extrinsic] = sent.as_slice() else { panic!("one extrinsic is sent") };
    let arguments = (17_u16, hex::decode(commit).unwrap(), round, 4_u16).encode();
    assert!(extrinsic.ends_with(&arguments), "{extrinsic:?}");
}

#[tokio::test(flavor = "multi_thread")]
async fn what_the_chain_would_refuse_is_not_sent() {
    let stranger = Keypair::from_mini_secret(&[4; 32]);
    let node = FakeNode::truthful(chain(&stranger, false)).await;
    let (succeeded, printed) = run(&node, &["--send", "set", "weights.json"]).await;
    assert!(!succeeded && printed.contains("the hotkey is not registered on the subnet"), "{printed}");

    let keypair = Keypair::from_mini_secret(&[3; 32]);
    let node = FakeNode::truthful(Chain { verdict: vec![1, 0, 3], ..chain(&keypair, false) }).await;
    let (succeeded, printed) = run(&node, &["--send", "set", "weights.json"]).await;
    assert!(!succeeded && printed.contains("not sent: invalid: the nonce has been used"), "{printed}");
    assert_eq!(node.asked_for("author_submitExtrinsic"), 0);
}

#[tokio::test(flavor = "multi_thread")]
async fn a_commit_is_sent_shortly_before_an_epoch_ends() {
    let mut chain = chain(&Keypair::from_mini_secret(&[3; 32]), true);
    // Eight blocks are left after the finalized one, and three of them are made already.
    chain.store(storage::last_epoch_block(17), &(chain.number - 352).to_le_bytes());
    chain.make_ago(36);
    let (succeeded, printed) =
        run(&FakeNode::truthful(chain).await, &["--send", "set", "weights.json"]).await;
    assert!(succeeded, "{printed}");
}

#[tokio::test(flavor = "multi_thread")]
async fn a_dropped_reveal_and_further_mechanisms_are_warned_of() {
    let mut chain = chain(&Keypair::from_mini_secret(&[3; 32]), true);
    chain.commit(0);
    chain.next_epoch(0, Reveal::Dropped);
    chain.store(storage::mechanism_count(17), &[2]);
    let (succeeded, printed) =
        run(&FakeNode::truthful(chain).await, &["--send", "set", "weights.json"]).await;
    for words in ["warning: the chain has dropped the weights", "warning: subnet 17 has 2 mechanisms"] {
        assert!(succeeded && printed.contains(words), "{printed}");
    }
}
