use std::net::Ipv4Addr;

use super::entry::{ABANDONED_SECS, ABANDONED_WAITING_SECS};
use super::*;

const BLOCK: usize = 64 << 10;
const NOW: UnixMs = UnixMs::from_secs(1_800_000_000);
/// Bytes that arrived at `NOW` no longer count as recent.
const LATER: UnixMs = NOW.plus_secs(5);
const MINER: Sender = sender(1, 1);
/// Names the miner's hotkey from another address.
const STRANGER: Sender = sender(1, 2);

const fn sender(hotkey: u8, host: u8) -> Sender {
    Sender { hotkey: Hotkey([hotkey; 32]), address: Some(IpAddr::V4(Ipv4Addr::new(203, 0, 113, host))) }
}

fn pool_of(blocks: usize) -> Arc<UnverifiedPool> {
    let pool = UnverifiedPool::new(blocks * BLOCK);
    pool.remember(MINER);
    pool
}

fn begin(pool: &UnverifiedPool, sender: Sender, overflow: Overflow, blocks: usize) -> PooledBody {
    pool.begin(sender, overflow, (blocks * BLOCK) as u64, NOW)
}

fn send(body: &PooledBody, blocks: usize, now: UnixMs) -> Result<(), NotStored> {
    body.push(&vec![0; blocks * BLOCK], now)
}

fn upload(pool: &UnverifiedPool, sender: Sender, overflow: Overflow, blocks: usize) -> PooledBody {
    let body = begin(pool, sender, overflow, blocks);
    send(&body, blocks, NOW).unwrap();
    body
}

#[test]
fn in_1_without_a_timer_one_byte_too_many_evicts_the_oldest_stranger() {
    let pool = pool_of(8);
    let known = upload(&pool, MINER, Overflow::Evict, 1);
    let [oldest, newest] = [4, 3].map(|blocks| upload(&pool, STRANGER, Overflow::Evict, blocks));
    assert!(!oldest.is_evicted());
    assert_eq!(newest.push(&[0], NOW), Ok(()));
    assert_eq!((oldest.pop(NOW), known.is_evicted()), (Err(NotStored::Evicted), false));
}

#[test]
fn in_1_the_address_with_the_most_waiting_bodies_loses_its_newest() {
    let pool = pool_of(8);
    let _arriving = [4, 4].map(|blocks| upload(&pool, STRANGER, Overflow::Wait, blocks));
    let wait = |sender| {
        let body = begin(&pool, sender, Overflow::Wait, 4);
        assert_eq!(send(&body, 1, NOW), Err(NotStored::Busy));
        body
    };
    let flood = [STRANGER; 16].map(wait);
    assert!(!flood.iter().any(PooledBody::is_evicted));
    assert_eq!(send(&wait(STRANGER), 1, NOW), Err(NotStored::Evicted));
    let newcomer = wait(sender(2, 3));
    assert_eq!([&newcomer, &flood[14], &flood[15]].map(PooledBody::is_evicted), [false, false, true]);
}

#[test]
fn in_1_trickling_bodies_of_known_miners_make_room_at_once() {
    let pool = pool_of(8);
    let rivals = Vec::from_iter((10..18).map(|hotkey| {
        pool.remember(sender(hotkey, 1));
        let body = begin(&pool, sender(hotkey, 1), Overflow::Wait, 1);
        body.push(&vec![0; BLOCK - 9], NOW).unwrap();
        body
    }));
    assert!(rivals.iter().all(|rival| rival.push(&[0], LATER).is_ok()));
    let honest = begin(&pool, MINER, Overflow::Wait, 4);
    assert!((0..4).all(|_| send(&honest, 1, LATER).is_ok()));
    assert_eq!(rivals.iter().filter(|rival| rival.is_evicted()).count(), 4);
}

#[test]
fn a_body_keeps_its_memory_while_it_would_fill_that_memory_in_two_minutes() {
    for (recent_bytes, outcome) in [(BLOCK / 2, Err(NotStored::Busy)), (BLOCK / 2 - 1, Ok(()))] {
        let pool = pool_of(24);
        let [slow, fast] = [12, 12].map(|blocks| begin(&pool, STRANGER, Overflow::Wait, blocks));
        slow.push(&vec![0; 11 * BLOCK + 1], NOW).unwrap();
        slow.push(&vec![0; recent_bytes], LATER).unwrap();
        send(&fast, 12, LATER).unwrap();
        assert_eq!(send(&begin(&pool, STRANGER, Overflow::Wait, 1), 1, LATER), outcome);
        assert_eq!((slow.is_evicted(), fast.is_evicted()), (outcome.is_ok(), false));
    }
}

#[test]
fn in_1_announced_sizes_of_trickling_bodies_delay_nobody() {
    for overflow in [Overflow::Wait, Overflow::Forward] {
        let pool = pool_of(512);
        let forgeries = [256, 256].map(|blocks| begin(&pool, STRANGER, Overflow::Wait, blocks));
        assert!(forgeries.iter().all(|forgery| send(forgery, 2, NOW).is_ok()));
        assert_eq!(send(&begin(&pool, STRANGER, overflow, 72), 72, NOW), Ok(()));
    }
}

#[test]
fn a_burst_of_four_times_the_pool_passes_in_turns_without_a_loss() {
    let pool = pool_of(240);
    let mut arriving = Vec::from_iter((0..16).map(|_| (begin(&pool, STRANGER, Overflow::Wait, 60), 60)));
    for now in (0..300).map(|secs| NOW.plus_secs(secs)) {
        for (body, blocks_left) in &mut arriving {
            let stored = send(body, 1, now);
            assert_ne!(stored, Err(NotStored::Evicted));
            *blocks_left -= usize::from(stored.is_ok());
        }
        arriving.retain(|(_, blocks_left)| *blocks_left > 0);
    }
    assert_eq!(arriving.len(), 0);
}

#[test]
fn in_1_waiting_bodies_keep_only_half_of_the_pool() {
    let pool = pool_of(8);
    let waiting = [4, 4, 4, 4, 4].map(|blocks| begin(&pool, STRANGER, Overflow::Wait, blocks));
    // Newest first, so that no claim stops them.
    assert!(waiting.iter().rev().all(|body| send(body, 1, NOW).is_ok()));
    let small = upload(&pool, STRANGER, Overflow::Evict, 3);
    assert!(waiting.iter().all(|body| send(body, 1, NOW) == Err(NotStored::Busy)));
    drop(small);
    assert_eq!(send(&begin(&pool, STRANGER, Overflow::Wait, 4), 4, NOW), Ok(()));
    assert_eq!(waiting.iter().filter(|body| body.is_evicted()).count(), 1);
}

#[test]
fn in_1_a_paused_body_keeps_its_memory_but_saves_no_claim() {
    let pool = pool_of(100);
    let paused = [50, 50].map(|blocks| begin(&pool, STRANGER, Overflow::Wait, blocks));
    assert!(paused.iter().all(|body| send(body, 3, NOW).is_ok()));
    let blocker = upload(&pool, STRANGER, Overflow::Evict, 94);
    blocker.mark_verified().unwrap();
    for now in (0..=5).map(|secs| NOW.plus_secs(secs)) {
        assert!(paused.iter().all(|body| send(body, 1, now) == Err(NotStored::Busy)));
    }
    assert_eq!(send(&begin(&pool, STRANGER, Overflow::Wait, 1), 1, LATER), Err(NotStored::Busy));
    drop(blocker);
    assert!(paused.iter().all(|body| send(body, 1, LATER).is_ok()));
    assert_eq!(send(&begin(&pool, STRANGER, Overflow::Wait, 40), 40, LATER), Ok(()));
}

#[test]
fn fast_strangers_delay_a_stranger_but_not_a_known_miner() {
    let pool = pool_of(8);
    let flood = [4, 4].map(|blocks| upload(&pool, STRANGER, Overflow::Wait, blocks));
    assert_eq!(send(&begin(&pool, STRANGER, Overflow::Wait, 4), 4, NOW), Err(NotStored::Busy));
    let _known = upload(&pool, MINER, Overflow::Wait, 4);
    assert_eq!(flood.each_ref().map(PooledBody::is_evicted), [true, false]);
    let second = begin(&pool, MINER, Overflow::Wait, 1);
    assert_eq!(send(&second, 1, NOW), Err(NotStored::Busy), "a hotkey has one known body");
}

#[test]
fn in_1_nothing_evicts_a_verified_body() {
    let pool = pool_of(8);
    let verified = [2, 3].map(|hotkey| upload(&pool, sender(hotkey, 2), Overflow::Wait, 4));
    assert!(verified.iter().all(|body| body.mark_verified().is_ok()));
    for overflow in [Overflow::Forward, Overflow::Wait, Overflow::Evict] {
        assert!(send(&begin(&pool, MINER, overflow, 1), 1, LATER).is_err());
    }
    assert!(!verified.iter().any(PooledBody::is_evicted));
}

#[test]
fn a_hotkeys_verified_bodies_hold_an_eighth_of_the_pool_and_one_body() {
    let pool = pool_of(8);
    let bodies = [1, 1, 1].map(|blocks| upload(&pool, MINER, Overflow::Wait, blocks));
    assert_eq!(bodies.each_ref().map(PooledBody::mark_verified), [Ok(()), Ok(()), Err(NotKept::TooMany)]);
}

#[test]
fn a_verified_body_learns_that_another_body_waits() {
    let pool = pool_of(8);
    let verified = [2, 3].map(|hotkey| upload(&pool, sender(hotkey, 2), Overflow::Wait, 4));
    assert!(verified.iter().all(|body| body.mark_verified().is_ok() && !body.keep_waiting(NOW)));
    let waiting = begin(&pool, MINER, Overflow::Wait, 1);
    assert_eq!(send(&waiting, 1, NOW), Err(NotStored::Busy));
    assert_eq!((verified[0].keep_waiting(NOW), verified[0].keep_waiting(LATER)), (true, false));
}

#[test]
fn in_1_one_byte_takes_one_kibibyte() {
    let pool = pool_of(8);
    let bodies = Vec::from_iter((0..513).map(|_| begin(&pool, STRANGER, Overflow::Evict, 1)));
    assert!(bodies.iter().all(|body| body.push(&[0], NOW).is_ok()));
    assert_eq!(bodies.iter().filter(|body| body.is_evicted()).count(), 1);
}

#[test]
fn in_1_small_bodies_have_a_total_and_never_wait() {
    let pool = pool_of(16);
    let large = [8, 8].map(|blocks| upload(&pool, STRANGER, Overflow::Wait, blocks));
    let small = [0; 5].map(|_| begin(&pool, STRANGER, Overflow::Small, 1));
    assert!(small.iter().all(|body| body.push(&[0; UNMETERED_BYTES], NOW).is_ok()));
    assert_eq!(small.each_ref().map(PooledBody::is_evicted), [true, false, false, false, false]);
    assert!(!large.iter().any(PooledBody::is_evicted));
}

#[test]
fn an_abandoned_body_is_freed() {
    for (was_waiting, limit_secs) in [(false, ABANDONED_SECS), (true, ABANDONED_WAITING_SECS)] {
        let pool = pool_of(8);
        let abandoned = upload(&pool, MINER, Overflow::Wait, 1);
        abandoned.mark_verified().unwrap();
        if was_waiting {
            abandoned.keep_waiting(NOW);
        }
        for (now, is_freed) in [(NOW.plus_secs(limit_secs - 1), false), (NOW.plus_secs(limit_secs), true)] {
            pool.begin(STRANGER, Overflow::Wait, 1, now).push(&[0], now).unwrap();
            assert_eq!(abandoned.is_evicted(), is_freed);
        }
    }
}

#[test]
fn a_forwardable_body_leaves_instead_of_evicting_and_others_stay() {
    let pool = pool_of(8);
    let [leaving, staying] = [4, 6].map(|blocks| begin(&pool, STRANGER, Overflow::Forward, blocks));
    assert_eq!((send(&leaving, 3, NOW), send(&staying, 4, NOW)), (Ok(()), Ok(())));
    assert_eq!(leaving.push(&[0], NOW), Err(NotStored::Full));
    leaving.mark_forwarding();
    assert_eq!(send(&staying, 1, NOW), Ok(()));
    assert_eq!(staying.push(&[0], NOW), Err(NotStored::Full), "the pool itself is full");
}

#[test]
fn a_forwardable_body_is_evicted_only_once_it_lags() {
    let pool = pool_of(8);
    let forwardable = upload(&pool, STRANGER, Overflow::Forward, 7);
    let large = begin(&pool, MINER, Overflow::Wait, 2);
    assert_eq!(send(&large, 2, NOW.plus_secs(4)), Err(NotStored::Busy));
    assert_eq!(send(&large, 2, LATER), Ok(()));
    assert!(forwardable.is_evicted());
}
