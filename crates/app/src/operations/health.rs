//! Measures and reads the history from which an operator sees whether the network works (`docs/design/server.md`).

use sn17_core::health::{
    DAY_SECS, Gauges, HOUR_SECS, Health, HealthRecord, Summary, is_alarming, period_start, span_start,
};
use sn17_core::ledger::QueueName;
use sn17_core::record::parse;
use sn17_teams::model::audience::Audience;
use sn17_teams::model::miner::availability::Availability;

use crate::App;
use crate::ports::PortResult;
use crate::queue::miners::miner_statuses;
use crate::queue::online::online_sessions;
use crate::records::{Record as _, RecordRange};

const GAUGES: &str = "gauges";
/// Sorts after the name of every part of a period.
const LAST_PART: &str = "~";
/// More than a day's records.
const PAGE_RECORDS: usize = 1_000;

impl App {
    /// The last day, and the miners that are online now.
    pub async fn health(&self) -> PortResult<Health> {
        let records = recent_records(self, DAY_SECS).await?;
        Ok(Health::of(&records, miners_online(self).await?, self.now()))
    }

    /// The last hour, and its latest gauges. This reads little, and so suits a route that needs no key.
    pub async fn last_hour(&self) -> PortResult<(Summary, Option<Gauges>)> {
        let records = recent_records(self, HOUR_SECS).await?;
        Ok((Summary::of(&records, 0), records.iter().rev().find_map(|record| record.gauges)))
    }

    /// Whether the current period has its gauges.
    pub async fn has_gauges(&self) -> PortResult<bool> {
        let id = HealthRecord::id(period_start(self.now()), GAUGES);
        Ok(self.record::<HealthRecord>(&id).await?.is_some())
    }

    /// Stores the current period's gauges. Returns whether the lack of miners calls for an alarm.
    pub async fn measure_gauges(&self) -> PortResult<bool> {
        let gauges = Gauges {
            miners_online: miners_online(self).await?,
            open_tasks: self.ports.ledger.open_tasks().await?,
            scoring: self.ports.queue.backlog(QueueName::Scoring).await?,
            judging: self.ports.queue.backlog(QueueName::Judging).await?,
        };
        // Read before the write, which may replace the last measurement with miners.
        let last_hour =
            if gauges.miners_online == 0 { recent_records(self, HOUR_SECS).await? } else { Vec::new() };
        let start = period_start(self.now());
        let record = HealthRecord { start, gauges: Some(gauges), ..HealthRecord::default() };
        let replace =
            move |stored: Option<HealthRecord>| (stored.as_ref() != Some(&record)).then(|| record.clone());
        self.update_record(&HealthRecord::id(start, GAUGES), replace).await?;
        Ok(needs_own_miners(self) && is_alarming(gauges, &last_hour, self.policy.presence_rules().is_none()))
    }
}

pub(super) fn needs_own_miners(app: &App) -> bool {
    !app.policy.tasks.organic_route.has_validators()
}

async fn miners_online(app: &App) -> PortResult<u64> {
    if app.policy.presence_rules().is_none() {
        return Ok(online_sessions(app, usize::MAX).await?.len() as u64);
    }
    let miners = miner_statuses(app).await?;
    let states = miners.iter().map(|miner| miner.availability(Audience::Operator, app.now()));
    Ok(states.filter(|state| !matches!(state, Availability::Away { .. })).count() as u64)
}

/// Oldest first.
async fn recent_records(app: &App, span_secs: u64) -> PortResult<Vec<HealthRecord>> {
    let now = app.now();
    let mut range = RecordRange {
        kind: HealthRecord::KIND,
        after: HealthRecord::id(span_start(now, span_secs), ""),
        last: HealthRecord::id(period_start(now), LAST_PART),
        containing: Vec::new(),
        examined_max: PAGE_RECORDS,
    };
    let mut records = Vec::new();
    loop {
        let page = app.ports.ledger.page_of_records(now, &range).await?;
        for (id, json) in &page.found {
            records.push(parse(id, json)?);
        }
        let Some(resume) = page.resume else { return Ok(records) };
        range.after = resume;
    }
}
