//! Each miner's verdicts of the last weeks: adding one to the commit that settles its submission.
//!
//! They are kept in pages, so that a verdict rewrites little and a reader needs few items. The latest page has a key of its
//! own; when it is full, it moves to the key of its first number.

mod reading;
mod warnings;

use crate::cooldown::cooldown_until;
use crate::ledger::{Change, Expect, LoadSpec, Step, View, Write};
use crate::policy::Policy;
use crate::state::{
    Item, Key, PastVerdict, Prompt, Submission, SubmissionState, TaskKind, Thumbnail, VerdictPage,
};
use crate::{Hotkey, UnixMs};

pub use reading::{Listing, ListingRule, Shown};
pub use warnings::{WATCHED, Warning, warnings};

/// Number of verdicts on a full page, which then has some 3.5 kB as JSON: `DynamoDB` reads 4 KB for one unit.
pub const PAGE_VERDICTS: u64 = crate::policy::PAGE_VERDICTS;
/// Maximum length of a prompt or a reason that is kept, in bytes.
pub const TEXT_BYTES_MAX: usize = 300;
/// Maximum size of a thumbnail's file, in bytes.
pub const THUMBNAIL_BYTES_MAX: usize = 2700;

/// What is kept with a verdict besides what its submission says.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Note {
    /// The version of the rules in force.
    pub rules: u64,
    /// A small picture of the result: WebP in base64.
    pub thumbnail: Option<String>,
}

/// What to load first for a decision that goes through [`keeping`], given what it needs itself.
pub fn load(mut own: LoadSpec, hotkey: Hotkey) -> LoadSpec {
    own.keys.push(Key::Verdicts(hotkey, None));
    own
}

/// Extends a step of [`SubmitRule`](crate::submit::SubmitRule) or [`SettleRule`](crate::settle::SettleRule). If the step settles a
/// miner's submission, the same commit keeps the verdict, which is therefore kept once (SB-1). This may take one more load.
pub fn keeping<R>(view: &View, step: Step<R>, note: &Note, now: UnixMs, policy: &Policy) -> Step<R> {
    let Step::Commit { mut writes, reply } = step else { return step };
    match add_to(&mut writes, view, note, now, policy) {
        Ok(()) => Step::Commit { writes, reply },
        Err(load) => Step::Load(load),
    }
}

/// The error is what must be loaded first.
fn add_to(
    writes: &mut Vec<Write>,
    view: &View,
    note: &Note,
    now: UnixMs,
    policy: &Policy,
) -> Result<(), LoadSpec> {
    let Some((hotkey, mut verdict)) = settled_by(writes, view, note.rules, now, policy) else {
        return Ok(());
    };
    let (rules, latest) = (&policy.history, Key::Verdicts(hotkey, None));
    if !view.has_loaded(&latest) {
        return Err(LoadSpec::keys([latest]));
    }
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
    if !puts.iter().all(|(key, ..)| view.has_loaded(key)) {
        return Err(LoadSpec::keys(puts.iter().map(|(key, ..)| *key)));
    }
    for (key, item, expires) in puts {
        match view.get(&key) {
            Some(old) => writes.push(Write::replace(key, old, item).expiring(expires)),
            None if expires > now => writes.push(Write::create(key, item, Some(expires))),
            None => {}
        }
    }
    Ok(())
}

/// The verdict that these writes bring about, with its miner. None for a validator's result, whose maker has not signed for it.
fn settled_by(
    writes: &[Write],
    view: &View,
    rules: u64,
    now: UnixMs,
    policy: &Policy,
) -> Option<(Hotkey, PastVerdict)> {
    let (mut settled, mut session_until) = (None, None);
    for write in writes {
        match (write.key, &write.change) {
            (Key::Submission(task, hotkey), Change::Put(Item::Submission(submission), _)) => {
                settled = Some((task, hotkey, submission, write.expect));
            }
            (_, Change::Put(Item::Session(session), _)) => session_until = Some(session.cooldown_until),
            _ => {}
        }
    }
    let (task, hotkey, Submission { kind, prompt, assigned_at, submitted_at, state, .. }, expect) = settled?;
    if view.task(task).is_some_and(|(_, task)| task.loan(&hotkey).is_some()) {
        return None;
    }
    let (state, penalty_secs) = match state {
        SubmissionState::Submitted { .. } => return None,
        SubmissionState::Accepted(_) | SubmissionState::Empty => (state.clone(), 0),
        SubmissionState::Rejected { reason, verdict } => (
            SubmissionState::Rejected { reason: short(reason), verdict: *verdict },
            // A refusal without a penalty, as of a repeat, leaves the session alone.
            session_until.map_or(0, |_| policy.miners.penalty_secs),
        ),
        SubmissionState::Failed { reason } => (SubmissionState::Failed { reason: short(reason) }, 0),
    };
    // When a score comes, the session may have the cooldown of a later task.
    let until = match expect {
        Expect::Absent => session_until.unwrap_or(0),
        Expect::Rev(_) => cooldown_until(*assigned_at, *submitted_at, &policy.miners, penalty_secs),
    };
    let prompt = match prompt {
        Prompt::Text(text) if *kind != TaskKind::Organic => Some(short(text)),
        Prompt::Text(_) | Prompt::Image { .. } => None,
    };
    let cooldown_secs = until.saturating_sub(submitted_at.secs());
    Some((hotkey, PastVerdict { at: now, kind: *kind, prompt, state, cooldown_secs, rules, thumbnail: None }))
}

/// As much of a text as is kept.
pub(crate) fn short(text: &str) -> String {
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
