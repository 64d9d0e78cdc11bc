//! Lists the generators that a client can request, and resolves their names.

use futures_util::future::try_join;
use sn17_core::TaskId;
use sn17_core::library::Maker;
use sn17_core::scoring::PromptKind;
use sn17_core::spending::{MicroUsd, MinerBill};
use sn17_core::state::Task;
use sn17_domain::audience::Audience;
use sn17_domain::queue::allowed_miners;
use sn17_wire::ss58;
use sn17_wire::v1::{Generator, GeneratorList};

use crate::clients::requests::AddTaskError;
use crate::library::metadata::metadata_of;
use crate::ports::PortResult;
use crate::queue::miners::{load_lineup, miner_statuses};
use crate::roster::named_miners;
use crate::{App, records};

impl App {
    /// The generators that a client can request, in the order in which they get tasks.
    pub async fn generators(&self) -> PortResult<GeneratorList> {
        let mut list = GeneratorList::default();
        list.results_max = self.policy.tasks.copies;
        let Some(lineup) = load_lineup(self).await? else { return Ok(list) };
        let bills = records::list::<MinerBill>(&*self.ports.ledger, self.now());
        let (ranking, bills) = try_join(self.ranking(), bills).await?;
        let mut states = lineup.states(Audience::Anyone);
        let mut by_priority = Vec::new();
        for miner in &lineup.miners {
            let address = ss58::encode(&miner.presence.hotkey);
            let Some(state) = states.remove(&address) else { continue };
            let bill = bills.get(&address).copied().unwrap_or_default();
            // A large network serves a saved leaderboard, which lacks the newest miners.
            let ranked = ranking.rows.iter().find(|ranked| ranked.row.hotkey == address);

            let mut generator = Generator::default();
            generator.name = state.name;
            generator.state = state.state;
            generator.cause = state.cause;
            generator.rating = ranked.map_or(self.policy.glicko.initial.rating, |ranked| ranked.row.rating);
            generator.median_secs = ranked.and_then(|ranked| ranked.work.as_ref()?.median_secs);
            generator.text_calls = miner.attendance(Audience::Anyone).calls_for(PromptKind::Text, &bill);
            generator.image_calls = miner.attendance(Audience::Anyone).calls_for(PromptKind::Image, &bill);
            generator.usd_per_call = bill.price.map(MicroUsd::usd);
            generator.hotkey = address;
            by_priority
                .push((ranking.precedence.priority(miner.presence.hotkey, generator.rating), generator));
        }
        by_priority.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        list.generators = by_priority.into_iter().map(|(_, generator)| generator).collect();
        Ok(list)
    }
}

/// Resolves the miner names in a request for a prompt of this kind, and removes duplicates.
pub(crate) async fn resolve_allowed_miners(
    app: &App,
    names: &[String],
    kind: PromptKind,
) -> Result<Vec<Maker>, AddTaskError> {
    if names.is_empty() {
        return Ok(Vec::new());
    }
    if app.policy.tasks.organic_route.has_validators() {
        let lends = "this network lends its tasks to validators, who choose their own miners; leave it out";
        return Err(AddTaskError::WrongMiners(lends.to_owned()));
    }
    let (miners, statuses) = try_join(named_miners(app), miner_statuses(app)).await?;
    allowed_miners::resolve(names, kind, &miners, &statuses).map_err(AddTaskError::WrongMiners)
}

/// Whether a repeated request names exactly the task's allowed miners, by their former or current names.
pub(crate) async fn has_same_allowed_miners(
    app: &App,
    names: &[String],
    id: TaskId,
    task: &Task,
) -> PortResult<bool> {
    let first = metadata_of(app, id, task).await?.allowed_miners;
    if names.is_empty() {
        return Ok(first.is_empty());
    }
    Ok(allowed_miners::are_same(names, &first, &named_miners(app).await?))
}
