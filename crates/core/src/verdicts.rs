//! Each miner's verdicts of the last weeks: adding one to the commit that settles its submission.
//!
//! They are kept in pages, so that a verdict rewrites little and a reader needs few items. The latest page has a key of its
//! own; when it is full, it moves to the key of its first number.

mod reading;
mod warnings;

use crate::ledger::View;
use crate::policy::Policy;
use crate::state::{
    Item, Key, PastVerdict, Prompt, Submission, SubmissionState, TaskKind, Thumbnail, VerdictPage,
};
use crate::transaction::{Decision, Transaction};
use crate::{Hotkey, UnixMs};

pub use reading::{DuelResult, Listing, ListingRule, Shown};
pub use warnings::{WATCHED, Warning, warnings};

/// Number of verdicts on a full page, which then has some 3.5 kB as JSON: `DynamoDB` reads 4 KB for one unit.
pub const PAGE_VERDICTS: u64 = crate::policy::PAGE_VERDICTS;
/// Maximum length of a prompt or a reason that is kept, in bytes.
pub const TEXT_BYTES_MAX: usize = 300;
/// Maximum size of a thumbnail's file, in bytes.
pub const THUMBNAIL_BYTES_MAX: usize = 2700;

/// What is kept with a verdict besides what its submission says.
#[derive(Clone, Debug, Default, PartialEq, Eq)]
pub struct Note {
    /// The version of the rules in force.
    pub rules: u64,
    /// A small picture of the result: WebP in base64.
    pub thumbnail: Option<String>,
}

/// The pages and the thumbnail that keep one more verdict, with their expiry times.
#[must_use]
pub(crate) struct Addition(Vec<(Key, Item, UnixMs)>);

impl Addition {
    pub(crate) fn stage(self, tx: &mut Transaction<'_>) {
        for (key, item, expires) in self.0 {
            tx.put_item(key, item).expiring(expires);
        }
    }
}

/// Loads and prepares what keeps the verdict of a submission that this decision settles, so that the verdict is kept once (SB-1).
///
/// Call this before a rule that may end a task. Such a rule can make the host start a second ledger call, which then loads
/// everything at once.
pub(crate) fn add(
    tx: &Transaction<'_>,
    hotkey: Hotkey,
    submission: &Submission,
    cooldown_until: u64,
    note: &Note,
) -> Decision<Addition> {
    let (now, policy) = (tx.now, tx.policy);
    let (rules, latest) = (&policy.history, Key::Verdicts(hotkey, None));
    let view = tx.load_keys([latest])?;
    let mut verdict = past_verdict(submission, cooldown_until, note.rules, now);
    let expires = now.plus_secs(rules.lifetime_secs);
    let mut page = view.verdicts(hotkey, None).cloned().unwrap_or_default();
    let number = page.end();
    let mut puts = Vec::new();
    if number - page.first >= PAGE_VERDICTS {
        let next = VerdictPage { first: number, verdicts: Vec::new(), thumbnails: page.thumbnails };
        let full = std::mem::replace(&mut page, next);
        let until = view.get(&latest).and_then(|stored| stored.expires).unwrap_or(expires);
        puts.push((Key::Verdicts(hotkey, Some(full.first)), Item::Verdicts(full), until));
        // It is emptied and expires at once, since workers on AWS have no right to delete.
        if let Some(end) = number.checked_sub(rules.verdicts_max.next_multiple_of(PAGE_VERDICTS))
            && let Some(first) = end.checked_sub(PAGE_VERDICTS)
        {
            puts.push((Key::Verdicts(hotkey, Some(first)), Item::Verdicts(VerdictPage::default()), now));
        }
    }
    if let Some(webp) = &note.thumbnail
        && webp.len() <= THUMBNAIL_BYTES_MAX / 3 * 4
        && verdict.kind != TaskKind::Organic
        && rules.thumbnails_max > 0
    {
        let count = &mut page.thumbnails[verdict.series()];
        verdict.thumbnail = Some(*count);
        *count += 1;
        let item = Item::Thumbnail(Thumbnail { verdict: number, webp: webp.clone() });
        puts.extend(verdict.thumbnail_key(hotkey, policy).map(|key| (key, item, expires)));
    }
    page.verdicts.push(verdict);
    puts.push((latest, Item::Verdicts(page), expires));
    tx.load_keys(puts.iter().map(|(key, ..)| *key))?;
    puts.retain(|(key, _, expires)| *expires > now || view.get(key).is_some());
    Ok(Addition(puts))
}

/// The verdict as a public history shows it: without a client's prompt, and with short texts.
fn past_verdict(submission: &Submission, cooldown_until: u64, rules: u64, now: UnixMs) -> PastVerdict {
    let Submission { kind, ref prompt, submitted_at, ref state, .. } = *submission;
    let mut state = state.clone();
    if let SubmissionState::Rejected { reason, .. } | SubmissionState::Failed { reason } = &mut state {
        *reason = short(reason);
    }
    let prompt = match prompt {
        Prompt::Text(text) if kind != TaskKind::Organic => Some(short(text)),
        Prompt::Text(_) | Prompt::Image { .. } => None,
    };
    let cooldown_secs = cooldown_until.saturating_sub(submitted_at.secs());
    PastVerdict { at: now, kind, prompt, state, cooldown_secs, rules, thumbnail: None }
}

/// As much of a text as is kept.
pub fn short(text: &str) -> String {
    beginning(text, TEXT_BYTES_MAX)
}

/// The beginning of a text, on one line and without the characters that XML forbids.
pub(crate) fn beginning(text: &str, bytes_max: usize) -> String {
    let is_barred = |letter: char| letter.is_control() || matches!(letter, '\u{fffe}' | '\u{ffff}');
    let fitting = text.char_indices().take_while(|(at, letter)| at + letter.len_utf8() <= bytes_max);
    fitting.map(|(_, letter)| if is_barred(letter) { ' ' } else { letter }).collect()
}

impl View {
    /// The page of [`Key::Verdicts`].
    pub fn verdicts(&self, hotkey: Hotkey, first: Option<u64>) -> Option<&VerdictPage> {
        let Item::Verdicts(page) = &self.get(&Key::Verdicts(hotkey, first))?.item else { return None };
        Some(page)
    }
}

impl VerdictPage {
    /// The number that follows its last verdict.
    const fn end(&self) -> u64 {
        self.first + self.verdicts.len() as u64
    }
}

impl PastVerdict {
    /// Refused results have thumbnails of their own, so that accepted ones do not push them out.
    fn series(&self) -> usize {
        usize::from(!matches!(self.state, SubmissionState::Accepted(_)))
    }

    /// Where its thumbnail is, unless a later one has taken the place.
    pub fn thumbnail_key(&self, hotkey: Hotkey, policy: &Policy) -> Option<Key> {
        let turn = self.thumbnail?.checked_rem(policy.history.thumbnails_max)?;
        Some(Key::Thumbnail(hotkey, 2 * turn + self.series() as u64))
    }
}
