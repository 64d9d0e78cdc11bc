use std::sync::Arc;

use sn17_test_support::chain_node::{Chain, FakeNode, WireNeuron, status};
use sn17_wire::sr25519::Keypair;
use tokio::sync::Notify;

use super::*;

/// The key of the miner in these tests.
pub(crate) fn keypair() -> Keypair {
    Keypair::from_mini_secret(&[7; 32])
}

/// A neuron with a validator permit and an address.
pub(crate) fn validator(uid: u16, address: SocketAddr) -> WireNeuron {
    let IpAddr::V4(ip) = address.ip() else { panic!("{address} is not of IPv4") };
    WireNeuron {
        validator_permit: true,
        axon_ip: ip.to_bits().into(),
        axon_port: address.port(),
        axon_ip_type: 4,
        ..WireNeuron::at(uid)
    }
}

/// The miner of these tests.
pub(crate) fn miner(uid: u16) -> WireNeuron {
    WireNeuron { hotkey: keypair().hotkey().0, ..WireNeuron::at(uid) }
}

/// The subnet at this node, looked at without a pause.
pub(crate) fn subnet(node: &FakeNode, is_reachable: fn(IpAddr) -> bool) -> Subnet {
    let settings =
        Settings { retry_after: Duration::from_millis(1), ..Settings::new(vec![node.endpoint.clone()]) };
    Subnet {
        metagraph: Metagraph::new(settings).unwrap(),
        hotkey: keypair().hotkey(),
        register: "btcli subnets register --netuid 17".to_owned(),
        is_reachable,
        pauses: [Duration::from_millis(1); 2],
    }
}

fn public(last: u8) -> SocketAddr {
    ([8, 8, 8, last], 8091).into()
}

#[tokio::test]
async fn validators_are_told_from_other_neurons() {
    let private = validator(2, ([10, 0, 0, 1], 8091).into());
    let neurons = [WireNeuron::at(0), miner(1), private, validator(3, public(3))];
    let node = FakeNode::truthful(Chain::of_now(&neurons)).await;
    let found = subnet(&node, is_public).look(None).await.unwrap();
    assert_eq!(found.registration.unwrap(), 1);
    let hotkey = Hotkey(neurons[3].hotkey);
    let axon = Axon { ip: "8.8.8.3".to_owned(), port: 8091, hotkey };
    assert_eq!(found.validators.unwrap(), [Validator { uid: 3, axon }]);
}

#[tokio::test]
async fn what_is_in_the_way_is_said_with_a_remedy() {
    let private = validator(2, ([10, 0, 0, 1], 8091).into());
    let node = FakeNode::truthful(Chain::of_now(&[WireNeuron::at(0), WireNeuron::at(1), private])).await;
    let found = subnet(&node, is_public).look(None).await.unwrap();
    let words = found.registration.unwrap_err().to_string();
    assert!(words.contains("not registered in subnet 17; register it: btcli subnets register"), "{words}");
    let words = found.validators.unwrap_err().to_string();
    assert!(words.contains("2 without a validator permit, 1 at an address in a private network"), "{words}");

    let other = |spec_version| Chain { spec_version, ..Chain::of_now(&[miner(0)]) };
    let unread = Chain { neurons: vec![1], ..other(500) };
    for (chain, remedy) in [(other(424), "--spec-versions any"), (unread, "use a newer sn17")] {
        let node = FakeNode::truthful(chain).await;
        let words = subnet(&node, is_public).look(None).await.unwrap_err().to_string();
        assert!(words.ends_with(remedy), "{words}");
    }
    node.answer_with(|_, _, _| Some(status(503)));
    let words = subnet(&node, is_public).look(None).await.unwrap_err().to_string();
    assert!(words.ends_with("another node with --network wss://HOST:PORT"), "{words}");
}

#[tokio::test]
async fn a_failed_look_changes_nothing_and_the_next_one_tells_what_is_new() {
    let node = FakeNode::truthful(Chain::of_now(&[miner(0), validator(1, public(1))])).await;
    let (sender, mut found) = mpsc::channel(1);
    let following = tokio::spawn(subnet(&node, is_public).follow(sender, |trouble| panic!("{trouble:?}")));
    assert_eq!(found.recv().await.unwrap().len(), 1);

    let failures = Arc::new(Notify::new());
    let failure = Arc::clone(&failures);
    node.answer_with(move |_, _, _| {
        failure.notify_one();
        Some(status(503))
    });
    failures.notified().await;
    // From before the failure.
    let _ = found.try_recv();
    for _ in 0..4 {
        failures.notified().await;
    }
    assert!(found.is_empty(), "no list replaces the last good one");

    node.change(|chain| {
        *chain = Chain::of_now(&[miner(0), validator(1, public(1)), validator(2, public(2))]);
    });
    node.answer_with(|_, _, _| None);
    while found.recv().await.unwrap().len() < 2 {}
    drop(found);
    following.await.unwrap();
}
