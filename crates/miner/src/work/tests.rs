use std::sync::atomic::{AtomicBool, Ordering};

use sn17_splat::procedural;
use sn17_test_support::mock_server::{Mock, answer, nowhere};
use sn17_test_support::steady_clock;
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use sn17_core::policy::SubmissionRules;
use sn17_wire::synapse::AnswerError;
use tokio::sync::mpsc;

use super::*;
use crate::requests::{may_pass, retry};

#[test]
fn only_what_may_pass_is_asked_again() {
    let refused = |status| LinkError::Answer(AnswerError::Refused { status, message: "words".to_owned() });
    for status in [429, 500, 502, 503, 504] {
        assert!(may_pass(&refused(status)), "{status}");
    }
    for status in [400, 401, 403, 404, 413, 415] {
        assert!(!may_pass(&refused(status)), "{status}");
    }
    assert!(!may_pass(&LinkError::Answer(AnswerError::Malformed("no JSON".to_owned()))));
    let page = |status| LinkError::Foreign { status, words: "a web page".to_owned(), proxy: None };
    assert!(may_pass(&page(502)) && !may_pass(&page(413)));
}

#[test]
fn pulls_wait_for_the_cooldown_or_back_off() {
    assert_eq!(pause(1_300, 1_000), Duration::from_secs(300));
    assert_eq!(pause(0, 1_000), BACK_OFF);
    assert_eq!(pause(1_000, 1_030), Duration::ZERO, "a clock ahead sees the cooldown as over");
}

#[tokio::test]
async fn a_final_refusal_ends_the_tries() {
    let refusals = std::sync::Mutex::new(vec![403, 503]);
    let failures = std::sync::Mutex::new(0);
    let report = |_: Event<'_>| *failures.lock().unwrap() += 1;
    let call = || {
        let status = refusals.lock().unwrap().pop().unwrap();
        std::future::ready(Err::<(), _>(LinkError::Answer(AnswerError::Refused {
            status,
            message: String::new(),
        })))
    };
    let answer = retry(None, &report, call).await;
    assert!(answer.unwrap_err().to_string().contains("403"));
    assert_eq!(*failures.lock().unwrap(), 1, "the busy one was reported and asked again");
}

fn link(validator: &Mock) -> Link {
    let keypair = Keypair::from_mini_secret(&[1; 32]);
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: validator.address.port(), hotkey: keypair.hotkey() };
    Link::new(axon, Arc::new(keypair)).unwrap()
}

#[tokio::test]
async fn a_result_that_is_too_large_is_thinned_or_skipped() {
    let lamp = sn17_import::encode_for_network(&procedural::object("a lamp", procedural::Quality::Intact, 1))
        .unwrap();
    let page = answer(413, "content-type: text/html\r\n", b"Too Large");
    let json = answer(413, "content-type: application/json\r\n", br#"{"message": "too large"}"#);
    let hung_up = Vec::new();
    for (refusal, body_bytes_max, arrives) in
        [(page, lamp.len() * 3 / 4, true), (hung_up, lamp.len() * 11 / 10, true), (json, 9000, false)]
    {
        let validator = Mock::start(move |asked| {
            let headers = "content-type: application/json\r\nbt_header_axon_status_code: 200\r\n";
            let verdict = answer(200, headers, br#"{"results": "", "signature": "", "submit_time": 1}"#);
            if asked.body.len() > body_bytes_max { refusal.clone() } else { verdict }
        })
        .await;
        let task = ProtocolTask {
            seed: None,
            kind: sn17_wire::synapse::PromptKind::Text,
            id: "1".into(),
            prompt: "a lamp".into(),
        };
        let mut ending = Ending::Object(lamp.clone(), None);
        submit(
            &link(&validator),
            &task,
            &mut ending,
            SubmitNotes::default(),
            None,
            &SubmissionRules::default(),
            &|_| (),
        )
        .await
        .unwrap();
        let sent = validator.asked().pop().unwrap().body.len();
        assert_eq!([matches!(ending, Ending::Object(..)), sent > body_bytes_max / 2], [arrives; 2], "{sent}");
    }
}

#[tokio::test]
async fn a_task_is_finished_before_a_validator_is_left() {
    let validator = Mock::validator().await;
    let (stays, left) = watch::channel(());
    let stays = std::sync::Mutex::new(Some(stays));
    let leave_when_pulled = move |_: &Link, event: Event<'_>| {
        if matches!(event, Event::Pulled(_)) {
            stays.lock().unwrap().take();
        }
    };
    let options = Options { submissions_max: None, report: Arc::new(leave_when_pulled) };
    let place = Place {
        attempts: Attempts::default(),
        turns: Arc::new(Semaphore::new(1)),
        left,
        awaits_verdicts: false,
        only_finishes: false,
    };
    let link = link(&validator);
    let generator = Generator::procedural(procedural::Quality::Intact, link.keypair.hotkey(), None);
    mine_at(&place, std::future::ready(()), &link, &generator, &options).await;
    let lines: Vec<String> = validator.asked().into_iter().map(|asked| asked.line).collect();
    assert_eq!(lines, ["GET /v1/rules", "POST /PullTask", "POST /SubmitResults"]);
}

#[tokio::test]
async fn nothing_is_pulled_while_the_generator_is_down() {
    steady_clock::start();
    let validator = Mock::start(|_| answer(500, "", b"")).await;
    let link = link(&validator);
    let generator = Arc::new(
        Generator::all_of(&[nowhere().await.to_string()], &sn17_generator::GeneratorArgs::default()).unwrap(),
    );
    let said = Arc::new(std::sync::Mutex::new(Vec::new()));
    let heard = Arc::clone(&said);
    let report: Observer = Arc::new(move |_, event| heard.lock().unwrap().push(format!("{event:?}")));
    let options = Options { submissions_max: None, report };
    let ended = tokio::time::timeout(Duration::from_secs(1), mine(link, generator, options)).await;
    assert!(ended.is_err() && validator.asked().iter().all(|asked| asked.line == "GET /v1/rules"));
    assert!(said.lock().unwrap()[0].contains("no task is pulled yet"), "{said:?}");
}

#[tokio::test]
async fn a_generator_that_stays_away_is_an_alert() {
    let (validator, generator) = (
        Mock::validator().await,
        Generator::all_of(&["not-there {prompt}".to_owned()], &sn17_generator::GeneratorArgs::default())
            .unwrap(),
    );
    let (link, alerts) = (link(&validator), std::sync::Mutex::new(Vec::new()));
    tokio::time::pause();
    let started = Instant::now();
    let report = |event: Event<'_>| {
        if let Event::Alert(alert) = event {
            alerts.lock().unwrap().push((started.elapsed().as_secs(), alert.kind()));
        }
    };
    let pull = until_generator_runs(&link, &generator, &report);
    assert!(tokio::time::timeout(Duration::from_secs(20), pull).await.is_err());
    assert_eq!(*alerts.lock().unwrap(), [(12, "generator_away")]);
}

#[tokio::test(start_paused = true)]
async fn an_idle_hour_on_demand_calls_no_generator() {
    const IDLE_SECS: u64 = 4;
    let generating = Mock::start(|_| answer(200, "", b"")).await;
    let generator =
        Generator::all_of(&[generating.url()], &sn17_generator::GeneratorArgs::default()).unwrap();
    let (pulled, mut pulls) = mpsc::unbounded_channel();
    let validator = Mock::start(move |asked| {
        if asked.line == "POST /PullTask" {
            pulled.send(()).unwrap();
        }
        let headers = "content-type: application/json\r\nbt_header_axon_status_code: 200\r\nx-sn17-absent-after: 30\r\n";
        answer(200, headers, format!(r#"{{"cooldown_until": {}}}"#, now_secs() + IDLE_SECS).as_bytes())
    })
    .await;
    let options = Options { submissions_max: None, report: Arc::new(|_, _| ()) };
    tokio::spawn(mine(link(&validator), Arc::new(generator), options));
    // A paused clock jumps to the next timer, which would otherwise be the timeout of a request that is under way.
    tokio::spawn(async {
        loop {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    pulls.recv().await;
    assert!(
        generating.asked().iter().all(|asked| asked.line.starts_with("GET")),
        "only the check at the start"
    );
    let started = Instant::now();
    while started.elapsed() < Duration::from_secs(3600) {
        pulls.recv().await;
    }
    assert!(generating.asked().is_empty());
    assert!(validator.asked().len() as u64 <= 3600 / (IDLE_SECS - 1));
}

#[tokio::test(start_paused = true)]
async fn au_8_a_banned_miner_reports_the_reason_and_resumes_once_the_ban_is_lifted() {
    let is_banned = Arc::new(AtomicBool::new(true));
    let ban = Arc::clone(&is_banned);
    let validator = Mock::start(move |asked| {
        let (status, body) = match asked.line.as_str() {
            "POST /PullTask" | "POST /SubmitResults" if ban.load(Ordering::SeqCst) => {
                (403, r#"{"message": "Forbidden. Key is blacklisted: banned: no task was honest"}"#)
            }
            "POST /PullTask" => (200, r#"{"task": {"type": "text", "id": "1", "prompt": "a lamp"}}"#),
            "POST /SubmitResults" => (403, r#"{"message": "no task is assigned"}"#),
            _ => (404, r#"{"message": "no such route"}"#),
        };
        let headers = format!("content-type: application/json\r\nbt_header_axon_status_code: {status}\r\n");
        answer(status, &headers, body.as_bytes())
    })
    .await;
    let (sender, mut events) = mpsc::unbounded_channel();
    let report: Observer = Arc::new(move |_: &Link, event: Event<'_>| {
        if let Event::Alert(alert) = &event {
            let _ = sender.send(format!("{}: {}", alert.kind(), alert.words()));
        } else if matches!(event, Event::Pulled(_)) {
            let _ = sender.send("pulled".to_owned());
        }
    });
    let link = link(&validator);
    let generator = Generator::procedural(procedural::Quality::Intact, link.keypair.hotkey(), None);
    let started = Instant::now();
    tokio::spawn(mine(link, Arc::new(generator), Options { submissions_max: None, report }));
    // A paused clock jumps to the next timer, which would otherwise be the timeout of a request that is under way.
    tokio::spawn(async {
        loop {
            tokio::time::sleep(Duration::from_millis(20)).await;
        }
    });
    let alert = events.recv().await.unwrap();
    assert!(alert.starts_with("banned: ") && alert.ends_with("no task was honest"), "{alert}");
    is_banned.store(false, Ordering::SeqCst);
    assert_eq!(events.recv().await.unwrap(), "pulled");
    assert!(started.elapsed() < BACK_OFF, "it does not wait as after other refusals");
}

/// The second at which the first alert comes while `work` goes on in virtual time, and the alert's kind.
async fn first_alert(work: impl AsyncFnOnce(&dyn Fn(Event<'_>))) -> (u64, &'static str) {
    let (started, (alerted, mut alerts)) = (Instant::now(), mpsc::unbounded_channel());
    let report = |event: Event<'_>| {
        if let Event::Alert(alert) = event {
            alerted.send((started.elapsed().as_secs(), alert.kind())).unwrap();
        }
    };
    tokio::select! {
        _ = tokio::time::timeout(Duration::from_secs(3600), work(&report)) => panic!("no alert"),
        alert = alerts.recv() => alert.unwrap(),
    }
}

#[tokio::test(start_paused = true)]
async fn a_validator_that_stays_away_for_a_minute_is_an_alert() {
    let down = || LinkError::Foreign { status: 502, words: String::new(), proxy: None };
    let while_mining =
        first_alert(async |report| drop(retry(None, &report, async || Err::<(), _>(down())).await));
    assert_eq!(while_mining.await, (63, "validator_away"));

    let keypair = Arc::new(Keypair::from_mini_secret(&[1; 32]));
    let axon = Axon { ip: "127.0.0.1".to_owned(), port: nowhere().await.port(), hotkey: keypair.hotkey() };
    let link = Link::new(axon, keypair).unwrap();
    let (secs, kind) = first_alert(async |report| until_checked(&link, &report).await).await;
    assert!(secs >= 60 && kind == "validator_away", "before the first pull: {secs}, {kind}");
}
