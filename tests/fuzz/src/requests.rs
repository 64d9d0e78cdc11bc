//! What a running network is given: requests with their forms, queries and JSON, and its policy.

use std::cell::RefCell;

use axum::body::Body;
use axum::http::{HeaderName, HeaderValue, Request};
use sn17_core::policy::Policy;
use sn17_wire::validators::Proof;
use sn17_wire::{ss58, synapse};

use crate::block_on;
use crate::network::{ADMIN_KEY, Network};
use crate::synapses::headers_and_body;

/// After so many requests a network is replaced, since they cancel its tasks and revoke its key.
const REQUESTS_MAX: usize = 200;

thread_local! {
    static TARGET: RefCell<Option<Target>> = const { RefCell::new(None) };
}

/// A network with an ended task and an open one.
struct Target {
    network: Network,
    /// What a request cannot guess, by the word that stands for it.
    words: Vec<(&'static str, String)>,
    requests: usize,
}

impl Target {
    async fn start() -> Self {
        let network = Network::start(Policy::small()).await;
        let ended = network.add_task().await.expect("the policy allows it");
        network.play_round(3600).await;
        let open = network.add_task().await.expect("the policy allows it");
        let proof = Proof::sign(&network.miners[0], network.app.now(), [1; 32]);
        let words = vec![
            ("$ended", ended.to_string()),
            ("$open", open.to_string()),
            ("$miner", ss58::encode(&network.miners[0].hotkey())),
            ("$time", proof.timestamp),
            ("$signature", proof.signature),
        ];
        Self { network, words, requests: 0 }
    }

    /// The request of an input, with a client's, an operator's and a miner's credentials.
    fn request(&self, input: &[u8]) -> Option<Request<Body>> {
        let mut input = input.to_vec();
        for (word, text) in &self.words {
            while let Some(at) = input.windows(word.len()).position(|found| found == word.as_bytes()) {
                input.splice(at..at + word.len(), text.bytes());
            }
        }
        let (line, message) = input.split_at(input.iter().position(|byte| *byte == b'\n')?);
        let (method, path) = str::from_utf8(line).ok()?.split_once(' ')?;
        let mut request = Request::builder().method(method).uri(path);
        if path.as_bytes().get(1).is_some_and(u8::is_ascii_uppercase) {
            let (axon, signing) = self.network.signing(&self.network.miners[0]);
            for (name, value) in synapse::pull_task(&axon, &signing).headers {
                request = request.header(name, value);
            }
        }
        let (headers, body) = headers_and_body(message);
        let request = request.header("x-api-key", &self.network.api_key).header("x-admin-key", ADMIN_KEY);
        let mut request = request.header("host", "example.org").body(Body::from(body.to_vec())).ok()?;
        for (name, value) in headers {
            request
                .headers_mut()
                .insert(HeaderName::from_bytes(name).ok()?, HeaderValue::from_bytes(value).ok()?);
        }
        Some(request)
    }
}

/// The input is a line with a method and a path, then headers and a body.
pub(crate) fn request(input: &[u8]) -> bool {
    let used = TARGET.take().filter(|target| target.requests < REQUESTS_MAX);
    let mut target = used.unwrap_or_else(|| block_on(Target::start()));
    let status = target.request(input).map(|request| block_on(target.network.send(request)));
    target.requests += usize::from(status.is_some());
    TARGET.set(Some(target));
    status.is_some_and(|status| status.is_success())
}

/// A network can run under every policy that passes the checks.
pub(crate) fn policy(input: &[u8]) -> bool {
    let policy = str::from_utf8(input).ok().and_then(|text| sn17_wire::policy::from_json(text).ok());
    let Some(policy) = policy.filter(|policy| policy.validate().is_ok()) else { return false };
    block_on(async {
        let network = Network::start(policy).await;
        network.add_task().await;
        for secs in [1, 400, 86_400] {
            network.play_round(secs).await;
        }
    });
    true
}
