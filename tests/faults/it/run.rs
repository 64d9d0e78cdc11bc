//! One run: starts the network, steps the store's writer, lets the plan's events happen, and waits until all is over.

use std::collections::BTreeMap;
use std::sync::Arc;

use sn17_app::KeyLimits;
use sn17_core::state::Neuron;
use sn17_model::Broken;
use sn17_store::stepped::{Crash, Disk};
use sn17_store::{Clock, Options};

use crate::link::PlannedCrash;
use crate::plan::{Event, HOSTS, MINERS, Plan, QUOTA, Setback, What};
use crate::world::{KEYS, World, pause};
use crate::{clients, guests, hosts, miners, studio};

/// The store's indexes are recomputed after every so many commits, and after each start.
const VERIFY_EVERY: u64 = 64;

#[derive(Clone, Copy, PartialEq, Eq)]
pub(crate) enum Rows {
    Memory,
    Folder,
}

pub(crate) struct Outcome {
    /// The first invariant that did not hold.
    pub(crate) broken: Option<Broken>,
    /// Of all loads, writes and records, and their times.
    pub(crate) digest: u64,
    pub(crate) tally: BTreeMap<&'static str, u64>,
}

pub(crate) fn play(plan: &Plan, rows: Rows) -> Outcome {
    let folder = (rows == Rows::Folder).then(|| tempfile::tempdir().unwrap());
    let disk = Disk::new(folder.as_ref().map(|folder| folder.path().join("ledger")));
    let runtime =
        tokio::runtime::Builder::new_current_thread().enable_time().start_paused(true).build().unwrap();
    runtime.block_on(async {
        let world = World::new(plan);
        world.spawn(keep_writing(Arc::clone(&world), disk));
        for host in 0..HOSTS {
            world.spawn(hosts::keep_running(Arc::clone(&world), host));
        }
        pause(1).await;
        set_up(&world).await;
        for (number, studio) in (0..studio::GENERATORS).zip(plan.studio.iter().cycle()) {
            world.spawn(studio::keep_mining(Arc::clone(&world), number, *studio));
        }
        for event in &plan.events {
            world.spawn(happen(Arc::clone(&world), event.clone()));
        }
        while world.elapsed_ms() < plan.length_ms && !world.observer.lock().has_failed() {
            pause(20_000).await;
        }
        // They hold the world, as it holds them.
        *world.processes.lock() = Default::default();
        world.store.lock().take();
        world.observer.lock().close(world.now())
    })
}

async fn set_up(world: &World) {
    let app = &world.process(0).unwrap().app;
    if world.plan.studio.is_some() {
        for (number, key) in KEYS[..studio::GENERATORS].iter().enumerate() {
            app.add_member(&format!("generator {number}"), key.hotkey()).await.unwrap();
        }
    } else {
        app.apply_roster(neurons(world)).await.unwrap();
    }
    for hourly in [None, Some(QUOTA)] {
        let key = app.add_key("client", KeyLimits { hourly, daily: None }).await.unwrap().text;
        let caller = app.authenticate(&key).await.unwrap().unwrap();
        world.observer.lock().quotas.extend(hourly.map(|hourly| (caller.hash, hourly)));
        world.api_keys.lock().push(key);
    }
}

fn neurons(world: &World) -> Vec<Neuron> {
    let neuron = |(uid, (key, tenths)): (u16, (usize, u8))| Neuron {
        uid,
        hotkey: KEYS[key].hotkey(),
        coldkey: None,
        stake: 0.0,
        incentive: f64::from(tenths) / 10.0,
    };
    (0..).zip(*world.roster.lock()).map(neuron).collect()
}

async fn happen(world: Arc<World>, Event { at_ms, host, what }: Event) {
    pause(at_ms.saturating_sub(world.elapsed_ms())).await;
    match what {
        What::Ask(wish) => {
            let number = world.random.lock().next();
            Box::pin(clients::ask(&world, host, wish, number)).await;
        }
        What::Mine { miner, work_ms, conduct } => miners::mine(&world, host, miner, work_ms, conduct).await,
        What::Metagraph { uid, incentive, newcomer } => {
            // As in a deployment, one is applied at a time.
            let _turn = world.applying.lock().await;
            let key = newcomer.map_or_else(|| world.roster.lock()[uid].0, |newcomer| MINERS + 1 + newcomer);
            world.roster.lock()[uid] = (key, incentive);
            apply_metagraph(&world, host).await;
        }
        What::Invite(number) => Box::pin(guests::come_and_go(&world, host, number)).await,
        What::Trouble { trouble, per_mille, secs } => {
            world.troubles.lock()[host].push((trouble, per_mille, at_ms + secs * 1000));
        }
        What::HostCrash { calls, takes_effect, down_secs } => {
            if let Some(process) = world.process(host) {
                *process.link.crash.lock() = Some(PlannedCrash { calls, takes_effect, down_secs });
            }
        }
        What::StoreCrash(crash) => *world.store_crash.lock() = Some(crash),
        What::Setback { generator, setback, secs } => {
            let rig = &world.rigs[generator];
            let mut state = rig.state.lock();
            match setback {
                Setback::Outage => state.outage_until_ms = at_ms + secs * 1000,
                Setback::EmptyAccount => state.paused_until_ms = at_ms + secs * 1000,
                Setback::Errors => state.failing_until_ms = at_ms + secs * 1000,
                Setback::StuckJobs => state.stuck_until_ms = at_ms + secs * 1000,
                Setback::Kill => {
                    state.down_secs = secs;
                    rig.killed.notify_waiters();
                }
            }
        }
        What::Stop { secs } => {
            world.count("stops of the network");
            let processes = world.processes.lock().clone();
            for process in processes.into_iter().flatten() {
                // It has crashed this moment otherwise.
                let _ = process.link.down_secs.set(secs);
            }
        }
    }
}

/// Tries until it succeeds.
async fn apply_metagraph(world: &World, host: usize) {
    for tried in 0.. {
        if let Some(process) = world.process(host + tried)
            && let Some(Ok(())) = process.run(process.app.apply_roster(neurons(world))).await
        {
            return world.observer.lock().applied(&neurons(world));
        }
        pause(5000).await;
    }
}

/// The store's process: commits a few jobs at a time, and starts again after a crash.
async fn keep_writing(world: Arc<World>, disk: Disk) {
    let policy = &world.plan.policy;
    let options = Options {
        max_receives: policy.submissions.attempts_max,
        judging_max_receives: policy.judge.attempts_max,
        ..Options::default()
    };
    loop {
        let of_clock = Arc::clone(&world);
        let (store, mut writer) = disk.open(Clock::new(move || of_clock.now()), options).unwrap();
        world.observer.lock().restarted(&store, world.now());
        *world.store.lock() = Some(store.clone());
        for step in 0.. {
            if step % VERIFY_EVERY == 0 {
                let verified = writer.verify();
                world.observer.lock().expect("the store", verified.is_ok(), || format!("{verified:?}"));
            }
            writer.wait().await;
            let (mut dice, crash) = (world.dice(15), *world.store_crash.lock());
            pause(dice.between(0, 6)).await;
            let has_crashed = writer.step(1 + dice.index(6), crash).is_err();
            let is_written = !has_crashed || crash == Some(Crash::AfterWrite);
            world.observer.lock().stepped(&world, is_written, (!has_crashed).then_some(&store));
            if has_crashed {
                break;
            }
        }
        world.count("crashes of the store");
        drop((world.store_crash.lock().take(), world.store.lock().take(), store, writer));
        pause(world.dice(16).between(100, 5000)).await;
    }
}
