//! Commits a duel's verdict together with the miners' track records.

use std::time::Duration;

use sn17_core::duel::{Ruled, Ruling};
use sn17_core::internal::RulingRule;
use sn17_core::ledger::View;
use sn17_core::state::{Duel, DuelNonce, DuelState, Entry, Item, Key, Side, TaskKind};

use super::shortfalls::track_record;
use crate::model::event::{Event, Judging, Stage};
use crate::model::stored::keys;
use crate::model::track_record::{Deduction, UsualWork};
use crate::transaction::{Decision, Transaction};

/// Commits the verdict on a duel (DU-1), and renews the deductions for the miners' poor results for clients (RW-2).
pub fn rule(
    tx: &mut Transaction<'_>,
    nonce: DuelNonce,
    ruling: &Ruling,
    judging: Judging,
) -> Decision<Ruled> {
    let view = tx.load_keys([Key::Duel(nonce)])?;
    let awaiting = view.duel(nonce).filter(|(_, duel)| matches!(duel.state, DuelState::Awaiting { .. }));
    let Some((_, duel)) = awaiting else { return Ok(Ruled::Before) };
    let hotkeys = duel.sides().map(|side| side.hotkey);
    tx.prefetch(hotkeys.map(|hotkey| keys::track_record(hotkey).name()))?;
    let items = |hotkey| [Key::Record(hotkey), Key::History(hotkey), Key::Submission(duel.task, hotkey)];
    let view = tx.load_keys(hotkeys.into_iter().flat_map(items))?;
    let mut rule = RulingRule::default();
    for (place, hotkey) in hotkeys.into_iter().enumerate() {
        let Some((_, record)) = view.record(&hotkey) else { continue };
        let track = track_record(tx, hotkey)?;
        rule.deducted[place] = track.deducted_from(record);
        rule.charged_share[place] = track.charged_share(record, tx.now, tx.policy, tx.incentives);
    }
    let ruled = tx.apply(rule.decide(view, nonce, ruling, tx.now, tx.policy))?;
    if let Some(Item::Duel(Duel { state: DuelState::Judged { left, right, .. }, .. })) =
        tx.staged(Key::Duel(nonce))
    {
        for (side, change) in duel.sides().into_iter().zip([*left, *right]) {
            note_verdict(tx, view, duel, side, change.after.rating)?;
        }
    }
    tx.emit(Event::Stage { task: duel.task, kind: TaskKind::Duel(nonce), stage: Stage::Judged(judging) });
    Ok(ruled)
}

/// `rating` is the side's new Glicko-2 rating, without a deduction.
fn note_verdict(
    tx: &mut Transaction<'_>,
    view: &View,
    duel: &Duel,
    side: &Side,
    rating: f64,
) -> Decision<()> {
    let mut track = track_record(tx, side.hotkey)?;
    track.owner = side.coldkey;
    if let Some(Item::Record(record)) = tx.staged(Key::Record(side.hotkey)) {
        track.deduction = Deduction { points: rating - record.rating.rating, duels: record.duels };
    }
    if let Entry::Delivered { score, .. } = side.entry
        && let Some((_, submission)) = view.submission(duel.task, &side.hotkey)
    {
        let took = Duration::from_millis(submission.submitted_at.ms_since(submission.assigned_at));
        track.note_duel_result(UsualWork { score, secs: took.as_secs_f64() }, tx.incentives);
    }
    tx.put(&keys::track_record(side.hotkey), &track)
}
