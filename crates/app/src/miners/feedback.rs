//! What a miner can learn about itself: its late verdicts, its duels and its session.

use sn17_core::ledger::LoadSpec;
use sn17_core::miner::activity::MinerActivity;
use sn17_core::miner::track_record::TrackRecord;
use sn17_core::record::keys;
use sn17_core::state::Key;
use sn17_core::{Hotkey, TaskId};
use sn17_wire::feedback::{DUELS_MAX, Feedback, SubmissionOutcome};
use sn17_wire::leaderboard::HistoryReply;

use crate::App;
use crate::ports::PortResult;

impl App {
    /// Only the miner itself may ask. An opponent could otherwise find its duel's task among other miners' submissions (DU-3).
    pub async fn feedback(&self, hotkey: Hotkey, tasks: &[TaskId]) -> PortResult<Feedback> {
        let submissions = tasks.iter().map(|task| Key::Submission(*task, hotkey));
        let load = LoadSpec::keys(submissions.chain([Key::Session(hotkey), Key::History(hotkey)]));
        let view = self.ports.ledger.read(self.now(), load).await?;
        let outcome =
            |task: &TaskId| Some(SubmissionOutcome::of(*task, &view.submission(*task, &hotkey)?.1.state));
        let mut duels =
            view.history(&hotkey).map(|(_, history)| HistoryReply::of(history).duels).unwrap_or_default();
        Ok(Feedback {
            cooldown_until: view.session(&hotkey).map_or(0, |(_, session)| session.cooldown_until),
            submissions: tasks.iter().filter_map(outcome).collect(),
            duels: duels.split_off(duels.len().saturating_sub(DUELS_MAX)),
        })
    }

    /// `None` on an on-demand network, whose miners report their state instead.
    pub async fn miner_activity(&self, hotkey: Hotkey) -> PortResult<Option<MinerActivity>> {
        if self.policy.presence_rules().is_some() {
            return Ok(None);
        }
        let now = self.now();
        let view = self.ports.ledger.read(now, LoadSpec::keys([Key::Session(hotkey)])).await?;
        let track = self.record::<TrackRecord>(&keys::track_record(hotkey).id).await?;
        let session = view.session(&hotkey).map(|(_, session)| session);
        Ok(Some(MinerActivity::of(session, track.as_ref(), now, &self.policy)))
    }
}
