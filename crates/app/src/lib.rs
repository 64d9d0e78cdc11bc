//! The use cases of the network and the ports they need. Runs on any executor and on WASM: time and randomness
//! come from the host.

mod assets;
mod batches;
mod billing;
mod clients;
mod competition;
mod files;
mod gateways;
mod library;
mod miners;
mod operations;
mod port_error;
pub mod ports;
mod process;
mod prompts;
mod queue;
pub mod records;
mod retry;
mod roster;
mod scoring;
mod slowdown;
mod teams;
mod transaction;
mod votes;

use std::num::NonZero;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use sn17_core::policy::Policy;
use sn17_core::{Hotkey, UnixMs};

use ports::{Blobs, Ledger, Queue};

pub use batches::error::BatchError;
pub use batches::retrying::Retried;
pub use batches::submitting::AppliedRow;
pub use billing::MinerCost;
pub use clients::again::{AgainError, AgainSeed};
pub use clients::details::TaskDetails;
pub use clients::downloads::{ResultFile, ResultLink, TaskStatus};
pub use clients::removal::{RemovalCounts, RemovalCursor, RemovedTasks, TaskRemoval};
pub use clients::requests::{AddTask, AddTaskError};
pub use clients::search::FoundTasks;
pub use clients::sharing::SharedResult;
pub use clients::signed_files::{SignatureError, SignedFile};
pub use clients::takedown::{NO_SUCH_TASK, TakenDown, TaskOrPage};
pub use clients::webhooks::{Upload, WebhookMessage, WebhookOutcome, Webhooks};
pub use competition::duels::{DUELS_PAGE_MAX, DuelPicture, DuelSide};
pub use competition::gallery::{GALLERY_PLACES, GALLERY_SPLAT_BYTES_MAX, Winner};
pub use competition::ranking::MinerList;
pub use competition::standings::{RestoreMode, STANDINGS_PAGE_MAX, is_really_scored};
pub use files::blobs::peek;
pub use files::expiry::ExpiryClock;
pub use files::exports::{ExportKind, ExportRequest, ExportResult, ExportedMesh, Exporter, NoExport};
pub use files::meshes::{MeshRequest, NoMesh};
pub use files::names::FileKind;
pub use files::pictures::{Picture, Previews};
pub use gateways::borrowing::{BorrowError, BorrowedEnd, BorrowedResult};
pub use gateways::cluster::GatewayName;
pub use gateways::lending::{ReceivedSplat, ReturnError};
pub use library::adoption::{Adopted, AdoptionCursor};
pub use miners::bans::{BANS_CACHE_SECS, BanError, ListedBan};
pub use miners::members::{Invitation, KeylessMember, PaidJobs};
pub use miners::pull::{AssignedTask, PullAnswer, Sender};
pub use miners::registration::{RefreshError, Refreshed};
pub use miners::source_meshes::{Announcement, SourceMeshError};
pub use miners::submissions::committing::SubmitNotes;
pub use miners::submissions::{CONVERSION_ADVICE, SubmitAnswer, SubmitError, SubmitOutcome, TakenSubmission};
pub use operations::generated_images::{ImageOccasion, ImageOutcome};
pub use operations::generated_texts::PromptModelsNote;
pub use operations::migrate::PolicyTraces;
pub use operations::network_info::NetworkInfo;
pub use operations::policy_kind::PolicyKind;
pub use operations::public_url::PublicUrl;
pub use operations::status::models::ModelUsage;
pub use operations::status::weights::ChainWeights;
pub use operations::status::{FullStatus, ScoringBehind, StatusScope};
pub use operations::switches::{Mode, Switches};
pub use operations::upkeep::Upkeep;
pub use ports::Disposition;
pub use process::tally::Counting;
pub use prompts::collector::{PromptsForValidator, SubmitPromptsError};
pub use prompts::loaded_prompt::LoadedPrompt;
pub use prompts::prompt_check::{PromptCheck, PromptRefusal};
pub use prompts::prompt_set::{Pages, PromptSet, PromptSetIndex};
pub use prompts::synthetic::{PromptBook, PromptImage, sha256};
pub use roster::{Admission, MemberError};
pub use scoring::dead_letters::DeadLetterSweep;
pub use scoring::judging::{
    AWAY_SECS, DURATION_MS_MAX, Ground, Judge, JudgeError, JudgeFigures, JudgeKind, Judgement, Question,
    Reply, Weighed, advice,
};
pub use scoring::scorer::{Scored, Scorer, ScoringJob};
pub use scoring::settling::{Conclusion, Examined};
pub use sn17_core::load::fleet::FleetRules;
pub use sn17_core::load::slowdown_controller::OverloadResponse;
pub use sn17_teams::decisions::library::labels::LabelChange;
pub use sn17_teams::decisions::library::quota::LibraryChange;
pub use sn17_teams::decisions::members::MemberRejection;
pub use sn17_teams::decisions::source_meshes::SourceMeshOffer;
pub use sn17_teams::decisions::teams::LoginError;
pub use sn17_teams::decisions::teams::revocations::Revocations;
pub use sn17_teams::model::access::{Caller, KeyLimits, OPERATOR_OWNER};
pub use sn17_teams::model::access_state::{AccessState, LastRestore};
pub use sn17_teams::model::miner::pull::PullOptions;
pub use teams::api_keys::{AddKeyError, CheckedCaller, KeyRow, KeySecret, NewKey, OWNER_CHARS_MAX};
pub use teams::error::KeyError;
pub use teams::links::{LINK_ID_START, LINK_SECS_MAX, LinkRequest, LoggedIn, NewLink, OpenLink, link_id};
pub use teams::listing::{ListedKey, ListedTeam, TeamList};
pub use teams::moving::{KeyMove, MovedKey, MovedTasks, TaskMove};
pub use teams::names::read_team_name;
pub use teams::removing::{Person, PersonRemoval, RemovedKey, RemovedPerson};
pub use teams::revoking::{Replacement, Revoked, Unreachable};
pub use transaction::run_decision;

/// The host's clock and random source. They are functions because not every target has its own.
#[derive(Clone)]
pub struct Host {
    /// Milliseconds since the Unix epoch.
    pub now: Arc<dyn Fn() -> UnixMs + Send + Sync>,
    /// 128 unpredictable bits.
    pub random: Arc<dyn Fn() -> u128 + Send + Sync>,
}

impl std::fmt::Debug for Host {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Host").finish_non_exhaustive()
    }
}

/// The adapters that an [`App`] works with.
#[derive(Clone)]
pub struct Ports {
    /// Stores all items and commits decisions.
    pub ledger: Arc<dyn Ledger>,
    /// Stores large files, such as splats and pictures.
    pub blobs: Arc<dyn Blobs>,
    /// Delivers work to background workers.
    pub queue: Arc<dyn Queue>,
}

impl std::fmt::Debug for Ports {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("Ports").finish_non_exhaustive()
    }
}

/// The network's use cases, running on the given adapters. Share it behind an `Arc`. Between calls it keeps only
/// caches and guards of this process; losing them is harmless.
#[derive(Debug)]
pub struct App {
    ports: Ports,
    host: Host,
    policy: Arc<Policy>,
    owners: roster::OwnersCache,
    bans: miners::bans::Cache,
    arrivals: Option<queue::arrivals::Arrivals>,
    rules_version: u64,
    validator: Hotkey,
    keys: teams::api_keys::KeyCache,
    prompts: PromptBook,
    prompt_set: Option<prompts::prompt_set::Reader>,
    generated_images: Option<prompts::image_pool::ReadAgainAt>,
    prompt_check: PromptCheck,
    uploads: miners::upload_slots::UploadSlots,
    waiting_miners: Option<NonZero<u32>>,
    canaries: scoring::canaries::Canaries,
    judging: scoring::judging::Tally,
    settled_letters: scoring::dead_letters::Settled,
    leaving: process::leaving::Leaving,
    lending: gateways::lending::Cursors,
    cluster: gateways::cluster::Cluster,
    memory: process::memory::Memory,
    /// `None` in simulations and tools, which keep no history.
    tally: Option<process::tally::Tally>,
    any_online: queue::online::Cache,
    has_vision_judge: bool,
    has_built_in_judge: bool,
    staggers_miners: bool,
    removal_limit: files::removal_limit::RemovalLimit,
    /// `None` if the process that works also reports the status.
    worker_notes: Option<operations::status::notes::Notes>,
    switches: Option<operations::switches::Cache>,
    slowdown: Option<slowdown::Cache>,
    outbox: clients::webhooks::Outbox,
    meshes: Option<files::meshes::Maker>,
    exporter: Option<Exporter>,
    /// Average time to score a submission in this process, in milliseconds; 0 before the first one.
    pace_ms: AtomicU64,
    throughput: process::pace::Throughput,
    /// Average wait per submission ahead in the queue, in milliseconds, from requests that waited for a verdict.
    wait_pace_ms: AtomicU64,
}

impl App {
    /// Creates the use cases on top of `ports`. `validator` is the hotkey that miners address and sign for.
    pub fn new(
        ports: Ports,
        host: Host,
        policy: Policy,
        validator: Hotkey,
        key_secret: KeySecret,
        prompts: PromptBook,
    ) -> Self {
        let started = (host.now)();
        Self {
            ports,
            host,
            policy: Arc::new(policy),
            owners: roster::OwnersCache::default(),
            bans: miners::bans::Cache::default(),
            arrivals: None,
            rules_version: sn17_wire::rules::version(&policy),
            validator,
            keys: teams::api_keys::KeyCache::new(key_secret),
            prompts,
            prompt_set: None,
            generated_images: None,
            prompt_check: PromptCheck::default(),
            uploads: miners::upload_slots::UploadSlots::default(),
            waiting_miners: None,
            canaries: scoring::canaries::Canaries::default(),
            judging: scoring::judging::Tally::default(),
            settled_letters: scoring::dead_letters::Settled::default(),
            leaving: process::leaving::Leaving::default(),
            lending: gateways::lending::Cursors::default(),
            cluster: gateways::cluster::Cluster::default(),
            memory: process::memory::Memory::new(started),
            tally: None,
            any_online: queue::online::Cache::default(),
            outbox: clients::webhooks::Outbox::default(),
            has_vision_judge: false,
            has_built_in_judge: false,
            staggers_miners: false,
            removal_limit: files::removal_limit::RemovalLimit::default(),
            worker_notes: None,
            switches: None,
            slowdown: None,
            meshes: None,
            exporter: None,
            pace_ms: AtomicU64::new(0),
            throughput: process::pace::Throughput::default(),
            wait_pace_ms: AtomicU64::new(process::pace::PACE_UNKNOWN_MS),
        }
    }

    /// Spreads out miners that return together, if the policy says so (CD-4). Simulations start their miners spread out instead.
    #[must_use]
    pub const fn with_staggering(mut self) -> Self {
        self.staggers_miners = true;
        self
    }

    /// Receives up to 6 uploads of one miner in parallel instead of one after the other, and refuses more. For hosts
    /// on which a request must not wait for what another request does.
    #[must_use]
    pub fn with_parallel_uploads(mut self) -> Self {
        self.uploads = miners::upload_slots::UploadSlots::parallel();
        self
    }

    /// Lets only so many miners wait for their verdicts at once, in all processes that share the ledger. For hosts on which
    /// a request that waits takes the place of the work that it waits for.
    #[must_use]
    pub const fn with_waiting_miners(mut self, limit: Option<NonZero<u32>>) -> Self {
        self.waiting_miners = limit;
        self
    }

    /// Lists the other gateways that share this one's ledger, instead of those that [`Self::note_peer`] is told of. For
    /// hosts whose platform lets no request through that names a host of somebody else, since that name is listed.
    #[must_use]
    pub fn with_gateways_in_ledger(mut self) -> Self {
        self.cluster = gateways::cluster::Cluster::in_ledger();
        self
    }

    /// Keeps the operator's own rules for prompts: those of clients and of other gateways, and of synthetic tasks.
    #[must_use]
    pub fn with_prompt_check(mut self, check: PromptCheck) -> Self {
        self.prompt_check = check;
        self
    }

    fn avoided_prompts(&self) -> prompts::synthetic::Avoid {
        use prompts::synthetic::Avoid;
        if self.policy.judge.enabled { Avoid::SignsOfDuels } else { Avoid::MinersRepeats }
    }

    /// The settings of the rules: limits, cooldowns, thresholds.
    pub fn policy(&self) -> &Policy {
        &self.policy
    }

    /// The hotkey that miners address and sign for.
    pub const fn validator(&self) -> Hotkey {
        self.validator
    }

    pub const fn ports(&self) -> &Ports {
        &self.ports
    }

    /// The prompts of synthetic tasks.
    pub const fn prompts(&self) -> &PromptBook {
        &self.prompts
    }

    pub fn now(&self) -> UnixMs {
        (self.host.now)()
    }

    /// 128 unpredictable bits from the host.
    pub fn random(&self) -> u128 {
        (self.host.random)()
    }

    /// A record's value, if there is one.
    pub async fn record<T: records::Record>(&self, id: &str) -> ports::PortResult<Option<T>> {
        Ok(records::read(&*self.ports.ledger, self.now(), id).await?.map(|found| found.value))
    }
}
