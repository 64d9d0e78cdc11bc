//! A JSON-RPC client for one node, with limits on the size and time of each answer.

use std::error::Error as _;
use std::fmt;
use std::time::Duration;

use jsonrpsee::core::ClientError;
use jsonrpsee::core::client::ClientT as _;
use jsonrpsee::core::params::ArrayParams;
use jsonrpsee::http_client::{HttpClient, HttpClientBuilder};
use jsonrpsee::rpc_params;
use jsonrpsee::types::ErrorObject;
use serde::de::Error as _;
use serde::{Deserialize, Deserializer, Serialize, Serializer};
use serde_json::Value;
use tokio::sync::Mutex;
use tokio::time::Instant;

use crate::endpoint::Endpoint;
use crate::questions::{Answers, BATCH, Questions};

/// Maximum length of an answer in bytes; 256 neurons take less than 100 KB.
const ANSWER_BYTES_MAX: u32 = 8 << 20;
/// Maximum length of a request in bytes.
const QUESTION_BYTES_MAX: u32 = 64 << 10;
/// Default interval between requests to a public node: they allow one per second, plus a margin for network delays.
const ASK_EVERY: Duration = Duration::from_millis(1200);
/// Maximum length of a node's error message that is kept, in characters.
const REASON_CHARS_MAX: usize = 200;

/// The hash of a block.
#[derive(Clone, Copy, PartialEq, Eq, Hash)]
pub struct BlockHash(pub [u8; 32]);

/// The name and the versions of a runtime.
#[derive(Clone, Debug, Deserialize)]
#[serde(rename_all = "camelCase")]
pub(crate) struct RuntimeVersion {
    pub(crate) spec_name: String,
    pub(crate) spec_version: u32,
    pub(crate) transaction_version: u32,
}

/// Why a node did not answer a request.
#[derive(Debug, thiserror::Error)]
#[error("{method}: {reason}")]
pub struct CallError {
    pub method: &'static str,
    pub reason: CallReason,
}

/// Why a request to a node failed.
#[derive(Debug, thiserror::Error)]
pub enum CallReason {
    /// The node refused the request.
    #[error("refused with code {code}: {message}")]
    Refused { code: i32, message: String },
    /// It did not answer in time.
    #[error("no answer in time")]
    Late,
    /// The connection failed, the status was not 200, the answer was too long, or it was not JSON-RPC.
    #[error("{0}")]
    Failed(String),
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
        let client = HttpClientBuilder::new()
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

fn reason(error: &ClientError) -> CallReason {
    if let ClientError::Call(object) = error {
        return refused(object);
    }
    if matches!(error, ClientError::RequestTimeout) {
        return CallReason::Late;
    }
    let mut text = error.to_string();
    let mut cause = error.source();
    while let Some(error) = cause {
        text = format!("{text}: {error}");
        cause = error.source();
    }
    CallReason::Failed(shortened(&text))
}

/// The reason that a node gives for refusing a question.
pub(crate) fn refused(error: &ErrorObject<'_>) -> CallReason {
    CallReason::Refused { code: error.code(), message: shortened(error.message()) }
}

/// Makes an untrusted text safe to log: short, and on one line.
pub(crate) fn shortened(text: &str) -> String {
    text.chars().filter(|character| !character.is_control()).take(REASON_CHARS_MAX).collect()
}

/// Bytes in Substrate's JSON-RPC notation: `0x` and two hexadecimal digits per byte.
#[derive(Debug)]
pub(crate) struct Hex(pub(crate) Vec<u8>);

impl Serialize for Hex {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(&format_args!("0x{}", hex::encode(&self.0)))
    }
}

impl<'de> Deserialize<'de> for Hex {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let digits = text.strip_prefix("0x").ok_or_else(|| D::Error::custom("bytes without their 0x"))?;
        hex::decode(digits).map(Self).map_err(D::Error::custom)
    }
}

/// A number in Substrate's JSON-RPC notation: `0x` and hexadecimal digits.
#[derive(Debug)]
pub(crate) struct HexNumber(pub(crate) u64);

impl<'de> Deserialize<'de> for HexNumber {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let text = String::deserialize(deserializer)?;
        let digits = text.strip_prefix("0x").ok_or_else(|| D::Error::custom("a number without its 0x"))?;
        u64::from_str_radix(digits, 16).map(Self).map_err(D::Error::custom)
    }
}

impl Serialize for BlockHash {
    fn serialize<S: Serializer>(&self, serializer: S) -> Result<S::Ok, S::Error> {
        serializer.collect_str(self)
    }
}

impl<'de> Deserialize<'de> for BlockHash {
    fn deserialize<D: Deserializer<'de>>(deserializer: D) -> Result<Self, D::Error> {
        let bytes = Hex::deserialize(deserializer)?.0;
        bytes.try_into().map(Self).map_err(|_| D::Error::custom("a hash of other than 32 bytes"))
    }
}

impl fmt::Display for BlockHash {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "0x{}", hex::encode(self.0))
    }
}

impl fmt::Debug for BlockHash {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "BlockHash({self})")
    }
}
