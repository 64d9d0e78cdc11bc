//! What a seed makes happen, and when.

use std::fmt;

use sn17_core::policy::{OnDemandRules, Policy};
use sn17_model::Random;
use sn17_store::stepped::Crash;

pub(crate) const HOSTS: usize = 3;
/// Miners that are registered at the start. One more never is.
pub(crate) const MINERS: usize = 5;
pub(crate) const STRANGER: usize = MINERS;
/// Those that may take another's place.
pub(crate) const NEWCOMERS: usize = 2;
/// The most that a host's clock is off, either way.
pub(crate) const SKEW_MS: u64 = 2000;
/// Events begin within this time.
pub(crate) const BUSY_MS: u64 = 400_000;
/// Time after the last event in which everything must end: a region comes back, a duel closes, both are sent again.
const CALM_MS: u64 = 1_000_000;
/// The tasks that the second API key may ask for.
pub(crate) const QUOTA: u32 = 4;

#[derive(Clone, Debug)]
pub(crate) struct Plan {
    pub(crate) seed: u64,
    pub(crate) policy: Policy,
    /// With it, the miners are those of `studio`.
    pub(crate) studio: Option<Studio>,
    /// The time within which everything must end.
    pub(crate) length_ms: u64,
    pub(crate) skews_ms: [i64; HOSTS],
    /// In the order of their times.
    pub(crate) events: Vec<Event>,
}

/// The rented generators of a team.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Studio {
    pub(crate) object_ms: u64,
    pub(crate) calls_per_day: u32,
}

#[derive(Clone, Debug, PartialEq)]
pub(crate) struct Event {
    pub(crate) at_ms: u64,
    /// Where it happens, or where a request goes first.
    pub(crate) host: usize,
    pub(crate) what: What,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum What {
    Ask(Wish),
    /// Two guests race for one invitation, and go on showing it while the operator removes the winner.
    Invite(u8),
    /// A miner pulls, works, and submits.
    Mine {
        miner: usize,
        work_ms: u64,
        conduct: Conduct,
    },
    /// In a new metagraph a miner has another incentive, in tenths, or a newcomer has its uid.
    Metagraph {
        uid: usize,
        incentive: u8,
        newcomer: Option<usize>,
    },
    /// For a while so many of a host's calls in a thousand go wrong.
    Trouble {
        trouble: Trouble,
        per_mille: u64,
        secs: u64,
    },
    /// A host dies at one of its next calls that change something. If it stays down for minutes, its region is gone.
    HostCrash {
        calls: u64,
        takes_effect: bool,
        down_secs: u64,
    },
    StoreCrash(Crash),
    /// Something happens to one of a studio's generators for so long.
    Setback {
        generator: usize,
        setback: Setback,
        secs: u64,
    },
    /// All hosts are off for so long.
    Stop {
        secs: u64,
    },
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Setback {
    Outage,
    EmptyAccount,
    /// The generator fails on every new task, before anything is paid.
    Errors,
    /// The running jobs are unreachable, so the miner parks them.
    StuckJobs,
    /// Its miner is killed, and started again afterwards.
    Kill,
}

#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub(crate) struct Wish {
    pub(crate) results: Option<u8>,
    pub(crate) key: usize,
    pub(crate) is_picture: bool,
    /// With an `Idempotency-Key`, it is sent to two hosts at once, and again after a failure.
    pub(crate) is_named: bool,
    pub(crate) withdrawal: Option<(Withdrawal, u64)>,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Withdrawal {
    Cancel,
    Delete,
}

#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Conduct {
    Honest(Make),
    Empty,
    /// It signs its consent for another prompt.
    WrongConsent,
    /// Its body breaks off, and it submits again.
    BrokenOff,
    /// It submits to two hosts at once, the same or something else.
    Twice {
        is_same: bool,
    },
    /// Somebody sends its requests again after so long, and they are held up for so long once they are verified.
    Replayed {
        after_ms: u64,
        held_ms: u64,
    },
}

/// What a splat is like.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Make {
    /// Each of its metrics is so many hundredths.
    Measured(u8),
    Invalid,
    /// The scorer fails on it every time.
    Unscorable,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Trouble {
    Slow,
    Throttled,
    Unreachable,
    LostReply,
    DoubledMessage,
    LostMessage,
    /// The scorer or the judge fails.
    FailingModel,
}

impl Plan {
    pub(crate) fn of(seed: u64) -> Self {
        let random = &mut Random::new(seed);
        let mut policy = policy(random);
        // Without any fault, more is expected: no repair may be needed.
        let is_calm = seed % 8 == 7;
        let skew = |random: &mut Random| random.between(0, 2 * SKEW_MS).cast_signed() - SKEW_MS.cast_signed();
        let skews_ms = [(); HOSTS].map(|()| if is_calm { 0 } else { skew(random) });
        let mut whats: Vec<What> = (0..random.between(2, 24)).map(|_| What::Ask(wish(random))).collect();
        whats.extend((0..random.between(50, 90)).map(|_| mine(random)));
        whats.extend((0..random.index(6)).map(|number| What::Metagraph {
            uid: random.index(MINERS),
            incentive: pick(random, &[0, 3, 9]),
            newcomer: Some(number).filter(|number| *number < NEWCOMERS && random.per_mille(600)),
        }));
        whats.extend((0..if is_calm { 0 } else { random.between(4, 30) }).map(|_| fault(random)));
        // These miners come by chance, so a task must not wait for longer than the run.
        let impatient = OnDemandRules { queue_secs: policy.tasks.deadline_secs, ..OnDemandRules::default() };
        policy.on_demand = (seed % 5 == 3).then_some(impatient);
        if policy.on_demand.is_some() {
            (policy.miners.cooldown_secs, policy.miners.throttle_secs, policy.miners.penalty_secs) =
                (0, 0, 0);
            whats.extend((0..4).map(What::Invite));
        }
        let events = in_bursts(whats, random);
        Self { seed, policy, studio: None, length_ms: BUSY_MS + CALM_MS, skews_ms, events }
    }

    /// A team's queue, while its generators are down, paused and killed, and its network stops and suffers all other faults.
    pub(crate) fn of_studio(seed: u64) -> Self {
        let random = &mut Random::new(!seed);
        let ask = |random: &mut Random| {
            What::Ask(Wish { results: Some(pick(random, &[1, 1, 2])), key: 0, ..wish(random) })
        };
        let mut whats: Vec<What> = (0..random.between(2, 12)).map(|_| ask(random)).collect();
        whats.extend((0..random.between(2, 16)).map(|_| What::Setback {
            generator: random.index(2),
            setback: pick(
                random,
                &[
                    Setback::Outage,
                    Setback::EmptyAccount,
                    Setback::Errors,
                    Setback::StuckJobs,
                    Setback::Kill,
                    Setback::Kill,
                    Setback::Kill,
                ],
            ),
            secs: pick(random, &[1, 20, 120, 600]),
        }));
        whats.extend((0..random.index(3)).map(|_| What::Stop { secs: pick(random, &[10, 100, 400]) }));
        whats.extend((0..random.index(10)).map(|_| fault(random)));
        let studio =
            Studio { object_ms: pick(random, &[10_000, 60_000, 200_000]), calls_per_day: u32::MAX / 2 };
        let length_ms = BUSY_MS + 2 * CALM_MS + 12 * studio.object_ms;
        Self::on_demand(seed, studio, length_ms, in_bursts(whats, random))
    }

    /// From 08:00 on: 200 tasks for two generators of four minutes, which may make 80 objects a day each. Their service is down for an
    /// hour, and the network is off for eight.
    pub(crate) fn of_night() -> Self {
        const HOUR_MS: u64 = 3_600_000;
        let event = |at_ms, what| Event { at_ms, host: 0, what };
        let wish = Wish { results: Some(1), ..Wish::default() };
        let mut events: Vec<Event> = (1..=200).map(|number| event(1000 * number, What::Ask(wish))).collect();
        let outage = |generator| What::Setback { generator, setback: Setback::Outage, secs: 3600 };
        events.extend([0, 1].map(|generator| event(2 * HOUR_MS, outage(generator))));
        events.push(event(5 * HOUR_MS, What::Stop { secs: 8 * 3600 }));
        Self::on_demand(0, Studio { object_ms: 240_000, calls_per_day: 160 }, 18 * HOUR_MS, events)
    }

    fn on_demand(seed: u64, studio: Studio, length_ms: u64, events: Vec<Event>) -> Self {
        let mut policy = Policy::on_demand();
        policy.judge.enabled = true;
        policy.submissions.resend_secs = 240;
        Self { seed, policy, studio: Some(studio), length_ms, skews_ms: [0, 700, -700], events }
    }

    pub(crate) fn is_calm(&self) -> bool {
        let is_fault = |event: &Event| {
            matches!(event.what, What::Trouble { .. } | What::HostCrash { .. } | What::StoreCrash(_))
        };
        self.skews_ms == [0; HOSTS] && !self.events.iter().any(is_fault)
    }
}

impl fmt::Display for Plan {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        writeln!(formatter, "the hosts' clocks are off by {:?} ms", self.skews_ms)?;
        self.events.iter().try_for_each(|Event { at_ms, host, what }| {
            writeln!(formatter, "{at_ms:>7} ms, host {host}: {what:?}")
        })
    }
}

/// Events come in bursts, so that they race.
fn in_bursts(whats: Vec<What>, random: &mut Random) -> Vec<Event> {
    let bursts: Vec<u64> = (0..30).map(|_| random.between(1000, BUSY_MS - 3000)).collect();
    let event = |what| {
        let spread_ms = pick(random, &[30, 30, 3000]);
        let at_ms = pick(random, &bursts) + random.between(0, spread_ms);
        Event { at_ms, host: random.index(HOSTS), what }
    };
    let mut events: Vec<Event> = whats.into_iter().map(event).collect();
    events.sort_by_key(|event| event.at_ms);
    events
}

fn pick<T: Copy>(random: &mut Random, among: &[T]) -> T {
    among[random.index(among.len())]
}

/// The default rules at a pace at which a few minutes see everything.
fn policy(random: &mut Random) -> Policy {
    let mut policy = Policy::small();
    let Policy { miners, tasks, submissions, duels, judge, fair_play, rewards, .. } = &mut policy;
    (miners.cooldown_secs, miners.throttle_secs, miners.penalty_secs) = (pick(random, &[6, 20]), 4, 25);
    (miners.strong_miners, miners.violations_allowed) = (pick(random, &[1, 2, 5]), 2);
    (fair_play.passes_allowed, fair_play.pass_penalty_secs) = (1, 30);
    (tasks.copies, tasks.turn_tasks, tasks.turn_secs) = (pick(random, &[1, 2, 3]), 3, 60);
    (tasks.assignable_secs, tasks.deadline_secs, tasks.first_result_secs) = (60, 120, 20);
    (submissions.visibility_secs, submissions.resend_secs, submissions.resends_max) = (15, 90, 1);
    (duels.pull_secs, duels.open_secs, duels.per_minute) = (100, 200, pick(random, &[2, 6]));
    (judge.enabled, judge.visibility_secs, judge.attempts_max) = (random.per_mille(850), 15, 3);
    (judge.resend_secs, judge.resends_max) = (90, 1);
    rewards.window_secs = pick(random, &[120, 14_400]);
    policy.validate().unwrap();
    policy
}

fn wish(random: &mut Random) -> Wish {
    let withdrawal = (pick(random, &[Withdrawal::Cancel, Withdrawal::Delete]), random.between(0, 60_000));
    Wish {
        results: None,
        key: random.index(2),
        is_picture: random.per_mille(300),
        is_named: random.per_mille(400),
        withdrawal: random.per_mille(200).then_some(withdrawal),
    }
}

fn mine(random: &mut Random) -> What {
    let conduct = match random.index(20) {
        0 => Conduct::Honest(Make::Measured(40)),
        1 => Conduct::Honest(Make::Invalid),
        2 => Conduct::Honest(Make::Unscorable),
        3 | 4 => Conduct::Empty,
        5 => Conduct::WrongConsent,
        6 => Conduct::BrokenOff,
        7 | 8 => Conduct::Twice { is_same: random.per_mille(500) },
        9 | 10 => Conduct::Replayed {
            after_ms: pick(random, &[0, 5000, 60_000, 295_000]),
            held_ms: pick(random, &[0, 0, 90_000]),
        },
        _ => Conduct::Honest(Make::Measured(pick(random, &[80, 88, 96]))),
    };
    What::Mine { miner: random.index(MINERS + 1), work_ms: pick(random, &[10, 1000, 5000, 15_000]), conduct }
}

fn fault(random: &mut Random) -> What {
    use Trouble::{DoubledMessage, FailingModel, LostMessage, LostReply, Slow, Throttled, Unreachable};

    match random.index(10) {
        0 => What::StoreCrash(pick(random, &[Crash::BeforeWrite, Crash::AfterWrite])),
        1..=3 => What::HostCrash {
            calls: random.between(0, 12),
            takes_effect: random.per_mille(500),
            down_secs: pick(random, &[1, 1, 10, 300]),
        },
        _ => What::Trouble {
            trouble: pick(
                random,
                &[
                    Slow,
                    Slow,
                    Throttled,
                    Unreachable,
                    LostReply,
                    LostReply,
                    DoubledMessage,
                    LostMessage,
                    FailingModel,
                ],
            ),
            per_mille: pick(random, &[100, 300, 600, 1000]),
            secs: pick(random, &[5, 40, 120]),
        },
    }
}
