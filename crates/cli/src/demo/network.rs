//! How a demo sets up a network on this machine, and connects miners to it.

use std::path::Path;
use std::sync::Arc;

use sn17_chain::wallet::address;
use sn17_core::policy::Policy;
use sn17_miner::link::Link;
use sn17_program::host;
use sn17_serve::{Config, JudgeChoice, JudgingArgs, Server};
use sn17_splat::procedural;
use sn17_wire::metagraph::{Metagraph, NeuronEntry};
use sn17_wire::sr25519::Keypair;
use sn17_wire::synapse::Axon;

use super::folder;

/// A network without duels, whose synthetic tasks ask for what the demo's miners can make.
pub(super) fn config(data: &Path, policy: Policy) -> Config {
    let judge = JudgingArgs::of(JudgeChoice::None);
    // The demo has too few results to gain from more copies of the models.
    let pool = sn17_jobs::PoolArgs { processes: Some(1), in_flight: Some(1) };
    Config {
        data: data.to_owned(),
        policy,
        judge,
        pool,
        own_prompts: procedural::prompts(),
        ..Config::default()
    }
}

pub(super) fn new_keypair() -> Arc<Keypair> {
    Arc::new(Keypair::from_mini_secret(&host::random_secret()))
}

/// Registers these keys under consecutive uids, for the network that will start in `data`.
pub(super) fn register(data: &Path, keypairs: &[Arc<Keypair>], stake: f64) -> anyhow::Result<()> {
    let neurons = (0..).zip(keypairs).map(|(uid, keypair)| neuron(uid, address(keypair), stake));
    let metagraph = Metagraph { neurons: neurons.collect() };
    folder::write(&data.join("metagraph.json"), &serde_json::to_vec_pretty(&metagraph)?)
}

pub(super) const fn neuron(uid: u16, hotkey: String, stake: f64) -> NeuronEntry {
    NeuronEntry { uid, hotkey, coldkey: None, stake, incentive: 0.0 }
}

/// A miner's connection to the network.
pub(super) fn link(network: &Server, keypair: &Arc<Keypair>) -> anyhow::Result<Link> {
    let axon = Axon {
        ip: network.address.ip().to_string(),
        port: network.address.port(),
        hotkey: network.app.validator(),
    };
    Link::new(axon, Arc::clone(keypair))
}

/// Opens the network's page in a browser, as the client with this key.
pub(super) fn show_page(url: &str, key: &str) {
    // The page takes the key out of the address at once. What is behind `#` is not sent to any server.
    let page = format!("{url}/#key={key}");
    println!("\npage       {page}\nPress Ctrl-C to stop the network.");
    if let Err(error) = ::open::that_detached(&page) {
        println!("Cannot open a browser ({error}): open the URL yourself.");
    }
}
