//! A miner's history: as JSON, as CSV, its pictures and its feed.

use axum::body::Body;
use axum::http::Request;
use serde_json::{Value, json};
use sn17_core::diagnosis::{Cause, Diagnosis};
use sn17_core::policy::Policy;
use sn17_core::settle::Finding;
use sn17_core::ss58;
use sn17_core::verdicts::THUMBNAIL_BYTES_MAX;
use sn17_wire::rules::RulesReply;

use crate::world::{Answer, World, measured, miner, options, world, world_with};

const WEBP: &[u8] = &[0xfe; THUMBNAIL_BYTES_MAX];

fn path(rest: &str) -> String {
    format!("/v1/miners/{}{rest}", ss58::encode(&miner(1).hotkey()))
}

async fn look(world: &World, rest: &str) -> Answer {
    world.send(Request::get(path(rest)).body(Body::empty()).unwrap()).await
}

/// A world whose miners get no answer with a verdict, so that they need not wait for one.
async fn hurried() -> World {
    let mut policy = Policy::default();
    policy.submissions.wait_secs = 0;
    world_with(policy, options()).await
}

/// The miner hands in a result after its cooldown. Without a finding that is empty.
async fn work(world: &World, finding: Option<Finding>) {
    world.advance(900);
    let (task, prompt) = world.pull(&miner(1)).await;
    let results: &[u8] = if finding.is_some() { b"a splat" } else { b"" };
    world.send_synapse(world.submit_request(&miner(1), &task, &prompt, results)).await;
    if let Some(finding) = finding {
        let settled = world.app.settle_with(task.parse().unwrap(), miner(1).hotkey(), finding, Some(WEBP));
        assert!(settled.await.unwrap());
    }
}

fn invalid(reason: &str) -> Finding {
    Finding::Invalid { reason: reason.to_owned() }
}

#[tokio::test]
async fn a_verdict_has_its_score_prompt_and_picture() {
    let world = hurried().await;
    let (finding, score) = measured(0.9, true);
    work(&world, Some(finding)).await;
    let now = world.app.now().secs();
    let verdict = json!({
        "number": 0, "time": now, "task": "synthetic", "verdict": "accepted", "score": score,
        "metrics": { "alignment": 0.9, "iqa": 0.9, "lpips": 0.9, "ssim": 0.9 }, "models": "synthetic", "reason": null,
        "prompt": "a synthetic prompt", "picture": path("/pictures/0"), "cooldown_secs": 300,
        "rules": RulesReply::of(world.app.policy()).version,
    });
    let status = json!({
        "state": "cooldown", "last_pull": now, "cooldown_until": now + 300, "violations": 0, "violations_allowed": 100,
        "generation_secs": null,
    });
    let since = now - 28 * 86_400;
    let expected =
        json!({ "since": since, "verdicts": [verdict], "next": null, "alerts": [], "status": status });
    assert_eq!(look(&world, "").await.json(), expected);
    let picture = look(&world, "/pictures/0").await;
    assert_eq!((picture.header("content-type"), &picture.body[..]), ("image/webp", WEBP));
    for missing in ["1", "x", "-1", "18446744073709551615"] {
        assert_eq!(look(&world, &format!("/pictures/{missing}")).await.status, 404, "{missing}");
    }
}

#[tokio::test]
async fn a_clients_task_shows_neither_prompt_nor_picture() {
    let world = hurried().await;
    let task = world.task("a secret robot").await;
    let (id, prompt) = world.pull(&miner(1)).await;
    world.send_synapse(world.submit_request(&miner(1), &id, &prompt, b"a splat")).await;
    assert!(
        world.app.settle_with(task, miner(1).hotkey(), measured(0.9, false).0, Some(WEBP)).await.unwrap()
    );
    assert_eq!(look(&world, "").await.json()["verdicts"][0]["task"], "client");
    for rest in ["", "/verdicts.csv"] {
        let answer = look(&world, rest).await;
        assert!(!answer.text().contains("robot") && !answer.text().contains(&id), "{}", answer.text());
    }
    assert_eq!(look(&world, "/pictures/0").await.status, 404);
}

#[tokio::test]
async fn ld_3_a_result_enters_the_history_when_its_scoring_fails_not_when_it_is_old() {
    let world = hurried().await;
    let (task, prompt) = world.pull(&miner(1)).await;
    world.send_synapse(world.submit_request(&miner(1), &task, &prompt, b"a splat")).await;
    for _ in 0..8 {
        world.advance(900);
        world.app.sweep().await.unwrap();
        assert_eq!(look(&world, "").await.json()["verdicts"], json!([]));
    }
    let crash = Finding::Failed { reason: "a crash".to_owned() };
    world.app.settle(task.parse().unwrap(), miner(1).hotkey(), crash).await.unwrap();
    assert_eq!(look(&world, "").await.json()["verdicts"][0]["verdict"], "failed");
}

#[tokio::test]
async fn pages_and_the_table_have_every_verdict() {
    let world = world().await;
    assert_eq!(look(&world, "/verdicts.csv").await.text().lines().count(), 1);
    for _ in 0..790 {
        work(&world, None).await;
    }
    let ends = async |query: &str| {
        let page = look(&world, query).await.json();
        let verdicts = page["verdicts"].as_array().unwrap();
        json!([verdicts[0]["number"], verdicts.last().unwrap()["number"], page["next"]])
    };
    assert_eq!(ends("").await, json!([789, 770, 770]));
    assert_eq!(ends("?before=770&limit=200").await, json!([769, 570, 570]));
    assert_eq!(ends("?before=20").await, json!([19, 0, null]));
    for wrong in ["?limit=0", "?limit=201", "?before=x", "?before=-1"] {
        assert_eq!(look(&world, wrong).await.status, 422, "{wrong}");
    }
    let table = look(&world, "/verdicts.csv").await;
    let numbers =
        table.text().lines().skip(1).map(|line| line.split(',').next().unwrap().parse::<u64>().unwrap());
    assert!(numbers.eq((0..790).rev()));
}

#[tokio::test]
async fn the_table_keeps_text_as_text() {
    let world = hurried().await;
    work(&world, Some(invalid("=cmd(\"x\"),\r\ny"))).await;
    let (finding, score) = measured(0.9, false);
    work(&world, Some(finding)).await;
    let table = look(&world, "/verdicts.csv").await;
    let (rules, pictures) = (RulesReply::of(world.app.policy()).version, path("/pictures"));
    let remedy = Diagnosis::from(Cause::InvalidFile).remedy();
    let expected = format!(
        "number,time,task,verdict,cooldown_secs,score,alignment,iqa,lpips,ssim,models,rules,reason,prompt,picture,\
         cause,flaw,remedy,duel,duel_outcome,duel_reason\r\n\
         1,2027-01-15T08:30:00Z,synthetic,accepted,300,{score},0.9,0.9,0.9,0.9,\"original\",\"{rules}\",,\
         \"a synthetic prompt\",\"{pictures}/1\",,,,,,\r\n\
         0,2027-01-15T08:15:00Z,synthetic,rejected,900,,,,,,,\"{rules}\",\"'=cmd(\"\"x\"\"),  y\",\
         \"a synthetic prompt\",\"{pictures}/0\",\"invalid_file\",,\"{remedy}\",,,\r\n"
    );
    assert_eq!((table.header("content-type"), table.text()), ("text/csv; charset=utf-8", &*expected));
}

#[tokio::test]
async fn the_feed_has_the_alerts_of_the_page_also_when_the_miner_has_left() {
    let world = hurried().await;
    assert!(!look(&world, "/feed").await.text().contains("<entry>"));
    for _ in 0..3 {
        work(&world, Some(invalid("<b>&\u{1}]]>"))).await;
    }
    let others = world.app.roster().await.unwrap().into_iter().filter(|neuron| neuron.uid != 1);
    world.app.apply_roster(others.collect()).await.unwrap();
    let (page, feed) = (look(&world, "").await.json(), look(&world, "/feed").await);
    let alerts = page["alerts"].as_array().unwrap();
    assert_eq!(alerts.iter().map(|alert| &alert["kind"]).collect::<Vec<_>>(), ["unregistered", "refusals"]);
    assert_eq!(page["verdicts"].as_array().map(Vec::len), Some(3));
    assert_eq!(feed.header("content-type"), "application/atom+xml");
    assert!(feed.text().contains("the last reason: &lt;b&gt;&amp; ]]&gt;. "), "{}", feed.text());
    for id in alerts.iter().map(|alert| &alert["id"]).filter_map(Value::as_str) {
        assert!(feed.text().contains(&format!(":{id}</id>")), "{id}");
    }
}

#[tokio::test]
async fn earnings_are_sampled_once_in_each_hour_with_a_reward() {
    let world = hurried().await;
    let earnings = async || {
        world.app.note_leaderboard_and_earnings().await.unwrap();
        let path = format!("/leaderboard/{}/history", ss58::encode(&miner(1).hotkey()));
        world.send(Request::get(path).body(Body::empty()).unwrap()).await.json()["earnings"].take()
    };
    let hour = world.app.now().secs();
    assert_eq!(earnings().await, Value::Null);
    let first = json!({ "at": hour, "reward": 1500.0, "weight": 1.0 });
    for _ in 0..2 {
        work(&world, Some(measured(0.9, false).0)).await;
        assert_eq!(earnings().await, json!([first]));
    }
    world.advance(1800);
    let both = json!([first, { "at": hour + 3600, "reward": 3000.0, "weight": 1.0 }]);
    assert_eq!(earnings().await, both);
    world.advance(4 * 3600);
    assert_eq!(earnings().await, both, "the reward has run out");
}

#[tokio::test]
async fn what_is_no_hotkey_is_refused() {
    let world = world().await;
    for rest in ["x", "x/verdicts.csv", "x/feed", "x/pictures/0"] {
        assert_eq!(look(&world, rest).await.status, 400, "{rest}");
    }
}
