//! The gallery of winners.

use axum::body::Body;
use axum::http::Request;
use bytes::Bytes;
use serde_json::json;
use sn17_app::ports::BlobKey;
use sn17_app::{GALLERY_PLACES, GALLERY_SPLAT_BYTES_MAX, PromptBook, PromptCheck};
use sn17_core::glicko::Outcome;
use sn17_core::ledger::Write;
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, Item, Key, ModelSet, Prompt, Submission};
use sn17_core::{TaskId, ss58};
use sn17_splat::{Export, Limits};
use sn17_store::conformance::samples;
use sn17_wire::prompt::RefusedWords;
use sn17_wire::v1::timestamp;

use crate::results::{spz, succeeded};
use crate::world::{Answer, World, world, world_checking};

const HOUR_SECS: u64 = 3600;
const DAY_SECS: u64 = 24 * HOUR_SECS;

async fn look(world: &World, path: &str) -> Answer {
    world.send(Request::get(path).body(Body::empty()).unwrap()).await
}

async fn prompts(world: &World) -> Vec<String> {
    let gallery = look(world, "/duels/gallery").await.json();
    gallery["winners"].as_array().unwrap().iter().map(|one| one["prompt"].as_str().unwrap().into()).collect()
}

async fn splats(world: &World, nonce: u64) -> Answer {
    look(world, &format!("/duels/gallery/{nonce}/unpacked.spz")).await
}

async fn put_blob(world: &World, key: String, content: Vec<u8>) {
    let blobs = &world.app.ports().blobs;
    let upload = blobs.begin(&BlobKey(key)).await.unwrap();
    blobs.part(&upload, Bytes::from(content)).await.unwrap();
    blobs.finish(&upload).await.unwrap();
}

/// A duel of a second from now that the left side has won with `spz(1.0)` against `spz(2.0)`. Returns its nonce.
async fn won(world: &World, prompt: &str) -> u64 {
    fought(world, prompt, |_, _| {}).await
}

/// The same with a change to the duel, or to what both submissions begin as.
async fn fought(world: &World, prompt: &str, change: impl FnOnce(&mut Duel, &mut Submission)) -> u64 {
    world.advance(1);
    let now = world.app.now();
    let (task, prompt) = (TaskId::new(now, 1), Prompt::Text(prompt.to_owned()));
    let mut duel = Duel { task, prompt, state: samples::judged(now), ..samples::duel(now) };
    let entry =
        Entry::Delivered { score: 0.75, sha256: [1; 32], synthetic: true, models: ModelSet::Synthetic };
    (duel.left.entry, duel.right.entry) = (entry.clone(), entry);
    let mut submission = samples::submission(now, now.plus_secs(9 * DAY_SECS));
    submission.sha256 = sn17_app::sha256(&now.0.to_le_bytes());
    change(&mut duel, &mut submission);
    let mut writes = vec![Write::create(Key::Duel(DuelNonce(now.secs())), Item::Duel(duel.clone()), None)];
    for (side, x) in duel.sides().into_iter().zip([1.0, 2.0]) {
        let blob = format!("submissions/{}-{}.spz", now.secs(), side.uid);
        put_blob(world, blob.clone(), spz(x)).await;
        put_blob(world, format!("previews/{task}/{}.front.png", ss58::encode(&side.hotkey)), spz(x)).await;
        let item = Item::Submission(Submission { blob: Some(blob), ..submission.clone() });
        writes.push(Write::create(
            Key::Submission(task, side.hotkey),
            item,
            Some(now.plus_secs(2 * DAY_SECS)),
        ));
    }
    samples::commit(&*world.app.ports().ledger, now, writes).await.unwrap();
    now.secs()
}

fn end_as(duel: &mut Duel, end: Outcome) {
    if let DuelState::Judged { outcome, .. } = &mut duel.state {
        *outcome = end;
    }
}

#[tokio::test]
async fn a_winner_is_listed_with_its_own_files() {
    let world = world().await;
    assert_eq!(look(&world, "/duels/gallery").await.json(), json!({ "winners": [] }));
    let nonce = fought(&world, "a fox", |duel, _| end_as(duel, Outcome::Right)).await;
    let [front, turntable, unpacked] =
        ["front.png", "turntable.webp", "unpacked.spz"].map(|file| format!("/duels/gallery/{nonce}/{file}"));
    let winner = json!({
        "duel": nonce, "prompt": "a fox", "hotkey": ss58::encode(&samples::hotkey(2)), "uid": 2, "score": 0.75,
        "synthetic": true, "models": "synthetic", "won_at": timestamp(world.app.now()),
        "front": front, "turntable": turntable, "unpacked": unpacked,
    });
    assert_eq!(look(&world, "/duels/gallery").await.json(), json!({ "winners": [winner] }));
    assert_eq!(look(&world, &front).await.body, spz(2.0));
    let plain = look(&world, &unpacked).await;
    assert_eq!(plain.body, Export::Unpacked.convert(spz(2.0), &Limits::default()).unwrap());
    let request = Request::get(&unpacked).header("accept-encoding", "gzip, zstd").body(Body::empty());
    let encoded = world.send(request.unwrap()).await;
    assert_eq!((encoded.header("content-encoding"), &encoded.body), ("zstd", &spz(2.0)));
    assert_eq!(encoded.header("vary"), "accept-encoding");
    assert_ne!(encoded.header("etag"), plain.header("etag"));
    for file in ["turntable.webp", "splat.spz", "neutral.png"] {
        assert_eq!(look(&world, &format!("/duels/gallery/{nonce}/{file}")).await.status, 404, "{file}");
    }
}

#[tokio::test]
async fn only_winners_of_allowed_texts_with_small_splats_are_shown() {
    let check = PromptCheck::new(RefusedWords::read("gun").unwrap());
    let world = world_checking(check, PromptBook::default()).await;
    let picture = Prompt::Image { blob: "prompts/one".to_owned(), sha256: [3; 32] };
    let hidden = [
        fought(&world, "open", |duel, _| duel.state = DuelState::Open).await,
        fought(&world, "a draw", |duel, _| end_as(duel, Outcome::Draw)).await,
        fought(&world, "a picture", |duel, _| duel.prompt = picture).await,
        fought(&world, "too large", |_, submission| submission.bytes = GALLERY_SPLAT_BYTES_MAX + 1).await,
        won(&world, "a gun").await,
        won(&world, "large").await,
    ];
    fought(&world, "large", |_, submission| submission.bytes = GALLERY_SPLAT_BYTES_MAX).await;
    assert_eq!(prompts(&world).await, ["large"], "one winner for a prompt");
    assert_eq!(prompts(&world).await, ["large"]);
    for nonce in hidden {
        assert_eq!(splats(&world, nonce).await.status, 404);
    }
}

#[tokio::test]
async fn one_file_is_shown_once_however_often_it_wins() {
    let world = world().await;
    for prompt in ["a taxi", "a yellow taxi", "a cab"] {
        fought(&world, prompt, |_, submission| submission.sha256 = [7; 32]).await;
        assert_eq!(prompts(&world).await, ["a taxi"]);
    }
}

#[tokio::test]
async fn the_files_of_a_winner_go_when_its_prompt_is_refused() {
    let world =
        world_checking(PromptCheck::new(RefusedWords::read("gun").unwrap()), PromptBook::default()).await;
    let nonce = won(&world, "a gun").await;
    let places = format!(r#"[{{"duel":{nonce},"until":{}}}]"#, world.app.now().plus_secs(HOUR_SECS).0);
    put_blob(&world, "submissions/gallery.json".to_owned(), places.into_bytes()).await;
    assert_eq!(splats(&world, nonce).await.status, 404);
}

#[tokio::test]
async fn a_clients_result_is_not_shown_even_if_it_is_shared() {
    let (world, id) = succeeded().await;
    assert_eq!(world.act(axum::http::Method::POST, &id, "/share", "").await.status, 200);
    assert_eq!(prompts(&world).await, [""; 0]);
}

#[tokio::test]
async fn no_more_splats_become_public_in_a_day_than_there_are_places() {
    let world = world().await;
    let mut nonces = Vec::new();
    for number in 0..=GALLERY_PLACES {
        nonces.push(won(&world, &format!("thing {number}")).await);
    }
    let first_day = prompts(&world).await;
    assert_eq!((first_day.len(), &*first_day[0]), (GALLERY_PLACES, "thing 12"));
    assert_eq!(splats(&world, nonces[0]).await.status, 404);

    world.advance(DAY_SECS - 60);
    for number in 0..GALLERY_PLACES {
        nonces.push(won(&world, &format!("later {number}")).await);
    }
    world.advance(59 - GALLERY_PLACES as u64);
    assert_eq!(prompts(&world).await, first_day);
    assert_eq!(splats(&world, nonces[13]).await.status, 404);
    world.advance(1);
    assert!(prompts(&world).await.iter().all(|prompt| prompt.starts_with("later")));
    assert_eq!(splats(&world, nonces[13]).await.status, 200);

    world.advance(599);
    assert_eq!(splats(&world, nonces[1]).await.status, 200, "for a page that is still open");
    world.advance(1);
    assert_eq!(splats(&world, nonces[1]).await.status, 404);
}

#[tokio::test]
async fn a_winner_leaves_the_list_before_its_splat_expires() {
    let world = world().await;
    let nonce = won(&world, "a fox").await;
    world.advance(2 * DAY_SECS - 601);
    assert_eq!(prompts(&world).await, ["a fox"]);
    world.advance(1);
    assert_eq!((prompts(&world).await.len(), splats(&world, nonce).await.status), (0, 200));
    world.advance(HOUR_SECS);
    assert_eq!(splats(&world, nonce).await.status, 404);
}

#[tokio::test]
async fn a_damaged_list_of_places_is_replaced() {
    let world = world().await;
    put_blob(&world, "submissions/gallery.json".to_owned(), b"[{".to_vec()).await;
    let nonce = won(&world, "a fox").await;
    assert_eq!((prompts(&world).await.len(), splats(&world, nonce).await.status), (1, 200));
}

#[tokio::test]
async fn the_places_of_release_0_4_are_kept() {
    let world = world().await;
    let nonce = won(&world, "a fox").await;
    assert_eq!(splats(&world, nonce).await.status, 404);
    let places = format!(r#"[{{"duel":{nonce},"until":{}}}]"#, world.app.now().plus_secs(HOUR_SECS).0);
    put_blob(&world, "submissions/gallery.json".to_owned(), places.into_bytes()).await;
    assert_eq!(splats(&world, nonce).await.status, 200);
}
