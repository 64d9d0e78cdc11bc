//! A JSON-RPC client for one node, with limits on the size and time of each answer.

use std::time::Duration;

use jsonrpsee::core::client::ClientT as _;
use jsonrpsee::core::params::ArrayParams;
use jsonrpsee::http_client::{HeaderMap, HeaderValue, HttpClient, HttpClientBuilder};
use jsonrpsee::rpc_params;
use jsonrpsee::types::ErrorObject;
use serde::Deserialize;
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::call_error::{CallError, reason};
use crate::endpoint::Endpoint;
use crate::hex_text::{BlockHash, Hex};
use crate::questions::{Answers, BATCH, Questions};

/// Maximum length of an answer in bytes; 256 neurons take less than 100 KB.
const ANSWER_BYTES_MAX: u32 = 8 << 20;
/// Maximum length of a request in bytes.
const QUESTION_BYTES_MAX: u32 = 64 << 10;
/// Default interval between requests to a public node: they allow one per second, plus a margin for network delays.
const ASK_EVERY: Duration = Duration::from_millis(1200);

/// The name and the versions of a runtime.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RuntimeVersion {
    pub(crate) spec_name: String,
    pub(crate) spec_version: u32,
    pub(crate) transaction_version: u32,
}

#[derive(Debug)]
pub(crate) struct Node {
    pub(crate) endpoint: Endpoint,
    client: HttpClient,
    ask_every: Duration,
    /// Time of the last request.
    asked_at: Mutex<Instant>,
}

impl Node {
    /// Creates a client for an endpoint without sending anything. Redirects are not followed.
    ///
    /// `ask_every` is the minimum interval between requests. Without it, a node on another machine is asked as often as
    /// public nodes allow, and a node on this machine without a pause.
    pub(crate) fn new(
        endpoint: Endpoint,
        answer_within: Duration,
        ask_every: Option<Duration>,
    ) -> Result<Self, CallError> {
        // jsonrpsee has an HTTP client of its own, and installs the same crypto provider as sn17-outbound.
        let mut headers = HeaderMap::new();
        headers.insert("user-agent", HeaderValue::from_static(sn17_outbound::USER_AGENT));
        let client = HttpClientBuilder::new()
            .set_headers(headers)
            .max_request_size(QUESTION_BYTES_MAX)
            .max_response_size(ANSWER_BYTES_MAX)
            .request_timeout(answer_within)
            .connect_timeout(answer_within)
            .build(endpoint.url())
            .map_err(|error| CallError { method: "connect", reason: reason(&error) })?;
        let usual = if endpoint.is_local() { Duration::ZERO } else { ASK_EVERY };
        // Counts as just asked, since another process on this machine may have sent a request a moment ago.
        let asked_at = Mutex::new(Instant::now());
        Ok(Self { endpoint, client, ask_every: ask_every.unwrap_or(usual), asked_at })
    }

    /// The hash of the last finalized block.
    pub(crate) async fn finalized_head(&self) -> Result<BlockHash, CallError> {
        self.call("chain_getFinalizedHead", rpc_params![]).await
    }

    /// The runtime version in the state after a block: the one that executes the next block.
    pub(crate) async fn runtime_version(&self, block: BlockHash) -> Result<RuntimeVersion, CallError> {
        self.call("state_getRuntimeVersion", rpc_params![block]).await
    }

    /// Calls a runtime function on the state after a block; the arguments and the result are SCALE.
    pub(crate) async fn runtime_call(
        &self,
        function: &str,
        arguments: Vec<u8>,
        block: BlockHash,
    ) -> Result<Vec<u8>, CallError> {
        let answer: Hex = self.call("state_call", rpc_params![function, Hex(arguments), block]).await?;
        Ok(answer.0)
    }

    /// Sends several questions as one batch request and returns the answers.
    pub(crate) async fn answers(&self, questions: Questions) -> Result<Answers, CallError> {
        let (batch, methods) = questions.into_batch()?;
        self.wait_for_turn().await;
        let answers = self.client.batch_request::<Value>(batch).await;
        let answers = answers.map_err(|error| CallError { method: BATCH, reason: reason(&error) })?;
        let owned = answers.into_iter().map(|answer| answer.map_err(ErrorObject::into_owned)).collect();
        Ok(Answers::new(methods, owned))
    }

    /// The hash of the chain's first block, which identifies the chain.
    pub(crate) async fn first_block(&self) -> Result<BlockHash, CallError> {
        self.call("chain_getBlockHash", rpc_params![0]).await
    }

    /// The number of extrinsics that an account has sent, including pending ones. `account` is an ss58 address.
    pub(crate) async fn next_nonce(&self, account: &str) -> Result<u32, CallError> {
        self.call("system_accountNextIndex", rpc_params![account]).await
    }

    /// Submits an extrinsic and returns its hash.
    pub(crate) async fn submit(&self, extrinsic: Vec<u8>) -> Result<BlockHash, CallError> {
        self.call("author_submitExtrinsic", rpc_params![Hex(extrinsic)]).await
    }

    async fn call<T>(&self, method: &'static str, arguments: ArrayParams) -> Result<T, CallError>
    where
        T: serde::de::DeserializeOwned,
    {
        self.wait_for_turn().await;
        let answer = self.client.request(method, arguments).await;
        answer.map_err(|error| CallError { method, reason: reason(&error) })
    }

    /// Waits until the next request to the node is allowed.
    async fn wait_for_turn(&self) {
        let mut asked_at = self.asked_at.lock().await;
        tokio::time::sleep_until(*asked_at + self.ask_every).await;
        *asked_at = Instant::now();
    }
}
