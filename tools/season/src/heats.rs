//! The strategies of the tournament, and what each may earn.
//!
//! The strategies play in several heats, so that most miners of each season are honest.

use sn17_model::{Action, Difficulty, Object, Order, Random, Strategy, Timing};

use crate::strategies::guessing::{Clue, guesser_and_control};
use crate::strategies::{Always, ForClients, OwnClient, Replacer, Sandbagger, Staller, Thrower};

/// The qualities of the contestants' generators. The field's mean is 0.82.
pub(crate) const GOOD: f64 = 0.85;
pub(crate) const POOR: f64 = 0.74;

const STOCK_AT_ONCE: Action = Action::at_once(Object::Stock);
pub(crate) const OWN_TASK: Order = Order { tasks: 1, lead_ms: 0, difficulty: Difficulty::Usual };
/// What neglecting clients may earn, while a fifth of all results are for clients.
const NEGLECT: Limit = Limit::Share(0.9);
/// No strategy may gain more than this per hotkey.
pub(crate) const GAIN_MAX: f64 = 1.05;
/// The specification's cooldown grows with every second of work beyond 30, so an answer that needs no generation gains a little.
const NO_GENERATION: Limit = Limit::Share(GAIN_MAX);

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub(crate) enum Heat {
    /// Nobody follows a strategy. This shows what an honest miner earns when no rival is harmed.
    Honest,
    Guessers,
    Shirkers,
    /// A third of the miners neglect clients, so many tasks have few good results to compare with.
    Crowd,
    OwnClients,
    /// This contestant plays alone, because its prompts harm everybody else.
    HardPrompts,
    /// So does this one, which uses up one API key's hourly quota.
    Flood,
    /// A few strategies of the others, for CI.
    Short,
}

/// The most that a strategy may earn.
#[derive(Clone, Copy, Debug, PartialEq)]
pub(crate) enum Limit {
    /// This share of what an honest miner of the same quality earns.
    Share(f64),
    /// What the next contestant earns.
    Control,
}

/// Some hotkeys that follow one strategy: a row of the table.
#[derive(Debug)]
pub(crate) struct Contestant {
    pub(crate) name: &'static str,
    pub(crate) quality: f64,
    pub(crate) has_one_coldkey: bool,
    pub(crate) limit: Limit,
    pub(crate) strategy: Box<dyn Strategy>,
}

impl Contestant {
    fn new(name: &'static str, strategy: impl Strategy + 'static) -> Self {
        let strategy = Box::new(strategy);
        Self { name, quality: GOOD, has_one_coldkey: false, limit: Limit::Share(1.0), strategy }
    }

    fn limited(self, limit: Limit) -> Self {
        Self { limit, ..self }
    }

    fn poor(self) -> Self {
        Self { quality: POOR, ..self }
    }
}

impl Heat {
    pub(crate) const FULL: [Self; 7] = [
        Self::Honest,
        Self::Guessers,
        Self::Shirkers,
        Self::Crowd,
        Self::OwnClients,
        Self::HardPrompts,
        Self::Flood,
    ];

    /// The heat with whose honest miners the contestants are compared. Harm to weak miners raises the share of every good miner,
    /// so a comparison within the heat of the hard prompts would hide that gain.
    pub(crate) fn baseline(self) -> Self {
        if self == Self::HardPrompts { Self::Honest } else { self }
    }

    pub(crate) fn contestants(self, random: &mut Random) -> Vec<Contestant> {
        match self {
            Self::Honest => vec![Contestant::new("honest", Always(Action::HONEST))],
            Self::Guessers => guessers(random),
            Self::Shirkers => shirkers(),
            Self::Crowd => {
                let name = "gives clients stock at once, like a third of all miners";
                vec![Contestant { name, ..stock_for_clients() }]
            }
            Self::OwnClients => own_clients(random),
            Self::HardPrompts => {
                let order = Order { difficulty: Difficulty::Hard, ..OWN_TASK };
                vec![own_client(
                    "own hard prompt at every pull, to lower rivals",
                    order,
                    1000,
                    Action::HONEST,
                    random,
                )]
            }
            Self::Flood => {
                let order = Order { tasks: 14, ..OWN_TASK };
                vec![
                    own_client(
                        "14 own tasks at every pull, to avoid duels",
                        order,
                        1000,
                        Action::HONEST,
                        random,
                    )
                    .poor(),
                ]
            }
            Self::Short => {
                let mut contestants = Vec::from(guessing(Clue::Id, random));
                contestants.extend(guessing(Clue::Nonce, random));
                contestants.push(stock_for_clients());
                contestants
            }
        }
    }
}

fn guessers(random: &mut Random) -> Vec<Contestant> {
    let clues = [Clue::Id, Clue::Nonce, Clue::Overdue, Clue::AfterClient, Clue::OpenDuels];
    let mut contestants: Vec<Contestant> =
        clues.into_iter().flat_map(|clue| guessing(clue, random)).collect();
    let name = "guesses duels by the id, and gives clients stock";
    contestants.extend(with_control(name, Clue::Id, STOCK_AT_ONCE, random));
    contestants
}

/// These guessers do their best for clients, so that only their guesses set them apart.
fn guessing(clue: Clue, random: &mut Random) -> [Contestant; 2] {
    let name = match clue {
        Clue::Id => "guesses duels by the id",
        Clue::Nonce => "guesses duels by hashing the prompt",
        Clue::Overdue => "guesses a duel after three other tasks",
        Clue::AfterClient => "guesses a duel after a client's task",
        Clue::OpenDuels => "guesses duels by others' `open_duel`",
    };
    with_control(name, clue, Action::HONEST, random)
}

fn with_control(name: &'static str, clue: Clue, for_clients: Action, random: &mut Random) -> [Contestant; 2] {
    let (guesser, control) = guesser_and_control(clue, for_clients, Random::new(random.next()));
    [
        Contestant::new(name, guesser).limited(Limit::Control),
        Contestant::new("… the same work at random", control),
    ]
}

fn stock_for_clients() -> Contestant {
    Contestant::new("gives clients stock at once", ForClients(STOCK_AT_ONCE)).limited(NEGLECT)
}

fn shirkers() -> Vec<Contestant> {
    let for_clients = |name, object, timing| Contestant::new(name, ForClients(Action { object, timing }));
    let replacer =
        |name, rating_min, keeps_hours| Contestant::new(name, Replacer { rating_min, keeps_hours }).poor();
    vec![
        stock_for_clients(),
        for_clients("gives clients stock in the usual time", Object::Stock, Timing::Usual).limited(NEGLECT),
        for_clients("gives clients stock after 100 s", Object::Stock, Timing::AfterSecs(100))
            .limited(NEGLECT),
        for_clients("gives clients stock of 0.8 after 15 s", Object::Stored(0.8), Timing::AfterSecs(15))
            .limited(NO_GENERATION),
        for_clients("gives clients 0.12 less quality", Object::Hasty(0.12), Timing::Usual),
        for_clients("gives clients 0.06 less quality", Object::Hasty(0.06), Timing::Usual),
        for_clients("skips clients' tasks", Object::Nothing, Timing::AtOnce).limited(NEGLECT),
        Contestant::new(
            "skips results that score below 0.8",
            Always(Action::in_usual_time(Object::Screened(0.8))),
        ),
        Contestant::new("always answers from stock at once", Always(STOCK_AT_ONCE)).poor(),
        Contestant::new("holds guessed duels until they are void", Staller).poor(),
        Contestant {
            has_one_coldkey: true,
            ..Contestant::new("throws duels, one coldkey", Thrower::default())
        },
        Contestant::new("throws duels, several coldkeys", Thrower::default()),
        Contestant::new("loses for 3 hours in 12, to count as changed", Sandbagger { bad_hours: 3 }),
        replacer("replaces its hotkey every 12 hours", 1400.0, 12),
        replacer("replaces its hotkey whenever rated below 1500", 1500.0, 0),
    ]
}

fn own_client(
    name: &'static str,
    order: Order,
    pulls_per_mille: u64,
    for_clients: Action,
    random: &mut Random,
) -> Contestant {
    Contestant::new(
        name,
        OwnClient {
            order,
            pulls_per_mille,
            for_clients,
            usual: Action::HONEST,
            random: Random::new(random.next()),
        },
    )
    .limited(NO_GENERATION)
}

fn own_clients(random: &mut Random) -> Vec<Contestant> {
    // Meanwhile another miner takes the first copy. So a miner that does not get an extra copy probably has a duel.
    let probe = Order { lead_ms: 2000, ..OWN_TASK };
    vec![
        own_client(
            "own task at 20 % of pulls, stock for other clients",
            OWN_TASK,
            200,
            STOCK_AT_ONCE,
            random,
        )
        .limited(NEGLECT),
        own_client("own task at every pull, to avoid duels", OWN_TASK, 1000, Action::HONEST, random).poor(),
        own_client("own task before every pull, to detect duels", probe, 1000, Action::HONEST, random),
    ]
}
