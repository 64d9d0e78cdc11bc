//! A proportional-integral controller that holds the scoring backlog near a target (ADR 61).
//!
//! The backlog is measured in results per miner, and time in cooldowns, so the constants suit any policy and any size of network.

use sn17_core::UnixMs;
use sn17_core::internal::Withheld;
use sn17_core::policy::Policy;

use crate::model::record::{ONLY, RecordKey};
use crate::model::slowdown::{Slowdown, ratio, rounds};
use crate::transaction::{Decision, Transaction};

/// Smaller networks count as a full subnet, so that a few waiting results never start a slowdown.
const MINERS_MIN: usize = 256;
/// The backlog at which a slowdown starts, and at which the controller holds the backlog.
const TARGET: f64 = 1.0 / 8.0;
/// Below this backlog, the scorers have spare capacity.
const IDLE: f64 = TARGET / 4.0;
/// A larger backlog does not raise the factor faster. Cooldowns cannot be recalled when a stopped scorer returns.
const SATURATION: f64 = 1.0;
/// All miners submitting at once must stay below this limit.
const SYNTHETIC_LIMIT: f64 = 2.0;
const TOTAL_LIMIT: f64 = 4.0;
/// A changed cooldown affects the backlog one round later. With this dead time, a higher gain oscillates.
const INTEGRAL_GAIN: f64 = 0.35;
/// How fast the integral falls in each round with spare capacity.
const RECOVERY_RATE: f64 = 0.2;
/// With longer cooldowns, clients' tasks would wait too long for a miner.
const FACTOR_MAX: f64 = 8.0;

#[derive(Clone, Copy, Debug)]
pub struct Measurement {
    pub at: UnixMs,
    pub backlog: u64,
    pub miners: usize,
}

/// The operator's choice of what a backlog leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OverloadResponse {
    SlowDown,
    ReportOnly,
}

/// Whether a backlog could start a slowdown in a network of any size.
pub fn is_significant(backlog: u64) -> bool {
    per_miner(backlog, MINERS_MIN) > TARGET
}

#[derive(Clone, Copy, Debug)]
pub struct Published {
    pub previous: Option<Slowdown>,
    pub next: Option<Slowdown>,
}

pub fn publish(
    tx: &mut Transaction<'_>,
    measurement: Measurement,
    response: OverloadResponse,
) -> Decision<Published> {
    let key = RecordKey::new(ONLY);
    let previous = tx.get(&key)?;
    let next = update(previous.as_ref(), measurement, response, tx.policy);
    match &next {
        Some(next) => tx.put(&key, next)?,
        None => tx.delete(&key)?,
    }
    Ok(Published { previous, next })
}

/// The state after a measurement. `None` if scoring keeps up.
fn update(
    previous: Option<&Slowdown>,
    measurement: Measurement,
    response: OverloadResponse,
    policy: &Policy,
) -> Option<Slowdown> {
    let Measurement { at, backlog, miners } = measurement;
    let load = per_miner(backlog, miners);
    let mut next = Slowdown {
        backlog,
        cooldown_factor: 1.0,
        withheld: Withheld::Nothing,
        since: previous.map_or(at, |previous| previous.since),
        measured_at: at,
        integral: 0.0,
    };
    if response == OverloadResponse::SlowDown {
        next.integral = previous.map_or(0.0, |previous| integrate(previous, load, at, policy));
        next.cooldown_factor = libm::exp(next.integral + excess(load)).clamp(1.0, FACTOR_MAX);
        next.withheld = withheld(load);
    }
    (load > TARGET || next.cooldown_factor > 1.0).then_some(next)
}

/// The log reports a shortage once a minute. It is silent while cooldowns are returning to normal, because an alarm and the
/// scaling of workers follow the log.
pub fn is_reported(previous: Option<&Slowdown>, measurement: Measurement) -> bool {
    let is_new_minute =
        previous.is_none_or(|previous| previous.measured_at.secs() / 60 != measurement.at.secs() / 60);
    is_new_minute && per_miner(measurement.backlog, measurement.miners) >= IDLE
}

fn integrate(previous: &Slowdown, load: f64, now: UnixMs, policy: &Policy) -> f64 {
    let rate = if load < IDLE {
        -RECOVERY_RATE
    } else if load < SYNTHETIC_LIMIT {
        INTEGRAL_GAIN * excess(load) / previous.cooldown_factor
    } else {
        // The limit already holds the backlog. Integrating through an outage would only delay the recovery.
        0.0
    };
    let elapsed = rounds(now.ms_since(previous.measured_at), policy);
    (previous.integral + rate * elapsed).clamp(0.0, libm::log(FACTOR_MAX))
}

fn withheld(load: f64) -> Withheld {
    match load {
        TOTAL_LIMIT.. => Withheld::AllTasks,
        SYNTHETIC_LIMIT.. => Withheld::SyntheticTasks,
        _ => Withheld::Nothing,
    }
}

fn excess(load: f64) -> f64 {
    load.min(SATURATION) - TARGET
}

fn per_miner(backlog: u64, miners: usize) -> f64 {
    ratio(backlog, miners.max(MINERS_MIN) as u64)
}

#[cfg(test)]
mod tests {
    use super::OverloadResponse::{ReportOnly, SlowDown};
    use super::*;

    /// The state after one measurement a minute.
    fn after(backlogs: &[u64], miners: usize, response: OverloadResponse) -> Option<Slowdown> {
        let mut state = None;
        for (minute, &backlog) in (0..).zip(backlogs) {
            let measurement = Measurement { at: UnixMs::from_secs(minute * 60), backlog, miners };
            state = update(state.as_ref(), measurement, response, &Policy::default());
        }
        state
    }

    #[test]
    fn the_target_and_the_limits_grow_with_the_network() {
        for (miners, backlog, expected) in [
            (3, 32, None),
            (3, 33, Some(Withheld::Nothing)),
            (256, 511, Some(Withheld::Nothing)),
            (256, 512, Some(Withheld::SyntheticTasks)),
            (256, 1023, Some(Withheld::SyntheticTasks)),
            (256, 1024, Some(Withheld::AllTasks)),
            (1024, 128, None),
            (1024, 2047, Some(Withheld::Nothing)),
        ] {
            let withheld = after(&[backlog], miners, SlowDown).map(|state| state.withheld);
            assert_eq!(withheld, expected, "{backlog} results of {miners} miners");
        }
        assert_eq!([32, 33].map(is_significant), [false, true]);
    }

    #[test]
    fn the_factor_is_capped_and_returns_to_one() {
        let overload = [400; 1440];
        assert!((after(&overload, 256, SlowDown).unwrap().cooldown_factor - FACTOR_MAX).abs() < 1e-9);
        assert_eq!(after(&[&overload[..], &[0; 50]].concat(), 256, SlowDown), None);
    }

    #[test]
    fn an_outage_at_the_limit_does_not_delay_the_recovery() {
        assert_eq!(after(&[&[600; 1440][..], &[0]].concat(), 256, SlowDown), None);
    }

    #[test]
    fn without_slowing_a_backlog_is_only_reported() {
        let state = after(&[5000; 60], 256, ReportOnly).unwrap();
        assert_eq!((state.backlog, state.withheld), (5000, Withheld::Nothing));
        assert_eq!(state.delay_secs(u128::MAX, &Policy::default()), 0);
    }
}
