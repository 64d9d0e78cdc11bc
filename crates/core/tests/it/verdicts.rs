//! What is kept of each miner's verdicts, and the alerts that follow from it.

use std::collections::BTreeSet;

use sn17_core::diagnosis::{Cause, Loss};
use sn17_core::glicko::Outcome;
use sn17_core::ledger::View;
use sn17_core::settle::{self, Finding, Settlement};
use sn17_core::state::{Item, Key, SubmissionState, TaskKind};
use sn17_core::submit::{self, ReceivedSubmission, Submit};
use sn17_core::verdicts::{
    self, DuelResult, Listing, ListingRule, Note, Shown, TEXT_BYTES_MAX, THUMBNAIL_BYTES_MAX, Warning,
};
use sn17_core::{Hotkey, TaskId};

use crate::arena::arena;
use crate::world::{World, failed, invalid, scored};

const RULES: u64 = 1;

fn plain() -> Note {
    Note { rules: RULES, thumbnail: None }
}

fn pictured() -> Note {
    Note { rules: RULES, thumbnail: Some("UklGRg==".to_owned()) }
}

impl World {
    fn hand_in(&mut self, request: &Submit) {
        let received = ReceivedSubmission { note: plain(), ..ReceivedSubmission::new(request.clone()) };
        self.transact(|tx| submit::receive(tx, &received));
    }

    fn keep(&mut self, miner: Hotkey, task: TaskId, finding: &Finding, note: &Note) {
        let settlement =
            Settlement { note: note.clone(), ..Settlement::new(task, miner, self.now, finding.clone()) };
        self.transact(|tx| settle::settle(tx, &settlement));
    }

    /// The miner waits for its next task, and gets this verdict.
    fn work(&mut self, miner: Hotkey, finding: &Finding, note: &Note) -> TaskId {
        self.advance(self.cooldown_left(&miner));
        let task = self.take(&miner);
        self.hand_in(&self.result(&miner, task));
        self.keep(miner, task, finding, note);
        task
    }

    fn pass_on(&mut self, miner: Hotkey) {
        self.advance(self.cooldown_left(&miner));
        let task = self.take(&miner);
        self.hand_in(&Submit { payload: None, ..self.result(&miner, task) });
    }

    fn listing(&self, miner: Hotkey, before: u64, limit: u64) -> Listing {
        let mut view = View::default();
        loop {
            let listed = ListingRule::default().list(&view, miner, before, limit, self.now, &self.policy);
            match listed.and_then(|listing| listing.with_duels(&view, miner)) {
                Ok(listing) => return listing,
                Err(load) => load.keys.iter().for_each(|key| view.insert(*key, self.row(key).cloned())),
            }
        }
    }

    fn past(&self, miner: Hotkey) -> Vec<Shown> {
        self.listing(miner, u64::MAX, u64::MAX).verdicts
    }

    /// The alerts in the last verdicts.
    fn warned(&self, miner: Hotkey, last: u64, rules: u64) -> Vec<Warning> {
        verdicts::warnings(&self.listing(miner, u64::MAX, last), self.has(&Key::Session(miner)), rules)
    }

    fn items_of_history(&self) -> usize {
        self.live().filter(|(key, _)| matches!(key, Key::Verdicts(..) | Key::Thumbnail(..))).count()
    }
}

fn numbers(shown: &[Shown]) -> Vec<u64> {
    shown.iter().map(|shown| shown.number).collect()
}

fn kinds(warnings: &[Warning]) -> Vec<&'static str> {
    warnings.iter().map(|warning| warning.alert.kind()).collect()
}

#[test]
fn sb_1_every_kind_of_verdict_is_kept_once_with_its_cooldown() {
    let mut world = World::with(|policy| policy.fair_play.passes_allowed = 1);
    let miner = world.weak_miner();
    assert_eq!(world.items_of_history(), 0, "a miner that has not submitted costs nothing");
    for finding in [scored(0.9), scored(0.1), failed()] {
        let task = world.work(miner, &finding, &plain());
        world.keep(miner, task, &invalid(), &plain());
        world.hand_in(&world.result(&miner, task));
    }
    world.pass_on(miner);
    world.pass_on(miner);
    world.advance(900);
    let task = world.take(&miner);
    world.hand_in(&Submit { signature_is_valid: false, ..world.result(&miner, task) });
    world.deregister(miner);
    let past = world.past(miner);
    let cooldowns: Vec<u64> = past.iter().rev().map(|shown| shown.verdict.cooldown_secs).collect();
    assert_eq!(cooldowns, [300, 900, 300, 300, 900, 900]);
    assert_eq!(past[0].verdict.state, world.verdict(&miner, task));
    assert!(matches!(past[5].verdict.state, SubmissionState::Accepted(_)));
    assert!(past.iter().all(|shown| shown.verdict.prompt.is_some()));
}

#[test]
fn a_late_verdict_has_its_own_cooldown() {
    let mut world = World::new();
    let miner = world.weak_miner();
    let late = world.take(&miner);
    world.hand_in(&world.result(&miner, late));
    world.work(miner, &scored(0.1), &plain());
    world.keep(miner, late, &scored(0.9), &plain());
    assert_eq!(world.past(miner)[0].verdict.cooldown_secs, 300);
}

#[test]
fn pages_follow_each_other_and_the_oldest_verdicts_go() {
    let mut world = World::with(|policy| policy.history.verdicts_max = 20);
    let miner = world.weak_miner();
    for count in 1..=70_u64 {
        world.work(miner, &scored(0.9), &plain());
        let (mut found, mut before) = (Vec::new(), Some(u64::MAX));
        while let Some(listing) = before.map(|before| world.listing(miner, before, 5)) {
            assert!(!listing.verdicts.is_empty(), "a next page is never empty");
            found.extend(numbers(&listing.verdicts));
            before = listing.next;
        }
        assert_eq!(found, (count.saturating_sub(20)..count).rev().collect::<Vec<_>>());
        assert!(world.items_of_history() <= 4, "three full pages and the latest");
    }
}

#[test]
fn verdicts_go_after_their_lifetime_and_leave_nothing() {
    let mut world = World::new();
    let miner = world.weak_miner();
    for _ in 0..10 {
        world.work(miner, &scored(0.9), &pictured());
    }
    world.advance(world.policy.history.lifetime_secs - 301);
    assert_eq!(numbers(&world.past(miner)), [9, 8]);
    world.advance(1);
    assert_eq!(numbers(&world.past(miner)), [9]);
    world.advance(300);
    assert_eq!((world.past(miner).len(), world.items_of_history()), (0, 0));
}

#[test]
fn accepted_results_do_not_push_out_the_thumbnails_of_refused_ones() {
    let mut world = World::with(|policy| policy.history.thumbnails_max = 2);
    let miner = world.weak_miner();
    for score in [0.1, 0.9, 0.9, 0.9, 0.9] {
        world.work(miner, &scored(score), &pictured());
    }
    let stored_for = |shown: &Shown| {
        let stored = world.row(&shown.verdict.thumbnail_key(miner, &world.policy)?).expect("it is kept");
        let Item::Thumbnail(thumbnail) = &stored.item else { panic!("{stored:?}") };
        Some(thumbnail.verdict)
    };
    let found: Vec<_> = world.past(miner).iter().map(stored_for).collect();
    assert_eq!(found, [Some(4), Some(3), None, None, Some(0)]);
    assert_eq!(world.items_of_history(), 4);
}

#[test]
fn texts_and_thumbnails_have_limits() {
    let mut world = World::new();
    let miner = world.weak_miner();
    let fitting = THUMBNAIL_BYTES_MAX / 3 * 4;
    for (length, is_kept) in [(fitting, true), (fitting + 1, false)] {
        let finding = Finding::Invalid { reason: format!("a\0\u{ffff}\n{}", "é".repeat(500)) };
        world.work(miner, &finding, &Note { thumbnail: Some("A".repeat(length)), ..plain() });
        let kept = world.past(miner).remove(0).verdict;
        let reason = format!("a   {}", "é".repeat((TEXT_BYTES_MAX - 6) / 2));
        assert_eq!(kept.state, SubmissionState::unscored(Cause::InvalidFile, &reason));
        assert_eq!(kept.thumbnail.is_some(), is_kept);
    }
}

#[test]
fn nothing_of_a_clients_prompt_or_result_is_stored() {
    let mut world = World::new();
    let miner = world.weak_miner();
    for _ in 0..9 {
        world.add_task("a secret");
        world.work(miner, &scored(0.9), &pictured());
    }
    let latest = &world.past(miner)[0].verdict;
    assert_eq!((latest.kind, &latest.prompt, world.items_of_history()), (TaskKind::Organic, &None, 2));
}

#[test]
fn a_duel_shows_prompt_and_thumbnail_only_after_its_end() {
    let mut world = arena();
    world.fighters(2);
    let nonce = world.duel_made();
    let sides = world.sides(nonce);
    let is_shown = |world: &World| {
        let Shown { verdict, is_withheld, duel, .. } = world.past(sides[0]).remove(0);
        [verdict.prompt.is_some(), verdict.thumbnail.is_some(), !is_withheld, duel.is_some()]
    };
    for miner in sides {
        let task = world.join(&miner);
        world.hand_in(&world.result(&miner, task));
        world.keep(miner, task, &scored(0.9), &pictured());
        assert_eq!(is_shown(&world), [false; 4]);
    }
    world.decide(nonce, Outcome::Left);
    assert_eq!(is_shown(&world), [true; 4]);
}

/// What the left and the right side see of a duel in which the left side's result is accepted.
fn duel_results(right: Option<Finding>, outcome: Outcome) -> [DuelResult; 2] {
    let mut world = arena();
    world.fighters(2);
    let nonce = world.duel_made();
    let sides = world.sides(nonce);
    for (miner, finding) in sides.into_iter().zip([Some(scored(0.9)), right]) {
        let task = world.join(&miner);
        if let Some(finding) = finding {
            world.hand_in(&world.result(&miner, task));
            world.keep(miner, task, &finding, &plain());
        } else {
            world.hand_in(&Submit { payload: None, ..world.result(&miner, task) });
        }
    }
    world.decide(nonce, outcome);
    sides.map(|miner| world.past(miner).remove(0).duel.expect("the duel is judged").1)
}

#[test]
fn every_lost_duel_has_a_cause() {
    for (right, cause, reason) in [
        (
            Some(scored(0.9)),
            Cause::Judge,
            "was the second of the two results, and the judge says: rough edges",
        ),
        (Some(invalid()), Cause::InvalidFile, "has no accepted result: not a splat"),
        (None, Cause::NoResult, "has no accepted result: it passed"),
    ] {
        let loss = Loss { diagnosis: cause.into(), reason: reason.to_owned() };
        assert_eq!(duel_results(right, Outcome::Left), [DuelResult::Won, DuelResult::Lost(loss)]);
    }
    assert_eq!(duel_results(Some(scored(0.9)), Outcome::Draw), [DuelResult::Drawn, DuelResult::Drawn]);
}

#[test]
fn every_trouble_gives_an_alert() {
    let mut world = World::new();
    let miner = world.weak_miner();
    for score in [0.9, 0.9, 0.9, 0.1, 0.1, 0.1] {
        world.work(miner, &scored(score), &plain());
    }
    (0..3).for_each(|_| world.pass_on(miner));
    assert_eq!(kinds(&world.warned(miner, 200, RULES)), ["generator_away", "refusals", "cooldowns"]);
    let at_once = world.warned(miner, 200, 2);
    assert_eq!(kinds(&at_once)[0], "new_rules");
    world.work(miner, &scored(0.9), &Note { rules: 2, ..plain() });
    assert_eq!(world.warned(miner, 200, 2), at_once, "the first verdict by the new rules is no news");
    world.deregister(miner);
    assert_eq!(kinds(&world.warned(miner, 200, 2))[..2], ["unregistered", "new_rules"]);
}

#[test]
fn a_lasting_trouble_gets_no_new_id_when_its_beginning_is_out_of_sight() {
    let mut world = World::new();
    let miner = world.weak_miner();
    let mut ids = BTreeSet::new();
    for turn in 0..150 {
        match turn {
            0..40 => _ = world.work(miner, &scored(0.9), &plain()),
            40..90 => _ = world.work(miner, &scored(0.1), &plain()),
            _ => world.pass_on(miner),
        }
        ids.extend(world.warned(miner, 30, RULES).into_iter().map(|warning| warning.id));
    }
    assert_eq!(ids, world.warned(miner, 200, RULES).into_iter().map(|warning| warning.id).collect());
}
