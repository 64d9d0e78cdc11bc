//! Pulls tasks and sends heartbeats.

use std::sync::atomic::Ordering;

use reqwest::header::HeaderValue;
use sn17_core::TaskId;
use sn17_generator::Generator;
use sn17_teams::model::concurrency::WITHDRAWN_JOBS_HEADER;
use sn17_teams::model::miner::capabilities::CAPABILITIES_HEADER;
use sn17_teams::model::report::Report;
use sn17_wire::inputs::{INPUTS_HEADER, TaskInputs};
use sn17_wire::report::{LATE_HEADER, REPORT_HEADER};
use sn17_wire::synapse::{self, AnswerError, PromptKind, PullTaskReply, Signing};

use super::connection::{Link, PULL_TIMEOUT, parse_offline_after};
use super::error::LinkError;

pub(crate) struct Pulled {
    pub(crate) reply: PullTaskReply,
    pub(crate) inputs: TaskInputs,
    /// Whether the task was withdrawn; `None` if the validator does not report withdrawals.
    pub(crate) is_withdrawn: Option<bool>,
    /// Whether the withdrawn task still accepts a late result.
    pub(crate) takes_late_object: bool,
    /// The running tasks of the report that take no result any more.
    pub(crate) withdrawn_jobs: Vec<TaskId>,
}

impl Link {
    pub async fn pull(&self) -> Result<PullTaskReply, LinkError> {
        Ok(self.pull_with(&[]).await?.reply)
    }

    /// Pulls a task and reports the generator's capabilities. An on-demand network assigns no new task to a heartbeat.
    pub(crate) async fn pull_for(
        &self,
        generator: &Generator,
        is_heartbeat: bool,
        report: &Report,
    ) -> Result<Pulled, LinkError> {
        let kinds = [(PromptKind::Text, "text,"), (PromptKind::Image, "image,")];
        let kinds = kinds.into_iter().filter(|(kind, _)| generator.wants(*kind)).map(|(_, name)| name);
        let paid = generator.is_hosted().then_some("paid,");
        let mut headers = vec![("x-sn17-abilities", kinds.chain(paid).chain(["heartbeat"]).collect())];
        headers.extend(with_limits(report, generator).to_header().map(|report| (REPORT_HEADER, report)));
        headers.extend(generator.capabilities().to_header().map(|header| (CAPABILITIES_HEADER, header)));
        headers.extend(is_heartbeat.then(|| ("x-sn17-heartbeat", "1".to_owned())));
        self.pull_with(&headers).await
    }

    /// Reports that the miner is still working on this task.
    pub(crate) async fn heartbeat(&self, generator: &Generator, task_id: &str) -> Result<Pulled, LinkError> {
        self.pull_for(generator, true, &Report { keeps: task_id.parse().ok(), ..Report::default() }).await
    }

    async fn pull_with(&self, headers: &[(&'static str, String)]) -> Result<Pulled, LinkError> {
        let build = |signing: &Signing<'_>| {
            let mut request = synapse::pull_task(&self.axon, signing);
            request.headers.extend_from_slice(headers);
            request
        };
        let (status, headers, body) = self.send_signed(build, PULL_TIMEOUT).await?;
        let lookup = |name: &str| headers.get(name).map(HeaderValue::as_bytes);
        let is_withdrawn = lookup("x-sn17-task").map(|state| state == b"withdrawn");
        let reply = synapse::parse_pull_task(status, lookup, &body)?.0;
        self.offline_after_secs.store(parse_offline_after(&headers).unwrap_or(0), Ordering::Relaxed);
        let withdrawn_jobs = String::from_utf8_lossy(lookup(WITHDRAWN_JOBS_HEADER).unwrap_or_default());
        let inputs = lookup(INPUTS_HEADER).map(serde_json::from_slice).transpose();
        let inputs = inputs.map_err(|error| AnswerError::Malformed(format!("{INPUTS_HEADER}: {error}")))?;
        Ok(Pulled {
            reply,
            inputs: inputs.unwrap_or_default(),
            is_withdrawn,
            takes_late_object: headers.contains_key(LATE_HEADER),
            withdrawn_jobs: withdrawn_jobs.split(',').filter_map(|id| id.trim().parse().ok()).collect(),
        })
    }
}

/// Adds what every pull says of a paid generator.
pub(crate) fn with_limits(report: &Report, generator: &Generator) -> Report {
    let daily_calls = generator.calls_per_day();
    let used = daily_calls.and_then(|limit| Some(limit.saturating_sub(generator.calls_left()?)));
    Report {
        calls: generator.calls_per_task(),
        daily_calls,
        calls_today: used.filter(|calls| *calls > 0),
        list_prices: generator.list_prices(),
        concurrency: Some(generator.concurrency()).filter(|jobs| *jobs > 1),
        ..report.clone()
    }
}
