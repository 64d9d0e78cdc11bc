//! What an object costs in the function that runs hosted generators. The assumptions are named in `page.txt`.

use std::time::Duration;

use sn17_core::UnixMs;
use sn17_teams::decisions::stack_generator::schedule::{Outlook, next_phase, poll_delay};
use sn17_teams::model::stack_generator::Phase;

use super::month::{DAYS, INVOCATION_LINES_GB, LINE_GB};
use super::stack::Stack;
use super::{Operation, per_million};
use crate::prices::{self, READ_UNIT, S3_GET, S3_PUT, SQS_REQUEST, WRITE_UNIT};

pub(super) const GENERATORS: f64 = 3.0;
/// An original of 7.5 MB with its splat and pictures; and a task with its submission and records.
pub(super) const OBJECT_GB: f64 = 10e-3;
const JOB_TIME: Duration = Duration::from_secs(120);
/// From the submission until the source mesh has been checked.
const UPLOAD_TIME: Duration = Duration::from_secs(30);
const STEP_SECS: f64 = 0.15;
const CONVERSION_SECS: f64 = 7.0;
/// Two writes of a 2 KB record.
const STEP_WRITE_UNITS: f64 = 4.0;
/// The record and the switches.
const STEP_READ_UNITS: f64 = 2.0;
/// A message is sent, received and deleted.
const MESSAGE_REQUESTS: f64 = 3.0;
/// The paid file and the source mesh, each uploaded in parts.
const FILE_REQUESTS: f64 = 8.0;
/// A deleted file stays as a version until the midnight after its last day.
const FILE_DAYS: f64 = 2.0;

/// The invocations that one task causes, in all generators together.
pub(super) fn steps_per_object() -> f64 {
    // The message for a new task is passed on to each generator, and the generator that takes the task looks for another.
    let searches = (GENERATORS + 1.0) * steps_until_standby();
    1.0 + searches + polls(JOB_TIME) + polls(UPLOAD_TIME)
}

fn polls(duration: Duration) -> f64 {
    let (mut age, mut steps) = (Duration::ZERO, 0.0);
    while age < duration {
        age += poll_delay(age);
        steps += 1.0;
    }
    steps
}

/// The steps of a generator that looks for a task and finds none.
fn steps_until_standby() -> f64 {
    let (mut now, mut steps) = (UnixMs(0), 1.0);
    while let Phase::Scheduled { at } =
        next_phase(Outlook { quiet_for: Duration::from_millis(now.0), ..Outlook::default() }, now)
    {
        now = at;
        steps += 1.0;
    }
    steps
}

/// Dollars for one object, without the service's price, scoring and archiving.
pub(super) fn object(operations: &[Operation], stack: &Stack) -> f64 {
    let (function, log_gb) = (stack.function("Generator"), LINE_GB + INVOCATION_LINES_GB);
    let step = function.invoked(STEP_SECS)
        + WRITE_UNIT.of(STEP_WRITE_UNITS)
        + READ_UNIT.of(STEP_READ_UNITS)
        + per_million(operations, "pull on demand, nothing waits") / 1e6
        + SQS_REQUEST.of(MESSAGE_REQUESTS)
        + prices::LOG_WRITTEN.of(log_gb)
        + prices::LOG_KEPT.of(log_gb * stack.log_days / DAYS);
    steps_per_object() * step
        + function.busy(CONVERSION_SECS)
        + S3_PUT.of(FILE_REQUESTS)
        + S3_GET.of(FILE_REQUESTS)
        + prices::BLOBS_KEPT.of(OBJECT_GB * FILE_DAYS / DAYS)
}
