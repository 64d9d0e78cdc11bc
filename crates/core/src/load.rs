//! What a network does about its load: it measures the scoring backlog, slows miners down, refuses and orders work, and sizes
//! its fleet of scorers.

pub mod backlog;
pub mod fleet;
pub mod intake;
pub mod slowdown;
pub mod slowdown_controller;
pub mod staggering;
pub mod triage;
pub mod work_class;
