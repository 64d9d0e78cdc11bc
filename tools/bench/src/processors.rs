//! Shares the processors out between the servers that are measured and the clients that ask them (Linux).
//!
//! On shared processors the clients interrupt the server, and a slower server more often. So a ratio of two servers says more
//! about them if each has a processor of its own, as servers have whose clients are elsewhere.

#[cfg(target_os = "linux")]
use rustix::thread::{CpuSet, sched_getaffinity, sched_setaffinity};

/// A part of the processors that this program may use.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Part {
    /// The first one.
    One,
    /// The others, or the only one.
    Others,
}

/// Runs `start`. The threads and processes that it starts keep to this part of the processors.
#[cfg(target_os = "linux")]
pub(crate) fn keep_to<T>(part: Part, start: impl FnOnce() -> anyhow::Result<T>) -> anyhow::Result<T> {
    let all = sched_getaffinity(None)?;
    sched_setaffinity(None, &select(&all, part))?;
    let started = start();
    sched_setaffinity(None, &all)?;
    started
}

/// Other systems let no program choose its processors.
#[cfg(not(target_os = "linux"))]
pub(crate) fn keep_to<T>(_: Part, start: impl FnOnce() -> anyhow::Result<T>) -> anyhow::Result<T> {
    start()
}

#[cfg(target_os = "linux")]
fn select(all: &CpuSet, part: Part) -> CpuSet {
    let mut allowed = (0..CpuSet::MAX_CPU).filter(|processor| all.is_set(*processor));
    let Some(first) = allowed.next() else { return *all };
    let mut selected = CpuSet::new();
    if part == Part::One || all.count() == 1 {
        selected.set(first);
    } else {
        allowed.for_each(|processor| selected.set(processor));
    }
    selected
}

#[cfg(test)]
#[cfg(target_os = "linux")]
mod tests {
    use super::*;

    #[test]
    fn the_parts_do_not_overlap_if_there_are_two_processors() {
        let set = |processors: &[usize]| {
            let mut set = CpuSet::new();
            processors.iter().for_each(|processor| set.set(*processor));
            set
        };
        let all = set(&[2, 3, 5]);
        assert_eq!([Part::One, Part::Others].map(|part| select(&all, part)), [set(&[2]), set(&[3, 5])]);
        assert_eq!([Part::One, Part::Others].map(|part| select(&set(&[4]), part)), [set(&[4]); 2]);
    }
}
