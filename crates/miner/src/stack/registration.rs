//! Connects a stack's generator to the miner of the same name.

use sn17_app::App;
use sn17_core::{Hotkey, TaskId};
use sn17_teams::model::miner::member::Member;

pub(super) enum Registration {
    /// The generator runs the miner with this identity.
    Own(Hotkey),
    /// The generator takes the miner over later, for this reason.
    Postponed(String),
    /// The operator has taken the miner from the generator, as described here.
    Lost(String),
}

/// What the generator's record says about its miner.
pub(super) struct Claimant<'a> {
    pub(super) name: &'a str,
    /// Whether the generator has not run its miner since it was added to the stack.
    pub(super) is_newly_added: bool,
    /// Whether a deployment has asked for the generator since its last step.
    pub(super) is_redeployed: bool,
    /// The tasks whose paid jobs are in the generator's own journal.
    pub(super) open_jobs: &'a [TaskId],
}

pub(super) async fn register(app: &App, claimant: Claimant<'_>) -> anyhow::Result<Registration> {
    let Claimant { name, is_newly_added, is_redeployed, open_jobs } = claimant;
    let member = app.record::<Member>(name).await?;
    if let Some(identity) = member.as_ref().and_then(Member::keyless_identity) {
        return Ok(Registration::Own(identity));
    }
    match member.as_ref().and_then(Member::hotkey) {
        Some(_) if !is_newly_added => {
            let reason = "its miner has been given a key for another machine; to take the miner back, deploy with \
                          --remove-generator, and then add the generator again";
            return Ok(Registration::Lost(reason.to_owned()));
        }
        Some(identity) => {
            let in_payment = app.tasks_in_payment(identity).await?;
            if let Some(task) = in_payment.iter().find(|task| !open_jobs.contains(task)) {
                return Ok(Registration::Postponed(format!(
                    "the miner of that name has an open paid job on another machine, for the task {task}; the stack takes the \
                     miner over once its jobs are finished or their tasks are cancelled"
                )));
            }
        }
        None if !is_redeployed => {
            return Ok(Registration::Lost(
                "its miner has been removed; deploy again to register it".to_owned(),
            ));
        }
        None => {}
    }
    Ok(Registration::Own(app.adopt_keyless_member(name).await?))
}
