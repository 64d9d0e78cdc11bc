//! When the function of a stack's generator runs, and what an operator can change about it.

pub mod intervention;
pub mod schedule;
