//! Decides which requests a fault hits. The miner's requests end an outage, never the clock.

use sn17_test_support::services::{Fault, Role, Route};

use super::adapters::Adapter;

/// More requests than the miner's immediate retries of any step.
const HITS_MAX: u32 = 16;

pub(super) struct Outage {
    routes: &'static [Route],
    hits: u32,
    fault: Fault,
    /// The index of the failing route.
    step: usize,
    role: Role,
    hits_max: u32,
    /// The outage ends once the miner has given up this many more attempts.
    attempts_left: u32,
    has_hit_attempt: bool,
    requests: u32,
}

impl Outage {
    pub(super) fn new(adapter: &Adapter, step: usize, fault: Fault) -> Self {
        let routes = adapter.routes;
        let role = routes[step].role;
        let attempts_left = if matches!(role, Role::Poll | Role::Result | Role::Download) { 1 } else { 2 };
        let short_outage = adapter.short_outage.filter(|(name, _)| *name == routes[step].name);
        let hits_max = hits_max(role, fault).min(short_outage.map_or(HITS_MAX, |(_, hits)| hits));
        Self {
            routes,
            hits: 0,
            fault,
            step,
            role,
            hits_max,
            attempts_left,
            has_hit_attempt: false,
            requests: 0,
        }
    }

    /// Notes a request for a step, and returns the fault if the request is hit.
    pub(super) fn intercept(&mut self, &Route { name, role, .. }: &Route) -> Option<Fault> {
        let step = self.routes.iter().position(|route| route.name == name).unwrap();
        // A return to an earlier step shows that the miner has given the task back, or has parked its job.
        // Before another download, ComfyUI's adapter polls the URL of its check.
        let is_check = role == Role::Check && self.role != Role::Download;
        let starts_over = step < self.step && (is_check || matches!(role, Role::Free | Role::Paid));
        if starts_over && std::mem::take(&mut self.has_hit_attempt) {
            self.attempts_left -= 1;
        }
        if step != self.step || self.attempts_left == 0 || self.hits == self.hits_max {
            return None;
        }
        self.requests += 1;
        // The second check passes, so that the next fault hits a miner that has begun to work.
        if role == Role::Check && self.requests == 2 {
            return None;
        }
        self.hits += 1;
        self.has_hit_attempt = true;
        Some(self.fault)
    }
}

fn hits_max(role: Role, fault: Fault) -> u32 {
    match (role, fault) {
        (_, Fault::Hang | Fault::Kill | Fault::Stop | Fault::Deleted) => 1,
        // A lasting 404 is how services report a deleted job. These hits outlast the quick retries, so the job is parked.
        (Role::Poll | Role::Result, Fault::Status(404)) => 10,
        // A second lost response or failed job would pause a paid generator for a minute.
        (Role::Paid, _) if fault.loses_response() => 1,
        (Role::Paid, Fault::ErrorText) | (Role::Poll | Role::Result, Fault::JobFailed) => 1,
        // A lasting 422 is how fal reports a failed job, and the third damaged download is final.
        (Role::Result, Fault::Status(422)) | (Role::Download, Fault::Truncated) => 2,
        (Role::Check, _) => 2,
        _ => HITS_MAX,
    }
}
