//! What a team does in a season: it compares results, chooses among them, and orders batches.

use anyhow::Result;
use sn17_core::Hotkey;
use sn17_core::state::Task;
use sn17_model::Random;
use sn17_teams::model::votes::choice::Opinion;
use sn17_teams::model::votes::closeness::Estimate;
use sn17_teams::model::votes::ratings::Ratings;
use sn17_teams::model::votes::tally::Tally;

use super::generators::Generator;
use super::network::Network;

/// A team with its network. All that happens follows from the seed.
#[derive(Debug)]
pub struct Studio {
    generators: [Generator; 5],
    hotkeys: [Hotkey; 5],
    network: Network,
    tally: Tally,
    people: Ratings,
    random: Random,
}

/// The leaderboard at an instant. Lists are in the order of the generators.
#[derive(Clone, Debug, PartialEq)]
pub struct Snapshot {
    pub judge: Vec<Estimate>,
    pub people: Vec<Option<Estimate>>,
    /// The pairs that people tell apart, the one that they prefer first.
    pub told_apart: Vec<[usize; 2]>,
    /// Number of choices that were the judge's best.
    pub agreed: u64,
}

impl Studio {
    pub fn new(generators: [Generator; 5], seed: u64) -> Result<Self> {
        let mut random = Random::new(seed);
        let hotkeys = generators.map(|_| Hotkey(random.bytes()));
        let network = Network::new(&hotkeys)?;
        let tally = Tally::default();
        let people = Ratings::fit(&tally, &network.policy.glicko);
        Ok(Self { generators, hotkeys, network, tally, people, random })
    }

    /// Asks for four results, again until there are at least two. Only the judge looks at them.
    pub fn compare(&mut self) -> Result<Task> {
        loop {
            let task = self.make(self.network.policy.tasks.copies)?;
            if task.results.len() > 1 {
                return Ok(task);
            }
        }
    }

    /// The same, and the person prefers one.
    pub fn choose(&mut self) -> Result<Snapshot> {
        let task = self.compare()?;
        let candidates: Vec<Hotkey> = task.results.iter().map(|result| result.hotkey).collect();
        let appeals = self.generators.map(|generator| generator.next_appeal(&mut self.random));
        let appeal = |hotkey: &Hotkey| appeals[self.index_of(*hotkey)];
        let preferred = candidates.iter().max_by(|one, other| appeal(one).total_cmp(&appeal(other)));
        if let Some((preferred, judges_best)) = preferred.zip(task.best()) {
            self.tally.add(&candidates, Opinion::Prefer(*preferred), judges_best.hotkey);
        }
        self.people = Ratings::fit(&self.tally, &self.network.policy.glicko);
        self.snapshot()
    }

    /// Asks for so many tasks with one result. Returns how many of them each generator has got first.
    pub fn batch(&mut self, tasks: u32) -> Result<[u32; 5]> {
        let mut counts = [0; 5];
        for _ in 0..tasks {
            let first = self.make(1)?.holders[0].hotkey;
            counts[self.index_of(first)] += 1;
        }
        Ok(counts)
    }

    /// From now on, the generator with this index fails at another rate.
    pub const fn set_failures(&mut self, index: usize, per_mille: u64) {
        self.generators[index].failures_per_mille = per_mille;
    }

    fn make(&mut self, results: u8) -> Result<Task> {
        let id = self.network.add_task(results, self.random.wide())?;
        loop {
            let mut takers = self.network.assign(id, &self.people)?;
            if takers.is_empty() {
                return self.network.task(id);
            }
            while !takers.is_empty() {
                let hotkey = takers.swap_remove(self.random.index(takers.len()));
                let generator = self.generators[self.index_of(hotkey)];
                self.network.deliver(id, hotkey, generator.next_quality(&mut self.random))?;
            }
        }
    }

    fn snapshot(&self) -> Result<Snapshot> {
        let mut judge = Vec::new();
        let mut told_apart = Vec::new();
        for (index, hotkey) in self.hotkeys.iter().enumerate() {
            let rating = self.network.record(*hotkey)?.rating;
            judge.push(Estimate { rating: rating.rating, deviation: rating.deviation });
            let is_worse = |other: &&Hotkey| {
                self.people.chance(hotkey, other) > 0.5
                    && self.people.tells_apart(hotkey, other, self.network.rules().certainty)
            };
            told_apart
                .extend(self.hotkeys.iter().filter(is_worse).map(|other| [index, self.index_of(*other)]));
        }
        let people = self.hotkeys.iter().map(|hotkey| self.people.of(hotkey)).collect();
        Ok(Snapshot { judge, people, told_apart, agreed: self.tally.agreed })
    }

    fn index_of(&self, hotkey: Hotkey) -> usize {
        self.hotkeys.iter().position(|known| *known == hotkey).expect("only the generators are registered")
    }
}

impl Snapshot {
    /// Whether people's ratings fall from each generator to the next.
    pub fn is_in_order(&self) -> bool {
        self.people
            .is_sorted_by(|one, next| one.zip(*next).is_some_and(|(one, next)| one.rating > next.rating))
    }
}
