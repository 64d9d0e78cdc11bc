//! Reads what has become of a validator's weights. `sn17_core::reveals` draws the conclusions.

use sn17_core::Hotkey;
use sn17_core::reveals::{Reading, RevealEvent, Row, Traces};

use crate::hex_text::{BlockHash, Hex};
use crate::metagraph::{FetchError, Metagraph, Snapshot, stored};
use crate::neurons::Neuron;
use crate::node::Node;
use crate::questions::{Answers, Questions};
use crate::{epochs, extrinsic, storage, weights};

/// Blocks on each side of an epoch's first whose events are searched. A busy chain defers an epoch but not its reveals, and a
/// late key delays a reveal.
const EVENT_BLOCKS_AROUND: u64 = 2;
/// `Phase::Initialization`: the event comes from the runtime itself, and not from an extrinsic.
const PHASE_INITIALIZATION: u8 = 2;

/// An entry of `TimelockedWeightCommits`: the hotkey, the commit's block, the ciphertext, and the round of drand.
type QueuedCommit = ([u8; 32], u64, Vec<u8>, u64);

impl Metagraph {
    /// Asks the snapshot's node about a validator's weights, in up to two requests. None if the hotkey is not registered.
    pub async fn weights_of(&self, snapshot: &Snapshot, hotkey: &Hotkey) -> Option<Reading> {
        let validator = snapshot.neuron(hotkey)?;
        let node = self.node_of(snapshot)?;
        let traces = traces(node, snapshot, validator).await.inspect_err(|error| {
            tracing::warn!(node = %node.endpoint, "cannot see whether the weights were applied: {error}");
        });
        let takes_commits = snapshot.subnet.commit_reveal_weights_enabled;
        Some(Reading {
            block: snapshot.block,
            made_at: snapshot.made_at,
            last_update: validator.last_update,
            activity_cutoff: snapshot.subnet.activity_cutoff,
            epoch_block: epochs::current_start(snapshot),
            due_block: takes_commits.then(|| epochs::due_block(snapshot, validator.last_update)),
            likely_cause: likely_cause(snapshot, validator),
            traces: traces.ok(),
        })
    }
}

async fn traces(node: &Node, snapshot: &Snapshot, validator: &Neuron) -> Result<Traces, FetchError> {
    let Snapshot { netuid, block_hash, .. } = *snapshot;
    let start = epochs::current_start(snapshot);
    let last = start.saturating_add(EVENT_BLOCKS_AROUND).min(snapshot.block);
    let blocks: Vec<u64> = (start.saturating_sub(EVENT_BLOCKS_AROUND)..=last).collect();
    let questions = Questions::default()
        .storage(storage::weights(netuid, validator.uid), block_hash)
        .storage(storage::registration_block(netuid, validator.uid), block_hash)
        .storage(storage::epoch_index(netuid), block_hash);
    let mut answers = node.answers(blocks.iter().copied().fold(questions, Questions::block_hash)).await?;
    let row: Row = stored("Weights", &mut answers)?.unwrap_or_default();
    let registered: u64 = stored("BlockAtRegistration", &mut answers)?.unwrap_or(0);
    let epoch: u64 = stored("SubnetEpochIndex", &mut answers)?.unwrap_or(0);
    let has_sent = validator.last_update > registered;
    let mut traces = Traces { row, has_sent, event: RevealEvent::Unknown, awaited_round: None };
    if !snapshot.subnet.commit_reveal_weights_enabled {
        return Ok(traces);
    }

    let due_epoch = epoch.saturating_sub(snapshot.subnet.commit_reveal_period);
    let mut questions = Questions::default().storage(storage::commits(netuid, due_epoch), block_hash);
    // A node that was synchronised a moment ago has no earlier blocks.
    let hashes: Option<Vec<BlockHash>> = blocks.iter().map(|_| answers.take().ok()).collect();
    for hash in hashes.unwrap_or_default() {
        questions = questions.storage(storage::events(), hash);
    }
    let mut answers = node.answers(questions).await?;
    let queue: Vec<QueuedCommit> = stored("TimelockedWeightCommits", &mut answers)?.unwrap_or_default();
    let own = queue.iter().find(|(hotkey, ..)| *hotkey == validator.hotkey.0);
    traces.awaited_round = own.map(|(.., round)| *round);
    traces.event = find_reveal(answers, &blocks, netuid, &validator.hotkey);
    Ok(traces)
}

/// Searches the events of `blocks`, which are the remaining answers.
fn find_reveal(mut answers: Answers, blocks: &[u64], netuid: u16, hotkey: &Hotkey) -> RevealEvent {
    let mut found = RevealEvent::Absent;
    for block in blocks {
        match answers.take::<Hex>() {
            Ok(Hex(events)) if has_reveal(&events, netuid, hotkey) => return RevealEvent::At(*block),
            Ok(_) => {}
            // Only archive nodes keep the state of more than 256 blocks.
            Err(_) => found = RevealEvent::Unknown,
        }
    }
    found
}

/// Whether a block's events have `TimelockedWeightsRevealed(netuid, hotkey)`.
///
/// Decoding the list would take the layouts of all events of all pallets, so this looks for the record's bytes: the phase, the
/// pallet, the event's index, its two fields, and an empty list of topics. Any index matches, since it moves between runtimes.
fn has_reveal(events: &[u8], netuid: u16, hotkey: &Hotkey) -> bool {
    let head = [PHASE_INITIALIZATION, extrinsic::PALLET];
    let tail = [netuid.to_le_bytes().as_slice(), &hotkey.0, &[0]].concat();
    events
        .windows(head.len() + 1 + tail.len())
        .any(|record| record.starts_with(&head) && record.ends_with(&tail))
}

/// The chain records no reason for dropping a reveal, so this repeats those of its checks that need no plain text.
fn likely_cause(snapshot: &Snapshot, validator: &Neuron) -> String {
    let allowed =
        weights::check_stake(snapshot, validator).and(weights::check_permit(snapshot, validator, false));
    if let Err(obstacle) = allowed {
        return format!("{obstacle}; add stake to the hotkey");
    }
    let rule = match snapshot.subnet.weights_version {
        0 => "they broke a rule of the subnet".to_owned(),
        least => format!("they broke a rule of the subnet, such as a version key of at least {least}"),
    };
    format!(
        "it could not decrypt them, or {rule}; run `sn17-weights set` without --send, and update sn17 if that finds no problem"
    )
}
