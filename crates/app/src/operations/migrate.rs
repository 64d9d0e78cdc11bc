//! Tells the kind of a network from its stored data, where no policy is noted.

use serde::Deserialize;
use sn17_core::UnixMs;
use sn17_core::state::{Item, TaskKind};
use sn17_teams::model::miner::status::MinerStatus;
use sn17_teams::model::queue::performance::Performance;

use crate::operations::policy_kind::PolicyKind;
use crate::records::Record as _;

/// When each kind of policy has last left something in a store. Release 0.5.0 noted no policy, so this is all that is known of
/// its folders and backups. Expired items and records count too.
#[derive(Clone, Copy, Debug, Default)]
pub struct PolicyTraces {
    on_demand: Option<UnixMs>,
    competition: Option<UnixMs>,
}

/// The time in a stored [`MinerStatus`] or [`Performance`].
#[derive(Deserialize)]
struct RecordTime {
    #[serde(alias = "last")]
    until: UnixMs,
}

impl PolicyTraces {
    /// The kinds of records that only a network on demand writes.
    pub const RECORD_KINDS: [&str; 2] = [MinerStatus::KIND, Performance::KIND];

    pub fn add_record(&mut self, kind: &str, json: &str) {
        if Self::RECORD_KINDS.contains(&kind) {
            // Without its time, the record still shows that the network has been on demand.
            let time = serde_json::from_str::<RecordTime>(json).map(|time| time.until).unwrap_or_default();
            self.on_demand = self.on_demand.max(Some(time));
        }
    }

    pub fn add_item(&mut self, item: &Item) {
        self.competition = self.competition.max(made_up_at(item));
    }

    /// If not, no item can change [`Self::latest_kind`].
    pub const fn has_been_on_demand(&self) -> bool {
        self.on_demand.is_some()
    }

    /// The kind that the network had last. One without any trace is a competition, as all were before release 0.5.0.
    pub fn latest_kind(&self) -> PolicyKind {
        if self.on_demand > self.competition { PolicyKind::OnDemand } else { PolicyKind::Competition }
    }
}

/// When the network made up the task of this item. None if a client asked for it, or if the item has no task.
fn made_up_at(item: &Item) -> Option<UnixMs> {
    if let Item::Duel(duel) = item {
        return Some(duel.created);
    }
    if let Item::Submission(submission) = item {
        return (submission.kind != TaskKind::Organic).then_some(submission.assigned_at);
    }
    let Item::Session(session) = item else { return None };
    let held = session.assignment.as_ref()?;
    (held.kind != TaskKind::Organic).then_some(held.assigned_at)
}

#[cfg(test)]
mod tests {
    use sn17_core::policy::OnDemandRules;
    use sn17_core::state::{Assignment, Prompt};
    use sn17_core::{Hotkey, TaskId};
    use sn17_teams::model::queue::presence::Presence;

    use super::PolicyKind::{Competition, OnDemand};
    use super::*;

    const EARLIER: UnixMs = UnixMs(1_000_000);
    const LATER: UnixMs = UnixMs(2_000_000);

    fn with_miner_present_at(time: UnixMs) -> PolicyTraces {
        let presence = Presence::expected(None, Hotkey([1; 32]), time, &OnDemandRules::default());
        let mut traces = PolicyTraces::default();
        traces.add_record(MinerStatus::KIND, &serde_json::to_string(&presence).unwrap());
        traces
    }

    fn with_result_at(time: UnixMs) -> PolicyTraces {
        let mut performance = serde_json::to_value(Performance::default()).unwrap();
        *performance.get_mut("last").unwrap() = time.0.into();
        let mut traces = PolicyTraces::default();
        traces.add_record(Performance::KIND, &performance.to_string());
        traces
    }

    fn after_assigning(mut traces: PolicyTraces, kind: TaskKind, assigned_at: UnixMs) -> PolicyKind {
        let held = Assignment { task: TaskId(1), assigned_at, kind, prompt: Prompt::Text("a chair".into()) };
        let session = serde_json::json!({
            "uid": 1, "strong": false, "stake": 0.0, "assignment": held,
            "cooldown_until": 0, "violations": 0, "violation_at": 0, "last_pull": assigned_at,
        });
        traces.add_item(&Item::Session(serde_json::from_value(session).unwrap()));
        traces.latest_kind()
    }

    #[test]
    fn a_network_without_traces_is_a_competition() {
        let mut traces = PolicyTraces::default();
        // Competitions have named miners too.
        traces.add_record("member", "{}");
        assert_eq!(traces.latest_kind(), Competition);
    }

    #[test]
    fn the_later_trace_decides() {
        for on_demand_at in [with_miner_present_at, with_result_at] {
            assert_eq!(on_demand_at(EARLIER).latest_kind(), OnDemand);
            assert_eq!(after_assigning(on_demand_at(EARLIER), TaskKind::Organic, LATER), OnDemand);
            assert_eq!(after_assigning(on_demand_at(EARLIER), TaskKind::Synthetic, LATER), Competition);
            assert_eq!(after_assigning(on_demand_at(LATER), TaskKind::Synthetic, EARLIER), OnDemand);
        }
    }
}
