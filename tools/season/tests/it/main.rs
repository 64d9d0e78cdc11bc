//! Ratings that must follow from what was played, and what a comparison tells.

mod rerate;
mod studio;

use sn17_model::{Accuracy, Point, Season};
use sn17_season::{Budget, Comparison, Size, at_budget, contenders, plot, table};

use crate::rerate::rerate;

#[test]
fn du_1_ratings_follow_from_what_was_played() {
    let size = Size { name: "test", miners: 48, hours: 6, step: 100, seeds: 1, changing_per_mille: 100 };
    for contender in contenders() {
        let season = Season::play(size.setup(4, Accuracy::Graded, contender.policy));
        let season = season.expect("no law is broken");
        let (curve, ratings) = rerate(&season, &contender.policy);
        let noted: Vec<u64> = season.ratings().iter().map(|(_, _, rating)| rating.to_bits()).collect();
        let again: Vec<u64> = ratings.iter().map(|rating| rating.to_bits()).collect();
        assert_eq!(noted, again, "{}", contender.name);
        let points = |curve: &[Point]| -> Vec<(u64, u64)> {
            curve.iter().map(|point| (point.duels, point.by_rating.to_bits())).collect()
        };
        assert_eq!(points(season.curve()), points(&curve), "{}", contender.name);
    }
}

#[test]
fn every_contender_makes_sense() {
    for contender in contenders() {
        assert_eq!(contender.policy.validate(), Ok(()), "{}", contender.name);
        assert!(contender.policy.judge.enabled, "{}", contender.name);
    }
}

#[test]
fn a_budget_of_calls_ends_a_curve_early() {
    let point = |duels| Point { duels, judge_calls: duels * 2, by_rating: 0.5, by_reward: 0.5 };
    let curve = [point(100), point(200), point(250)];
    let duels = |budget| at_budget(&curve, budget).map(|point| point.duels);
    assert_eq!(duels(Budget::Duels), Some(250));
    assert_eq!(duels(Budget::Calls(499)), Some(200));
    assert_eq!(duels(Budget::Calls(500)), Some(250));
    assert_eq!(duels(Budget::Calls(10)), None);
}

#[test]
fn a_comparison_tells_of_every_policy_and_judge() {
    let size = Size { name: "test", miners: 32, hours: 2, step: 20, seeds: 1, changing_per_mille: 0 };
    let comparison = Comparison::play(size, |_| {}).expect("no law is broken");
    assert!(comparison.is_replay_equal);
    assert_eq!(comparison.rows.len(), 2 * contenders().len());
    for row in &comparison.rows {
        assert!(row.curve.len() > 3, "{row:?}");
        assert!((-1.0..=1.0).contains(&row.by_rating.mean), "{row:?}");
        assert!(row.by_rating.min <= row.by_rating.mean && row.by_rating.mean <= row.by_rating.max);
    }
    check_faults(&comparison);
    let table = table(&comparison);
    assert_eq!(table.lines().count(), 1 + comparison.rows.len(), "{table}");
    let page = &comparison.leaderboard;
    assert_eq!(page.rows.len(), 32);
    assert!(page.rows.windows(2).all(|rows| rows[0].shown.reward >= rows[1].shown.reward));
    assert!(page.rows.iter().all(|row| row.shown.hotkey.len() == 48 && row.shown.hotkey.starts_with('5')));
    let shares: f64 = page.rows.iter().map(|row| row.shown.weight).sum();
    assert!((shares - 1.0).abs() < 1e-9, "{shares}");
    for picture in [plot::curves(&comparison), plot::leaderboard(page)] {
        assert!(picture.starts_with("<svg") && picture.ends_with("</svg>\n"));
        assert!(!picture.contains("NaN") && !picture.contains("inf"), "a number is missing");
    }
}

/// A comparison without faults gets one for each thing that is not as it must be.
fn check_faults(comparison: &Comparison) {
    let mut lawful = comparison.clone();
    for (place, row) in (1_u32..).zip(&mut lawful.rows) {
        row.by_rating.mean = f64::from(place) / 100.0;
    }
    assert_eq!(lawful.faults(), [""; 0]);
    let mut is_low = lawful.clone();
    is_low.rows[0].floor = Some(0.011);
    assert_eq!(is_low.faults(), ["upstream-compat, flat: 0.010 is below 0.011"]);
    let mut is_no_better = lawful.clone();
    is_no_better.rows[4].by_rating.mean = lawful.rows[2].by_rating.mean;
    assert_eq!(is_no_better.faults(), ["default ranks no better than textbook before the flat judge"]);
    let differs = Comparison { is_replay_equal: false, ..lawful };
    assert_eq!(differs.faults(), ["a season that was played again differs"]);
}
