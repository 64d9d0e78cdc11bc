//! The operator's own prompts and pictures, from the bucket to the miners and the scorer, each with its own rights.

use std::time::SystemTime;

use aws_credential_types::Credentials;
use aws_sigv4::http_request::{SignableBody, SignableRequest, SigningSettings, sign};
use aws_sigv4::sign::v4::SigningParams;
use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use reqwest::Method;
use serde_json::json;
use sn17_app::{App, PromptBook, PullAnswer};
use sn17_aws::native;
use sn17_core::ledger::Write;
use sn17_core::state::Key;
use sn17_store::conformance::samples;

use crate::cannot_run;
use crate::deployed::kill_functions;
use crate::host::{Host, on_lambda};
use crate::payload;
use crate::server::{Answer, Server};

on_lambda!(miners_get_what_the_operator_has_put_into_the_bucket);

const PROMPT: &str = "ein Drache aus Kirschholz";

/// A call of the emulator's Lambda API by the account's owner. An SDK for two calls would take long to compile.
async fn call_lambda(server: &Server, method: Method, path: &str, body: &'static str) -> Answer {
    let outputs = &server.deployment().outputs.worker;
    let url = format!("{}/2015-03-31/{path}", outputs.endpoint);
    let owner = Credentials::new(&outputs.key, &outputs.key, None, None, "outputs").into();
    let signer = SigningParams::builder().identity(&owner).region(&outputs.region).name("lambda");
    let signer = signer.time(SystemTime::now()).settings(SigningSettings::default()).build().unwrap();
    let signable =
        SignableRequest::new(method.as_str(), &url, std::iter::empty(), SignableBody::Bytes(body.as_bytes()));
    let (signature, _) = sign(signable.unwrap(), &signer.into()).unwrap().into_parts();
    let request = server.http.request(method, url).body(body);
    let request = signature.headers().fold(request, |request, (name, value)| request.header(name, value));
    Answer::read(request.send().await.unwrap()).await.unwrap()
}

/// Has the sweeper run as its schedule does, and the next miner meet a new instance: both within a minute in any case.
async fn a_minute_later(server: &Server) {
    let listed = call_lambda(server, Method::GET, "functions", "").await.json();
    let mut names = listed["Functions"]
        .as_array()
        .unwrap()
        .iter()
        .filter_map(|function| function["FunctionName"].as_str());
    let sweeper = names.find(|name| name.contains("-Sweeper-")).unwrap();
    let path = format!("functions/{sweeper}/invocations?Qualifier=live");
    let answer = call_lambda(server, Method::POST, &path, "{}").await;
    assert_eq!((answer.status, answer.header("x-amz-function-error")), (200, ""), "{}", answer.text());
    kill_functions(&server.deployment().outputs.worker.endpoint, "-Miner-");
}

async fn miners_get_what_the_operator_has_put_into_the_bucket(host: Host) {
    if !std::path::Path::new("/proc/self/environ").exists() {
        cannot_run("there is no /proc to find the function's process in");
    }
    // Alone, since every miner would get them.
    let server = host.with_clients(3, json!({})).await;
    let outputs = &server.deployment().outputs.worker;
    let (s3, app) = (outputs.clients().await.s3(), outputs.app().await);
    let files = [
        ("own/prompts/für Möbel.csv", format!("id,prompt\n1,{PROMPT}\n").into_bytes()),
        ("own/pictures/red & blue.png", payload::picture()),
        ("own/pictures/notes.txt", b"no picture, and no reason to stop".to_vec()),
    ];
    for (name, content) in &files {
        s3.put_object().bucket(&outputs.bucket).key(*name).body(content.clone().into()).send().await.unwrap();
    }
    a_minute_later(&server).await;
    // What another test has given the collector would share the tasks.
    let ledger = &*app.ports().ledger;
    if let Some(shelf) = samples::read(ledger, app.now(), Key::Prompts).await {
        samples::commit(ledger, app.now(), vec![Write::delete(Key::Prompts, &shelf)]).await.unwrap();
    }
    let picture = STANDARD.encode(payload::picture());
    let first = server.miner(1).task(&server).await;

    // One task in five has a picture. A process that gives nothing else assigns one, and the function repeats it.
    let mut policy = *app.policy();
    policy.miners.text_share = 0.0;
    let (ports, secret) = (app.ports().clone(), native::random_key_secret());
    let pictures_only =
        App::new(ports, native::host(), policy, app.validator(), secret, PromptBook::default());
    let miner = server.miner(2);
    let assigned = pictures_only.with_prompt_set().pull(miner.keypair.hotkey()).await.unwrap();
    let second = miner.task(&server).await;
    let verdict = miner.submit(&server, &second, b"a splat").await;

    // Before anything is asserted, so that a failure leaves nothing to other tests.
    for (name, _) in files {
        s3.delete_object().bucket(&outputs.bucket).key(name).send().await.unwrap();
    }
    a_minute_later(&server).await;
    let own = [PROMPT, &picture];
    assert!(own.contains(&first.prompt.as_str()), "{}", first.prompt);
    assert!(matches!(assigned, PullAnswer::Task(task) if task.is_image) && second.prompt == picture);
    assert_eq!(verdict.message(), "Success", "{}", verdict.text());
    assert!(!own.contains(&server.miner(3).task(&server).await.prompt.as_str()));
}
