//! When a subnet's epochs begin, and so when commits are revealed.

use sn17_core::UnixMs;
use sn17_core::reveals::BLOCK_SECS;

use crate::metagraph::Snapshot;

/// Seconds within which a round's key is on the chain after drand has published it, as the Python SDK assumes.
pub const KEY_KNOWN_WITHIN_SECS: u64 = 72;
/// Blocks for which a commit's round must still be secret: the one that is under way, and the one that includes the commit.
const SECRET_BLOCKS_MIN: u64 = 2;

/// The first block of the epoch that the snapshot's block is in.
pub(crate) fn current_start(snapshot: &Snapshot) -> u64 {
    snapshot.last_epoch_block.unwrap_or_else(|| {
        // In such runtimes, the epochs of different subnets begin at different blocks.
        let shifted = snapshot.block.saturating_add(u64::from(snapshot.netuid) + 1);
        snapshot.block.saturating_sub(shifted % length(snapshot))
    })
}

/// The block that reveals a commit of `commit_block`: the first of the epoch that is `commit_reveal_period` epochs later.
pub(crate) fn due_block(snapshot: &Snapshot, commit_block: u64) -> u64 {
    let length = length(snapshot);
    let into_epoch = (commit_block % length + length - current_start(snapshot) % length) % length;
    let wait = snapshot.subnet.commit_reveal_period.max(1).saturating_mul(length);
    commit_block.saturating_add(wait - into_epoch)
}

/// When the chain reveals a commit that is sent at `now`, if its blocks are on time. As in the Python SDK, epochs are added until
/// a key that is still secret can be on the chain by then.
pub fn reveal_time(snapshot: &Snapshot, now: UnixMs) -> UnixMs {
    // The snapshot is of the finalized block, which is some blocks behind the newest.
    let lag = now.0.saturating_sub(snapshot.made_at.0) / (BLOCK_SECS * 1000);
    let newest = snapshot.block.saturating_add(lag);
    let due = due_block(snapshot, newest);
    let earliest = newest.saturating_add(KEY_KNOWN_WITHIN_SECS.div_ceil(BLOCK_SECS) + SECRET_BLOCKS_MIN);
    let delay = earliest.saturating_sub(due).next_multiple_of(length(snapshot));
    let blocks = due.saturating_add(delay) - snapshot.block;
    snapshot.made_at.plus_secs(blocks.saturating_mul(BLOCK_SECS))
}

/// Blocks in an epoch.
fn length(snapshot: &Snapshot) -> u64 {
    let tempo = u64::from(snapshot.subnet.tempo);
    if snapshot.last_epoch_block.is_some() { tempo.max(1) } else { tempo + 1 }
}
