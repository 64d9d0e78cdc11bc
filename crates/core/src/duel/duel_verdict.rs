//! Commits a duel's verdict together with the miners' track records.

use std::time::Duration;

use crate::TaskId;
use crate::duel::{Ruled, Ruling, RulingRule};
use crate::ledger::View;
use crate::miner::shortfalls::track_record;
use crate::miner::track_record::{Deduction, UsualWork};
use crate::record::keys;
use crate::state::{DuelNonce, DuelState, Entry, Item, Key, RatingChange, Side, TaskKind};
use crate::transaction::event::{Event, Judging, Stage};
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
        // A duel can outlast its network's change to an on-demand network.
        if !tx.policy.applies_incentives() {
            continue;
        }
        if track.form.has_changed(&tx.policy.incentives) {
            rule.deviation_min[place] = tx.policy.incentives.changed_rating_deviation;
        }
        rule.charged_share[place] = track.charged_share(record, tx.now, tx.policy);
    }
    let ruled = tx.apply(rule.decide(view, nonce, ruling, tx.now, tx.policy))?;
    if let Some(Item::Duel(judged)) = tx.staged(Key::Duel(nonce))
        && let DuelState::Judged { outcome, left, right, .. } = judged.state
    {
        note_verdict(tx, view, duel.task, &duel.left, outcome.left_score(), [left, right])?;
        note_verdict(tx, view, duel.task, &duel.right, 1.0 - outcome.left_score(), [right, left])?;
    }
    tx.emit(Event::Stage { task: duel.task, kind: TaskKind::Duel(nonce), stage: Stage::Judged(judging) });
    Ok(ruled)
}

/// `outcome` is 1 if this side has won. The ratings have no deductions.
fn note_verdict(
    tx: &mut Transaction<'_>,
    view: &View,
    task: TaskId,
    side: &Side,
    outcome: f64,
    [own, opponents]: [RatingChange; 2],
) -> Decision<()> {
    let mut track = track_record(tx, side.hotkey)?;
    track.owner = side.coldkey;
    track.form.note(outcome, own.before.rating - opponents.before.rating);
    if let Some(Item::Record(record)) = tx.staged(Key::Record(side.hotkey)) {
        track.deduction = Deduction { points: own.after.rating - record.rating.rating, duels: record.duels };
    }
    if let Entry::Delivered { score, .. } = side.entry
        && let Some((_, submission)) = view.submission(task, &side.hotkey)
    {
        let took = Duration::from_millis(submission.submitted_at.ms_since(submission.assigned_at));
        track.note_duel_result(UsualWork { score, secs: took.as_secs_f64() }, &tx.policy.incentives);
    }
    tx.put(&keys::track_record(side.hotkey), &track)
}
