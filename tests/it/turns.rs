//! Which tests use a shared network at the same time.

use std::sync::Mutex;

use tokio::sync::Notify;

/// Tests that use the network at once. The emulator is one Python process: with all of them, a submission takes most of
/// the time that a host waits for its verdict, and a few in a row outlast a cooldown.
const TESTS_MAX: usize = 4;

/// Who acts in a test of a shared network. Whoever pulls may be given any client's task.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) enum Actors {
    /// Miners, who get the network's own tasks.
    #[default]
    Miners,
    /// Clients, whose tasks nobody takes.
    Clients,
    /// Miners who get what clients ask for.
    Both,
}

/// Lets tests in: up to [`TESTS_MAX`] with miners alone, or with clients alone, or one with both.
///
/// Who can join those inside need not wait, so that tests of one kind go on together; the others follow.
#[derive(Debug, Default)]
pub(crate) struct Turns {
    inside: Mutex<Inside>,
    left: Notify,
}

/// The tests that use the network now.
#[derive(Debug, Default)]
struct Inside {
    actors: Actors,
    tests: usize,
}

/// A test's leave to use the network, until this is dropped.
#[derive(Debug)]
pub(crate) struct Admitted(&'static Turns);

impl Turns {
    /// Waits until these actors disturb nobody.
    pub(crate) async fn enter(&'static self, actors: Actors) -> Admitted {
        loop {
            let left = self.left.notified();
            if self.inside.lock().unwrap().admits(actors) {
                return Admitted(self);
            }
            left.await;
        }
    }
}

impl Inside {
    /// Counts one more test with these actors, unless others are in its way.
    fn admits(&mut self, actors: Actors) -> bool {
        let can_join = self.actors == actors && actors != Actors::Both && self.tests < TESTS_MAX;
        let is_admitted = self.tests == 0 || can_join;
        if is_admitted {
            self.actors = actors;
            self.tests += 1;
        }
        is_admitted
    }
}

impl Drop for Admitted {
    fn drop(&mut self) {
        self.0.inside.lock().unwrap().tests -= 1;
        self.0.left.notify_waiters();
    }
}

#[test]
fn only_tests_that_do_not_disturb_each_other_are_admitted_together() {
    let mut inside = Inside::default();
    assert!(inside.admits(Actors::Miners) && inside.admits(Actors::Miners));
    assert!(!inside.admits(Actors::Clients) && !inside.admits(Actors::Both));
    inside.tests = 0;
    assert!(inside.admits(Actors::Both) && !inside.admits(Actors::Both) && !inside.admits(Actors::Miners));
    inside.tests = 0;
    assert!(inside.admits(Actors::Clients) && inside.admits(Actors::Clients));
}

#[test]
fn a_test_beyond_the_limit_waits_until_another_has_left() {
    let mut inside = Inside::default();
    assert!((0..TESTS_MAX).all(|_| inside.admits(Actors::Miners)));
    assert!(!inside.admits(Actors::Miners));
    inside.tests -= 1;
    assert!(inside.admits(Actors::Miners));
}
