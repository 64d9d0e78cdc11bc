//! All that differs between a competition and a network on demand, by name.
//!
//! A competition's miners are strangers who may cheat, whereas an on-demand network's miners are the operator's own.
//! A use case asks for the property that it depends on, and never for the kind of network.

use super::{OnDemandRules, Policy};

impl Policy {
    /// The rules by which tasks are assigned and ended, if that depends on which miners are present.
    pub const fn presence_rules(&self) -> Option<&OnDemandRules> {
        self.on_demand.as_ref()
    }

    /// How long a new task waits for a miner by default, if it has no deadline by the clock. Validators lend and return tasks by
    /// the clock, so a network that works with them keeps it.
    pub fn queue_secs(&self) -> Option<u64> {
        let rules = self.on_demand.filter(|_| !self.tasks.organic_route.has_validators())?;
        Some(rules.queue_secs)
    }

    /// Whether miners get synthetic tasks to be compared by.
    pub const fn makes_duels(&self) -> bool {
        self.is_competition()
    }

    /// Whether the policy's section `incentives` applies. Trusted miners are neither charged nor made to wait for rivals.
    pub const fn applies_incentives(&self) -> bool {
        self.is_competition()
    }

    /// Whether the comparisons of clients' results move the ratings.
    pub const fn rates_by_clients_tasks(&self) -> bool {
        !self.is_competition()
    }

    /// Whether people's choices among results rate the miners. In a competition a miner could ask for tasks, and prefer its own.
    pub const fn rates_by_choices(&self) -> bool {
        !self.is_competition()
    }

    /// By how many standard deviations two ratings must differ, if the leaderboard says which miners can be told apart.
    pub fn certainty(&self) -> Option<f64> {
        self.on_demand.map(|rules| rules.certainty)
    }

    /// The difference of scores within which results are too close to call. Without it, only the judge's draw is.
    pub fn close_scores(&self) -> Option<f64> {
        self.on_demand.map(|rules| rules.close_scores)
    }

    /// Whether the built-in judge compares the metrics of the scores, instead of running its models again.
    pub const fn judges_by_stored_metrics(&self) -> bool {
        !self.is_competition()
    }

    /// Whether the rules against tricks hold: those of the models, the least number of splats, and the judge's against copies,
    /// flat cards and text that is written for it. Each also hits some honest objects.
    pub const fn looks_for_tricks(&self) -> bool {
        self.is_competition()
    }

    /// Whether a prompt is refused if the scorer cannot check it. Any good object would otherwise be paid for it.
    pub const fn refuses_unchecked_prompts(&self) -> bool {
        self.is_competition()
    }

    /// Whether an object is refused if its miner has handed it in for another prompt.
    pub const fn searches_for_repeats(&self) -> bool {
        self.is_competition()
    }

    /// Whether a submission's resends become rare after the policy's `resends_max`.
    pub const fn limits_wait_for_scores(&self) -> bool {
        self.is_competition()
    }

    /// Whether miners are slowed down and tasks are refused while scoring is behind. On demand, all work is for clients, who can wait.
    pub const fn slows_down_under_load(&self) -> bool {
        self.is_competition()
    }

    /// Whether results are withheld while their task is open, so that nobody submits a copy.
    pub const fn withholds_open_results(&self) -> bool {
        self.is_competition()
    }

    /// Whether a client can fetch results that were refused or could not be scored. Somebody has paid for them.
    pub const fn delivers_refused_results(&self) -> bool {
        !self.is_competition()
    }

    /// Whether the threshold also applies to the meaningless scores of the placeholder models.
    pub const fn rejects_by_placeholder_scores(&self) -> bool {
        self.is_competition()
    }

    /// Whether a generator's own mesh may take as long to arrive as its splat is kept.
    pub const fn waits_for_originals(&self) -> bool {
        !self.is_competition()
    }

    /// Whether each task has metadata with its name and tags, and can be admitted to the library.
    pub const fn has_entries(&self) -> bool {
        !self.is_competition()
    }

    /// Whether a client is told the names of its task's miners.
    pub const fn names_miners_to_clients(&self) -> bool {
        !self.is_competition()
    }

    /// Whether the leaderboard is ordered by rating and shows how miners perform, instead of what they earn.
    pub const fn ranks_by_rating(&self) -> bool {
        !self.is_competition()
    }

    const fn is_competition(&self) -> bool {
        self.on_demand.is_none()
    }
}
