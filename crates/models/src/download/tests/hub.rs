//! What is particular to Hugging Face and its mirrors: commits, tokens, hosts for large files, and limits.

use std::time::SystemTime;

use reqwest::header::{HeaderMap, HeaderName};

use super::server::Step;
use super::*;

const TOKEN: (&str, &str) = ("HF_TOKEN", "made-up");
const BEARER: &str = "bearer made-up";
const AT_COMMIT: &str = "get /owner/model/resolve/c0ffee/weights all";
const ON_MAIN: &str = "get /owner/model/resolve/main/weights all";

/// Downloads from the hub at this address, with these variables.
async fn from_hub(address: &str, variables: &[(&str, &str)]) -> Result<(), DownloadError> {
    let endpoint = format!("http://{address}");
    let variables = [variables, &[("HF_ENDPOINT", &endpoint)]].concat();
    let hub =
        Hub::of(|name| variables.iter().find(|(known, _)| *known == name).map(|(_, value)| value.into()));
    let file = file_at("https://huggingface.co/owner/model/resolve/c0ffee/weights".to_owned());
    let folder = tempfile::tempdir().unwrap();
    get_with(Setup { hub, ..setup() }, &file, folder.path()).await?;
    assert_complete(&folder);
    Ok(())
}

fn status(status: &str) -> Vec<Step> {
    answer(status, &["content-length: 0"], b"")
}

fn redirect(to: &str) -> Vec<Step> {
    answer("302 Found", &[&format!("location: {to}"), "content-length: 0"], b"")
}

fn credentials(server: &Server) -> Vec<String> {
    server.headers("authorization", "none")
}

#[tokio::test]
async fn the_commit_is_asked_for_and_the_branch_only_where_that_is_unknown() {
    let hub = Server::start([ok(BYTES, TEXT)]).await;
    from_hub(&hub.host, &[]).await.unwrap();
    assert_eq!(hub.requests(), [AT_COMMIT]);
    for unknown in ["404 Not Found", "403 Forbidden", "400 Bad Request"] {
        let mirror = Server::start([status(unknown), ok(BYTES, TEXT)]).await;
        from_hub(&mirror.host, &[]).await.unwrap();
        assert_eq!(mirror.requests(), [AT_COMMIT, ON_MAIN]);
    }
    for file in crate::open::PUBLISHED {
        assert!(crate::download::hub::on_main(&file.url).is_some(), "{} names no commit", file.url);
    }
}

#[tokio::test]
async fn a_token_or_a_password_goes_to_the_hub_and_to_no_other_origin() {
    // The password goes before the token.
    for (user, expected) in [("", BEARER), ("me:pw@", "basic bwu6chc=")] {
        let files = Server::start([redirect("/again"), ok(BYTES, TEXT)]).await;
        let hub =
            Server::start([redirect("/renamed"), redirect(&format!("http://{}/large", files.host))]).await;
        from_hub(&format!("{user}{}", hub.host), &[TOKEN]).await.unwrap();
        assert_eq!(credentials(&hub), [expected; 2]);
        assert_eq!(credentials(&files), ["none"; 2]);
    }
    let hub = Hub::of(|name| (name == TOKEN.0).then(|| TOKEN.1.into()));
    assert!(hub.address("https://huggingface.co/weights").unwrap().token.is_some());
    assert!(hub.address("https://huggingface.co.example/weights").unwrap().token.is_none());
}

#[tokio::test]
async fn a_malformed_token_is_named_but_neither_quoted_nor_sent() {
    let hub = Server::start([ok(BYTES, TEXT)]).await;
    let error = from_hub(&hub.host, &[(TOKEN.0, "made-up\ntoken")]).await.unwrap_err();
    assert!(!format!("{error} {error:?}").contains("made-up"), "{error:?}");
    assert_says(Err(error), "HF_TOKEN contains a line break");
    assert!(hub.requests().is_empty());
}

#[tokio::test]
async fn a_refusal_names_the_variable_to_change_and_not_its_value() {
    for (user, variables, words) in [
        ("", &[] as &[_], "if it requires a token, set HF_TOKEN"),
        ("", &[TOKEN], "check the token in HF_TOKEN"),
        ("me:made-up@", &[], "check the user and the password in HF_ENDPOINT"),
    ] {
        let mirror = Server::start([(); 4].map(|()| status("401 Unauthorized"))).await;
        let error = from_hub(&format!("{user}{}", mirror.host), variables).await.unwrap_err();
        assert!(!format!("{error} {error:?}").contains(TOKEN.1), "{error:?}");
        assert_says(Err(error), words);
    }
}

#[tokio::test]
async fn offline_nothing_is_asked_for() {
    let hub = Server::start([ok(BYTES, TEXT)]).await;
    for yes in ["1", "ON", "true", "Yes"] {
        let error = from_hub(&hub.host, &[("HF_HUB_OFFLINE", yes)]).await.unwrap_err();
        assert!(error.is_without_network());
        assert_says(Err(error), "HF_HUB_OFFLINE forbids");
    }
    assert!(hub.requests().is_empty());
    from_hub(&hub.host, &[("HF_HUB_OFFLINE", "0")]).await.unwrap();
}

#[tokio::test]
async fn a_machine_that_has_had_an_answer_is_not_without_a_network() {
    let blocked = Server::start([]).await;
    let elsewhere = redirect(&format!("http://{}/large?signature=secret", blocked.host));
    let hub = Server::start(vec![elsewhere.clone(); 1 + PAUSES.len()]).await;
    let error = from_hub(&hub.host, &[]).await.unwrap_err();
    assert!(!error.is_without_network() && !error.to_string().contains("secret"), "{error}");
    assert_says(
        Err(error),
        &format!("{} keeps the file on {}, which cannot be reached", hub.host, blocked.host),
    );

    let gone_later = Server::start([elsewhere]).await;
    assert!(!from_hub(&gone_later.host, &[]).await.unwrap_err().is_without_network());
}

#[tokio::test]
async fn a_pause_beyond_our_own_is_waited_for() {
    let limited =
        answer("429 Too Many Requests", &[r#"ratelimit: "resolvers";r=0;t=1"#, "content-length: 0"], b"");
    let hub = Server::start([limited, ok(BYTES, TEXT)]).await;
    let started = std::time::Instant::now();
    from_hub(&hub.host, &[]).await.unwrap();
    assert!(started.elapsed() >= Duration::from_secs(1));
    assert!(LIMITS.asked_pause_max >= Duration::from_secs(300), "the hub counts over five minutes");
}

#[test]
fn a_pause_is_read_in_each_form() {
    let now = SystemTime::UNIX_EPOCH + Duration::from_secs(60);
    let at_two = ("retry-after", "Thu, 01 Jan 1970 00:02:00 GMT");
    for (headers, secs) in [
        (&[("retry-after", "7")] as &[_], Some(7)),
        (&[at_two], Some(60)),
        (&[("retry-after", "Thu, 01 Jan 1970 00:00:01 GMT")], Some(0)),
        (&[("ratelimit", r#""resolvers";r=0;t=55"#), ("retry-after", "7")], Some(55)),
        (&[("ratelimit", r#""day";r=9;t=80000, "api"; t=20; r=0"#)], Some(20)),
        (&[("ratelimit", "t=soon"), ("retry-after", "-1")], None),
    ] {
        let pairs =
            headers.iter().map(|&(name, value)| (HeaderName::from_static(name), value.parse().unwrap()));
        let pause = answer::asked_pause(&pairs.collect::<HeaderMap>(), now);
        assert_eq!(pause, secs.map(Duration::from_secs), "{headers:?}");
    }
}
