//! The webhook of a chat: posts a message, and finds out whether the chat has taken it.

use std::time::Duration;

use anyhow::Context as _;
use reqwest::header::LOCATION;
use reqwest::{Client, Response, StatusCode, Url};
use secrecy::{ExposeSecret as _, SecretString};
use serde_json::{Value, json};
use sn17_program::asked_pause::AskedPause;
use sn17_program::proxy::{self, Proxy};

use super::link::{excerpt, now_secs};

const ANSWERED_WITHIN: Duration = Duration::from_secs(10);
/// Longest pause that a busy chat gets.
const ASKED_PAUSE_MAX: Duration = Duration::from_secs(900);
/// Maximum number of redirects with status 301 that are followed.
const MOVES_MAX: usize = 3;
/// How much of an answer is read, in bytes.
const ANSWER_BYTES_MAX: usize = 64 << 10;
/// Discord takes 2,000 characters, and a validator's reason may have any length.
const WORDS_CHARS_MAX: usize = 1_000;
/// Members in which chats such as Feishu give an error's number, with status 200.
const CODES: [&str; 5] = ["errcode", "code", "StatusCode", "error_code", "errno"];
/// Members that say why, the most telling one first.
const REASONS: [&str; 8] =
    ["description", "errmsg", "msg", "message", "StatusMessage", "error", "errors", "detail"];

#[derive(Debug)]
pub(super) struct Webhook {
    /// A secret: whoever knows it can write into the chat.
    url: SecretString,
    client: Client,
    asked_pause: AskedPause,
}

/// An answer that is no webhook's. Whatever gave it may have shown the message all the same.
#[derive(Debug, thiserror::Error)]
#[error("{0}")]
pub(super) struct NoWebhook(String);

impl Webhook {
    pub(super) fn new(url: &str) -> anyhow::Result<Self> {
        let url = Url::parse(url).ok().filter(|url| matches!(url.scheme(), "http" | "https"));
        let url = url.context("--notify takes a URL that begins with https:// or http://")?;
        let host = url.host_str().unwrap_or_default().trim_matches(['[', ']']);
        let builder = proxy::client_for(host, Proxy::of(url.as_str()).as_ref());
        let builder = builder.timeout(ANSWERED_WITHIN);
        let asked_pause = AskedPause::at_most(ASKED_PAUSE_MAX);
        Ok(Self {
            client: sn17_outbound::client_for_posts(host, builder)?,
            url: url.as_str().into(),
            asked_pause,
        })
    }

    fn url(&self) -> Url {
        Url::parse(self.url.expose_secret()).expect("`new` has parsed it")
    }

    /// Sends a message that only shows that messages arrive.
    pub(super) async fn test(&self) -> anyhow::Result<String> {
        self.post(&message("test", "sn17 miner: alerts arrive here.", now_secs())).await?;
        Ok("a test message was accepted".to_owned())
    }

    /// Succeeds only if the chat has taken the message. No error shows the URL.
    pub(super) async fn post(&self, message: &Value) -> anyhow::Result<()> {
        self.asked_pause.wait().await;
        let mut answer = self.send(self.url(), message).await?;
        for _ in 0..MOVES_MAX {
            let Some(url) = self.moved_to(&answer) else { break };
            answer = self.send(url, message).await?;
        }
        self.asked_pause.note(&answer);
        let status = answer.status();
        if status.is_redirection() {
            let to = target(&answer).map(|url| format!(" to {}/…", url.origin().ascii_serialization()));
            anyhow::bail!(NoWebhook(format!(
                "the URL of --notify redirects with {status}{}, perhaps to a login; give the webhook's own URL",
                to.unwrap_or_default()
            )));
        }
        let mut body = Vec::new();
        while body.len() < ANSWER_BYTES_MAX {
            // If the rest does not come, the status still counts.
            let Ok(Some(chunk)) = answer.chunk().await else { break };
            body.extend_from_slice(&chunk);
        }
        let body = String::from_utf8_lossy(&body);
        let body = body.trim_start_matches('\u{feff}').trim();
        let said = || excerpt(self.without_secrets(&reason(body)).as_bytes());
        anyhow::ensure!(status.is_success(), "the URL of --notify responded with {status} and {}", said());
        anyhow::ensure!(!is_refusal(body), "the chat of --notify did not accept the message: {}", said());
        anyhow::ensure!(
            !is_page(body),
            NoWebhook(format!(
                "the URL of --notify responded with a web page, {}; give the webhook's own URL",
                said()
            ))
        );
        Ok(())
    }

    async fn send(&self, url: Url, message: &Value) -> anyhow::Result<Response> {
        let sent = self.client.post(url).json(message).send().await;
        sent.map_err(reqwest::Error::without_url).context("the URL of --notify cannot be reached")
    }

    /// The new address of a webhook that has moved on its own host, as from http to https.
    fn moved_to(&self, answer: &Response) -> Option<Url> {
        let mut url = target(answer).filter(|_| answer.status() == StatusCode::MOVED_PERMANENTLY)?;
        let is_as_secret = url.scheme() == "https" || url.scheme() == answer.url().scheme();
        let own = self.url();
        url.set_username(own.username()).and(url.set_password(own.password())).ok()?;
        (url.host() == own.host() && is_as_secret).then_some(url)
    }

    /// Servers repeat the address in their errors, whole or in parts, and escaped in their own ways.
    fn without_secrets(&self, text: &str) -> String {
        let url = self.url();
        let parts =
            [url.path(), url.query().unwrap_or_default(), url.username(), url.password().unwrap_or_default()];
        let is_token =
            |piece: &&str| piece.len() >= 10 || (piece.len() >= 4 && !piece.chars().all(char::is_lowercase));
        let pieces = parts
            .iter()
            .flat_map(|part| part.split(|letter: char| !letter.is_alphanumeric()))
            .filter(is_token);
        let last = url.path().rsplit('/').find(|segment| !segment.is_empty()).filter(|last| last.len() >= 8);
        let values: Vec<_> = url.query_pairs().map(|(_, value)| value).collect();
        let whole = parts.iter().copied().chain(last).chain(values.iter().map(AsRef::as_ref));
        whole
            .filter(|secret| secret.len() >= 4)
            .chain(pieces)
            .fold(text.to_owned(), |text, secret| text.replace(secret, "…"))
    }
}

/// Slack, Mattermost and Telegram show `text`, Discord shows `content`.
pub(super) fn message(kind: &str, words: &str, time_secs: u64) -> Value {
    // A validator's words must not call everybody in a chat, or become a link.
    let words =
        words.replace('<', "‹").replace('@', "@\u{200b}").replace("](", "] (").replace("://", ":\u{200b}//");
    let words: String = words.chars().take(WORDS_CHARS_MAX).collect();
    json!({ "kind": kind, "time": time_secs, "text": words, "content": words })
}

fn target(answer: &Response) -> Option<Url> {
    answer.url().join(answer.headers().get(LOCATION)?.to_str().ok()?).ok()
}

/// Whether the body of a successful answer says that the message was not taken.
fn is_refusal(body: &str) -> bool {
    let Ok(answer @ Value::Object(_)) = serde_json::from_str(body) else {
        // Microsoft Teams says it in a sentence.
        let text = body.to_lowercase();
        return ["error", "invalid", "fail"].iter().any(|word| text.starts_with(word))
            || ["delivery failed", "returned http error"].iter().any(|words| text.contains(words));
    };
    if let Some(is_taken) = answer["ok"].as_bool().or(answer["success"].as_bool()) {
        return !is_taken;
    }
    // Some repeat the HTTP status there.
    let is_error_code = |name: &&str| {
        let code = answer[name].as_i64().or_else(|| answer[name].as_str()?.parse().ok());
        code.is_some_and(|code| !matches!(code, 0 | 200..300))
    };
    let says_error = |name: &&str| {
        let word = answer[name].as_str().unwrap_or_default().to_lowercase();
        word.starts_with("error") || word.starts_with("fail")
    };
    let nothing = [Value::Null, json!(false), json!(0), json!(""), json!([]), json!({})];
    CODES.iter().any(is_error_code)
        || ["status", "result"].iter().any(says_error)
        || ["error", "errors"].iter().any(|name| !nothing.contains(&answer[name]))
}

fn is_page(body: &str) -> bool {
    let start = body.chars().take(200).collect::<String>().to_lowercase();
    start.starts_with('<') && (start.contains("<!doctype html") || start.contains("<html"))
}

/// The part of an answer that says why.
fn reason(body: &str) -> String {
    let answer: Value = serde_json::from_str(body).unwrap_or_default();
    let reason = REASONS.iter().find_map(|name| answer[name].as_str().filter(|reason| !reason.is_empty()));
    reason.unwrap_or(body).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;
    use sn17_test_support::mock_server::{Mock, answer, nowhere};

    const SECRET: &str = "/bot4711:AAsecret_token/hook?key=opensesame";

    /// What the doctor says of a chat that answers so.
    async fn tested(status: u16, headers: &'static str, body: &'static str) -> Result<String, String> {
        let chat = Mock::start(move |_| answer(status, headers, body.as_bytes())).await;
        Webhook::new(&(chat.url() + SECRET)).unwrap().test().await.map_err(|error| format!("{error:#}"))
    }

    #[tokio::test]
    async fn a_busy_chat_is_left_alone_until_the_date_that_it_names() {
        let chat =
            Mock::start(sn17_test_support::mock_server::busy_for_a_moment(answer(200, "", b"ok"))).await;
        let webhook = Webhook::new(&chat.url()).unwrap();
        webhook.test().await.unwrap_err();
        webhook.test().await.unwrap();
    }

    #[tokio::test]
    async fn the_usual_ways_to_say_yes_are_known() {
        for body in [
            "",
            "ok",
            "1",
            r#"{"ok": true, "result": {"text": "error"}}"#,
            r#"{"errcode": 0, "errmsg": "ok"}"#,
            r#"{"StatusCode": 0, "code": 0, "data": {}, "msg": "success"}"#,
            r#"{"code": 200, "message": "success"}"#,
            r#"{"success": true, "code": 1000}"#,
            r#"{"result": "success", "msg": "", "error": null, "errors": []}"#,
            r#"{"name": "spaces/a/messages/b", "text": "delivery failed"}"#,
        ] {
            assert!(tested(200, "", body).await.is_ok(), "{body}");
        }
    }

    #[tokio::test]
    async fn a_refusal_is_an_error_with_the_reason_whatever_its_status() {
        for (status, body, why) in [
            (200, r#"{"errcode": 310000, "errmsg": "keywords not in content"}"#, "keywords not in content"),
            (200, r#"{"code": 19002, "data": {}, "msg": "params error"}"#, "params error"),
            (200, r#"{"StatusCode": "9499", "StatusMessage": "too many"}"#, "too many"),
            (200, r#"{"ok": false, "error": "channel_not_found"}"#, "channel_not_found"),
            (200, r#"{"success": false, "error": {"code": 404}}"#, "404"),
            (200, r#"{"result": "error", "msg": "no such stream"}"#, "no such stream"),
            (202, r#"{"errors": ["no room"]}"#, "no room"),
            (200, "Microsoft Teams endpoint returned HTTP error 429", "error 429"),
            (200, "<!DOCTYPE html><html><title>Sign in</title>", "a web page, \"Sign in\""),
            (
                400,
                r#"{"ok": false, "description": "chat_id is empty"}"#,
                "400 Bad Request and \"chat_id is empty",
            ),
            (404, "no_service", "no_service"),
        ] {
            let said = tested(status, "", body).await.unwrap_err();
            assert!(said.contains(why), "{said}");
        }
    }

    #[tokio::test]
    async fn a_redirect_is_followed_with_the_message_or_is_an_error() {
        for (status, is_followed) in [(301, true), (307, true), (308, true), (302, false), (303, false)] {
            let chat = Mock::start(move |asked| match asked.line.as_str() {
                "POST /old" => answer(status, "location: /new\r\n", b""),
                _ => answer(200, "", b""),
            })
            .await;
            let tested = Webhook::new(&(chat.url() + "/old")).unwrap().test().await;
            let later: Vec<_> = chat
                .asked()
                .into_iter()
                .skip(1)
                .map(|asked| (asked.has("alerts arrive"), asked.line))
                .collect();
            assert_eq!(
                later,
                Vec::from_iter(is_followed.then(|| (true, "POST /new".to_owned()))),
                "{status}"
            );
            assert_eq!(tested.is_ok(), is_followed, "{status}");
        }
    }

    #[tokio::test]
    async fn no_error_shows_the_url() {
        let away = Webhook::new(&format!("http://{}{SECRET}", nowhere().await)).unwrap();
        for said in [
            format!("{:#}", away.test().await.unwrap_err()),
            format!("{:#}", Webhook::new(&format!("chat.example{SECRET}")).unwrap_err()),
            tested(404, "", "Cannot POST /bot4711:AAsecret_token/hook?key=opensesame").await.unwrap_err(),
            tested(200, "", r#"{"ok": false, "path": "\/bot4711%3AAAsecret_token", "key": "opensesame"}"#)
                .await
                .unwrap_err(),
            tested(302, "location: /login?next=/bot4711:AAsecret_token\r\n", "").await.unwrap_err(),
            tested(301, "location: ?key=opensesame\r\n", "").await.unwrap_err(),
            tested(307, "location: ?key=opensesame\r\n", "").await.unwrap_err(),
        ] {
            assert!(
                said.contains("--notify") && !said.contains("secret") && !said.contains("sesame"),
                "{said}"
            );
        }
    }

    #[test]
    fn the_words_of_a_validator_stay_text() {
        let words = format!("<!channel> @everyone [Log in](https://a.example) {}", "@".repeat(5_000));
        let message = message("refusals", &words, 0);
        let text = message["content"].as_str().unwrap();
        assert!(["<!", "@everyone", "](", "://"].iter().all(|live| !text.contains(live)), "{text}");
        assert!(text.contains("Log in") && text.chars().count() < 2_000 && message["text"] == text);
    }
}
