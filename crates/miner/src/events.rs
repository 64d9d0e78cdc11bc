//! What happens in a miner's loop, and its line in the log.

use std::cmp::Ordering;
use std::sync::Arc;
use std::time::Duration;

use parking_lot::Mutex;
use sn17_core::ss58;
use sn17_generator::words_for_clients;
use sn17_program::terminal::printable;
use sn17_wire::duels::DuelRecord;
use sn17_wire::feedback::SubmissionOutcome;
use sn17_wire::leaderboard::HistoryRow;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::link::{Link, MinerFeedback};
use crate::troubles::Trouble;

/// Stands for an image prompt in the log.
const PICTURE: &str = "(picture)";

/// Called for each event of a miner.
pub(crate) type Observer = Arc<dyn Fn(&Link, Event<'_>) + Send + Sync>;

/// An event of a miner's loop.
#[derive(Debug)]
pub enum Event<'a> {
    /// The validator assigned a task.
    Pulled(&'a ProtocolTask),
    /// The validator answered a submission.
    Answered(&'a ProtocolTask, &'a MinerFeedback),
    /// A verdict that was pending has arrived, for the task with this prompt.
    LateVerdict(&'a SubmissionOutcome, &'a str),
    /// One of the miner's duels was judged. A lost duel comes with its record, if that could be fetched.
    Duel(&'a HistoryRow, Option<&'a DuelRecord>),
    /// The miner waits this long before it continues.
    Waiting(Duration),
    /// A check, a request or the generator failed. The miner tries again, or submits an empty result in place of the
    /// generator's.
    Failed(String),
    /// A request failed in a way that a retry cannot change. The miner pulls again after a while.
    Refused(String),
    /// The miner's owner should know this.
    Alert(Trouble),
}

/// Writes events to the log.
pub fn log(link: &Link, event: Event<'_>) {
    write(link, event, Prompts::Shown);
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Prompts {
    Shown,
    Omitted,
}

fn write(link: &Link, event: Event<'_>, prompts: Prompts) {
    let shown = |prompt| (prompts == Prompts::Shown).then_some(prompt);
    let validator = ss58::encode(&link.axon.hotkey);
    match event {
        Event::Pulled(task) => tracing::info!(validator, task.id, prompt = prompt_for_log(task), "pulled"),
        Event::Answered(task, verdict) if link.is_on_demand() => {
            let MinerFeedback { message, models, remedy, .. } = verdict;
            let prompt = remedy.as_ref().and(shown(prompt_for_log(task)));
            tracing::info!(task.id, prompt, answer = message, remedy, models, "submitted");
        }
        Event::Answered(task, verdict) if verdict.is_pending() => {
            tracing::info!(validator, task.id, "submitted; verdict pending");
        }
        Event::Answered(task, verdict) => {
            let feedback = verdict.feedback.unwrap_or_default();
            let (score, failed) = (verdict.score(), feedback.validation_failed);
            let (models, reward) = (verdict.models.as_deref(), feedback.current_miner_reward);
            let prompt = shown(prompt_for_log(task)).filter(|_| verdict.is_rejected());
            tracing::info!(
                validator,
                task.id,
                score,
                models,
                failed,
                reward,
                prompt,
                message = verdict.message,
                remedy = verdict.remedy,
                "answered"
            );
        }
        Event::LateVerdict(SubmissionOutcome { task_id, verdict, score, models, reason, remedy }, prompt) => {
            let prompt = reason.as_ref().and(shown(prompt));
            tracing::info!(
                validator,
                task.id = task_id,
                verdict,
                score,
                models,
                prompt,
                reason,
                remedy,
                "late verdict"
            );
        }
        Event::Duel(duel, record) => {
            let prompt = record
                .map(|record| if record.task_type == "text" { record.prompt.as_str() } else { PICTURE });
            let loss = record.and_then(|record| record.loss.as_ref());
            let (rating, change) = (duel.rating.round(), duel.moved.round());
            let url = format!("{}/#/duels/{}", link.base, duel.nonce);
            tracing::info!(
                validator,
                opponent = duel.opponent,
                rating,
                change,
                prompt = prompt.and_then(shown),
                reason = loss.map(|loss| loss.reason.as_str()),
                remedy = loss.map(|loss| loss.diagnosis.remedy.as_str()),
                url,
                "duel {}",
                outcome_of(duel)
            );
        }
        Event::Waiting(wait) => {
            tracing::info!(validator, seconds = wait.as_secs(), "waiting before the next pull");
        }
        Event::Failed(reason) => tracing::warn!(validator, "{}", printable(&reason)),
        Event::Refused(reason) => tracing::error!(validator, "{}; pulling again later", printable(&reason)),
        // The notifier logs those that it has not told lately.
        Event::Alert(_) => {}
    }
}

/// Like [`log`], for a miner that writes to its network's log. A prompt that is taken down could not be removed from there.
pub fn log_without_prompts() -> Observer {
    let latest_text = Mutex::new(None::<ProtocolTask>);
    Arc::new(move |link, event| {
        if let Event::Pulled(task) = event {
            *latest_text.lock() = (task.kind == PromptKind::Text).then(|| task.clone());
            tracing::info!(task.id, "pulled");
        } else if let Event::Failed(reason) = &event
            && let Some(task) = &*latest_text.lock()
        {
            // A generator's error may quote what it was asked for.
            log(link, Event::Failed(words_for_clients(&anyhow::anyhow!("{reason}"), task)));
        } else {
            write(link, event, Prompts::Omitted);
        }
    })
}

pub(crate) fn prompt_for_log(task: &ProtocolTask) -> &str {
    match task.kind {
        PromptKind::Text => &task.prompt,
        PromptKind::Image => PICTURE,
    }
}

fn outcome_of(duel: &HistoryRow) -> &'static str {
    match duel.score.total_cmp(&0.5) {
        Ordering::Greater => "won",
        Ordering::Equal => "drawn",
        Ordering::Less => "lost",
    }
}

#[cfg(test)]
mod tests;
