//! Seasons of a competition with few miners under the default policy.

use sn17_model::{Action, Entrant, Object, Observation, Offer, Random, Season, Setup, Strategy, Timing};

/// An honest miner whose generator takes about this many seconds.
#[derive(Debug)]
struct Generates(u64, Random);

impl Strategy for Generates {
    fn answer(&mut self, _: &Observation<'_>, _: &Offer) -> Action {
        let secs = self.1.between(self.0 * 2 / 3, self.0 * 4 / 3);
        Action { object: Object::Generated, timing: Timing::AfterSecs(secs) }
    }
}

/// The percentage of clients' tasks that fail.
fn failures(miners: u16, tasks_hourly: u64, generation_secs: u64, has_judge: bool) -> f64 {
    let (mut failed, mut ended) = (0.0, 0.0);
    for seed in 1..=2 {
        let mut setup = Setup::tournament(seed, tasks_hourly, 60 / u64::from(miners));
        setup.policy.judge.enabled = has_judge;
        let strategy = Box::new(Generates(generation_secs, Random::new(seed)));
        let cast =
            vec![Entrant { hotkeys: miners, has_one_coldkey: false, quality: 0.82, change: None, strategy }];
        let clients = Season::play_tournament(setup, cast).expect("no law is broken").clients;
        failed += f64::from(clients.failures);
        ended += f64::from(clients.failures) + clients.waits_ms.iter().map(|_| 1.0).sum::<f64>();
    }
    100.0 * failed / ended
}

#[test]
fn tk_1_tk_2_few_miners_serve_nearly_all_tasks_within_their_capacity() {
    let networks = [
        (1, 2, 60, true),
        (2, 10, 60, true),
        (2, 10, 120, true),
        (4, 35, 60, true),
        (4, 35, 60, false),
        (10, 60, 120, false),
    ];
    let failures =
        networks.map(|(miners, hourly, secs, has_judge)| failures(miners, hourly, secs, has_judge));
    assert!(failures.iter().all(|percent| *percent < 2.0), "{failures:.1?}");
}
