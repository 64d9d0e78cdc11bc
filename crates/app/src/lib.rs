//! The use cases of the network and the ports they need. Runs on any executor and on WASM: time and randomness
//! come from the host.

mod choices;
mod clients;
mod competition;
mod files;
mod gateways;
mod library;
mod miners;
mod on_demand;
mod operations;
mod port_error;
pub mod ports;
mod prompts;
pub mod records;
mod retry;
mod scoring;
mod teams;
mod transaction;

use std::num::NonZero;
use std::sync::Arc;
use std::sync::atomic::AtomicU64;

use sn17_core::policy::Policy;
use sn17_core::regime::Regime;
use sn17_core::{Hotkey, UnixMs};

use ports::{Blobs, Ledger, Queue};

pub use clients::keys::{AddKeyError, CheckedCaller, KeyRow, KeySecret, NewKey, OWNER_CHARS_MAX};
pub use clients::requests::{AddTask, AddTaskError, ResultFile, ResultLink, TaskStatus};
pub use clients::sharing::SharedResult;
pub use clients::takedown::{NO_SUCH_TASK, TakenDown, TaskOrPage};
pub use clients::tasks::TaskDetails;
pub use clients::webhooks::{Upload, WebhookMessage, WebhookOutcome, Webhooks};
pub use competition::duels::{DUELS_PAGE_MAX, DuelPicture, DuelSide};
pub use competition::gallery::{GALLERY_PLACES, GALLERY_SPLAT_BYTES_MAX, Winner};
pub use competition::ranking::{MinerList, RankedMiner, Ranking, WorkFigures};
pub use competition::standings::{RestoreMode, STANDINGS_PAGE_MAX, is_really_scored};
pub use files::blobs::former_blob;
pub use files::expiry::ExpiryClock;
pub use files::meshes::{MeshRequest, NoMesh};
pub use files::names::FileKind;
pub use files::originals::{Announcement, OriginalError, OriginalOffer};
pub use files::pictures::{Picture, Previews};
pub use gateways::borrowing::{BorrowError, BorrowedEnd, BorrowedResult};
pub use gateways::cluster::GatewayName;
pub use gateways::lending::{ReceivedSplat, ReturnError};
pub use library::{Adopted, AdoptionCursor, AgainError, AgainSeed, FoundTasks};
pub use miners::members::{Invitation, MemberError};
pub use miners::pull::{Admission, AssignedTask, PullAnswer};
pub use miners::roster::{RefreshError, Refreshed};
pub use miners::submissions::{SubmitAnswer, SubmitError, SubmitOutcome, TakenSubmission};
pub use on_demand::{MinerCost, SubmitNotes, cost_of_task};
pub use operations::network_info::NetworkInfo;
pub use operations::policy_kind::{PolicyKind, PolicyTraces};
pub use operations::public_url::PublicUrl;
pub use operations::status::{ChainWeights, FullStatus, StatusScope};
pub use operations::switches::{Mode, Switches};
pub use operations::upkeep::Upkeep;
pub use ports::Disposition;
pub use prompts::collector::{PromptsForValidator, SubmitPromptsError};
pub use prompts::library::{Library, LibraryIndex, Pages};
pub use prompts::loaded_prompt::LoadedPrompt;
pub use prompts::prompt_check::{PromptCheck, PromptRefusal};
pub use prompts::synthetic::{PromptBook, PromptImage, sha256};
pub use scoring::dead_letters::DeadLetterSweep;
pub use scoring::judging::{
    AWAY_SECS, DURATION_MS_MAX, Ground, Judge, JudgeError, JudgeFigures, JudgeKind, Judgement, Question,
    Reply, Weighed, advice,
};
pub use scoring::settling::{Conclusion, Examined, Scored, Scorer, ScoringJob};
pub use sn17_domain::access::{Caller, KeyLimits, OPERATOR_OWNER};
pub use sn17_domain::library::labels::LabelChange;
pub use sn17_domain::library::quota::LibraryChange;
pub use sn17_domain::members::MemberRejection;
pub use sn17_domain::pull::PullOptions;
pub use sn17_domain::teams::LoginError;
pub use teams::{
    KeyError, KeyMove, LINK_ID_START, LINK_SECS_MAX, LinkRequest, ListedKey, ListedTeam, LoggedIn, MovedKey,
    MovedTasks, NewLink, OpenLink, Replacement, Revoked, TaskMove, TeamList, Unreachable, link_id,
    read_team_name,
};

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
    policy: Policy,
    regime: Regime,
    arrivals: Option<on_demand::Arrivals>,
    rules_version: u64,
    validator: Hotkey,
    keys: clients::keys::KeyCache,
    prompts: PromptBook,
    library: Option<prompts::library::Reader>,
    prompt_check: PromptCheck,
    uploads: miners::upload_slots::UploadSlots,
    waiting_miners: Option<NonZero<u32>>,
    canaries: scoring::canaries::Canaries,
    judging: scoring::judging::Tally,
    settled_letters: scoring::dead_letters::Settled,
    leaving: operations::leaving::Leaving,
    lending: gateways::lending::Cursors,
    cluster: gateways::cluster::Cluster,
    memory: operations::status::Memory,
    switches: Option<operations::switches::Cache>,
    outbox: clients::webhooks::Outbox,
    meshes: Option<files::meshes::Maker>,
    /// Average time to score a submission in this process, in milliseconds; 0 before the first one.
    pace_ms: AtomicU64,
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
            policy,
            regime: Regime::default(),
            arrivals: None,
            rules_version: sn17_wire::rules::version(&policy),
            validator,
            keys: clients::keys::KeyCache::new(key_secret),
            prompts,
            library: None,
            prompt_check: PromptCheck::default(),
            uploads: miners::upload_slots::UploadSlots::default(),
            waiting_miners: None,
            canaries: scoring::canaries::Canaries::default(),
            judging: scoring::judging::Tally::default(),
            settled_letters: scoring::dead_letters::Settled::default(),
            leaving: operations::leaving::Leaving::default(),
            lending: gateways::lending::Cursors::default(),
            cluster: gateways::cluster::Cluster::default(),
            memory: operations::status::Memory::new(started),
            outbox: clients::webhooks::Outbox::default(),
            switches: None,
            meshes: None,
            pace_ms: AtomicU64::new(0),
            wait_pace_ms: AtomicU64::new(scoring::settling::PACE_UNKNOWN_MS),
        }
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

    /// The settings of the rules: limits, cooldowns, thresholds.
    pub const fn policy(&self) -> &Policy {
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
