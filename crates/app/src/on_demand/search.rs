//! The search for a free miner's next task.

use std::collections::BTreeMap;

use sn17_core::index::OpenPosition;
use sn17_core::on_demand::attendance::Attendance;
use sn17_core::on_demand::{self, Choice, Crowd};
use sn17_core::policy::OnDemandRules;
use sn17_core::pull::{PAGE, SEARCH_MAX};

use crate::App;
use crate::ports::PortResult;

/// The sizes of the pages that one search reads. The miner's cursor takes the next search further.
const PAGES: [usize; 5] = [PAGE, SEARCH_MAX, SEARCH_MAX, SEARCH_MAX, SEARCH_MAX];

#[derive(Default)]
pub(super) struct Search {
    pub(super) choice: Choice,
    /// The crowd that has made the choice, if there was anything to choose from.
    pub(super) crowd: Option<Crowd>,
    /// The miner's record with its cursor, if that has moved.
    pub(super) advanced: Option<Attendance>,
}

impl App {
    pub(super) async fn search(&self, miner: &Attendance, rules: &OnDemandRules) -> PortResult<Search> {
        // While its generator fails, the miner tries one task after the other. That shows whether the tasks are to blame.
        if let Some(last_failure) = miner.suspects.last_failure() {
            let behind = self.search_after(Some(last_failure), miner, rules).await?;
            if behind.choice.task.is_some() {
                return Ok(Search { advanced: None, ..behind });
            }
        }
        self.search_after(miner.cursor(self.now()), miner, rules).await
    }

    async fn search_after(
        &self,
        mut after: Option<OpenPosition>,
        miner: &Attendance,
        rules: &OnDemandRules,
    ) -> PortResult<Search> {
        let mut search = Search::default();
        let mut open = BTreeMap::new();
        for limit in PAGES {
            let page = self.open_tasks_after(after, limit).await?;
            open.extend(page.tasks);
            after = page.seen_to;

            let now = self.now();
            let loaded = open.iter().map(|(position, task)| (position.task, task.clone())).collect();
            let candidates = on_demand::candidates(loaded, &miner.presence, now, &self.policy);
            if !candidates.is_empty() {
                let crowd = self.crowd(rules).await?;
                search.choice = crowd.choose(&candidates, &miner.presence);
                search.crowd = Some(crowd);
            }
            search.advanced = miner.passing(open.iter(), page.seen_to, now);
            if search.choice.task.is_some() || page.seen_to.is_none() {
                break;
            }
        }
        Ok(search)
    }
}
