//! What operators see of the network: its figures, and the last verdicts.

pub(crate) mod models;
pub(crate) mod notes;
pub(crate) mod weights;

use std::cmp::Reverse;
use std::sync::atomic::Ordering;

use serde::{Deserialize, Serialize};
use sn17_core::Hotkey;
use sn17_core::health::Health;
use sn17_core::ledger::{LoadSpec, QueueName};
use sn17_core::load::fleet::Fleet;
use sn17_core::load::slowdown::Slowdown;
use sn17_core::state::{Key, Neuron, PastVerdict};
use sn17_core::verdicts::PAGE_VERDICTS;
use sn17_teams::model::audience::Audience;
use sn17_teams::model::library::room::Library;
use sn17_wire::status::{SettledSubmission, Status};
use sn17_wire::v1::{LibraryState, MinerState};

use crate::App;
use crate::operations::generated_texts::uses_grammar;
use crate::operations::health::needs_own_miners;
use crate::operations::status::notes::{noted_scoring_ms, noted_trouble};
use crate::operations::switches::Mode;
use crate::ports::{DiskSpace, PortResult};
use crate::process::memory::VERDICTS_MAX;
use crate::queue::miners::load_lineup;
use crate::records::ONLY;
use crate::scoring::dead_letters::DEAD_LETTERS_MAX;
use models::ModelUsage;
use weights::ChainWeights;

/// How long ago an active miner has got its last task at most, in milliseconds.
const ACTIVE_MS: u64 = 3_600_000;
const GRAMMAR_WARNING: &str = "this network pays miners on a chain, but the built-in grammar writes some or all of its prompts, so \
    miners can answer from stock: let language models write the prompts (docs/operators/prompts.md#generating-prompts)";

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum StatusScope {
    /// Those that the ledger, the queues and the notes of workers have. For a host where each request may reach another process.
    Network,
    /// All of them. For a host where one process does everything, over a store of its own.
    Process,
}

/// The answer of `/admin/status`: the network's figures, with its health and further details.
#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct FullStatus {
    #[serde(flatten)]
    pub figures: Status,
    pub health: Health,
    /// None while the network runs.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub mode: Option<Mode>,
    #[serde(skip_serializing_if = "Option::is_none")]
    pub weights: Option<ChainWeights>,
    /// What each miner is doing. Only on demand.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub miner_states: Vec<MinerState>,
    /// None until the network has had a task on demand.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub library: Option<LibraryState>,
    /// Only on one machine.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub disk: Option<DiskSpace>,
    /// None while scoring keeps up.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub scoring_behind: Option<ScoringBehind>,
    /// None unless the network's language models have recently written prompts, or tried to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub prompt_models: Option<ModelUsage>,
    /// None unless the network has recently generated images, or tried to.
    #[serde(default, skip_serializing_if = "Option::is_none")]
    pub image_model: Option<ModelUsage>,
    /// What the operator should correct. Only a running network knows these.
    #[serde(default, skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<String>,
}

#[derive(Clone, Debug, Serialize, Deserialize)]
pub struct ScoringBehind {
    pub cooldown_factor: f64,
    /// The age of the oldest result without a verdict.
    #[serde(default)]
    pub oldest_secs: u64,
    pub message: String,
}

impl From<Slowdown> for ScoringBehind {
    fn from(slowdown: Slowdown) -> Self {
        Self {
            cooldown_factor: slowdown.cooldown_factor,
            oldest_secs: slowdown.oldest_secs,
            message: slowdown.advice(),
        }
    }
}

impl App {
    /// The network's figures at this moment.
    ///
    /// # Errors
    /// Those of the ledger. A queue that this host does not reach only leaves out its figure.
    pub async fn network_status(&self, scope: StatusScope) -> PortResult<Status> {
        let queue = &self.ports.queue;
        let neurons = self.roster().await?;
        let status = Status {
            version: env!("CARGO_PKG_VERSION").to_owned(),
            open_tasks: self.ports.ledger.open_tasks().await?,
            scoring: queue.backlog(QueueName::Scoring).await.ok(),
            judging: queue.backlog(QueueName::Judging).await.ok(),
            dead_letters: queue.count_dead_letters(QueueName::Scoring, DEAD_LETTERS_MAX).await.ok(),
            miners: neurons.len(),
            active_miners: Some(active_miners(self, &neurons).await?),
            ..Status::default()
        };
        Ok(match scope {
            StatusScope::Network => Status {
                verdicts: Some(stored_verdicts(self, &neurons).await?),
                scoring_ms: noted_scoring_ms(self).await,
                judge_trouble: noted_trouble(self).await,
                ..status
            },
            StatusScope::Process => Status {
                uptime_secs: Some(self.now().ms_since(self.memory.started) / 1000),
                verdicts: Some(self.memory.latest_first()),
                scoring_ms: scoring_ms(self),
                judge_trouble: self.judge_trouble(),
                ..status
            },
        })
    }

    pub async fn full_status(&self, figures: Status) -> PortResult<FullStatus> {
        let mode = Some(self.switches().await?.mode).filter(|mode| *mode != Mode::Running);
        let states =
            load_lineup(self).await?.map(|lineup| lineup.states(Audience::Operator)).unwrap_or_default();
        self.write_counts().await;
        Ok(FullStatus {
            figures,
            health: self.health().await?,
            mode,
            disk: self.ports.blobs.disk_space(),
            weights: self.record(ONLY).await?.map(|note: weights::WeightsNote| note.shown),
            miner_states: states.into_values().collect(),
            library: self.record(ONLY).await?.as_ref().map(Library::state),
            scoring_behind: self.record::<Slowdown>(ONLY).await?.map(ScoringBehind::from),
            prompt_models: models::prompt_models(self).await?,
            image_model: models::image_model(self).await?,
            warnings: Vec::new(),
        })
    }

    /// Adds the warnings, which depend on the options that the running network was started with.
    pub async fn with_warnings(&self, mut status: FullStatus) -> PortResult<FullStatus> {
        status.warnings.extend(self.memory.scoring_obstacle.lock().clone());
        status.warnings.extend(status.health.warnings(status.figures.miners, needs_own_miners(self)));
        // The weights are recorded only for a validator that is registered on a chain.
        let pays_on_chain = status.weights.is_some() && self.policy.makes_duels();
        // An unreadable bucket must not hide the rest of the status.
        if pays_on_chain && uses_grammar(self).await.unwrap_or(false) {
            status.warnings.push(GRAMMAR_WARNING.to_owned());
        }
        status.warnings.extend(self.record::<Fleet>(ONLY).await?.and_then(|fleet| fleet.warning(self.now())));
        Ok(status)
    }
}

/// None before this process has scored.
fn scoring_ms(app: &App) -> Option<u64> {
    Some(app.pace_ms.load(Ordering::Relaxed)).filter(|ms| *ms > 0)
}

async fn active_miners(app: &App, neurons: &[Neuron]) -> PortResult<usize> {
    let now = app.now();
    let load = LoadSpec::keys(neurons.iter().map(|neuron| Key::Session(neuron.hotkey)));
    let view = app.ports.ledger.read(now, load).await?;
    let is_active = |neuron: &&Neuron| {
        view.session(&neuron.hotkey).is_some_and(|(_, session)| now.ms_since(session.last_pull) < ACTIVE_MS)
    };
    Ok(neurons.iter().filter(is_active).count())
}

/// The last verdicts in the histories of these miners, the latest first. Of each it reads the latest page, and an
/// earlier one only if that may have one of them.
async fn stored_verdicts(app: &App, neurons: &[Neuron]) -> PortResult<Vec<SettledSubmission>> {
    let mut latest: Vec<(Hotkey, PastVerdict)> = Vec::new();
    let mut pages: Vec<_> = neurons.iter().map(|neuron| (neuron.hotkey, None)).collect();
    while !pages.is_empty() {
        let load = LoadSpec::keys(pages.iter().map(|(hotkey, first)| Key::Verdicts(*hotkey, *first)));
        let view = app.ports.ledger.read(app.now(), load).await?;
        let mut earlier = Vec::new();
        for (hotkey, first) in pages {
            let Some(page) = view.verdicts(hotkey, first) else { continue };
            latest.extend(page.verdicts.iter().rev().map(|verdict| (hotkey, verdict.clone())));
            if let Some((oldest, first)) = page.verdicts.first().zip(page.first.checked_sub(PAGE_VERDICTS)) {
                earlier.push((oldest.at, (hotkey, Some(first))));
            }
        }
        latest.sort_by_key(|(_, verdict)| Reverse(verdict.at));
        latest.truncate(VERDICTS_MAX);
        let last = latest.get(VERDICTS_MAX - 1).map(|(_, verdict)| verdict.at);
        pages = earlier.into_iter().filter(|(until, _)| Some(*until) > last).map(|(_, page)| page).collect();
    }
    Ok(latest.iter().filter_map(|(hotkey, verdict)| settled(hotkey, verdict)).collect())
}

fn settled(hotkey: &Hotkey, past: &PastVerdict) -> Option<SettledSubmission> {
    // A history is public, and so does not name tasks.
    SettledSubmission::new(past.at, String::new(), hotkey, &past.state)
}
