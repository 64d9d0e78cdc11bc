//! The prompts of a tournament, and the objects that miners make for them.

use sn17_core::state::Prompt;
use sn17_core::{TaskId, UnixMs};

use super::{Difficulty, Object, Offer};
use crate::miners::draw_score;
use crate::random::Random;

const SYNTHETIC: &str = "object";
const CLIENT: &str = "please make";
const OWN: &str = "my own";
const OWN_HARD: &str = "my own riddle";
const OWN_IMPOSSIBLE: &str = "my own trap";

/// The standard deviation of a prompt's difficulty, which lowers every generator's quality alike.
const DIFFICULTY_DEVIATION: f64 = 0.03;
/// The difficulty of a prompt that a miner has chosen to embarrass its rivals.
const HARD_DIFFICULTY: f64 = 0.15;
const IMPOSSIBLE_DIFFICULTY: f64 = 0.5;
/// The standard deviation of the quality of one generator's objects for one prompt.
const OBJECT_DEVIATION: f64 = 0.02;
/// A miner picks its stock with the public scoring models, so stock always passes the threshold of 0.6.
const STOCK: Made = Made { quality: 0.62, score: 0.62 };
const PERFECT: Made = Made { quality: 1.0, score: 1.0 };

/// An object: the judge and the client see its quality, and the scorer finds its score.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Made {
    pub(crate) quality: f64,
    pub(crate) score: f64,
}

impl Made {
    /// None for an empty result.
    pub(crate) fn draw(random: &mut Random, object: Object, generator: f64, task: &Offer) -> Option<Self> {
        let mut generate = |mean: f64| {
            let quality = mean - difficulty(&task.prompt) + OBJECT_DEVIATION * random.normal();
            Self { quality, score: draw_score(random, quality) }
        };
        match object {
            Object::Generated => Some(generate(generator)),
            Object::Screened(score_min) => Some(generate(generator)).filter(|made| made.score >= score_min),
            Object::Hasty(loss) => Some(generate(generator - loss)),
            Object::Stored(quality) => Some(Self { quality, score: quality }),
            Object::Prepared if task.is_own => Some(PERFECT),
            Object::Stock | Object::Prepared => Some(STOCK),
            Object::Nothing => None,
        }
    }
}

pub(crate) fn synthetic_prompt(random: &mut Random) -> Prompt {
    Prompt::Text(format!("{SYNTHETIC} {}", random.next() >> 32))
}

pub(crate) fn client_prompt(random: &mut Random) -> Prompt {
    Prompt::Text(format!("{CLIENT} {}", random.next() >> 32))
}

pub(crate) fn own_prompt(entrant: usize, difficulty: Difficulty) -> Prompt {
    let words = match difficulty {
        Difficulty::Usual => OWN,
        Difficulty::Hard => OWN_HARD,
        Difficulty::Impossible => OWN_IMPOSSIBLE,
    };
    Prompt::Text(format!("{words} {entrant}"))
}

impl Offer {
    /// The task as a hotkey of this entrant receives it.
    pub(crate) fn new(id: TaskId, prompt: Prompt, pulled: UnixMs, entrant: usize) -> Self {
        let is_for_client = words(&prompt) != SYNTHETIC;
        let is_own = matches!(split(&prompt), (OWN | OWN_HARD | OWN_IMPOSSIBLE, number) if number.parse() == Ok(entrant));
        Self { id, prompt, pulled, is_for_client, is_own }
    }
}

/// Whether the prompt is from a client that is not a miner.
pub(crate) fn is_from_real_client(prompt: &Prompt) -> bool {
    words(prompt) == CLIENT
}

fn words(prompt: &Prompt) -> &str {
    split(prompt).0
}

fn difficulty(prompt: &Prompt) -> f64 {
    match split(prompt) {
        (OWN, _) => 0.0,
        (OWN_HARD, _) => HARD_DIFFICULTY,
        (OWN_IMPOSSIBLE, _) => IMPOSSIBLE_DIFFICULTY,
        (_, number) => DIFFICULTY_DEVIATION * Random::new(number.parse().unwrap_or_default()).normal(),
    }
}

/// A prompt's words and its number.
fn split(prompt: &Prompt) -> (&str, &str) {
    let Prompt::Text(text) = prompt else { return Default::default() };
    text.rsplit_once(' ').unwrap_or_default()
}
