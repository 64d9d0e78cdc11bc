//! Lists the generators that a client can request.

use futures_util::future::try_join;
use sn17_core::scoring::PromptKind;
use sn17_core::ss58;
use sn17_teams::model::audience::Audience;
use sn17_teams::model::bill::Bill;
use sn17_teams::model::spending::{MicroUsd, MinerBill};
use sn17_wire::v1::{Generator, GeneratorList};

use crate::ports::PortResult;
use crate::queue::miners::load_lineup;
use crate::{App, records};

impl App {
    /// The generators that a client can request, in the order in which they get tasks.
    pub async fn generators(&self) -> PortResult<GeneratorList> {
        let mut list = GeneratorList::default();
        list.results_max = self.policy.tasks.copies;
        let Some(lineup) = load_lineup(self).await? else { return Ok(list) };
        let bills = records::list::<Bill<MinerBill>>(&*self.ports.ledger, self.now());
        let ((ranking, precedence), bills) = try_join(self.ranking_with_precedence(), bills).await?;
        let mut states = lineup.states(Audience::Anyone);
        let mut by_priority = Vec::new();
        for miner in &lineup.miners {
            let address = ss58::encode(&miner.presence.hotkey);
            let Some(state) = states.remove(&address) else { continue };
            let bill = bills.get(&address).map(|bill| bill.total).unwrap_or_default();
            // A large network serves a saved leaderboard, which lacks the newest miners.
            let ranked = ranking.rows.iter().find(|ranked| ranked.hotkey == address);

            let mut generator = Generator::default();
            generator.name = state.name;
            generator.state = state.state;
            generator.cause = state.cause;
            generator.rating = ranked.map_or(self.policy.glicko.initial.rating, |ranked| ranked.rating);
            generator.median_secs = ranked.and_then(|ranked| ranked.work.as_ref()?.median_secs);
            generator.text_calls = miner.calls_for(PromptKind::Text, &bill);
            generator.image_calls = miner.calls_for(PromptKind::Image, &bill);
            if !miner.list_prices.is_empty() {
                let cost_of = |kind, calls| miner.list_prices.of_task(kind, calls, bill.price);
                generator.text_cost = generator.text_calls.map(|calls| cost_of(PromptKind::Text, calls));
                generator.image_cost = generator.image_calls.map(|calls| cost_of(PromptKind::Image, calls));
            }
            generator.daily_calls = miner.daily_calls;
            generator.calls_today = miner.calls_today(self.now());
            generator.concurrency = miner.concurrency;
            let capabilities = miner.capabilities.clone().unwrap_or_default();
            generator.views = capabilities.views;
            generator.options = capabilities.options;
            generator.usd_per_call = bill.price.map(MicroUsd::usd);
            generator.hotkey = address;
            by_priority.push((precedence.priority(miner.presence.hotkey, generator.rating), generator));
        }
        by_priority.sort_by(|(one, _), (other, _)| other.total_cmp(one));
        list.generators = by_priority.into_iter().map(|(_, generator)| generator).collect();
        Ok(list)
    }
}
