//! A client's choice of miners: what there is to choose from, what its names mean, and which choices waiting tasks have.

use std::collections::{BTreeMap, BTreeSet};

use futures_util::future::{try_join, try_join_all};
use sn17_core::library::Maker;
use sn17_core::on_demand::chosen::{ChosenMiners, names_of};
use sn17_core::scoring::PromptKind;
use sn17_core::spending::{MicroUsd, MinerBill};
use sn17_core::state::{KeyHash, Task};
use sn17_core::{Hotkey, TaskId};
use sn17_domain::audience::Audience;
use sn17_domain::miner::status::MinerStatus;
use sn17_domain::task::metadata::TaskMetadata;
use sn17_wire::members::read_name;
use sn17_wire::ss58;
use sn17_wire::v1::{Generator, GeneratorList};

use crate::library::entries::entry_id;
use crate::ports::PortResult;
use crate::{AddTaskError, App, records};

/// Number of miners that a refusal names.
const LISTED_MAX: usize = 20;

/// The miner with this name or address. Case matters only if it tells two names apart.
pub(crate) fn find_miner<'a>(miners: &'a [Maker], wanted: &str) -> Option<&'a Maker> {
    if let Ok(hotkey) = ss58::decode(wanted) {
        return miners.iter().find(|miner| miner.hotkey == hotkey);
    }
    let name = read_name(wanted).ok()?;
    let lower_case = name.to_lowercase();
    let alike: Vec<&Maker> = miners.iter().filter(|miner| miner.name.to_lowercase() == lower_case).collect();
    match alike[..] {
        [only] => Some(only),
        _ => alike.into_iter().find(|miner| miner.name == name),
    }
}

fn advice(takers: &[Maker], prompts: &str) -> String {
    match takers.len() {
        0 => format!("no miner of this network takes {prompts}"),
        1..=LISTED_MAX => format!("for {prompts}, choose from {}", names_of(takers)),
        _ => format!(
            "for {prompts}, choose from {} and the others of `GET /v1/generators`",
            names_of(&takers[..LISTED_MAX])
        ),
    }
}

impl App {
    /// The miners that a task can name, in the order in which they get tasks.
    pub async fn generators(&self) -> PortResult<GeneratorList> {
        let mut list = GeneratorList::default();
        list.results_max = self.policy.tasks.copies;
        let Some(lineup) = self.lineup().await? else { return Ok(list) };
        let bills = records::list::<MinerBill>(&*self.ports.ledger, self.now());
        let (ranking, bills) = try_join(self.ranking(), bills).await?;
        let mut states = lineup.states(Audience::Anyone);
        let mut by_priority = Vec::new();
        for miner in &lineup.miners {
            let address = ss58::encode(&miner.presence.hotkey);
            let Some(state) = states.remove(&address) else { continue };
            let bill = bills.get(&address).copied().unwrap_or_default();
            // A large network's leaderboard is a saved one, which lacks the newest miners.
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

    /// The miners that a request names for a prompt of this kind, each once.
    pub(crate) async fn resolve_choice(
        &self,
        names: &[String],
        kind: PromptKind,
    ) -> Result<Vec<Maker>, AddTaskError> {
        let mut chosen = Vec::new();
        if names.is_empty() {
            return Ok(chosen);
        }
        if self.policy.tasks.organic_route.has_validators() {
            let lends =
                "this network lends its tasks to validators, who choose their own miners; leave it out";
            return Err(AddTaskError::WrongMiners(lends.to_owned()));
        }
        let (miners, attendances) = try_join(self.named_miners(), self.attendances()).await?;
        let takes_kind = |miner: &&Maker| {
            let is_same = |other: &&MinerStatus| other.presence.hotkey == miner.hotkey;
            attendances
                .iter()
                .find(is_same)
                .is_some_and(|attendance| attendance.attendance(Audience::Anyone).takes(kind))
        };
        let takers: Vec<Maker> = miners.iter().filter(takes_kind).cloned().collect();
        let prompts = if kind == PromptKind::Text { "texts" } else { "pictures" };
        let wrong =
            |fault: String| AddTaskError::WrongMiners(format!("{fault}; {}", advice(&takers, prompts)));

        for name in names {
            let miner =
                find_miner(&miners, name).ok_or_else(|| wrong(format!("no miner is called {name:?}")))?;
            if !chosen.contains(miner) {
                chosen.push(miner.clone());
            }
        }
        if !chosen.iter().any(|miner| takers.contains(miner)) {
            return Err(wrong(format!("{} cannot take {prompts}", names_of(&chosen))));
        }
        Ok(chosen)
    }

    /// Whether a repeated request names the miners of its task, by their names of then or of today.
    pub(crate) async fn is_same_choice(&self, names: &[String], id: TaskId, task: &Task) -> PortResult<bool> {
        let first = self.entry_of(id, task).await?.allowed_miners;
        if names.is_empty() {
            return Ok(first.is_empty());
        }
        let today = self.named_miners().await?;
        let hotkey_of =
            |name: &String| Some(find_miner(&first, name).or_else(|| find_miner(&today, name))?.hotkey);
        let named: Option<BTreeSet<Hotkey>> = names.iter().map(hotkey_of).collect();
        Ok(named == Some(first.iter().map(|miner| miner.hotkey).collect()))
    }

    /// Adds the choices of these tasks, which are given with their owners.
    pub(super) async fn load_choices(
        &self,
        tasks: Vec<(TaskId, KeyHash)>,
        chosen: &mut ChosenMiners,
    ) -> PortResult<()> {
        let mut libraries: BTreeMap<KeyHash, Vec<TaskId>> = BTreeMap::new();
        for (id, owner) in tasks {
            if !chosen.knows(id) {
                chosen.insert(id, Vec::new());
                libraries.entry(owner).or_default().push(id);
            }
        }
        let reads = libraries.into_iter().map(|(library, ids)| self.entries_with_choices(library, ids));
        for (id, entry) in try_join_all(reads).await?.into_iter().flatten() {
            chosen.insert(id, entry.allowed_miners);
        }
        Ok(())
    }

    async fn entries_with_choices(
        &self,
        library: KeyHash,
        ids: Vec<TaskId>,
    ) -> PortResult<BTreeMap<TaskId, TaskMetadata>> {
        // A scorer on AWS reviews one task at a time, and may not read a range of entries.
        let [id] = ids[..] else { return self.entries_of(library, &ids).await };
        let entry = self.record::<TaskMetadata>(&entry_id(library, id)).await?;
        Ok(BTreeMap::from_iter(entry.map(|entry| (id, entry))))
    }

    /// All registered miners.
    pub(super) async fn named_miners(&self) -> PortResult<Vec<Maker>> {
        let (roster, mut names) = try_join(self.noted_roster(), self.miner_names()).await?;
        let named =
            |hotkey| Maker { hotkey, name: names.remove(&hotkey).unwrap_or_else(|| ss58::encode(&hotkey)) };
        Ok(roster.neurons.iter().map(|neuron| neuron.hotkey).map(named).collect())
    }
}
