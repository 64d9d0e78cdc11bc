//! The decisions as a network experiences them: whole runs against a model ledger in virtual time.

mod arena;
mod clock_jumps;
mod cluster;
mod comparisons;
mod duels;
mod early_end;
mod fair_play;
mod ledger;
mod lending;
mod matchmaking;
mod migrate;
mod models;
mod pace;
mod policy;
mod prompts;
mod pull;
mod requests;
mod roster;
mod season;
mod settle;
mod standings;
mod submit;
mod tasks;
mod text;
mod verdicts;
mod world;
