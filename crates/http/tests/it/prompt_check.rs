//! The operator's own rules for prompts.

use std::future::ready;
use std::sync::{Arc, Mutex};

use sn17_app::{LoadedPrompt, PromptBook, PromptCheck, PromptRefusal};
use sn17_wire::prompt::RefusedWords;

use crate::client::png;
use crate::world::{Answer, FORM, World, form, miner, world_checking};

fn words(list: &str) -> PromptCheck {
    PromptCheck::new(RefusedWords::read(list).unwrap())
}

async fn add(world: &World, prompt: &str) -> Answer {
    world.add(FORM, form(&[("prompt", prompt.as_bytes())])).await
}

#[tokio::test]
async fn a_prompt_with_a_refused_word_is_told_which() {
    let world = world_checking(words("gun\nMachine Gun\n武器"), PromptBook::default()).await;
    for (prompt, word) in [("a toy-GUN", "gun"), ("红色武器模型", "武器")] {
        let answer = add(&world, prompt).await;
        let text = format!("Bad request: Prompt is not accepted here: it contains `{word}`");
        assert_eq!((answer.status, answer.text()), (400, text.as_str()));
    }
    assert_eq!(world.app.ports().ledger.open_tasks().await.unwrap(), 0);
    let metrics = world.get("/metrics").await;
    let line = "sn17_http_refusals_total{route=\"/add_task\",reason=\"prompt_refused\",invariant=\"\"} 2";
    assert!(metrics.text().lines().any(|found| found == line), "{}", metrics.text());
    assert_eq!(add(&world, "a gunner").await.status, 200);
}

#[tokio::test]
async fn synthetic_prompts_have_no_refused_word_either() {
    let texts = ["a red gun", "a red robot", "a blue gun", "a green gun"].map(str::to_owned);
    let world = world_checking(words("gun"), PromptBook::new(texts.into(), Vec::new())).await;
    for number in 1..=3 {
        assert_eq!(world.pull(&miner(number)).await.1, "a red robot");
    }
}

#[tokio::test]
async fn a_service_is_asked_about_what_the_words_let_through() {
    let asked = Arc::new(Mutex::new(Vec::new()));
    let seen = Arc::clone(&asked);
    let check = words("gun").asking(move |prompt| {
        seen.lock().unwrap().push(prompt.clone());
        ready(match prompt {
            LoadedPrompt::Text(text) if text == "a knife" => {
                Err(PromptRefusal::Refused("it is flagged as violence".to_owned()))
            }
            LoadedPrompt::Text(text) if text == "a spoon" => {
                Err(PromptRefusal::Unchecked { retry_after_secs: 7 })
            }
            LoadedPrompt::Text(_) | LoadedPrompt::Image(_) => Ok(()),
        })
    });
    let world = world_checking(check, PromptBook::default()).await;
    assert_eq!(add(&world, "a gun").await.status, 400);
    let answer = add(&world, "a knife").await;
    let text = "Bad request: Prompt is not accepted here: it is flagged as violence";
    assert_eq!((answer.status, answer.text()), (400, text));
    let answer = add(&world, "a spoon").await;
    let text = "Service unavailable: Prompts cannot be checked at the moment";
    assert_eq!((answer.status, answer.text(), answer.header("retry-after")), (503, text, "7"));
    assert_eq!(world.app.ports().ledger.open_tasks().await.unwrap(), 0);

    let picture = png(8, 8);
    assert_eq!(world.add(FORM, form(&[("image", &picture)])).await.status, 200);
    assert_eq!(add(&world, "a fork").await.status, 200);
    let texts = ["a knife", "a spoon"].map(|text| LoadedPrompt::Text(text.to_owned()));
    let [knife, spoon] = texts;
    let all = [knife, spoon, LoadedPrompt::Image(picture.into()), LoadedPrompt::Text("a fork".to_owned())];
    assert_eq!(*asked.lock().unwrap(), all);
}
