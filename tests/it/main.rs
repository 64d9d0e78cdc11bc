//! The black-box suite: the real binary, driven over HTTP, sockets and its command line.
//!
//! Every test starts its own network over its own folder. One that takes long, or needs more than the README names, is
//! ignored, and its reason names the job that runs it. If it is run where it lacks something, it calls [`cannot_run`].

#![cfg_attr(
    not(feature = "hosts"),
    expect(dead_code, reason = "tests of deployments share files with the others")
)]

mod backup;
mod bans;
#[cfg(feature = "hosts")]
mod bedrock;
mod binary;
mod chain;
mod cluster;
mod collector;
#[cfg(all(feature = "hosts", target_os = "linux"))]
mod container;
#[cfg(all(feature = "hosts", target_os = "linux"))]
mod containers;
mod crash;
mod crowd;
mod curl;
mod damage;
mod dead_letters;
mod deployed;
mod deployment;
#[cfg(target_os = "linux")]
mod disk;
mod duelists;
mod duels;
#[cfg(feature = "hosts")]
mod edge;
mod first_try;
mod folder;
mod formats;
#[cfg(feature = "hosts")]
mod full_subnet;
mod gallery;
mod generated_prompts;
mod generators;
#[cfg(target_os = "linux")]
mod hang_up;
mod history;
mod host;
mod hostile;
mod http3;
mod in_process;
mod incentives;
mod judges;
mod large_files;
mod large_splats;
mod late_verdicts;
mod memory;
mod meshes;
mod miner;
mod miner_identity;
mod mining;
#[cfg(feature = "hosts")]
mod on_demand_stack;
mod operators;
mod overload;
#[cfg(feature = "hosts")]
mod own_prompts;
mod payload;
mod pictures;
mod process;
mod programs;
mod prompts;
mod public;
mod redirector;
mod refused_prompts;
mod retired_models;
mod runbook;
mod scoring;
mod scripted;
#[cfg(feature = "hosts")]
mod sdk;
mod server;
mod simulation;
mod smoke;
mod source_meshes;
#[cfg(feature = "hosts")]
mod spin_manifest;
mod staggering;
mod standings;
mod staying_on_demand;
#[cfg(unix)]
mod stopping;
mod teams;
#[cfg(feature = "hosts")]
mod template;
mod trace;
mod turns;
mod upgrade;
mod uploads;
mod v1;
mod validators;
mod worker;
mod workshop;
#[cfg(feature = "hosts")]
mod wrangler_manifest;
mod wrong_clock;
mod wrong_folder;

/// Ends a test that lacks something, so that it never counts as passed. `cargo xtask ci` knows these words and reports the
/// test as skipped, if they come from the test's own thread and the reason is one line.
#[track_caller]
fn cannot_run(reason: &str) -> ! {
    panic!("cannot run here: {reason}")
}
