//! That seasons exercise the incentives, and that their laws notice what they forbid.

use sn17_core::policy::IncentiveRules;
use sn17_core::pull::{self, Pull};
use sn17_core::state::Excuse;

use super::*;
use crate::cast::{Action, Entrant, Object, Observation, Offer, Results, Strategy};

#[track_caller]
fn broken_law(result: Result<(), Fault>) -> &'static str {
    match result {
        Err(Fault::Broken { broken, .. }) => broken.law,
        other => panic!("no law is broken: {other:?}"),
    }
}

/// The law that an eventful season breaks, if the laws assume these incentives instead of its own.
#[track_caller]
fn law_broken_assuming(assumed: IncentiveRules) -> &'static str {
    let mut season = Season::new(Setup::eventful(1, 24, 24, 8));
    season.laws.incentives.rules = assumed;
    broken_law(season.run())
}

#[test]
fn rw_2_rw_3_tk_3_an_eventful_season_deducts_renumbers_and_waits() {
    let Tally { deductions, renumberings, extra_waits, .. } = *play(Setup::eventful(1, 48, 48, 8)).tally();
    assert!(
        deductions > 5 && renumberings > 5 && extra_waits > 5,
        "{deductions}, {renumberings}, {extra_waits}"
    );
}

#[test]
fn rw_2_a_deduction_is_too_large() {
    assert_eq!(
        law_broken_assuming(IncentiveRules { shortfall_cost: 0.0, ..IncentiveRules::default() }),
        "RW-2"
    );
}

#[test]
fn tk_3_a_task_waits_too_long() {
    assert_eq!(
        law_broken_assuming(IncentiveRules { extra_wait_secs: 1, ..IncentiveRules::default() }),
        "TK-3"
    );
}

#[test]
fn du_3_an_id_shows_its_time() {
    let mut season = Season::new(usual(9, 32, 1));
    season.change_roster().expect("the miners are registered");
    let request = Pull::new(season.miners[0].hotkey, TaskId::new(season.now, 1), prompt(0, false));
    let pulled = season.transact("pull", &|tx| Ok(pull::pull(tx, &request, &Owners::default())?.reply));
    assert_eq!(broken_law(pulled.map(drop)), "DU-3");
}

#[test]
fn du_4_a_first_copy_is_displaced() {
    let mut season = Season::new(usual(9, 32, 1));
    let hotkey = season.miners[0].hotkey;
    season.change_roster().expect("the miners are registered");
    season.pull(0, None).expect("the miner gets a synthetic task");
    season.add_task(prompt(0, false)).expect("a client's task is there at the same instant");
    let checked = season.laws.incentives.check_first_copies(&season.ledger, season.now, 1800, hotkey, &[]);
    assert_eq!(checked.expect_err("the miner could have had the task").law, "DU-4");
}

#[test]
fn rw_3_a_registered_hotkey_loses_its_record() {
    let mut season = season();
    let key = Key::Record(season.miners[0].hotkey);
    let write = Write::delete(key, season.ledger.live(season.now, &key).expect("the miner has a record"));
    assert_eq!(law_broken_by_write(&mut season, write), "RW-3");
}

#[test]
fn rw_4_an_excuse_has_no_failure() {
    let mut season = play(Setup::eventful(1, 24, 24, 8));
    assert!(season.laws.incentives.excused > 5, "{}", season.laws.incentives.excused);
    let from = season.now.secs();
    let law = law_broken_by(&mut season, |_, item| {
        let Item::Record(record) = item else { return false };
        record.excuses.push(Excuse { from, until: from + 1 });
        true
    });
    assert_eq!(law, "RW-4");
}

#[derive(Debug)]
struct StockForClients;

impl Strategy for StockForClients {
    fn answer(&mut self, _: &Observation<'_>, task: &Offer) -> Action {
        if task.is_for_client { Action::at_once(Object::Stock) } else { Action::HONEST }
    }
}

fn tournament(seed: u64) -> Results {
    let strategy = Box::new(StockForClients);
    let cast = vec![Entrant { hotkeys: 16, has_one_coldkey: false, quality: 0.85, change: None, strategy }];
    Season::play_tournament(Setup::tournament(seed, 20, 2), cast).expect("no law is broken")
}

#[test]
fn a_tournament_follows_from_its_seed_and_gives_clients_what_the_strategy_made() {
    let results = tournament(1);
    assert_eq!(results, tournament(1));
    assert_ne!(results, tournament(2));
    assert_eq!(results.hours.len(), 2);
    let qualities = &results.clients.qualities;
    assert!(qualities.len() > 10 && qualities.iter().all(|quality| *quality < 0.63), "{qualities:?}");
}
