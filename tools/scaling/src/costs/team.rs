//! A month of a team of five with a library of 10,000 objects. Its assumptions are named in `page.txt`.

use super::generators::{self, GENERATORS, OBJECT_GB};
use super::month::{COLD_SECS, FUNCTION_SECS, ROUTE_METRICS, Traffic, idle_miner, month};
use super::stack::Stack;
use super::{Operation, million, per_million};
use crate::prices;

/// The names of the operations.
pub const OBJECT: &str = "a task on demand with one result, from its request into the library";
pub const PAGE: &str = "a page of 20 tasks of a library";
pub const SEARCH: &str = "a search that examines 100 tasks and finds none";
/// The size of the library in which they are measured.
pub const MEASURED_TASKS: u16 = 100;

const PEOPLE: f64 = 5.0;
const OBJECTS: f64 = 10_000.0;
pub(super) const NEW_OBJECTS: f64 = 1000.0;
const WORKING_DAYS: f64 = 21.0;
const ITEMS_GB: f64 = 4e-6;
/// What each person does in a day.
const PAGES: f64 = 2000.0;
const SEARCHES: f64 = 50.0;
const DOWNLOADS: f64 = 50.0;
const THUMBNAILS: f64 = 500.0;
const PAGE_GB: f64 = 40e-6;
const THUMBNAIL_GB: f64 = 150e-6;
/// The gateway's seconds for a page or a thumbnail, and for a search or a download.
const SHORT_SECS: f64 = 0.05;
const LONG_SECS: f64 = 0.5;
/// Objects for each cold start of the scorer, and the sweeper's seconds for filing one.
const OBJECTS_IN_A_ROW: f64 = 5.0;
const FILING_SECS: f64 = 2.0;

/// A line of the bill.
#[derive(Debug)]
pub(super) struct Line {
    pub(super) what: &'static str,
    pub(super) dollars: f64,
}

// The next four functions give dollars for one object. A source mesh costs about as many requests and as much of the scorer's
// time as its splat.

/// The requests of a miner outside the stack.
pub(super) fn submitting(stack: &Stack) -> f64 {
    2.0 * million::miner(stack).iter().sum::<f64>() / 1e6 + prices::UPLOADED.of(OBJECT_GB)
}

pub(super) fn scoring(stack: &Stack) -> f64 {
    stack.function("Scorer").invoked(2.0 * FUNCTION_SECS + COLD_SECS / OBJECTS_IN_A_ROW)
}

/// The calls to the table and the bucket, from the request to the library.
pub(super) fn archiving(operations: &[Operation], stack: &Stack) -> f64 {
    2.0 * per_million(operations, OBJECT) / 1e6 + stack.function("Sweeper").invoked(FILING_SECS)
}

/// For a month.
pub(super) fn storing() -> f64 {
    prices::BLOBS_KEPT.of(OBJECT_GB) + prices::TABLE_KEPT.of(ITEMS_GB)
}

pub(super) fn lines(operations: &[Operation], stack: &Stack) -> Vec<Line> {
    let one = |name| per_million(operations, name) / 1e6;
    let request = |secs, gigabytes| {
        stack.function("Gateway").invoked(secs)
            + prices::FRONT_REQUEST.of(1.0)
            + prices::DOWNLOADED.of(gigabytes)
    };
    let file = |secs, gigabytes| request(secs, gigabytes) + one("result");
    let whole_search = one(SEARCH) * OBJECTS / f64::from(MEASURED_TASKS) + one(PAGE);
    let person_days = PEOPLE * WORKING_DAYS;

    let (miners, making) = if stack.functions.contains_key("Generator") {
        (0.0, generators::object(operations, stack))
    } else {
        (GENERATORS, submitting(stack))
    };
    let new_object = making + scoring(stack) + archiving(operations, stack);
    let line = |what, dollars| Line { what, dollars };
    vec![
        line("the idle stack", month(operations, stack, Traffic::of(0))),
        line("three miners polling for tasks", miners * idle_miner(operations, stack)),
        line("the metrics of five more routes", prices::METRIC.of(ROUTE_METRICS)),
        line("storing 10,000 objects (100 GB)", OBJECTS * storing()),
        line("1,000 new objects, scored and archived", NEW_OBJECTS * new_object),
        line("listing the library", person_days * PAGES * (one(PAGE) + request(SHORT_SECS, PAGE_GB))),
        line("searches", person_days * SEARCHES * (whole_search + request(LONG_SECS, PAGE_GB))),
        line("thumbnails", person_days * THUMBNAILS * file(SHORT_SECS, THUMBNAIL_GB)),
        line("viewing and downloading", person_days * DOWNLOADS * file(LONG_SECS, OBJECT_GB)),
    ]
}
