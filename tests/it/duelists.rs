//! The program that has results compared, at a deployment.

use std::io::Cursor;
use std::time::{Duration, Instant};

use bytes::Bytes;
use image::{ImageFormat, Rgb, RgbImage};
use sn17_app::App;
use sn17_app::ports::BlobKey;
use sn17_core::glicko::Outcome;
use sn17_core::ledger::{Contest, Effect, Write};
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, Item, Key, ModelSet, Prompt, Record};
use sn17_core::{Hotkey, ss58};
use sn17_store::conformance::samples;
use sn17_test_support::judge_server::{Fault, ModelServer, greener};
use tokio::process::Command;

use crate::binary;
use crate::deployment::Deployment;
use crate::host::{Host, on_lambda};

on_lambda!(a_pair_that_the_judge_has_no_time_for_is_judged_later);

/// Leaves room for neither of the two deliveries that would be needed if the pair could not be sent again: the queue hides
/// one for 120 s.
const JUDGED_WITHIN: Duration = Duration::from_secs(200);
/// Calls that the judge refuses: a question is tried three times before its pair is put off.
const REFUSALS: usize = 6;

async fn a_pair_that_the_judge_has_no_time_for_is_judged_later(host: Host) {
    // It has no part in what clients and miners do there, so it need not wait for its turn.
    let deployment = host.deployment().unwrap();
    let outputs = &deployment.outputs.worker;
    let judge = ModelServer::start(([127, 0, 0, 1], 0).into(), None, greener).await.unwrap();
    judge.then(vec![Fault::Status(429, Some("1")); REFUSALS]);
    let _duelist = Command::new(binary::duelist())
        .envs(outputs.duelist())
        .env("SN17_JUDGE_URL", judge.url())
        .env("RUST_LOG", "error")
        .kill_on_drop(true)
        .spawn()
        .unwrap();

    let (outcome, _) = judged(deployment, "a green chair", [200, 40].map(picture)).await;
    assert_eq!(outcome, Outcome::Left, "it is greener; asked {:?}", judge.attempts());
}

/// Has whoever judges at a deployment compare two results with these pictures. Who has won, and why.
pub(crate) async fn judged(deployment: &Deployment, prompt: &str, grids: [Bytes; 2]) -> (Outcome, String) {
    let app = deployment.outputs.worker.app().await;
    let sides = [deployment.stranger(), deployment.stranger()].map(|miner| miner.keypair.hotkey());
    let nonce = fight(&app, prompt, sides, grids).await;
    let begun = Instant::now();
    loop {
        match app.duel(nonce).await.unwrap().unwrap().state {
            DuelState::Judged { outcome, explanation, .. } => return (outcome, explanation),
            DuelState::Awaiting { .. } => {}
            other @ (DuelState::Open | DuelState::Void { .. }) => panic!("{other:?}"),
        }
        assert!(begun.elapsed() < JUDGED_WITHIN, "it is never judged");
        tokio::time::sleep(Duration::from_millis(250)).await;
    }
}

/// Two results that wait to be compared.
async fn fight(app: &App, prompt: &str, sides: [Hotkey; 2], grids: [Bytes; 2]) -> DuelNonce {
    let now = app.now();
    let nonce = DuelNonce(now.secs());
    let mut duel = Duel { prompt: Prompt::Text(prompt.to_owned()), ..samples::duel(now) };
    let mut writes = Vec::new();
    for (number, side) in [&mut duel.left, &mut duel.right].into_iter().enumerate() {
        side.hotkey = sides[number];
        let sha256 = [u8::try_from(number).unwrap(); 32];
        side.entry = Entry::Delivered { score: 0.8, sha256, synthetic: true, models: ModelSet::Synthetic };
        let record = Item::Record(Record::fresh(app.policy()));
        writes.push(Write::create(Key::Record(side.hotkey), record, Some(now.plus_secs(3600))));
        let grid = BlobKey(format!("previews/{}/{}.grid.png", duel.task, ss58::encode(&side.hotkey)));
        let blobs = &app.ports().blobs;
        let upload = blobs.begin(&grid).await.unwrap();
        blobs.part(&upload, grids[number].clone()).await.unwrap();
        blobs.finish(&upload).await.unwrap();
    }
    duel.state = DuelState::Awaiting { resends: 0, resend_at: now.plus_secs(1800) };
    let write = Write::create(Key::Duel(nonce), Item::Duel(duel), Some(now.plus_secs(3600)));
    writes.push(write.causing(Effect::Judge(Contest::Duel(nonce))));
    samples::commit(&*app.ports().ledger, now, writes).await.unwrap();
    nonce
}

pub(crate) fn picture(green: u8) -> Bytes {
    let mut png = Cursor::new(Vec::new());
    RgbImage::from_pixel(64, 64, Rgb([60, green, 60])).write_to(&mut png, ImageFormat::Png).unwrap();
    png.into_inner().into()
}
