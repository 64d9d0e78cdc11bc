//! Which miners meet.

use std::collections::BTreeSet;

use sn17_core::UnixMs;
use sn17_core::state::{Item, Key};

use crate::arena::arena;
use crate::world::World;

/// The uids of the first duel among eight miners, for each of 100 draws. The even uids have the higher ratings.
fn pairs(change: impl Fn(&mut World)) -> Vec<[u16; 2]> {
    let first_pair = |draw: u128| {
        let mut world = arena();
        for (miner, rating) in world.fighters(8).into_iter().zip([1700.0, 1300.0].into_iter().cycle()) {
            let Item::Record(record) = world.item_mut(Key::Record(miner)) else { panic!("no record") };
            record.rating.rating = rating;
        }
        change(&mut world);
        world.ids += draw;
        let nonce = world.duel_made();
        world.duel(nonce).sides().map(|side| side.uid)
    };
    (0..100).map(first_pair).collect()
}

fn duelists(pairs: Vec<[u16; 2]>) -> BTreeSet<u16> {
    pairs.into_iter().flatten().collect()
}

impl World {
    fn item_mut(&mut self, key: Key) -> &mut Item {
        &mut self.rows.get_mut(&key).expect("the item exists").item
    }
}

#[test]
fn du_5_every_miner_meets_miners_of_its_half_by_rating() {
    let pairs = pairs(|world| world.policy.incentives.open_pairs_share = 0.0);
    assert!(pairs.iter().all(|[left, right]| left % 2 == right % 2), "{pairs:?}");
    assert_eq!(duelists(pairs), (0..8).collect());
}

#[test]
fn by_default_a_pair_ignores_the_ratings() {
    let pairs = pairs(|_| {});
    // Each miner has four possible opponents in the other half, and three in its own.
    assert!(pairs.iter().filter(|[left, right]| left % 2 != right % 2).count() > 40, "{pairs:?}");
}

#[test]
fn an_inactive_miner_is_passed_over() {
    let pairs = pairs(|world| {
        let key = Key::Session(world.roster.neurons[7].hotkey);
        let Item::Session(session) = world.item_mut(key) else { panic!("no session") };
        session.last_pull = UnixMs(0);
    });
    assert_eq!(duelists(pairs), (0..7).collect());
}

#[test]
fn a_miner_without_a_record_has_the_initial_rating() {
    let pairs = pairs(|world| {
        world.policy.incentives.open_pairs_share = 0.0;
        world.rows.remove(&Key::Record(world.roster.neurons[0].hotkey));
    });
    assert!(pairs.iter().all(|[left, right]| left % 2 == right % 2), "{pairs:?}");
}
