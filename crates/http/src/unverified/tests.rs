use std::net::Ipv4Addr;

use super::*;

const NOW: UnixMs = UnixMs::from_secs(1_800_000_000);
const MINER: Sender = from(1);
/// Names the miner's hotkey from another address.
const STRANGER: Sender = from(2);
const UNANNOUNCED: Overflow = Overflow::Evict { announced_bytes: 0 };

const fn from(host: u8) -> Sender {
    Sender { hotkey: Hotkey([1; 32]), address: Some(IpAddr::V4(Ipv4Addr::new(203, 0, 113, host))) }
}

fn pool_of_eight_blocks() -> Arc<UnverifiedPool> {
    let pool = UnverifiedPool::new(8 * BLOCK_BYTES);
    pool.remember(MINER);
    pool
}

fn upload(pool: &Arc<UnverifiedPool>, sender: Sender, overflow: Overflow, blocks: usize) -> PooledBody {
    let body = pool.begin(sender, overflow, NOW, false).unwrap();
    body.push(&vec![0; blocks * BLOCK_BYTES], NOW, true).unwrap();
    body
}

#[test]
fn in_1_one_byte_too_many_evicts_the_oldest_body() {
    let pool = pool_of_eight_blocks();
    let [oldest, second, newest] = [1, 4, 3].map(|blocks| upload(&pool, STRANGER, UNANNOUNCED, blocks));
    assert!(!oldest.is_evicted());
    assert_eq!(newest.push(&[0], NOW, true), Ok(()));
    assert_eq!((oldest.pop(), second.is_evicted()), (Err(NotStored::Evicted), false));
    assert_eq!(second.push(&[0], NOW, true), Err(NotStored::Evicted), "it is the oldest now");
    assert_eq!(pool.bodies.lock().bytes(), 4 * BLOCK_BYTES);
}

#[test]
fn strangers_do_not_evict_a_known_miner() {
    let pool = pool_of_eight_blocks();
    let first = upload(&pool, MINER, UNANNOUNCED, 4);
    let flood = Vec::from_iter((0..20).map(|_| upload(&pool, STRANGER, UNANNOUNCED, 1)));
    assert!(!first.is_evicted() && flood[0].is_evicted());
}

#[test]
fn a_registered_competitor_evicts_only_its_own_bodies() {
    for blocks in [1, 4] {
        let (pool, competitor) = (pool_of_eight_blocks(), Sender { hotkey: Hotkey([2; 32]), ..STRANGER });
        pool.remember(competitor);
        let first = upload(&pool, MINER, UNANNOUNCED, 2);
        let _flood = Vec::from_iter((0..20).map(|_| upload(&pool, competitor, UNANNOUNCED, blocks)));
        assert!(!first.is_evicted());
    }
}

#[test]
fn a_verified_body_takes_its_hotkeys_place_from_a_forgery() {
    let pool = pool_of_eight_blocks();
    let [forgery, genuine] = [3, 3].map(|blocks| upload(&pool, MINER, UNANNOUNCED, blocks));
    genuine.mark_verified();
    let _flood = Vec::from_iter((0..20).map(|_| upload(&pool, MINER, UNANNOUNCED, 1)));
    assert!(forgery.is_evicted() && !genuine.is_evicted());
}

#[test]
fn an_abandoned_body_is_freed() {
    let pool = pool_of_eight_blocks();
    let abandoned = upload(&pool, MINER, UNANNOUNCED, 1);
    for (secs, is_freed) in [(ABANDONED_SECS - 1, false), (ABANDONED_SECS, true)] {
        pool.begin(STRANGER, Overflow::Forward, NOW.plus_secs(secs), false);
        assert_eq!(abandoned.is_evicted(), is_freed);
    }
}

#[test]
fn a_forwardable_body_leaves_instead_of_evicting_and_others_stay() {
    let pool = pool_of_eight_blocks();
    let [leaving, staying] = [3, 4].map(|blocks| upload(&pool, STRANGER, Overflow::Forward, blocks));
    assert_eq!(leaving.push(&[0], NOW, true), Err(NotStored::Full));
    leaving.mark_forwarding();
    assert_eq!(staying.push(&[0; BLOCK_BYTES], NOW, true), Ok(()));
    assert_eq!(staying.push(&[0], NOW, true), Err(NotStored::Full), "the pool itself is full");
}

#[test]
fn a_forwardable_body_is_evicted_only_once_it_has_stalled() {
    let pool = pool_of_eight_blocks();
    let forwardable = upload(&pool, STRANGER, Overflow::Forward, 7);
    let large = upload(&pool, STRANGER, UNANNOUNCED, 1);
    assert_eq!(large.push(&[0], NOW.plus_secs(STALLED_SECS - 1), true), Err(NotStored::Busy));
    assert_eq!(large.push(&[0], NOW.plus_secs(STALLED_SECS), true), Ok(()));
    assert!(forwardable.is_evicted());
}

#[test]
fn an_announced_size_delays_others_only_while_its_body_arrives() {
    let pool = pool_of_eight_blocks();
    let _arriving = upload(&pool, STRANGER, Overflow::Evict { announced_bytes: 5 * BLOCK_BYTES }, 1);
    let has_room = |sender, announced_bytes, now| {
        pool.begin(sender, Overflow::Evict { announced_bytes }, now, true).is_some()
    };
    assert!(has_room(STRANGER, 3 * BLOCK_BYTES, NOW));
    assert!(!has_room(STRANGER, 3 * BLOCK_BYTES + 1, NOW));
    assert!(has_room(MINER, 4 * BLOCK_BYTES, NOW), "a stranger delays no known miner");
    assert!(has_room(STRANGER, 4 * BLOCK_BYTES, NOW.plus_secs(STALLED_SECS)));
}
