use std::time::{Duration, Instant, SystemTime};

use sn17_test_support::chain_node::{Chain, FakeNode, WireNeuron};
use sn17_test_support::mock_server::{Mock, answer, nowhere};

use super::*;
use crate::network::tests as chain;

const ATTEMPTS_MAX: usize = 20;

fn link(address: std::net::SocketAddr) -> Link {
    let hotkey = Keypair::from_mini_secret(&[1; 32]).hotkey();
    let axon = Axon { ip: address.ip().to_string(), port: address.port(), hotkey };
    Link::new(axon, Arc::new(Keypair::from_mini_secret(&[2; 32]))).unwrap()
}

/// What the check says of a validator whose clock is `ahead` seconds ahead, and which refuses a submission so.
async fn said(ahead: u64, status: u16, message: &'static str) -> String {
    let validator = Mock::start(move |asked| {
        if asked.line == "GET /healthz" {
            let date = httpdate::fmt_http_date(SystemTime::now() + Duration::from_secs(ahead));
            return answer(200, &format!("date: {date}\r\n"), b"");
        }
        let body = serde_json::json!({ "message": message }).to_string();
        answer(status, "content-type: application/json\r\n", body.as_bytes())
    })
    .await;
    let link = link(validator.address);
    for _ in 0..ATTEMPTS_MAX {
        let started = Instant::now();
        let checked = check(&link).await;
        // A stall between the two readings of the clock looks like a difference of the clocks, so it is asked again.
        if started.elapsed() < Duration::from_secs(SKEW_SECS_MAX - 1) {
            return checked.err().map(|error| format!("{error:#}")).unwrap_or_default();
        }
    }
    panic!("the check stalled in each of {ATTEMPTS_MAX} attempts");
}

#[tokio::test]
async fn what_is_in_the_way_of_a_pull_is_said_with_a_remedy() {
    assert_eq!(said(0, 403, "submitted results while having no task assigned").await, "");
    for (ahead, status, message, words) in [
        (60, 403, "no task", "behind the validator's; set it"),
        (0, 403, "Unrecognized hotkey", "btcli subnets register --netuid 17"),
        (0, 403, "Unrecognized hotkey", "its operator runs `sn17 miners add NAME 5"),
        (0, 401, "Signature mismatch", "the HOTKEY of --validator"),
        (0, 500, "Internal Server Error", "rejected with status 500"),
    ] {
        let said = said(ahead, status, message).await;
        assert!(said.contains(words), "{said}");
    }
    let unreachable = check(&link(nowhere().await)).await.unwrap_err().to_string();
    assert!(unreachable.contains("cannot be reached") && unreachable.contains("HOST:PORT"), "{unreachable}");
    assert!(unreachable.to_lowercase().contains("refused"), "the cause too: {unreachable}");
    assert!(unreachable.contains("cannot be reached: Connection refused (http"), "{unreachable}");
}

#[test]
fn a_rejected_signature_gets_only_the_advice_that_fits() {
    let mut link = link(([127, 0, 0, 1], 1).into());
    let foreign = "Request is addressed to another axon hotkey";
    let cases = [
        (foreign, "HOTKEY of --validator"),
        ("Nonce is too far ahead", "clock"),
        ("Nonce is too old, a newer one was last processed", "another miner"),
        ("Missing Nonce", "proxy"),
    ];
    for (reason, fitting) in cases {
        let advice = signature_advice(&link, reason);
        for (_, words) in cases {
            assert_eq!(advice.contains(words), words == fitting, "{reason}: {advice}");
        }
    }
    link.axon.hotkey = link.keypair.hotkey();
    assert!(signature_advice(&link, foreign).contains("this miner's own hotkey"));
    link.is_invited = true;
    assert!(signature_advice(&link, foreign).contains("new invitation"));
}

#[tokio::test]
async fn a_proxy_that_takes_no_large_results_is_found() {
    for (status, kind, body, expected) in [
        (403, "application/json", &br#"{"message": "no task is assigned"}"#[..], Ok("one of 2.1 MB arrives")),
        (413, "text/html", b"<h1>Too Large</h1>", Err("nginx with: client_max_body_size 64m")),
        (413, "application/json", br#"{"message": ""}"#, Err("nginx with: client_max_body_size 64m")),
        (500, "text/html", b"", Err("status 500 with no words")),
    ] {
        let validator =
            Mock::start(move |_| answer(status, &format!("content-type: {kind}\r\n"), body)).await;
        let found =
            large_result(&link(validator.address), LARGE_BYTES).await.map_err(|error| error.to_string());
        let is_expected = match (&found, expected) {
            (Ok(words), Ok(expected)) => words == expected,
            (Err(words), Err(expected)) => words.ends_with(expected),
            _ => false,
        };
        assert!(is_expected, "{status} {kind}: {found:?}");
    }
}

/// What is said of the chain at this node, as pairs of a line's beginning and whether it is good.
async fn lines(neurons: &[WireNeuron]) -> Vec<(String, bool)> {
    let node = FakeNode::truthful(Chain::of_now(neurons)).await;
    let subnet = chain::subnet(&node, |_| true);
    let mut lines = Vec::new();
    let mut line = |what: &str, found: anyhow::Result<String>| lines.push((what.to_owned(), found.is_ok()));
    check_subnet(&subnet, &Arc::new(chain::keypair()), &mut line).await.unwrap();
    lines
}

#[tokio::test]
async fn one_validator_of_those_on_the_chain_is_enough() {
    let (up, down) = (Mock::validator().await, nowhere().await);
    let of =
        |lines: &[(&str, bool)]| lines.iter().map(|(what, is_good)| ((*what).to_owned(), *is_good)).collect();
    let expected: Vec<_> = of(&[("chain", true), ("registration", true), ("validator", true)]);
    let all = [chain::miner(0), chain::validator(1, up.address), chain::validator(2, down)];
    assert_eq!(lines(&all).await, expected);
    let expected: Vec<_> = of(&[("chain", true), ("registration", true), ("validator", false)]);
    assert_eq!(lines(&[chain::miner(0), chain::validator(1, down)]).await, expected);
    let expected: Vec<_> = of(&[("chain", true), ("registration", false)]);
    assert_eq!(lines(&[WireNeuron::at(0), chain::validator(1, up.address)]).await, expected);
}

#[tokio::test]
async fn a_generator_is_tried_with_what_it_takes() {
    let splat = sn17_splat::procedural::object("a ball", sn17_splat::procedural::Quality::Intact, 1);
    let splat = sn17_splat::encode_ply(&splat).unwrap();
    let server = Mock::start(move |asked| {
        if asked.line.starts_with("GET") {
            return answer(405, "", b"");
        }
        match asked.has("prompt_image_file") {
            true => answer(200, "", &splat),
            false => answer(422, "", b"prompt_image_file: Field required"),
        }
    })
    .await;
    let named = |name: String| Generator::named(&name, &sn17_generator::GeneratorArgs::default()).unwrap();
    let picture = tempfile::NamedTempFile::new().unwrap();
    let words = sample(&named(server.url()), picture.path(), true).await.unwrap().words;
    assert!(std::fs::read(&picture).unwrap().starts_with(b"\x89PNG"));
    assert!(words.contains("of an image"), "{words}");
    assert!(server.asked().last().unwrap().has("PNG"), "a picture that can be opened");
    assert!(sample(&named(nowhere().await.to_string()), picture.path(), true).await.is_err());
}

#[test]
fn the_doctor_takes_every_option_and_variable_of_the_miner() {
    let options = |command: clap::Command| -> Vec<String> {
        let described = |option: &clap::Arg| {
            format!("{:?}", (option.get_long(), option.get_all_aliases(), option.get_env()))
        };
        command.get_arguments().map(described).collect()
    };
    let miner = crate::MinerArgs::augment_args(clap::Command::new("miner"));
    let doctor = options(miner.find_subcommand("doctor").unwrap().clone());
    for option in options(miner) {
        assert!(doctor.contains(&option), "{option}");
    }
}

#[tokio::test]
async fn a_grey_chair_that_shows_its_back_is_warned_of_until_it_is_turned() {
    let mut chair = sn17_splat::procedural::object("a chair", sn17_splat::procedural::Quality::Intact, 1);
    chair.positions.iter_mut().for_each(|position| position[2] = -position[2]);
    chair.colors.fill([0.0; 3]);
    let file = sn17_import::encode_for_network(&chair).unwrap();
    let server = Mock::start(move |_| answer(200, "", &file)).await;
    let picture = tempfile::NamedTempFile::new().unwrap();

    for (turn, shows) in [("0", Some("its back")), ("90", Some("its side")), ("180", None)] {
        let args = sn17_generator::GeneratorArgs { turn: vec![turn.parse().unwrap()], ..Default::default() };
        let generator = Generator::named(&server.url(), &args).unwrap();
        let words = sample(&generator, picture.path(), true).await.unwrap().words;
        assert!(words.contains("bare shape"), "{words}");
        match shows {
            Some(side) => assert!(words.contains(side) && words.contains("set --turn 180"), "{words}"),
            None => assert!(!words.contains("--turn"), "{words}"),
        }
    }
}
