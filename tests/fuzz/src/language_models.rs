//! What the servers of language models answer.

use std::cell::{OnceCell, RefCell};
use std::sync::Arc;

use axum::Router;
use axum::body::Bytes;
use axum::http::StatusCode;
use sn17_app::{Host, Judge as _, LoadedPrompt, Question};
use sn17_core::UnixMs;
use sn17_core::judging::ISSUES_CHARS_MAX;
use sn17_core::policy::JudgeRules;
use sn17_core::prompts::Seen;
use sn17_llm::generators::{Generator, Method, Settings};
use sn17_llm::{Chat, Endpoint, Moderation, ModerationArgs, OpenAiJudge};

use crate::network::PICTURE;
use crate::{block_on, serve};

thread_local! {
    /// What the server answers. It runs on the thread of its clients.
    static REPLY: RefCell<(StatusCode, Bytes)> = const { RefCell::new((StatusCode::OK, Bytes::new())) };
    static CLIENTS: OnceCell<(Arc<Chat>, Moderation)> = const { OnceCell::new() };
}

fn host() -> Host {
    Host { now: Arc::new(|| UnixMs(1_800_000_000_000)), random: Arc::new(|| 17) }
}

/// Starts a server on this machine, and returns its clients.
async fn connect() -> (Arc<Chat>, Moderation) {
    let url = serve(Router::new().fallback(async |_: Bytes| REPLY.with_borrow(Clone::clone))).await + "/v1";
    let chat = Chat::new(Endpoint { tries: 1, ..Endpoint::new(&url, "model") }, host());
    let options = ModerationArgs {
        moderation_url: Some(url),
        moderation_timeout_secs: 60,
        ..ModerationArgs::default()
    };
    (Arc::new(chat.expect("it is valid")), options.moderation().ok().flatten().expect("it is valid"))
}

/// The input is the body of every reply. It comes as a refusal if it begins with a blank.
pub(crate) fn completion(input: &[u8]) -> bool {
    let status = if input.starts_with(b" ") { StatusCode::BAD_REQUEST } else { StatusCode::OK };
    REPLY.set((status, Bytes::copy_from_slice(input)));
    CLIENTS.with(|clients| {
        let (chat, moderation) = clients.get_or_init(|| block_on(connect()));
        block_on(async {
            let prompt = LoadedPrompt::Text("a red chair".to_owned());
            let is_taken = moderation.check(prompt.clone()).await.is_ok();
            is_taken | is_verdict(chat, prompt).await | has_prompts(chat).await
        })
    })
}

async fn is_verdict(chat: &Arc<Chat>, prompt: LoadedPrompt) -> bool {
    let question = Question { prompt, first: PICTURE, second: PICTURE, seed: 17 };
    let judge = || OpenAiJudge::new(Arc::clone(chat));
    let mut is_verdict = false;
    for judge in [judge(), judge().one_at_a_time(JudgeRules::default())] {
        let Ok(answer) = judge.ask(&question).await else { continue };
        assert!(
            answer.issues.chars().count() <= ISSUES_CHARS_MAX && !answer.issues.contains(char::is_control)
        );
        is_verdict = true;
    }
    is_verdict
}

async fn has_prompts(chat: &Arc<Chat>) -> bool {
    let mut prompts = Vec::new();
    for method in [Method::Lists, Method::Sentences] {
        let generator =
            Generator::new(method, vec![Arc::clone(chat)], Settings::default(), Seen::new(100), host());
        let mut generator = generator.expect("its settings are valid");
        generator.step().await;
        prompts.extend(generator.take().prompts);
    }
    assert!(!prompts.iter().any(|prompt| prompt.contains(char::is_control)), "{prompts:?}");
    !prompts.is_empty()
}
