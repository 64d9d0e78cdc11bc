//! What a load test has observed.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Client {
    Quiet,
    Greedy,
}

/// What has become of one client's requests.
#[derive(Debug, Default)]
pub(super) struct Requests {
    /// Of the tasks that succeeded.
    pub(super) latencies_secs: Vec<u64>,
    /// The minute of each failed task's creation, and the reason.
    pub(super) failures: Vec<(u64, String)>,
    pub(super) refusals: usize,
}

#[derive(Debug, Default)]
pub(super) struct Report {
    pub(super) quiet: Requests,
    pub(super) greedy: Requests,
    /// The tasks that succeeded before the clients stopped.
    pub(super) finished_in_run: u64,
    /// The results that the scorer could have finished while the clients ran.
    pub(super) capacity: u64,
    /// The longest that a result has waited for its verdict.
    pub(super) oldest_secs_max: u64,
    /// The mean ratings of the neglectful and of the obedient miners. Rewards are in proportion.
    pub(super) ratings: [f64; 2],
    pub(super) backlog_max: u64,
    pub(super) final_backlog: u64,
    /// The last message of the network's status.
    pub(super) advice: Option<String>,
    pub(super) duels: usize,
    /// Each obedient miner's accepted results. All duels are draws, so rewards are in proportion.
    pub(super) results: Vec<u32>,
    /// When an obedient miner last got a cooldown other than that of CD-2.
    pub(super) last_slowed_minute: Option<u64>,
    /// Of obedient miners.
    pub(super) violations: u32,
    /// Of obedient miners.
    pub(super) pulls_without_task: u32,
    pub(super) early_pulls: u32,
    /// Tasks that were assigned during a cooldown, including its delay and its penalty.
    pub(super) early_tasks: u32,
    /// Penalties that were added to a delayed cooldown.
    pub(super) penalties: u32,
}

impl Requests {
    pub(super) fn latency_secs(&self, percentile: usize) -> u64 {
        let mut sorted = self.latencies_secs.clone();
        sorted.sort_unstable();
        sorted.get(sorted.len().saturating_sub(1) * percentile / 100).copied().unwrap_or(0)
    }
}

impl fmt::Display for Requests {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let [median, p99] = [50, 99].map(|percentile| self.latency_secs(percentile));
        let (succeeded, failed, refused) = (self.latencies_secs.len(), self.failures.len(), self.refusals);
        write!(out, "{succeeded} succeeded, {failed} failed, {refused} refused; ")?;
        write!(
            out,
            "latency: median {median} s, 99th percentile {p99} s; last failure: {:?}",
            self.failures.last()
        )
    }
}

impl Report {
    pub(super) const fn of(&mut self, client: Client) -> &mut Requests {
        match client {
            Client::Quiet => &mut self.quiet,
            Client::Greedy => &mut self.greedy,
        }
    }

    /// Of the accepted tasks, rounded down.
    pub(super) fn success_percent(&self) -> usize {
        let succeeded = self.quiet.latencies_secs.len() + self.greedy.latencies_secs.len();
        100 * succeeded / (succeeded + self.quiet.failures.len() + self.greedy.failures.len())
    }

    /// The share of the capacity that finished tasks have used, at one result for each task.
    pub(super) const fn useful_percent(&self) -> u64 {
        100 * self.finished_in_run / self.capacity
    }

    /// The standard deviation of the miners' results, relative to their mean.
    fn spread(&self) -> f64 {
        let count = f64::from(u32::try_from(self.results.len()).unwrap());
        let mean = f64::from(self.results.iter().sum::<u32>()) / count;
        let squares: f64 = self.results.iter().map(|results| (f64::from(*results) - mean).powi(2)).sum();
        (squares / count).sqrt() / mean
    }
}

impl fmt::Display for Report {
    fn fmt(&self, out: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (fewest, most) = (self.results.iter().min().unwrap(), self.results.iter().max().unwrap());
        writeln!(out, "quiet key: {}", self.quiet)?;
        writeln!(out, "greedy keys: {}", self.greedy)?;
        writeln!(out, "useful work: {}% of the capacity", self.useful_percent())?;
        writeln!(out, "oldest result: {} minutes", self.oldest_secs_max / 60)?;
        writeln!(out, "mean rating: neglectful {:.0}, obedient {:.0}", self.ratings[0], self.ratings[1])?;
        writeln!(out, "backlog: at most {}, finally {}", self.backlog_max, self.final_backlog)?;
        writeln!(out, "results per miner: {fewest} to {most}, spread {:.1}%", 100.0 * self.spread())?;
        writeln!(out, "duels: {}, pulls without a task: {}", self.duels, self.pulls_without_task)?;
        writeln!(out, "last slowed minute: {:?}", self.last_slowed_minute)
    }
}
