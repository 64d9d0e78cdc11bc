//! Counts of what happened in a season.

/// What happened in a season, besides duels.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub struct Tally {
    /// Decisions that were made, repeated ones included.
    pub decisions: u64,
    /// Commits that came too late and were decided again.
    pub conflicts: u64,
    /// Hosts that died after a commit and before their answer: the decision was made again under its id.
    pub hosts_died: u64,
    /// Workers that died between their finding and its commit.
    pub workers_died: u64,
    pub messages_lost: u64,
    pub messages_doubled: u64,
    pub duels_made: u64,
    /// Duels that ended without a verdict.
    pub duels_void: u64,
    pub judge_calls: u64,
    /// Miners that took another's place.
    pub newcomers: u64,
    /// Pairs of miners that exchanged their uids (RW-3).
    pub renumberings: u64,
    /// Ratings that a verdict left with a deduction (RW-2).
    pub deductions: u64,
    /// Tasks that waited longer after their first result (TK-3).
    pub extra_waits: u64,
    /// Verdicts that took effect (SB-1).
    pub verdicts: u64,
    /// Cooldowns recomputed (CD-2).
    pub cooldowns: u64,
    /// Cooldowns that a slowdown has lengthened (CD-3).
    pub delays: u64,
    /// Penalties that were added to a running cooldown (CD-3).
    pub stacked_penalties: u64,
    /// Pulls that got a cooldown instead of a task (CD-3).
    pub withheld_tasks: u64,
    /// Pairs recomputed (DU-2).
    pub pairs: u64,
    /// Clients' tasks seen to end in time (TK-1).
    pub client_tasks: u64,
    /// Those of them that ended with a result.
    pub client_results: u64,
}
