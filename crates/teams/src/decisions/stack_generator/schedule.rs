//! Decides which queue message starts a generator's step, and when the next step follows.

use std::time::Duration;

use serde::{Deserialize, Serialize};
use sn17_core::UnixMs;

use crate::model::stack_generator::{GeneratorState, Phase};

/// After so many invocations in a row have died with a paid file in hand, the file counts as the cause.
pub const INTERRUPTIONS_MAX: u32 = 3;
/// A timer that is late by this much counts as lost.
const TIMER_LATE_SECS: u64 = 20;
/// For this long after its last progress, a generator keeps looking for a task. The index of open tasks lags behind a new
/// task, and the task may first be reserved for other miners.
const EAGER_FOR: Duration = Duration::from_secs(8);
/// For this long, a paused generator with queued tasks checks its service by timer. After that, the sweep wakes the generator
/// once a minute.
const PAUSED_EAGER_FOR: Duration = Duration::from_secs(300);
/// A longer wait is spent in standby, because the miner would go offline between two timers.
const TIMER_MAX: Duration = Duration::from_secs(15);
const SECOND: Duration = Duration::from_secs(1);

/// The body of a message in the generators' queue. `{}` tells all generators that there may be a new task.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Message {
    /// `None` addresses all generators.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub generator: Option<String>,
    /// Set in a timer: the step that has sent the timer.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub turn: Option<u64>,
    /// Set by the sweep, which knows of no new task.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub is_routine: bool,
}

impl Message {
    pub const fn announces_task(&self) -> bool {
        self.turn.is_none() && !self.is_routine
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Admission {
    Run,
    /// Another message or invocation does the same work.
    Discard,
    /// The running step may have missed the new task, so the message must be sent again.
    Repeat,
}

pub fn admit(state: &GeneratorState, message: &Message, now: UnixMs) -> Admission {
    let is_alive = !is_stalled(state.phase, now);
    match (state.phase, message.turn) {
        (Phase::Scheduled { .. }, Some(turn)) if turn == state.turn => Admission::Run,
        _ if !is_alive => Admission::Run,
        (_, Some(_)) => Admission::Discard,
        // A generator looks for the next task as soon as it has finished its current task.
        (Phase::Running { .. } | Phase::Scheduled { .. }, None) if state.has_task || message.is_routine => {
            Admission::Discard
        }
        (Phase::Running { .. }, None) => Admission::Repeat,
        (Phase::Scheduled { .. } | Phase::Standby { .. } | Phase::Stopped, None) => Admission::Run,
    }
}

/// Whether the sweep must wake the generator.
pub fn needs_waking(state: &GeneratorState, has_open_tasks: bool, now: UnixMs) -> bool {
    match state.phase {
        Phase::Standby { until } => has_open_tasks || until.is_some_and(|until| until <= now),
        Phase::Running { .. } | Phase::Scheduled { .. } | Phase::Stopped => is_stalled(state.phase, now),
    }
}

/// Whether an invocation has died, or a timer is lost.
fn is_stalled(phase: Phase, now: UnixMs) -> bool {
    match phase {
        Phase::Running { lease_ends } => lease_ends <= now,
        Phase::Scheduled { at } => at.plus_secs(TIMER_LATE_SECS) <= now,
        Phase::Standby { .. } | Phase::Stopped => false,
    }
}

/// The generator's situation at the end of a step.
#[derive(Clone, Copy, Debug, Default)]
pub struct Outlook {
    /// The time until the generator's own work continues: a poll, an upload, or the end of a backoff.
    pub work_in: Option<Duration>,
    pub has_task: bool,
    /// The time since the generator last made progress or heard of a new task.
    pub quiet_for: Duration,
    pub is_paused: bool,
    pub has_open_tasks: bool,
}

pub fn next_phase(outlook: Outlook, now: UnixMs) -> Phase {
    let Outlook { work_in, has_task, quiet_for, is_paused, has_open_tasks } = outlook;
    let eager_for = if is_paused && has_open_tasks { PAUSED_EAGER_FOR } else { EAGER_FOR };
    let gap_min = if is_paused { 4 * SECOND } else { SECOND };
    let pull_in = (!has_task && quiet_for < eager_for).then(|| (quiet_for / 4).clamp(gap_min, TIMER_MAX));
    let after = |delay: Duration| now.plus_ms(u64::try_from(delay.as_millis()).unwrap_or(u64::MAX));
    match work_in.into_iter().chain(pull_in).min() {
        Some(delay) if delay <= TIMER_MAX => Phase::Scheduled { at: after(delay) },
        delay => Phase::Standby { until: delay.map(after) },
    }
}

/// The time until the next poll of a job that began `age` ago. Each poll costs an invocation.
pub fn poll_delay(age: Duration) -> Duration {
    (age / 8).clamp(SECOND, 5 * SECOND)
}

/// The time until the next look at a source mesh that has waited for the scorer for `age`.
pub fn upload_delay(age: Duration) -> Duration {
    (age / 8).clamp(SECOND, 120 * SECOND)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMs = UnixMs(1_000_000);

    fn state(phase: Phase, has_task: bool) -> GeneratorState {
        GeneratorState { phase, has_task, turn: 7, ..GeneratorState::default() }
    }

    fn timer(turn: u64) -> Message {
        Message { turn: Some(turn), ..Message::default() }
    }

    #[test]
    fn no_message_runs_beside_a_lease_until_the_lease_ends() {
        let routine = Message { is_routine: true, ..Message::default() };
        for message in [timer(6), timer(7), routine, Message::default()] {
            for has_task in [false, true] {
                let running = state(Phase::Running { lease_ends: NOW.plus_ms(1) }, has_task);
                assert_ne!(admit(&running, &message, NOW), Admission::Run, "{message:?}");
                assert_eq!(admit(&running, &message, NOW.plus_ms(1)), Admission::Run, "{message:?}");
            }
        }
    }

    #[test]
    fn only_the_latest_timer_runs() {
        let scheduled = state(Phase::Scheduled { at: NOW }, true);
        assert_eq!(admit(&scheduled, &timer(7), NOW), Admission::Run);
        assert_eq!(admit(&scheduled, &timer(6), NOW), Admission::Discard);
        assert_eq!(admit(&state(Phase::default(), false), &timer(7), NOW), Admission::Discard);
    }

    #[test]
    fn a_new_task_is_not_missed_by_a_step_that_is_about_to_end() {
        let running = Phase::Running { lease_ends: NOW.plus_secs(1) };
        assert_eq!(admit(&state(running, false), &Message::default(), NOW), Admission::Repeat);
        assert_eq!(admit(&state(running, true), &Message::default(), NOW), Admission::Discard);
    }

    #[test]
    fn the_sweep_wakes_only_a_generator_that_has_work() {
        let wakes = |phase, has_open_tasks| needs_waking(&state(phase, false), has_open_tasks, NOW);
        assert!(!wakes(Phase::default(), false) && wakes(Phase::default(), true));
        assert!(wakes(Phase::Standby { until: Some(NOW) }, false));
        assert!(
            !wakes(Phase::Scheduled { at: NOW }, true) && wakes(Phase::Scheduled { at: UnixMs(0) }, false)
        );
        assert!(!wakes(Phase::Stopped, true));
    }

    #[test]
    fn a_generator_without_work_ends_in_standby() {
        let quiet = |quiet_for| Outlook { quiet_for, ..Outlook::default() };
        assert_eq!(next_phase(quiet(Duration::ZERO), NOW), Phase::Scheduled { at: NOW.plus_secs(1) });
        assert_eq!(next_phase(quiet(EAGER_FOR), NOW), Phase::Standby { until: None });
        let outage = Outlook { is_paused: true, has_open_tasks: true, ..quiet(EAGER_FOR) };
        assert_eq!(next_phase(outage, NOW), Phase::Scheduled { at: NOW.plus_secs(4) });
        let long_outage = Outlook { quiet_for: PAUSED_EAGER_FOR, ..outage };
        assert_eq!(next_phase(long_outage, NOW), Phase::Standby { until: None });
    }

    #[test]
    fn a_long_backoff_is_spent_in_standby() {
        let waiting = |delay| Outlook { work_in: Some(delay), quiet_for: EAGER_FOR, ..Outlook::default() };
        assert_eq!(next_phase(waiting(TIMER_MAX), NOW), Phase::Scheduled { at: NOW.plus_secs(15) });
        let later = next_phase(waiting(TIMER_MAX + SECOND), NOW);
        assert_eq!(later, Phase::Standby { until: Some(NOW.plus_secs(16)) });
    }
}
