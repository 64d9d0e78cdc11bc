//! What a miner is told of a trick, and of a repeat.

use axum::body::Body;
use axum::http::Request;
use serde_json::json;
use sn17_app::ports::{BlobKey, Queue as _};
use sn17_app::{Examined, Scored, Scorer, ScoringJob};
use sn17_core::acceptance::Breach;
use sn17_core::diagnosis::{Cause, Diagnosis};
use sn17_core::flaw::Flaw;
use sn17_core::ledger::QueueName;
use sn17_core::policy::Policy;
use sn17_core::repeats::{Entry, Meaning, Profile, REASON, Recent};
use sn17_core::settle::Remarks;
use sn17_core::state::Prompt;
use sn17_core::{TaskId, ss58};
use sn17_store::conformance::work;

use crate::world::{Answer, World, measured, miner, options, world, world_with};

/// Finds good metrics, and makes these remarks.
struct Remarking(Remarks);

#[async_trait::async_trait]
impl Scorer for Remarking {
    async fn score(&self, _: ScoringJob) -> Scored {
        Scored { remarks: self.0.clone(), ..measured(0.9, false).0.into() }
    }
}

async fn deliver(world: &World, number: u8, remarks: Remarks) -> Answer {
    let (task, prompt) = world.pull(&miner(number)).await;
    let submit = world.send_synapse(world.submit_request(&miner(number), &task, &prompt, b"a splat"));
    let score = async {
        let deliveries = world.store.receive(QueueName::Scoring, 1, 60, 10).await.unwrap();
        work::score(&world.app, &deliveries[0], &Remarking(remarks)).await.unwrap();
        world.store.ack(&deliveries[0].receipt).await.unwrap();
    };
    tokio::join!(submit, score).0
}

async fn history(world: &World, rest: &str) -> Answer {
    let path = format!("/v1/miners/{}{rest}", ss58::encode(&miner(1).hotkey()));
    world.send(Request::get(path).body(Body::empty()).unwrap()).await
}

#[tokio::test]
async fn sb_4_a_trick_is_named_in_the_answer_and_in_the_history() {
    let flat = "flat: front and back lie together in 92 % of the outline";
    for (threshold, start) in [(0.6, "the score 0.000 is below the threshold 0.6; "), (0.0, "")] {
        let mut policy = Policy::default();
        policy.submissions.threshold = threshold;
        let world = world_with(policy, options()).await;
        let breach = Breach { cause: Cause::Flat, words: flat.to_owned() };
        let remarks = Remarks::default().with_refusal(Some(breach)).with_flaw(Some(Flaw::Incomplete));
        let answer = deliver(&world, 1, remarks).await;
        let reason = format!("{start}{flat}; largest flaw: missing parts");
        let remedy = Diagnosis::from(Cause::Flat).remedy();
        assert_eq!(answer.header("x-sn17-remedy"), remedy);
        assert_eq!(answer.header("bt_header_axon_status_message"), format!("Rejected: {reason}"));
        let feedback = &answer.json()["feedback"];
        assert!(
            feedback["validation_failed"] == true && feedback["task_fidelity_score"] == 0.0,
            "{feedback}"
        );
        assert_eq!(feedback["generations_within_the_window"], 0);
        let verdict = history(&world, "").await.json()["verdicts"][0].take();
        let diagnosis =
            json!({ "cause": "flat", "flaw": "incomplete", "summary": "flat or open", "remedy": remedy });
        assert_eq!([&verdict["reason"], &verdict["diagnosis"]], [&json!(reason), &diagnosis]);
        assert!(history(&world, "/verdicts.csv").await.text().contains(&reason));
    }
}

#[tokio::test]
async fn a_placeholder_score_rejects_a_result_in_a_competition() {
    let mut remarks = Remarks::default();
    remarks.is_placeholder = true;
    let mut policy = Policy::default();
    policy.submissions.threshold = 0.99;
    let answer = deliver(&world_with(policy, options()).await, 1, remarks).await;
    assert!(answer.header("bt_header_axon_status_message").starts_with("Rejected"));
}

#[tokio::test]
async fn sb_4_a_miner_is_told_that_the_prompt_cannot_be_checked() {
    let mut remarks = Remarks::default();
    remarks.is_unchecked = true;
    let answer = deliver(&world().await, 1, remarks).await;
    let message = "Not scored: the prompt cannot be checked, without penalty";
    assert_eq!(answer.header("bt_header_axon_status_message"), message);
    assert_eq!(answer.json()["feedback"]["validation_failed"], false);
}

/// The remarks on an object of this shade of grey.
fn object(grey: f64) -> Remarks {
    let profile = Profile::new(&[[0.1; _]; _], &[[0.1; _]; _], 0.5, &[[grey; _]; _], &[0.1; _]);
    Remarks::default().with_profile(Some(profile))
}

/// After its cooldown a miner answers a client's prompt. Returns what it is told, and how many of its results count.
async fn answer(world: &World, number: u8, prompt: &str, remarks: Remarks) -> (String, u64) {
    world.advance(900);
    world.task(prompt).await;
    let answer = deliver(world, number, remarks).await;
    let count = answer.json()["feedback"]["generations_within_the_window"].as_u64().unwrap();
    (answer.header("bt_header_axon_status_message").to_owned(), count)
}

fn counted(count: u64) -> (String, u64) {
    ("Success".to_owned(), count)
}

fn repeat(count: u64) -> (String, u64) {
    (format!("Rejected: {REASON}"), count)
}

#[tokio::test]
async fn rw_1_an_object_for_unrelated_prompts_counts_once_in_its_window() {
    let world = world().await;
    assert_eq!(answer(&world, 1, "a red car", object(0.2)).await, counted(1));
    assert_eq!(answer(&world, 1, "a blue car", object(0.2)).await, counted(2));
    assert_eq!(answer(&world, 1, "a red lamp", object(0.8)).await, counted(3));
    assert_eq!(answer(&world, 1, "a red chair", object(0.21)).await, repeat(3));
    let past = &history(&world, "").await.json()["verdicts"][0];
    assert!(past["reason"] == REASON && past["cooldown_secs"] == 300 && past["score"] != 0.0, "{past}");
    let figures = world.app.figures(miner(1).hotkey()).await.unwrap().unwrap();
    assert_eq!(figures.cooldown_until, world.app.now().secs() + 300, "no penalty");
    assert_eq!(answer(&world, 2, "a red chair", object(0.2)).await, counted(1), "another miner");
    assert_eq!(answer(&world, 1, "a red chair", Remarks::default()).await, counted(4), "without a profile");

    // The cars have left the window, and the refused chair does not keep the object from counting again.
    world.advance(4 * 3600 - 5 * 900);
    assert_eq!(answer(&world, 1, "a boat", object(0.2)).await, counted(3));
    assert_eq!(answer(&world, 1, "a red car", object(0.2)).await, repeat(2));
}

#[tokio::test]
async fn rw_1_a_refused_object_may_count_for_another_prompt() {
    let world = world().await;
    let breach = Breach { cause: Cause::WrongColour, words: "wrong colour".to_owned() };
    answer(&world, 1, "a red car", object(0.2).with_refusal(Some(breach))).await;
    assert_eq!(answer(&world, 1, "a grey chair", object(0.2)).await, counted(1));
}

#[tokio::test]
async fn sb_1_a_result_that_is_settled_twice_is_no_repeat_of_itself() {
    let mut policy = Policy::default();
    policy.submissions.wait_secs = 0;
    let world = world_with(policy, options()).await;
    let (task, prompt) = world.pull(&miner(1)).await;
    world.send_synapse(world.submit_request(&miner(1), &task, &prompt, b"a splat")).await;
    let delivery = world.store.receive(QueueName::Scoring, 1, 60, 10).await.unwrap().remove(0);
    let examined = world.app.examine(&delivery, &Remarking(object(0.2))).await.unwrap();
    let Examined::Concluded(conclusion) = examined else { panic!("{examined:?}") };
    put_former_profiles(&world, b"of another format".to_vec()).await;
    let (ledger, address) = (&world.app.ports().ledger, ss58::encode(&miner(1).hotkey()));
    for _ in 0..2 {
        world.app.conclude(&conclusion).await.unwrap();
        let record = ledger.read_record(world.app.now(), "profiles", &address).await.unwrap().unwrap();
        let record: serde_json::Value = serde_json::from_str(&record.value).unwrap();
        assert_eq!(record["base64"].as_str().unwrap().len(), 225 / 3 * 4, "one entry");
        assert_eq!(world.app.figures(miner(1).hotkey()).await.unwrap().unwrap().accepted, 1);
    }
}

async fn put_former_profiles(world: &World, bytes: Vec<u8>) {
    let blob = BlobKey(format!("previews/{}/recent.profiles", ss58::encode(&miner(1).hotkey())));
    let blobs = &world.app.ports().blobs;
    let upload = blobs.begin(&blob).await.unwrap();
    blobs.part(&upload, bytes.into()).await.unwrap();
    blobs.finish(&upload).await.unwrap();
}

#[tokio::test]
async fn rw_1_the_profiles_of_release_0_4_still_count() {
    let (world, mut recent) = (world().await, Recent::default());
    assert_eq!(answer(&world, 1, "a car", Remarks::default()).await, counted(1));
    let car =
        Entry::new(TaskId(1), world.app.now(), &Prompt::Text("a car".into()), object(0.2).profile.unwrap());
    recent.add(car, &world.app.policy().rewards);
    put_former_profiles(&world, recent.to_bytes()).await;
    assert_eq!(answer(&world, 1, "a lamp", object(0.8)).await, counted(2));
    assert_eq!(answer(&world, 1, "a chair", object(0.2)).await, repeat(2));
}

#[tokio::test]
async fn rw_1_the_scorers_meaning_of_a_prompt_goes_before_its_words() {
    let world = world().await;
    for (prompt, direction, counted) in
        [("a sleek, old sofa", 1.0, 1), ("a couch", 1.0, 2), ("a sleek, red car", -1.0, 2)]
    {
        let mut remarks = object(0.5);
        remarks.meaning = Some(Meaning::new(&[direction], 0.5));
        assert_eq!(answer(&world, 1, prompt, remarks).await.1, counted, "{prompt}");
    }
}
