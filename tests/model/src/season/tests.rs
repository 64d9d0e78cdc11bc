//! What happens in seasons, that it is lawful, and that the laws notice what they forbid.

mod incentives;

use sn17_core::ledger::{Change, DecisionId, Write};
use sn17_core::policy::{DuelRules, MinerRules};
use sn17_core::settle::{self, Finding, Settlement};
use sn17_core::state::{DuelState, Entry, Side, SubmissionState, TaskState};

use super::*;
use crate::ledger::Committed;

/// A season without rare events, by the default rules.
fn usual(seed: u64, miners: u16, hours: u64) -> Setup {
    let mut policy = Policy::default();
    policy.judge.enabled = true;
    Setup { is_eventful: false, policy, ..Setup::eventful(seed, miners, 20, hours) }
}

fn play(setup: Setup) -> Season {
    Season::play(setup).expect("no law is broken")
}

#[test]
fn much_goes_wrong_in_a_season_and_yet_everything_ends() {
    for setup in [usual(3, 48, 6), Setup::eventful(1, 24, 24, 8)] {
        let mut season = play(setup);
        let tally = season.tally();
        let counts = [
            ("conflicts", tally.conflicts),
            ("hosts that died", tally.hosts_died),
            ("workers that died", tally.workers_died),
            ("messages lost", tally.messages_lost),
            ("messages doubled", tally.messages_doubled),
            ("duels without a verdict", tally.duels_void),
            ("verdicts (SB-1)", tally.verdicts),
            ("cooldowns (CD-2)", tally.cooldowns),
            ("pairs (DU-2)", tally.pairs),
            ("clients' tasks (TK-1)", tally.client_tasks),
        ];
        for (what, count) in counts {
            assert!(count > 10, "{count} {what}");
        }
        assert_eq!(tally.pairs, tally.duels_made, "DU-2 is checked of every duel");
        assert!(setup.is_eventful || season.judged() > 500, "{} duels", season.judged());
        season.wind_down().expect("everything ends");
    }
}

#[test]
fn cd_3_an_eventful_season_slows_down_and_recovers() {
    let season = play(Setup::eventful(1, 96, 24, 4));
    let Tally { delays, stacked_penalties, withheld_tasks, .. } = *season.tally();
    assert!(delays > 10 && stacked_penalties > 10 && withheld_tasks > 10, "{:?}", season.tally());
    assert_eq!(season.slowdown(), None);
}

/// Whether a miner waits for longer than a whole cooldown during a slowdown.
fn is_delayed(season: &Season, hotkey: Hotkey) -> bool {
    let Some(Item::Session(session)) = season.item(&Key::Session(hotkey)) else { return false };
    season.slowdown().is_some()
        && session.cooldown_until > season.now.secs() + season.policy().miners.cooldown_secs
}

#[test]
fn cd_3_a_delay_hides_a_penalty() {
    let mut season = Season::new(Setup::eventful(1, 24, 24, 2));
    let (task, hotkey) = loop {
        let ((at, _), event) = season.events.pop_first().expect("a result waits during the slowdown");
        season.now = at;
        if let Event::Conclude(task, hotkey) = event
            && is_delayed(&season, hotkey)
            && season.is_pending(task, hotkey)
        {
            break (task, hotkey);
        }
        season.happen(event).expect("no law is broken");
    };
    // This worker does not know of the slowdown, so its penalty does not stack.
    let finding = Finding::Invalid { reason: "not a splat".to_owned() };
    let settlement = Settlement::new(task, hotkey, season.now, finding);
    let settled = season.transact("settle", &|tx| Ok(settle::settle(tx, &settlement)?.is_some()));
    assert!(matches!(settled, Err(Fault::Broken { broken: Broken { law: "CD-3", .. }, .. })), "{settled:?}");
}

/// How many of a hundred clients' tasks end with a result, and how many duels are judged, in a day with these rules.
fn served(policy: Policy, miners: u16, tasks_hourly: u64) -> (u64, u64) {
    served_with_seed(5, policy, miners, tasks_hourly)
}

fn served_with_seed(seed: u64, policy: Policy, miners: u16, tasks_hourly: u64) -> (u64, u64) {
    let season = play(Setup { policy, tasks_hourly, changing_per_mille: 0, ..usual(seed, miners, 24) });
    (100 * season.tally().client_results / season.tally().client_tasks, season.judged())
}

#[test]
fn a_small_network_needs_rules_of_its_own() {
    let small = || {
        let mut policy = Policy::small();
        policy.judge.enabled = true;
        policy
    };
    // Two miners' breaks overlap on some days, which fails up to a fifth of the tasks by any rules. So their best day counts.
    for (miners, tasks_hourly, seeds) in [(2, 20, 1..=5), (5, 60, 5..=5), (10, 120, 5..=5)] {
        let days = seeds.map(|seed| served_with_seed(seed, small(), miners, tasks_hourly));
        let (results, duels) = days.max().expect("there is a seed");
        assert!(results >= 95 && duels >= 150, "{miners} miners: {results} %, {duels} duels");
    }
    let (results, duels) = served(usual(5, 2, 24).policy, 2, 20);
    assert!(results >= 90 && duels == 0, "by default {results} %, {duels} duels");
}

/// `docs/reference/policy.md` says how many miners so many tasks need: here 42 for 120 an hour, as a turn takes 316 seconds. Few
/// miners serve first copies first (TK-2), so half of them still give nearly every task a result.
#[test]
fn the_miners_that_the_policys_page_asks_for_are_enough() {
    let [enough, half] = [42, 21].map(|miners| served(Policy::default(), miners, 120).0);
    assert!(enough >= 97 && half >= 95, "{enough} %, with half of them {half} %");
}

#[test]
fn a_season_follows_from_its_seed_bit_for_bit() {
    let setup = |seed| Setup::eventful(seed, 24, 24, 3);
    let season = play(setup(1));
    assert_eq!(season.hours().len(), 3);
    assert_eq!(season.to_string(), play(setup(1)).to_string());
    let other = play(setup(2));
    let is_any_hour_equal = season.hours().iter().zip(other.hours()).any(|(one, other)| one == other);
    assert!(!is_any_hour_equal, "another seed makes another season");
}

/// Many small networks in a hurry, each by other rules.
#[test]
fn tk_1_as_1_as_2_sb_1_cd_1_du_1_hold_whatever_the_rules() {
    for seed in 1..=40 {
        let mut setup = Setup::eventful(seed, 6, 60, 2);
        let policy = &mut setup.policy;
        policy.submissions.resend_secs = 120;
        policy.miners = MinerRules {
            cooldown_secs: 10,
            throttle_secs: 5,
            penalty_secs: 120,
            violations_allowed: 2,
            ..policy.miners
        };
        policy.tasks.copies = u8::try_from(1 + seed % 4).expect("few copies");
        policy.judge.resend_secs = 60;
        policy.duels =
            DuelRules { per_minute: 30, start_delay_secs: 0, pull_secs: 200, open_secs: 300, ..policy.duels };
        policy.validate().expect("the rules make sense");
        let mut season = Season::new(setup);
        let played = season.run().and_then(|()| season.wind_down());
        assert!(played.is_ok(), "seed {seed}: {played:?}");
    }
}

#[test]
fn every_float_is_a_finite_number() {
    let mut season = Season::new(Setup::eventful(2, 24, 24, 3));
    season.trace_hours(0..3);
    season.run().expect("no law is broken");
    let is_odd = |line: &&str| ["NaN", "inf"].iter().any(|end| line.trim_end_matches(',').ends_with(end));
    let odd = season.trace().lines().find(is_odd);
    assert_eq!(odd, None);
}

/// The least difference there can be: the lowest bit of a stake, which is a float that is only copied.
#[test]
fn a_single_bit_is_found_at_its_decision() {
    let [right, wrong] = [false, true].map(|is_flipped| {
        let mut season = Season::new(Setup::eventful(1, 24, 24, 1));
        if is_flipped {
            season.flip_a_bit();
        }
        season.trace_hours(0..1);
        season.run().expect("no law is broken");
        season
    });
    assert_ne!(right.hours(), wrong.hours());
    let mut pairs = right.trace().split("\n\n").zip(wrong.trace().split("\n\n"));
    let (here, there) = pairs.find(|(here, there)| here != there).expect("they differ");
    assert!(
        here.contains(": compare roster, compared") || here.contains(": register, done"),
        "{here}\n{there}"
    );
}

/// A lawful season, for a test to forge a commit at its end.
fn season() -> Season {
    play(usual(9, 32, 3))
}

/// Commits a changed copy of the first item that `forge` changes; answers the law that it breaks.
#[track_caller]
fn law_broken_by(season: &mut Season, forge: impl Fn(&Key, &mut Item) -> bool) -> &'static str {
    let forged = season.ledger.items().find_map(|(key, stored)| {
        let mut item = stored.item.clone();
        forge(key, &mut item).then(|| Write::replace(*key, stored, item))
    });
    law_broken_by_write(season, forged.expect("there is something to forge"))
}

#[track_caller]
fn law_broken_by_write(season: &mut Season, write: Write) -> &'static str {
    match season.commit(DecisionId(1), &[write]) {
        Err(Fault::Broken { broken, .. }) => broken.law,
        other => panic!("no law is broken: {other:?}"),
    }
}

/// The law that everybody's state breaks after an unnoticed change.
#[track_caller]
fn law_broken_after(season: &mut Season, forge: impl Fn(&Key, &mut Item) -> bool) -> &'static str {
    let forged = season.ledger.items().find_map(|(key, stored)| {
        let mut item = stored.item.clone();
        forge(key, &mut item).then(|| Write::replace(*key, stored, item))
    });
    let write = forged.expect("there is something to forge");
    assert_eq!(season.ledger.commit(DecisionId(1), season.now, &[write]), Committed::Now);
    let checked = season.laws.check_everybody(&season.ledger, season.now, &season.setup.policy);
    checked.expect_err("no law is broken").law
}

#[test]
fn as_1_a_task_takes_the_place_of_another() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Session(session) = item else { return false };
        session.assignment.as_mut().map(|held| held.task.0 ^= 1).is_some()
    });
    assert_eq!(law, "AS-1");
}

#[test]
fn cd_2_a_cooldown_becomes_shorter() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Session(session) = item else { return false };
        session.cooldown_until -= 1;
        true
    });
    assert_eq!(law, "CD-2");
}

#[test]
fn sb_1_a_settled_submission_changes() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Submission(submission) = item else { return false };
        let is_settled = matches!(submission.state, SubmissionState::Accepted(_));
        submission.state = SubmissionState::Empty;
        is_settled
    });
    assert_eq!(law, "SB-1");
}

#[test]
fn rw_1_a_result_counts_that_was_not_accepted() {
    let law = law_broken_after(&mut season(), |_, item| {
        let Item::Record(record) = item else { return false };
        let now = UnixMs::from_secs(record.accepted.accepted_secs().last().copied().unwrap_or(0));
        record.accepted.accept(now, now, &Policy::default().rewards);
        now.0 > 0
    });
    assert_eq!(law, "RW-1");
}

#[test]
fn du_1_a_rating_changes_without_a_duel() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Record(record) = item else { return false };
        record.rating.rating += 1.0;
        true
    });
    assert_eq!(law, "DU-1");
}

#[test]
fn du_1_a_record_counts_a_duel_too_many() {
    let law = law_broken_after(&mut season(), |_, item| {
        let Item::Record(record) = item else { return false };
        record.duels += 2;
        true
    });
    assert_eq!(law, "DU-1");
}

#[test]
fn du_1_an_ended_duel_changes() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Duel(duel) = item else { return false };
        duel.closes = duel.closes.plus_ms(1);
        matches!(duel.state, DuelState::Judged { .. })
    });
    assert_eq!(law, "DU-1");
}

#[test]
fn du_2_a_duel_pairs_somebody_else() {
    let mut season = season();
    let duel = season.ledger.items().find_map(|(_, stored)| {
        let Item::Duel(duel) = &stored.item else { return None };
        (duel.state == DuelState::Open).then(|| duel.clone())
    });
    let duel = duel.expect("a duel is open");
    // The right pair under another nonce.
    let key = Key::Duel(sn17_core::state::DuelNonce(1));
    let write = Write::create(key, Item::Duel(duel), None);
    assert_eq!(law_broken_by_write(&mut season, write), "DU-2");
}

#[test]
fn tk_1_a_task_is_open_after_its_deadline() {
    let mut season = season();
    let ended = season.ledger.items().find_map(|(key, stored)| match (key, &stored.item) {
        (Key::Task(id), Item::Task(task)) if task.state != TaskState::Open => Some((*id, stored.clone())),
        (_, _) => None,
    });
    let (id, stored) = ended.expect("a task has ended");
    assert_eq!(season.laws.check_ended(&season.ledger, season.now, id), Ok(()));
    let Item::Task(mut task) = stored.item.clone() else { panic!("{id} is no task") };
    task.state = TaskState::Open;
    let write = Write::replace(Key::Task(id), &stored, Item::Task(task));
    assert!(matches!(write.change, Change::Put(..)));
    season.ledger.commit(DecisionId(1), season.now, &[write]);
    let broken = season.laws.check_ended(&season.ledger, season.now, id).expect_err("it is open");
    assert_eq!(broken.law, "TK-1");
    let broken = season.laws.check_not_overdue(&season.ledger, season.now);
    assert_eq!(broken.expect_err("it is overdue").law, "TK-1");
}

#[test]
fn as_1_a_side_neither_holds_its_task_nor_has_handed_it_in() {
    let mut season = season();
    let now = season.now;
    // A duel does not record its pulls, so a side that looks idle may have the task.
    let taken_by = |(key, item): (&Key, &Item)| match (key, item) {
        (Key::Session(hotkey), Item::Session(session)) => Some((session.assignment.as_ref()?.task, *hotkey)),
        (Key::Submission(task, hotkey), _) => Some((*task, *hotkey)),
        (_, _) => None,
    };
    let taken: Vec<_> =
        season.ledger.items().filter_map(|(key, stored)| taken_by((key, &stored.item))).collect();
    let law = law_broken_after(&mut season, |_, item| {
        let Item::Duel(duel) = item else { return false };
        let task = duel.task;
        let is_waited_for = |side: &Side| {
            side.pulled.is_none() && side.entry == Entry::Awaited && !taken.contains(&(task, side.hotkey))
        };
        let is_forgeable = duel.state == DuelState::Open && now < duel.closes && is_waited_for(&duel.left);
        duel.left.pulled = Some(duel.created);
        is_forgeable
    });
    assert_eq!(law, "AS-1");
}

#[test]
fn as_2_a_miner_has_two_places_on_a_task() {
    // So many that one is always open.
    let mut season = play(Setup { tasks_hourly: 600, ..usual(9, 32, 1) });
    let law = law_broken_by(&mut season, |_, item| {
        let Item::Task(task) = item else { return false };
        let first = task.holders.first().cloned().filter(|_| task.state == TaskState::Open);
        task.holders.extend(first.clone());
        first.is_some()
    });
    assert_eq!(law, "AS-2");
}

#[test]
fn sb_3_an_assignment_goes_without_a_submission() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Session(session) = item else { return false };
        session.assignment.take().is_some()
    });
    assert_eq!(law, "SB-3");
}

#[test]
fn cd_1_an_early_pull_counts_twice() {
    let law = law_broken_by(&mut season(), |_, item| {
        let Item::Session(session) = item else { return false };
        session.violations += 2;
        true
    });
    assert_eq!(law, "CD-1");
}

#[test]
fn tk_1_a_submission_waits_for_ever() {
    let mut season = season();
    assert_eq!(season.laws.check_over(&season.ledger, season.now).expect_err("some still wait").law, "TK-1");
    season.wind_down().expect("everything ends");
}
