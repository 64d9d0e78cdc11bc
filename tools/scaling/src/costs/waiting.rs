//! The bill of 1,000 tasks that wait a week on demand.

use super::stack::Stack;
use super::{Operation, per_million};
use crate::prices;

pub const TASKS: u16 = 1000;
/// The names of the operations.
pub const ADD: &str = "add_task on demand, an image";
pub const SWEEP: &str = "sweep on demand, 1,000 tasks wait";
pub const PASS: &str = "pull on demand, passing 1,000 tasks of another kind";
pub const RENEW: &str = "renew the prompt images of 1,000 tasks";

const DAYS: f64 = 7.0;
const PICTURE_GB: f64 = 1e-3;
/// Each picture, and the two versions that the last day's renewals have replaced.
const COPIES: f64 = 3.0;
/// The assumed times of the two long invocations.
const PASS_SECS: f64 = 3.0;
const RENEW_SECS: f64 = 30.0;

/// Dollars on top of an idle stack and its idle miner.
pub fn week(operations: &[Operation], stack: &Stack) -> f64 {
    let one = |name| per_million(operations, name) / 1e6;
    let tasks = f64::from(TASKS);
    let (sweeps, passes, renewals) = (DAYS * 24.0 * 60.0, DAYS * 24.0 * 6.0, DAYS * 2.0);
    tasks * one(ADD)
        + sweeps * one(SWEEP)
        + passes * (one(PASS) + stack.function("Miner").busy(PASS_SECS))
        + renewals * (one(RENEW) + stack.function("Sweeper").busy(RENEW_SECS))
        + prices::BLOBS_KEPT.of(tasks * PICTURE_GB * COPIES * DAYS / 30.0)
}
