//! The black-box suite: the real binary, driven over HTTP, sockets and its command line.
//!
//! Every test starts its own network over its own folder. `crash::` takes one to two minutes, `memory::` and
//! `hostile::slow_…` some ten seconds each, the rest less. What a machine lacks (curl, ONNX Runtime) makes a test print
//! one line `skipped: …`.

#![expect(clippy::unwrap_used, reason = "a test that cannot go on fails there")]
#![expect(
    clippy::print_stdout,
    clippy::print_stderr,
    reason = "tests say what they skip and what they measured"
)]
#![cfg_attr(
    not(feature = "hosts"),
    expect(dead_code, reason = "tests of deployments share files with the others")
)]

mod backup;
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
mod editions;
mod first_try;
mod folder;
mod formats;
mod gallery;
mod generators;
#[cfg(target_os = "linux")]
mod hang_up;
mod history;
mod host;
mod hostile;
mod http3;
mod in_process;
mod judges;
mod large_files;
mod memory;
mod meshes;
mod miner;
mod mining;
mod operators;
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
mod runbook;
mod scoring;
mod scripted;
#[cfg(feature = "hosts")]
mod sdk;
mod server;
mod simulation;
mod smoke;
#[cfg(feature = "hosts")]
mod spin_manifest;
mod standings;
#[cfg(unix)]
mod stopping;
#[cfg(feature = "hosts")]
mod template;
mod trace;
mod turns;
mod upgrade;
mod v1;
mod validators;
mod worker;
mod workshop;
#[cfg(feature = "hosts")]
mod wrangler_manifest;
mod wrong_folder;
