//! People's ratings, against choices of known odds.

use sn17_core::Hotkey;
use sn17_core::glicko::GlickoRules;
use sn17_core::random::mix;

use crate::model::votes::choice::Opinion;
use crate::model::votes::ratings::Ratings;
use crate::model::votes::tally::{MINERS_MAX, PAIRS_MAX, Tally};

const fn miner(number: u8) -> Hotkey {
    Hotkey([number; 32])
}

fn win(tally: &mut Tally, winner: u8, loser: u8, times: usize) {
    for _ in 0..times {
        tally.add(&[miner(winner), miner(loser)], Opinion::Prefer(miner(winner)), miner(winner));
    }
}

fn fit(tally: &Tally) -> Ratings {
    Ratings::fit(tally, &GlickoRules::default())
}

#[test]
fn odds_of_ten_to_one_are_400_points_also_between_miners_that_never_met() {
    let mut tally = Tally::default();
    for better in [1, 2] {
        win(&mut tally, better, better + 1, 3000);
        win(&mut tally, better + 1, better, 300);
    }
    let ratings = fit(&tally);
    for (number, expected) in [(1, 1900.0), (2, 1500.0), (3, 1100.0)] {
        let rating = ratings.of(&miner(number)).unwrap().rating;
        assert!((rating - expected).abs() < 1.0, "{rating}");
    }
    assert!((ratings.chance(&miner(1), &miner(3)) - 100.0 / 101.0).abs() < 1e-3);
    assert_eq!(ratings.of(&miner(4)), None);
}

#[test]
fn ties_narrow_the_deviation_by_the_root_of_their_number() {
    let mut tally = Tally::default();
    for opinion in [Opinion::Equal, Opinion::Neither].repeat(200) {
        tally.add(&[miner(1), miner(2)], opinion, miner(1));
    }
    // 400 even games measure the difference to 0.1 logits, or 17.4 points. Each rating has half of that.
    let estimate = fit(&tally).of(&miner(1)).unwrap();
    assert!(
        (estimate.rating - 1500.0).abs() < 1e-6 && (estimate.deviation - 8.7).abs() < 0.05,
        "{estimate:?}"
    );
}

#[test]
fn seven_wins_in_a_row_tell_two_miners_apart_but_not_from_those_of_another_group() {
    let mut tally = Tally::default();
    win(&mut tally, 3, 4, 500);
    win(&mut tally, 4, 3, 500);
    for wins in 1..=7 {
        win(&mut tally, 1, 2, 1);
        assert_eq!(fit(&tally).tells_apart(&miner(1), &miner(2), 1.96), wins == 7);
    }
    assert!(!fit(&tally).tells_apart(&miner(1), &miner(3), 1.96));
}

#[test]
fn equal_miners_are_told_apart_about_one_time_in_twenty_however_many_share_a_task() {
    for count in [2, 4] {
        let miners: Vec<Hotkey> = (0..count).map(miner).collect();
        let is_misled = |season: &u64| {
            let mut tally = Tally::default();
            for task in 0..60 {
                let winner = u8::try_from(mix(season * 1000 + task) % u64::from(count)).unwrap();
                tally.add(&miners, Opinion::Prefer(miner(winner)), miner(0));
            }
            fit(&tally).tells_apart(&miner(0), &miner(1), 1.96)
        };
        let misled = (0..1000).filter(is_misled).count();
        assert!((25..=75).contains(&misled), "{misled} of 1000 seasons with {count} miners");
    }
}

#[test]
fn a_full_tally_fits_into_a_record_and_forgets_the_oldest_pair() {
    let mut tally = Tally::default();
    for winner in 1..=42 {
        for loser in 0..winner {
            win(&mut tally, winner, loser, 1);
        }
    }
    assert_eq!(tally.pairs.len(), PAIRS_MAX);
    for side in tally.pairs.iter_mut().flat_map(|pair| &mut pair.sides) {
        side.wins = u64::MAX;
        side.points = u64::MAX;
    }
    assert!(serde_json::to_string(&tally).unwrap().len() < 290 << 10);

    let mut chain = Tally::default();
    for winner in 1..=u8::try_from(MINERS_MAX).unwrap() {
        win(&mut chain, winner, winner - 1, 1);
    }
    assert_eq!(chain.miners().len(), MINERS_MAX);
    assert!(!chain.miners().contains(&miner(0)));
}
