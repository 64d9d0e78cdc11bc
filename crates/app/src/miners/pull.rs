//! Miners' requests for tasks. Their results are handled in `submissions`.

use sn17_core::pull::{self, Pull, PullReply, Pulled};
use sn17_core::state::Prompt;
use sn17_core::{Hotkey, TaskId};
use sn17_teams::decisions::queue::held_task::PulledWithInputs;
use sn17_teams::model::miner::pull::PullOptions;
use sn17_wire::dendrite::VerifiedDendrite;
use sn17_wire::inputs::TaskInputs;

use crate::App;
use crate::files::input_images::{fail_for_lost_image, prompt_text_within};
use crate::ports::{Nonce, PortErrorKind, PortResult};
use crate::prompts::collector::turn_page;
use crate::queue::pull::pull_on_demand;
use crate::roster::{current_owners, identity_of};
use crate::slowdown::current_slowdown;
use crate::transaction::transact_at;

/// A task as a miner sees it.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct AssignedTask {
    /// The seed that its client has asked for.
    pub seed: Option<u32>,
    pub id: TaskId,
    /// Whether the prompt is a picture.
    pub is_image: bool,
    /// The text, or the picture in base64. The consent signature covers exactly this string.
    pub prompt: String,
    pub inputs: TaskInputs,
    /// Whether no client waits for it any more. A result still earns.
    pub is_withdrawn: bool,
    /// Whether it is withdrawn, but an object would still be added to it.
    pub takes_late_object: bool,
}

/// The answer to a pull.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum PullAnswer {
    /// No task: the miner is not registered or still on cooldown, the scoring backlog is at its limit, or on demand there is none.
    Wait {
        /// When to pull again, in Unix seconds.
        cooldown_until: u64,
        /// The miner's violations: pulls during its cooldown that were counted.
        violations: u32,
        /// Whether the parked task that the miner wants to resume can take no object.
        is_withdrawn: bool,
    },
    Task(AssignedTask),
}

/// Who has sent a verified request.
#[derive(Clone, Debug, PartialEq, Eq)]
pub enum Sender {
    /// The registered miner with this identity, whose request is seen for the first time.
    Miner(Hotkey),
    /// A registered miner that is banned for this reason (AU-8), and whose request is seen for the first time.
    Banned(String),
    /// The request's nonce was used before (AU-2).
    Replay,
    /// The key signs for no registered miner. Its nonce is not stored, because a replay could gain nothing.
    Stranger,
}

impl App {
    /// Finds the miner that has sent a verified request, and records the request's nonce as used.
    pub async fn admit(&self, caller: &VerifiedDendrite) -> PortResult<Sender> {
        let Some(identity) = identity_of(self, caller.hotkey()).await? else { return Ok(Sender::Stranger) };
        let ban = self.ban_of(identity).await?;
        if !claim_nonce(self, caller).await? {
            return Ok(Sender::Replay);
        }
        Ok(ban.map_or(Sender::Miner(identity), |ban| Sender::Banned(ban.reason)))
    }

    /// Whether this key signs for a registered miner. Changes nothing, so the key need not be verified.
    pub async fn signs_for_miner(&self, key: Hotkey) -> PortResult<bool> {
        Ok(identity_of(self, key).await?.is_some())
    }

    /// The response to a stranger's pull.
    pub fn turn_away(&self) -> PullAnswer {
        let cooldown_until = self.now().plus_secs(self.policy.miners.unregistered_secs).secs();
        PullAnswer::Wait { cooldown_until, violations: 0, is_withdrawn: false }
    }

    /// Answers a miner's pull. The request must have been [admitted](Self::admit).
    pub async fn pull(&self, hotkey: Hotkey) -> PortResult<PullAnswer> {
        self.pull_within(hotkey, PullOptions::default(), |_| true).await
    }

    /// Like [`App::pull`], but calls `has_room` with the size of the task's picture in bytes before reading it. If
    /// there is no room, the task stays assigned to the miner, and its next pull tries again (AS-1, IN-1).
    ///
    /// # Errors
    /// Those of the ports, and `Throttled` if there is no room.
    pub async fn pull_within(
        &self,
        hotkey: Hotkey,
        options: PullOptions,
        mut has_room: impl FnMut(u64) -> bool + Send,
    ) -> PortResult<PullAnswer> {
        let mut lost = None;
        loop {
            let PulledWithInputs { pulled: Pulled { reply, seed, is_withdrawn }, inputs, takes_late_object } =
                match self.policy.presence_rules() {
                    Some(rules) => Box::pin(pull_on_demand(self, hotkey, &options, lost, rules)).await?,
                    None => {
                        decide_pull(self, hotkey, lost, options.may_lose_results && !options.is_heartbeat)
                            .await?
                    }
                };
            let (id, prompt) = match reply {
                PullReply::Unregistered { cooldown_until } => {
                    return Ok(PullAnswer::Wait { cooldown_until, violations: 0, is_withdrawn });
                }
                PullReply::OnCooldown { cooldown_until, violations } => {
                    return Ok(PullAnswer::Wait { cooldown_until, violations, is_withdrawn });
                }
                PullReply::Task { id, prompt } => (id, prompt),
            };
            let is_image = matches!(prompt, Prompt::Image { .. });
            let is_omitted = options.is_heartbeat && self.policy.presence_rules().is_some();
            let prompt = if is_omitted { Prompt::Text(String::new()) } else { prompt };
            match prompt_text_within(self, &prompt, &mut has_room).await {
                Ok(prompt) => {
                    return Ok(PullAnswer::Task(AssignedTask {
                        seed,
                        id,
                        is_image,
                        prompt,
                        inputs,
                        is_withdrawn,
                        takes_late_object,
                    }));
                }
                // The picture of an old assignment has expired: assign another task, but only once per request.
                Err(error) if error.kind == PortErrorKind::NotFound && lost.is_none() => {
                    fail_for_lost_image(self, id).await?;
                    lost = Some(id);
                }
                Err(error) => return Err(error),
            }
        }
    }
}

/// Records the request's nonce as used. Returns false if it was used before, or may have been (AU-2).
pub(crate) async fn claim_nonce(app: &App, caller: &VerifiedDendrite) -> PortResult<bool> {
    let now = app.now();
    // A request may have waited since it was verified, as for an upload slot. By now an earlier use is forgotten.
    if now >= caller.nonce_expires() {
        return Ok(false);
    }
    let nonce = Nonce { hotkey: caller.hotkey(), uuid: caller.uuid().to_owned(), nonce: caller.nonce() };
    app.ports.ledger.claim_nonce(&nonce, now, caller.nonce_expires()).await
}

async fn decide_pull(
    app: &App,
    hotkey: Hotkey,
    lost: Option<TaskId>,
    replaces_overdue: bool,
) -> PortResult<PulledWithInputs> {
    turn_page(app).await;
    let slowdown = current_slowdown(app).await.map(|slowdown| (slowdown, app.random()));
    let owners = current_owners(app).await;
    let now = app.now();
    let policy = &app.policy;
    let request = Pull {
        hotkey,
        synthetic_id: TaskId::without_time(app.random()),
        synthetic: app.prompts.draw(
            hotkey,
            app.avoided_prompts(),
            app.random(),
            policy.miners.text_share,
            &app.prompt_check,
        ),
        lost,
        is_scripted: app.prompts.has_reserved(&hotkey),
        replaces_overdue,
        slowdown,
    };
    let synthetic_id = request.synthetic_id;
    let pulled = transact_at(app, now, move |tx| pull::pull(tx, &request, &owners)).await?;
    if let PullReply::Task { id, prompt } = &pulled.reply
        && *id == synthetic_id
    {
        app.prompts.note_given(hotkey, prompt);
    }
    Ok(pulled.into())
}
