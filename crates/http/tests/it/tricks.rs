//! What a miner is told of a trick.

use axum::body::Body;
use axum::http::Request;
use sn17_app::ports::Queue as _;
use sn17_app::{Scored, Scorer, ScoringJob};
use sn17_core::ledger::QueueName;
use sn17_core::policy::Policy;
use sn17_core::settle::Remarks;
use sn17_store::conformance::work;
use sn17_wire::ss58;

use crate::world::{Answer, World, measured, miner, options, world_with};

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
        let answer = deliver(&world, 1, Remarks::default().with_refusal(Some(flat.to_owned()))).await;
        let reason = format!("{start}{flat}");
        assert_eq!(answer.header("bt_header_axon_status_message"), format!("Rejected: {reason}"));
        let feedback = &answer.json()["feedback"];
        assert!(
            feedback["validation_failed"] == true && feedback["task_fidelity_score"] == 0.0,
            "{feedback}"
        );
        assert_eq!(feedback["generations_within_the_window"], 0);
        assert_eq!(history(&world, "").await.json()["verdicts"][0]["reason"], reason);
        assert!(history(&world, "/verdicts.csv").await.text().contains(&reason));
    }
}
