use clap::FromArgMatches as _;
use sn17_splat::procedural::Quality;
use sn17_test_support::chain_node::{Chain, FakeNode};
use sn17_test_support::mock_server::Mock;

use super::network::tests::{keypair, miner, subnet, validator};
use super::*;

fn args(line: &[&str]) -> RunArgs {
    let command = RunArgs::augment_args(clap::Command::new("miner").no_binary_name(true));
    RunArgs::from_arg_matches(&command.get_matches_from(line)).unwrap()
}

#[tokio::test]
async fn a_miner_works_for_the_validators_on_the_chain_and_the_named_ones() {
    let (on_chain, named) = (Mock::validator().await, Mock::validator().await);
    let node = FakeNode::truthful(Chain::of_now(&[miner(0), validator(1, on_chain.address)])).await;
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: named.address.port(), hotkey: Hotkey([9; 32]) };
    let opened = Opened {
        keypair: Arc::new(keypair()),
        validators: vec![axon],
        urls: Vec::new(),
        invitation: None,
        subnet: Some(subnet(&node, |_| true)),
    };
    let generator = Arc::new(Generator::procedural(Quality::Intact, keypair().hotkey(), None));
    let (notifier, _sending) = Notifier::start(keypair().hotkey(), None);
    mine_for_all(opened, generator, Attempts::default(), notifier, &args(&["--submissions", "1"]))
        .await
        .unwrap();
    for validator in [on_chain, named] {
        let lines: Vec<String> = validator.asked().into_iter().map(|asked| asked.line).collect();
        let pulls = lines.iter().filter(|line| *line == "POST /PullTask").count();
        assert_eq!(pulls, 1, "{lines:?}");
        assert_eq!(lines[lines.len() - 2..], ["POST /SubmitResults", "POST /PullVerdicts"]);
    }
}
