//! The items of format 7, which was the last format to store items as postcard.
//!
//! Postcard identifies fields and variants by their order, and the JSON of that format by their names. Neither may change here,
//! so the only types from `core` are ids, hashes and instants.

use serde::{Deserialize, Serialize};
use sn17_app::ports::PortResult;
use sn17_core::ledger::Stored;
use sn17_core::likeness::Sketch;
use sn17_core::state::KeyHash;
use sn17_core::{Hotkey, TaskId, UnixMs};

use crate::codec::{ItemHead, Table, corrupt, encode_item, item_key};

/// Format 8: an item is JSON, in today's shape. Other values keep their encoding.
pub(super) fn with_named_fields(row: &[u8], value: &[u8]) -> PortResult<Vec<u8>> {
    if !Table::Items.has(row) {
        return Ok(value.to_vec());
    }
    let key = item_key(row)?;
    let stored = convert(value).map_err(|error| corrupt(format!("cannot convert {key:?}: {error}")))?;
    // A step returns its value without the format's byte.
    Ok(encode_item(&stored)?.split_off(1))
}

fn convert(value: &[u8]) -> Result<Stored, Box<dyn std::error::Error>> {
    let ((rev, decision, expires), item): (ItemHead, Item) = postcard::from_bytes(value)?;
    let (item, expires) = sn17_core::migrate::item(&serde_json::to_string(&item)?, expires)?;
    Ok(Stored { rev, decision, expires, item })
}

/// A SHA-256 hash is encoded like the hash of an API key.
pub(super) type Sha256 = KeyHash;
type DuelNonce = u64;

#[derive(Serialize, Deserialize)]
pub(super) enum Item {
    Task(Task),
    Submission(Submission),
    Session(Session),
    Record(Record),
    ApiKey(ApiKey),
    Roster(Roster),
    Duel(Duel),
    History(Vec<RatingPoint>),
    Matchmaker(Matchmaker),
    Leaderboard(Leaderboard),
    Prompts(PromptShelf),
    Borrowed(Vec<BorrowedTask>),
    Cluster(Vec<Gateway>),
    Request(TaskId),
    Share(TaskId),
    Storage(Vec<Kept>),
    Verdicts(VerdictPage),
    Thumbnail(Thumbnail),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Task {
    prompt: Prompt,
    owner: KeyHash,
    origin: Origin,
    created: UnixMs,
    assignable_until: UnixMs,
    deadline: UnixMs,
    copies: u8,
    holders: Vec<Holder>,
    results: Vec<TaskResult>,
    first_result_due: Option<UnixMs>,
    judging: bool,
    state: TaskState,
    loans: Vec<Loan>,
    webhook: Option<Webhook>,
    extras: Option<Extras>,
}

#[derive(Serialize, Deserialize)]
pub(super) enum Prompt {
    Text(String),
    Image { blob: String, sha256: Sha256 },
}

#[derive(Serialize, Deserialize)]
pub(super) enum Origin {
    Api,
    Blender,
    Unity,
    Discord,
    Web,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Holder {
    hotkey: Hotkey,
    strong: bool,
    assigned_at: UnixMs,
    finished: bool,
}

#[derive(Serialize, Deserialize)]
struct TaskResult {
    hotkey: Hotkey,
    uid: u16,
    rating: f64,
    score: f64,
    standing: TaskRank,
    contends: bool,
    submit_time: i64,
    blob: String,
    bytes: u64,
    synthetic: bool,
    models: ModelSet,
}

#[derive(Serialize, Deserialize)]
pub(super) enum TaskRank {
    Won,
    Drew,
    NotJudged,
    Lost,
    Duplicate,
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum ModelSet {
    Original,
    Synthetic,
    Open,
    Other,
}

#[derive(Serialize, Deserialize)]
enum TaskState {
    Open,
    Success { ended: UnixMs, best: Hotkey },
    Failure { ended: UnixMs, reason: String },
}

#[derive(Serialize, Deserialize)]
struct Loan {
    validator: Hotkey,
    lent_at: UnixMs,
    miner: Option<Hotkey>,
    finished: bool,
}

#[derive(Serialize, Deserialize)]
struct Webhook {
    url: String,
    secret: String,
}

#[derive(Serialize, Deserialize)]
struct Extras {
    seed: Option<u32>,
    deliveries: Vec<Delivery>,
    webhook_tries: Vec<Try>,
    resends: u8,
    shared: Option<Shared>,
    kept: Option<Kept>,
}

#[derive(Serialize, Deserialize)]
struct Delivery {
    file: String,
    url: String,
    tried: Option<Try>,
    is_over: bool,
}

#[derive(Serialize, Deserialize)]
struct Try {
    at: UnixMs,
    answer: Result<u16, String>,
}

#[derive(Serialize, Deserialize)]
struct Shared {
    name: [u8; 16],
    result: u8,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Kept {
    until: UnixMs,
    bytes: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Submission {
    kind: TaskKind,
    prompt: Prompt,
    blob: Option<String>,
    bytes: u64,
    sha256: Sha256,
    prompt_sha256: Sha256,
    submit_time: i64,
    signature: String,
    assigned_at: UnixMs,
    submitted_at: UnixMs,
    threshold: f64,
    likeness: Option<Likeness>,
    state: SubmissionState,
}

#[derive(Serialize, Deserialize)]
pub(super) enum TaskKind {
    Organic,
    Synthetic,
    Duel(DuelNonce),
}

#[derive(Serialize, Deserialize)]
pub(super) struct Likeness {
    geometry: Sha256,
    sketch: Sketch,
    picture: u64,
    sides: f64,
}

#[derive(Serialize, Deserialize)]
enum SubmissionState {
    Submitted { resends: u8, resend_at: UnixMs },
    Accepted(Verdict),
    Rejected { reason: String, verdict: Option<Verdict> },
    Empty,
    Failed { reason: String },
}

#[derive(Serialize, Deserialize)]
struct Verdict {
    score: f64,
    metrics: Metrics,
    synthetic: bool,
    models: ModelSet,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Metrics {
    alignment: f64,
    iqa: f64,
    lpips: f64,
    ssim: f64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Session {
    uid: u16,
    strong: bool,
    stake: f64,
    assignment: Option<Assignment>,
    cooldown_until: u64,
    violations: u32,
    violation_at: UnixMs,
    last_pull: UnixMs,
    duels: Vec<PendingDuel>,
    passes: u32,
    passes_at: UnixMs,
    cursor: Option<OpenPosition>,
}

#[derive(Serialize, Deserialize)]
struct Assignment {
    task: TaskId,
    assigned_at: UnixMs,
    kind: TaskKind,
    prompt: Prompt,
}

#[derive(Serialize, Deserialize)]
struct PendingDuel {
    nonce: DuelNonce,
    pull_until: UnixMs,
}

#[derive(Serialize, Deserialize)]
struct OpenPosition {
    created: UnixMs,
    task: TaskId,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Record {
    rating: Rating,
    average_score: f64,
    accepted: Vec<u64>,
    duels: u32,
    wins: u32,
    draws: u32,
    last_synthetic: Option<u64>,
}

#[derive(Serialize, Deserialize)]
struct Rating {
    rating: f64,
    deviation: f64,
    volatility: f64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct ApiKey {
    owner: String,
    prefix: String,
    created: UnixMs,
    hourly: Option<u32>,
    daily: Option<u32>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Roster {
    neurons: Vec<Neuron>,
    block: Option<Block>,
}

#[derive(Serialize, Deserialize)]
struct Neuron {
    uid: u16,
    hotkey: Hotkey,
    coldkey: Option<Hotkey>,
    stake: f64,
    incentive: f64,
}

#[derive(Serialize, Deserialize)]
struct Block {
    made_at: UnixMs,
    number: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Duel {
    task: TaskId,
    prompt: Prompt,
    slots: u32,
    created: UnixMs,
    pull_until: UnixMs,
    closes: UnixMs,
    left: Side,
    right: Side,
    state: DuelState,
}

#[derive(Serialize, Deserialize)]
struct Side {
    hotkey: Hotkey,
    coldkey: Option<Hotkey>,
    uid: u16,
    pulled: Option<UnixMs>,
    entry: Entry,
}

#[derive(Serialize, Deserialize)]
enum Entry {
    Awaited,
    Delivered { score: f64, sha256: Sha256, synthetic: bool, models: ModelSet },
    Missing { reason: String },
}

#[derive(Serialize, Deserialize)]
enum DuelState {
    Open,
    Awaiting { resends: u8, resend_at: UnixMs },
    Judged { ended: UnixMs, outcome: Outcome, explanation: String, left: RatingChange, right: RatingChange },
    Void { ended: UnixMs, reason: String },
}

#[derive(Serialize, Deserialize)]
#[serde(rename_all = "snake_case")]
enum Outcome {
    Left,
    Draw,
    Right,
}

#[derive(Serialize, Deserialize)]
struct RatingChange {
    before: Rating,
    after: Rating,
}

#[derive(Serialize, Deserialize)]
pub(super) struct RatingPoint {
    nonce: DuelNonce,
    at: UnixMs,
    opponent: Hotkey,
    owner: Option<Hotkey>,
    score: f64,
    rating: f64,
    deviation: f64,
    moved: f64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Matchmaker {
    since: UnixMs,
    last_nonce: DuelNonce,
    next_at: UnixMs,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Leaderboard {
    taken: UnixMs,
    synthetic: bool,
    rows: Vec<Standings>,
}

#[derive(Serialize, Deserialize)]
struct Standings {
    hotkey: Hotkey,
    uid: u16,
    rating: f64,
    deviation: f64,
    accepted: u32,
    reward: f64,
    weight: f64,
    duels: u32,
    wins: u32,
    draws: u32,
}

#[derive(Serialize, Deserialize)]
pub(super) struct PromptShelf {
    submitted: Vec<String>,
    current: Option<PromptBatch>,
    previous: Option<PromptBatch>,
}

#[derive(Serialize, Deserialize)]
struct PromptBatch {
    folder: String,
    made: UnixMs,
    prompts: u32,
    pages: u32,
}

#[derive(Serialize, Deserialize)]
pub(super) struct BorrowedTask {
    task: TaskId,
    gateway: String,
    id: TaskId,
    until: UnixMs,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Gateway {
    node_id: u64,
    domain: String,
    ip: String,
    name: String,
    http_port: u16,
    available_tasks: u64,
    last_task_acquisition: u64,
    last_update: u64,
}

#[derive(Serialize, Deserialize)]
pub(super) struct VerdictPage {
    first: u64,
    verdicts: Vec<PastVerdict>,
    thumbnails: [u64; 2],
}

#[derive(Serialize, Deserialize)]
struct PastVerdict {
    at: UnixMs,
    kind: TaskKind,
    prompt: Option<String>,
    state: SubmissionState,
    cooldown_secs: u64,
    rules: u64,
    thumbnail: Option<u64>,
}

#[derive(Serialize, Deserialize)]
pub(super) struct Thumbnail {
    verdict: u64,
    webp: String,
}

#[cfg(test)]
pub(super) mod tests {
    use sn17_core::ledger::DecisionId;
    use sn17_core::state::Key;

    use super::*;
    use crate::codec::{FORMAT, decode_item, item_row};

    /// Every kind of item and every variant, as the JSON of format 7.
    pub(in crate::migrate) const SAMPLES: &str = include_str!("format_7_items.jsonl");
    const HEAD: ItemHead = (7, DecisionId(u128::MAX), Some(UnixMs(5)));

    /// A sample's value in format 7, without the format's byte.
    pub(in crate::migrate) fn value(json: &str) -> Vec<u8> {
        postcard::to_vec(&(HEAD, serde_json::from_str::<Item>(json).unwrap())).unwrap()
    }

    fn converted(value: &[u8]) -> PortResult<Stored> {
        let value = with_named_fields(&item_row(Table::Items, &Key::Roster), value)?;
        decode_item(&[&[FORMAT], &value[..]].concat())
    }

    /// The checksum is that of the samples as the types of release 0.9.0 encode them.
    #[test]
    fn the_shapes_are_those_of_format_7() {
        assert_eq!(crc32fast::hash(&SAMPLES.lines().flat_map(value).collect::<Vec<u8>>()), 0xf911_3a49);
        for json in SAMPLES.lines() {
            assert_eq!(serde_json::to_string(&serde_json::from_str::<Item>(json).unwrap()).unwrap(), json);
        }
    }

    #[test]
    fn an_item_of_a_folder_is_converted_like_the_same_item_of_a_table() {
        let (rev, decision, expires) = HEAD;
        for json in SAMPLES.lines() {
            let (item, expires) = sn17_core::migrate::item(json, expires).unwrap();
            assert_eq!(converted(&value(json)).unwrap(), Stored { rev, decision, expires, item });
        }
    }

    #[test]
    fn an_item_that_cannot_be_converted_is_named() {
        let neuron =
            Neuron { uid: 1, hotkey: Hotkey([1; 32]), coldkey: None, stake: f64::NAN, incentive: 0.0 };
        let roster = Item::Roster(Roster { neurons: vec![neuron], block: None });
        for value in [postcard::to_vec(&(HEAD, roster)).unwrap(), vec![1]] {
            let error = converted(&value).unwrap_err().to_string();
            assert!(error.contains("cannot convert Roster"), "{error}");
        }
    }
}
