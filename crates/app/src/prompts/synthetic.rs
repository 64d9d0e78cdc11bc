//! Prompts for synthetic tasks: what miners work on while no client asks for anything.

use std::borrow::Cow;
use std::collections::{BTreeMap, VecDeque};

use parking_lot::{Mutex, MutexGuard};
use serde::{Deserialize, Serialize};
use sha2::{Digest, Sha256};
use sn17_core::prompts::generated_images::{LiveImage, image_at};
use sn17_core::prompts::{Seen, grammar};
use sn17_core::state::Prompt;
use sn17_core::{Hotkey, UnixMs};

use crate::PromptCheck;
use crate::process::freshness::is_fresh;

/// Maximum number of prompts reserved for one miner.
const RESERVED_MAX: usize = 1_000;
/// Number of latest prompts remembered per miner: a day of tasks at the original network's cooldown of 300 s.
const GIVEN_MAX: usize = 288;
/// Number of latest prompts that are not drawn again from a page: what 256 miners get before the page is turned.
const PUBLISHED_MAX: usize = 450;

/// A prepared picture for synthetic image tasks, already in the blob store.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct PromptImage {
    pub blob: String,
    pub sha256: [u8; 32],
}

/// The synthetic prompts of this process.
#[derive(Debug)]
pub struct PromptBook {
    own: Mutex<Own>,
    generated: Mutex<Vec<LiveImage>>,
    page: Mutex<Page>,
    miners: Mutex<BTreeMap<Hotkey, Miner>>,
    /// The latest prompts that this process has given to any miner. Miners' histories publish them.
    published: Mutex<Seen>,
}

/// Which prompts a draw avoids.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Avoid {
    /// The prompts that the miner has had recently.
    MinersRepeats,
    /// Nothing that would tell a synthetic task from a duel (DU-3). A duel's prompt is drawn before its miners are known, perhaps by
    /// another process from another page. So a miner's repeats must be allowed, and the repeats within a page must not.
    SignsOfDuels,
}

/// The operator's own prompts.
#[derive(Debug)]
struct Own {
    texts: Vec<String>,
    images: Vec<PromptImage>,
    /// The number of pages of which `texts` is one.
    pages: usize,
}

/// A miner's reserved and recent prompts: some ten kilobytes.
#[derive(Debug)]
struct Miner {
    /// Prompts reserved for it, the next one first.
    reserved: VecDeque<Prompt>,
    /// The prompts that it was given recently.
    given: Seen,
}

impl Default for Miner {
    fn default() -> Self {
        Self { reserved: VecDeque::new(), given: Seen::new(GIVEN_MAX) }
    }
}

/// A page of the collector's current batch, and when to load another one.
#[derive(Debug, Default)]
struct Page {
    window: Window,
    turn_at: UnixMs,
}

/// Consecutive prompts of a batch.
#[derive(Debug, Default)]
pub(crate) struct Window {
    /// The collected prompts, and then the grammar's filling.
    pub(crate) texts: Vec<String>,
    /// The number of collected prompts in `texts`.
    pub(crate) collected: usize,
    /// The number of prompts in the whole batch that share the tasks with the operator's own prompts.
    pub(crate) weight: usize,
    /// Whether the batch has further prompts.
    pub(crate) is_part: bool,
}

impl PromptBook {
    /// Creates a book of these prompts. While the collector is fed, its prompts and `texts` are drawn alike. Without
    /// any, the grammar writes the prompts, so the book is never empty.
    pub fn new(texts: Vec<String>, images: Vec<PromptImage>) -> Self {
        Self {
            own: Mutex::new(Own { texts, images, pages: 1 }),
            generated: Mutex::default(),
            page: Mutex::default(),
            miners: Mutex::default(),
            published: Mutex::new(Seen::new(PUBLISHED_MAX)),
        }
    }

    /// Puts these in the place of those that the book was made of.
    pub(crate) fn replace_own(&self, texts: Vec<String>, images: Vec<PromptImage>, pages: usize) {
        *self.own.lock() = Own { texts, images, pages };
    }

    pub(crate) fn replace_generated(&self, images: Vec<LiveImage>) {
        *self.generated.lock() = images;
    }

    pub(crate) fn has_own_texts(&self) -> bool {
        !self.own.lock().texts.is_empty()
    }

    /// Reserves a prompt for a miner's next synthetic task; the oldest are dropped beyond a thousand.
    pub fn reserve(&self, hotkey: Hotkey, prompt: Prompt) {
        let mut miners = self.miners();
        let prompts = &mut miners.entry(hotkey).or_default().reserved;
        prompts.push_back(prompt);
        if prompts.len() > RESERVED_MAX {
            prompts.pop_front();
        }
    }

    /// Whether a prompt is reserved for this miner.
    pub(crate) fn has_reserved(&self, hotkey: &Hotkey) -> bool {
        self.miners().get(hotkey).is_some_and(|miner| !miner.reserved.is_empty())
    }

    /// Draws a prompt: one reserved for this miner, else a text with probability `text_share`, else a picture if
    /// there is any.
    ///
    /// It avoids repeats only as long as there are more than 288 texts or pictures to choose from. Texts that `check` does not
    /// allow are left out.
    pub(crate) fn draw(
        &self,
        hotkey: Hotkey,
        avoid: Avoid,
        random: u128,
        text_share: f64,
        check: &PromptCheck,
    ) -> Prompt {
        let miners = self.miners();
        let miner = miners.get(&hotkey);
        if let Some(prompt) = miner.and_then(|miner| miner.reserved.front()) {
            return prompt.clone();
        }
        match miner.filter(|_| avoid == Avoid::MinersRepeats) {
            Some(miner) => self.draw_new(random, text_share, check, |name| !miner.given.contains(name)),
            None => self.draw_any(avoid, random, text_share, check),
        }
    }

    /// Draws a prompt for any miner: a text with probability `text_share`, else a picture if there is any.
    pub(crate) fn draw_any(
        &self,
        avoid: Avoid,
        random: u128,
        text_share: f64,
        check: &PromptCheck,
    ) -> Prompt {
        if avoid == Avoid::SignsOfDuels && self.holds_a_part() {
            let published = self.published.lock();
            return self.draw_new(random, text_share, check, |name| !published.contains(name));
        }
        self.draw_new(random, text_share, check, |_| true)
    }

    /// Whether other processes draw from other texts.
    fn holds_a_part(&self) -> bool {
        let (own, page) = (self.own.lock(), self.page());
        let draws_from_window = own.texts.is_empty() || page.window.weight > 0;
        own.pages > 1 || (draws_from_window && page.window.is_part)
    }

    /// Draws a generated image, an image of the operator or a text. Of the last two kinds, it picks a random prompt and takes the
    /// first new prompt from there on, or the picked prompt if none of the next 288 is new.
    fn draw_new(
        &self,
        random: u128,
        text_share: f64,
        check: &PromptCheck,
        is_new: impl Fn(&str) -> bool,
    ) -> Prompt {
        let share = f64::from(u32::try_from(random & 0xffff_ffff).unwrap_or(u32::MAX)) / f64::from(u32::MAX);
        if let Some(&LiveImage { sha256, .. }) = image_at(&self.generated.lock(), share - text_share) {
            return Prompt::Image { blob: generated_image_blob(&sha256), sha256 };
        }
        if share >= text_share
            && let Some(PromptImage { blob, sha256 }) = self.draw_own_image(random, &is_new)
        {
            return Prompt::Image { blob, sha256 };
        }
        Prompt::Text(self.draw_text(random, check, is_new))
    }

    fn draw_own_image(&self, random: u128, is_new: impl Fn(&str) -> bool) -> Option<PromptImage> {
        let pick = pick(random);
        let own = self.own.lock();
        let image = |place: usize| own.images.get(place.checked_rem(own.images.len())?);
        places(pick).filter_map(image).find(|image| is_new(&image.blob)).or_else(|| image(pick)).cloned()
    }

    /// Draws from the operator's texts and the collected ones in proportion to their numbers.
    pub(crate) fn draw_text(
        &self,
        random: u128,
        check: &PromptCheck,
        is_new: impl Fn(&str) -> bool,
    ) -> String {
        let (own, page) = (self.own.lock(), self.page());
        let window = &page.window;
        if own.texts.is_empty() {
            return pick_text(&window.texts, pick(random), check, &is_new);
        }
        let prompts = (own.texts.len() * own.pages + window.weight) as u128;
        let is_collected = window.collected > 0 && (random >> 64) % prompts < window.weight as u128;
        is_collected
            .then(|| pick_text(&window.texts[..window.collected], pick(random), check, &is_new))
            .filter(|text| check.allows(text))
            .unwrap_or_else(|| pick_text(&own.texts, pick(random), check, &is_new))
    }

    fn miners(&self) -> MutexGuard<'_, BTreeMap<Hotkey, Miner>> {
        self.miners.lock()
    }

    fn page(&self) -> MutexGuard<'_, Page> {
        self.page.lock()
    }
}

impl PromptBook {
    /// Whether the caller must load another page now. Only one caller is told so, and nobody else until `next`.
    pub(crate) fn turns_now(&self, now: UnixMs, next: UnixMs) -> bool {
        let mut page = self.page();
        let is_time = !is_fresh(page.turn_at, next.ms_since(now), now);
        if is_time {
            page.turn_at = next;
        }
        is_time
    }

    /// Draws from these texts from now on.
    pub(crate) fn turn_to(&self, window: Window) {
        self.page().window = window;
    }

    /// Sets the time to load another page.
    pub(crate) fn turn_next_at(&self, next: UnixMs) {
        self.page().turn_at = next;
    }
}

impl PromptBook {
    /// Records that a miner got this prompt: it is no longer reserved, and does not come again soon.
    pub(crate) fn note_given(&self, hotkey: Hotkey, prompt: &Prompt) {
        let mut miners = self.miners();
        let miner = miners.entry(hotkey).or_default();
        miner.reserved.pop_front_if(|first| *first == *prompt);
        let name = match prompt {
            Prompt::Text(text) => text,
            Prompt::Image { blob, .. } => blob,
        };
        miner.given.insert(name);
        self.published.lock().insert(name);
    }
}

impl Default for PromptBook {
    fn default() -> Self {
        Self::new(Vec::new(), Vec::new())
    }
}

/// Picks from the grammar if there are no `texts`. If the picked text is not allowed, the next allowed text takes its place.
fn pick_text(texts: &[String], pick: usize, check: &PromptCheck, is_new: impl Fn(&str) -> bool) -> String {
    let text = |place: usize| match texts.len() {
        0 => Cow::Owned(grammar::nth(place % grammar::COUNT)),
        count => Cow::Borrowed(texts[place % count].as_str()),
    };
    let count = if texts.is_empty() { grammar::COUNT } else { texts.len() };
    let text = places(pick)
        .map(text)
        .find(|text| is_new(text) && check.allows(text))
        .or_else(|| (0..count).map(|step| text(pick.wrapping_add(step))).find(|text| check.allows(text)))
        .unwrap_or_else(|| text(pick));
    text.into_owned()
}

fn pick(random: u128) -> usize {
    usize::try_from(random >> 32 & 0xffff_ffff).unwrap_or(0)
}

fn places(pick: usize) -> impl Iterator<Item = usize> {
    (0..=GIVEN_MAX).map(move |step| pick.wrapping_add(step))
}

/// Blobs in `prompts/` expire by themselves, after the tasks and duels that name them.
pub(crate) fn generated_image_blob(sha256: &[u8; 32]) -> String {
    format!("prompts/generated/{}", hex::encode(sha256))
}

pub fn sha256(bytes: &[u8]) -> [u8; 32] {
    Sha256::digest(bytes).into()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn own_and_collected_texts_are_drawn_in_proportion_and_the_filling_never() {
        let book = PromptBook::default();
        book.replace_own(vec!["own".to_owned()], Vec::new(), 2);
        let texts = ["collected", "filling"].map(str::to_owned).to_vec();
        book.turn_to(Window { texts, collected: 1, weight: 6, is_part: true });
        let draw = |step: u128| book.draw_text(step << 64 | step << 32, &PromptCheck::default(), |_| true);
        assert_eq!(Vec::from_iter((0..8).map(draw)), [&["collected"; 6][..], &["own"; 2]].concat());
    }
}
