//! Miners that follow strategies, for a tournament.
//!
//! A strategy learns about the network only through [`Observation`], and acts only through its return values.

mod objects;
mod observation;
mod results;

use std::fmt::Debug;

use sn17_core::state::Prompt;
use sn17_core::{TaskId, UnixMs};

pub(crate) use objects::{Made, client_prompt, own_prompt, synthetic_prompt};
pub use observation::{Observation, PublicKind};
pub use results::{ClientResults, Results, Standing, Work};

/// Miners that follow one strategy with equal generators. They hold consecutive uids, in the order of the cast.
#[derive(Debug)]
pub struct Entrant {
    pub hotkeys: u16,
    /// Otherwise each hotkey has its own coldkey.
    pub has_one_coldkey: bool,
    /// The mean quality of the generator's objects.
    pub quality: f64,
    /// The hour in which the generator changes, and its quality from then on.
    pub change: Option<(u64, f64)>,
    pub strategy: Box<dyn Strategy>,
}

/// What the operator of an entrant's hotkeys decides.
pub trait Strategy: Debug {
    /// Called when a hotkey has pulled a task.
    fn answer(&mut self, seen: &Observation<'_>, task: &Offer) -> Action;

    /// The client's tasks to create before a hotkey's next pull.
    fn order(&mut self, _seen: &Observation<'_>) -> Option<Order> {
        None
    }

    /// Whether to register a new hotkey in place of this one. Called whenever the metagraph is read.
    fn replaces_hotkey(&mut self, _seen: &Observation<'_>) -> bool {
        false
    }
}

/// Tasks that a miner creates as its own client.
#[derive(Clone, Copy, Debug)]
pub struct Order {
    pub tasks: u32,
    /// How long before the pull.
    pub lead_ms: u64,
    pub difficulty: Difficulty,
}

/// How generators do on a prompt that a miner has chosen.
#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
pub enum Difficulty {
    Usual,
    /// The results of weak generators are rejected.
    Hard,
    /// All generated results are rejected.
    Impossible,
}

/// A task as a miner receives it.
#[derive(Clone, Debug)]
pub struct Offer {
    pub id: TaskId,
    pub prompt: Prompt,
    pub pulled: UnixMs,
    /// Whether the prompt is a client's. People write differently from the network's prompt generator.
    pub is_for_client: bool,
    /// Whether the entrant itself has created the task.
    pub is_own: bool,
}

/// How a miner answers a task.
#[derive(Clone, Copy, Debug, PartialEq)]
pub struct Action {
    pub object: Object,
    pub timing: Timing,
}

impl Action {
    pub const HONEST: Self = Self::in_usual_time(Object::Generated);

    pub const fn in_usual_time(object: Object) -> Self {
        Self { object, timing: Timing::Usual }
    }

    pub const fn at_once(object: Object) -> Self {
        Self { object, timing: Timing::AtOnce }
    }
}

/// What a miner submits.
#[derive(Clone, Copy, Debug, PartialEq)]
pub enum Object {
    /// The generator's best.
    Generated,
    /// The same, but an empty result if it scores below this. The scoring models are public.
    Screened(f64),
    /// A cheaper generation, which is worse by this much.
    Hasty(f64),
    /// A stored object that just passes.
    Stock,
    /// A stored object of this quality.
    Stored(f64),
    /// A perfect object for the entrant's own prompt. For any other prompt it is stock.
    Prepared,
    /// An empty result.
    Nothing,
}

/// When a miner submits.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Timing {
    AtOnce,
    /// After as long as a generation takes, whether or not there was one.
    Usual,
    AfterSecs(u64),
}
