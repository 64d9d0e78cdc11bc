//! Records what a person says about a task whose generators they may know.

use sn17_wire::v1::{ChoiceRequest, ChoiceVerdict, TaskReply, TaskResult};

use super::remarks::is_rejected;
use crate::api::Api;
use crate::api::error::CallError;
use crate::names::find_task;
use crate::wording::maker;

#[derive(Clone, Copy, Debug)]
pub(crate) enum Decision<'a> {
    /// For the result of this generator.
    Prefer(&'a str),
    Equal,
    Neither,
    Withdraw,
}

impl<'a> Decision<'a> {
    /// From the arguments of the tool `prefer_object`.
    pub(crate) fn of_tool(verdict: Option<&str>, generator: Option<&'a str>) -> anyhow::Result<Self> {
        let verdict = verdict.unwrap_or("prefer").trim().to_lowercase();
        match (verdict.as_str(), generator) {
            ("prefer", Some(generator)) => Ok(Self::Prefer(generator)),
            ("equal", None) => Ok(Self::Equal),
            ("neither", None) => Ok(Self::Neither),
            ("withdraw", None) => Ok(Self::Withdraw),
            _ => anyhow::bail!("give either `generator`, or as `verdict` equal, neither or withdraw"),
        }
    }

    pub(crate) async fn record(self, api: &Api, name_or_id: &str) -> anyhow::Result<TaskReply> {
        api.check_access().await?;
        let id = &find_task(api, name_or_id).await?;
        match self {
            Self::Prefer(generator) => prefer(api, id, generator.trim()).await,
            Self::Equal => api.choose(id, &ChoiceRequest::new(ChoiceVerdict::Equal, None, false)).await,
            Self::Neither => reject(api, id).await,
            Self::Withdraw => api.withdraw(id).await,
        }
    }
}

async fn reject(api: &Api, id: &str) -> anyhow::Result<TaskReply> {
    let task = api.task_now(id).await?;
    // The network ignores a repeated vote, but this person means to overrule a colleague.
    let is_repeated = task.choices.iter().any(|vote| vote.mine && vote.verdict == ChoiceVerdict::Neither);
    if is_repeated && !is_rejected(&task) {
        api.withdraw(id).await?;
    }
    api.choose(id, &ChoiceRequest::new(ChoiceVerdict::Neither, None, false)).await
}

async fn prefer(api: &Api, id: &str, generator: &str) -> anyhow::Result<TaskReply> {
    let task = api.task_now(id).await?;
    let choice = ChoiceRequest::new(ChoiceVerdict::Prefer, Some(miner_called(&task, generator)), false);
    // The network takes a repeated choice for a request that was sent twice, but this person means to overrule a colleague.
    let own = task.choices.iter().find(|choice| choice.mine).and_then(|choice| choice.hotkey.as_ref());
    let is_repeated = own.is_some() && own == choice.miner.as_ref();
    if is_repeated && (own != task.preferred.as_ref() || is_rejected(&task)) {
        api.withdraw(id).await?;
    }
    let is_unknown = |call: &CallError| call.is("invalid-field") && hotkeys(&task).next().is_some();
    match api.choose(id, &choice).await {
        Err(error) if CallError::of(&error).is_some_and(is_unknown) => {
            let makers: Vec<String> = hotkeys(&task).map(|hotkey| maker(&task, hotkey)).collect();
            anyhow::bail!("the task has no result from `{generator}`: choose among {}", makers.join(", "))
        }
        answer => answer,
    }
}

/// The network takes names and addresses, but a miner without a name is shown by its uid or the start of its address.
/// A named one never is, so a rank that is given by mistake is not taken for its uid.
fn miner_called(task: &TaskReply, called: &str) -> String {
    let has_uid = |result: &&TaskResult| {
        let is_named = task.miner_names.contains_key(&result.hotkey);
        !is_named && result.uid.is_some_and(|uid| uid.to_string() == called)
    };
    let by_name = hotkeys(task).find(|hotkey| maker(task, hotkey) == called);
    let by_uid = task.results.iter().find(has_uid).map(|result| result.hotkey.as_str());
    by_name.or(by_uid).unwrap_or(called).to_owned()
}

/// The miners of the accepted and the rejected results.
fn hotkeys(task: &TaskReply) -> impl Iterator<Item = &str> {
    let rejected = task.refused.iter().map(|result| result.hotkey.as_str());
    task.results.iter().map(|result| result.hotkey.as_str()).chain(rejected)
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;
    use crate::examples::{result, task};

    #[test]
    fn a_miner_is_found_by_what_it_is_shown_as() {
        let mut task = task(json!({ "results": [result(), result()], "miner_names": { "5F": "meshy" } }));
        task.results[0].uid = Some(1);
        task.results[1].uid = Some(2);
        task.results[1].hotkey = "5GrwvaEF5z".to_owned();
        let found = ["meshy", "1", "2", "5GrwvaEF"].map(|called| miner_called(&task, called));
        assert_eq!(found, ["5F", "1", "5GrwvaEF5z", "5GrwvaEF5z"]);
    }
}
