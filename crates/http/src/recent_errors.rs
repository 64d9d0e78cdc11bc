//! The refused and failed requests of the last hour, for operators.

use std::collections::{BTreeMap, VecDeque};

use parking_lot::Mutex;
use sn17_core::UnixMs;
use sn17_wire::status::RecentError;

use crate::refusal::Refusal;

/// How long they are remembered, in minutes.
const MINUTES: u64 = 60;

/// A kind of error, by its labels in the metrics. There are few of them, so it takes little memory.
type Kind = (&'static str, &'static str, u16);

/// The errors by minute, the oldest first.
#[derive(Debug, Default)]
pub(crate) struct RecentErrors(Mutex<VecDeque<(u64, BTreeMap<Kind, Seen>)>>);

#[derive(Clone, Copy, Debug, Default)]
struct Seen {
    count: u64,
    last: UnixMs,
}

impl RecentErrors {
    pub(crate) fn note(&self, route: &'static str, refusal: &Refusal, now: UnixMs) {
        // That is how a healthy miner learns at its start that it is registered. The metrics still count it.
        if refusal.reason == "no_task" {
            return;
        }
        let minute = now.secs() / 60;
        let mut minutes = self.0.lock();
        if minutes.back().is_none_or(|(last, _)| *last < minute) {
            minutes.push_back((minute, BTreeMap::new()));
            while minutes.front().is_some_and(|(first, _)| first + MINUTES <= minute) {
                minutes.pop_front();
            }
        }
        let Some((_, kinds)) = minutes.back_mut() else { return };
        let seen = kinds.entry((route, refusal.reason, refusal.status.as_u16())).or_default();
        seen.count += 1;
        seen.last = now;
    }

    /// Every kind of the last hour, the latest first.
    pub(crate) fn list(&self, now: UnixMs) -> Vec<RecentError> {
        let since = (now.secs() / 60).saturating_sub(MINUTES - 1);
        let minutes = self.0.lock();
        let mut kinds = BTreeMap::<Kind, Seen>::new();
        for (_, seen) in minutes.iter().filter(|(minute, _)| *minute >= since) {
            for (kind, Seen { count, last }) in seen {
                let sum = kinds.entry(*kind).or_default();
                sum.count += count;
                sum.last = sum.last.max(*last);
            }
        }
        drop(minutes);
        let error = |((route, reason, status), Seen { count, last }): (Kind, Seen)| RecentError {
            route: route.to_owned(),
            reason: reason.to_owned(),
            status,
            count,
            last: last.secs(),
        };
        let mut errors: Vec<RecentError> = kinds.into_iter().map(error).collect();
        errors.sort_by_key(|error| std::cmp::Reverse(error.last));
        errors
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn errors_are_summed_for_an_hour_and_then_forgotten() {
        let errors = RecentErrors::default();
        let refusal = Refusal::bad_request("query", "");
        for minute in [0, 0, 30, 59] {
            errors.note("/get_status", &refusal, UnixMs::from_secs(minute * 60));
        }
        errors.note("/add_task", &refusal, UnixMs::from_secs(59 * 60 + 1));
        let counts = |minute: u64| {
            let list = errors.list(UnixMs::from_secs(minute * 60));
            list.into_iter().map(|error| (error.route, error.count)).collect::<Vec<_>>()
        };
        let (added, read) = ("/add_task".to_owned(), "/get_status".to_owned());
        assert_eq!(counts(59), [(added.clone(), 1), (read.clone(), 4)]);
        assert_eq!(counts(60), [(added.clone(), 1), (read.clone(), 2)]);
        assert_eq!(counts(118), [(added, 1), (read, 1)]);
        assert_eq!(counts(119), []);
    }
}
