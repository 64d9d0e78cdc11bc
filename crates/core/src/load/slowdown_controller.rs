//! A proportional-integral controller that holds the scoring backlog near a target, and shares the capacity between
//! clients and duels (`docs/design/overload.md`).
//!
//! The backlog is measured in results per miner, and time in cooldowns, so the constants suit any policy and any size of network.

use crate::load::backlog::{Backlog, DUELS_SHARE, is_overdue, ratio};
use crate::load::intake::Intake;
use crate::load::slowdown::{Slowdown, Withheld, rounds};
use crate::policy::Policy;
use crate::record::{ONLY, RecordKey};
use crate::scale;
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
/// The share of [`INTEGRAL_GAIN`] that drains background results while clients need every miner. A faster drain would leave their
/// tasks without miners.
const DRAIN_GAIN_SHARE: f64 = 0.15;
/// From this demand for first copies, clients need every miner.
const FULL_DEMAND: f64 = 0.75;
/// The [`SATURATION`] while clients need every miner. The proportional part then has to stop the backlog's growth.
const RATIONED_SATURATION: f64 = 1.5;
/// The slow drain ends when a result has waited this share of the time in which the result counts towards the reward.
const DRAIN_WINDOW_SHARE: f64 = 0.4;
/// A burst counts as at most this demand, so that the moving average soon forgets the burst.
const DEMAND_MAX: f64 = 4.0;
/// The rationing of duels ends below this demand. Each new start takes the precedence from the duels that wait.
const DEMAND_TO_END_RATIONING: f64 = 0.5;

/// The operator's choice of what a backlog leads to.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum OverloadResponse {
    SlowDown,
    /// Miners keep their cooldowns.
    ReportOnly,
    /// Results are meant to wait, so nothing is refused, and only an overdue result is reported.
    KeepQueuing,
}

/// Whether a backlog could start a slowdown in a network of any size.
pub fn is_significant(backlog: u64) -> bool {
    per_miner(backlog, MINERS_MIN) > TARGET
}

/// Whether so few results wait that some scorers may have nothing to do.
pub fn is_idle(backlog: u64) -> bool {
    per_miner(backlog, MINERS_MIN) < IDLE
}

#[derive(Clone, Debug)]
pub struct Published {
    pub previous: Option<Slowdown>,
    pub next: Option<Slowdown>,
}

pub fn publish(
    tx: &mut Transaction<'_>,
    backlog: &Backlog,
    response: OverloadResponse,
) -> Decision<Published> {
    let key = RecordKey::new(ONLY);
    let previous = tx.get(&key)?;
    let next = update(previous.as_ref(), backlog, response, tx.policy);
    match &next {
        Some(next) => tx.put(&key, next)?,
        None => tx.delete(&key)?,
    }
    Ok(Published { previous, next })
}

/// The state after a measurement. `None` if scoring keeps up.
fn update(
    previous: Option<&Slowdown>,
    backlog: &Backlog,
    response: OverloadResponse,
    policy: &Policy,
) -> Option<Slowdown> {
    let load = load(backlog);
    let mut next = Slowdown {
        backlog: backlog.waiting,
        cooldown_factor: 1.0,
        withheld: Withheld::Nothing,
        since: previous.map_or(backlog.at, |previous| previous.since),
        measured_at: backlog.at,
        integral: 0.0,
        oldest_secs: backlog.oldest_secs,
        capacity: None,
        clients_demand: 0.0,
        rationed_since: None,
        intake: None,
    };
    let has_overdue_result = is_overdue(backlog.oldest_secs, policy);
    if response == OverloadResponse::KeepQueuing {
        return has_overdue_result.then_some(next);
    }
    share_capacity(&mut next, previous, backlog, policy);
    let is_rationed = next.is_rationed();
    if response == OverloadResponse::SlowDown {
        next.integral = previous.map_or(0.0, |previous| integrate(previous, backlog, policy));
        let proportional = if is_rationed { load.min(RATIONED_SATURATION) - TARGET } else { excess(load) };
        next.cooldown_factor = libm::exp(next.integral + proportional).clamp(1.0, FACTOR_MAX);
        next.withheld = withheld(load);
    }
    next.intake = intake(&next, backlog, policy);
    // Without the rationing and the limit, the clients' tasks would bring the backlog back at once.
    let is_held_down = is_rationed && load >= IDLE;
    (load > TARGET || next.cooldown_factor > 1.0 || has_overdue_result || is_held_down).then_some(next)
}

/// Updates the capacity, and whether duels are rationed.
fn share_capacity(next: &mut Slowdown, previous: Option<&Slowdown>, backlog: &Backlog, policy: &Policy) {
    let weight =
        previous.map_or(1.0, |previous| rounds(backlog.at.ms_since(previous.measured_at), policy).min(1.0));
    let average = |old: f64, new: f64| old + weight * (new - old);
    let old_capacity = previous.and_then(|previous| previous.capacity);
    next.capacity = match (old_capacity, backlog.capacity) {
        (old, Some(new)) if backlog.may_have_idle_scorers => old.map(|old| average(old, new.max(old))),
        (Some(old), Some(new)) => Some(average(old, new)),
        (old, new) => old.or(new),
    };
    let demand =
        next.capacity.map_or(0.0, |capacity| backlog.demand(capacity, |task| task.copies)).min(DEMAND_MAX);
    next.clients_demand = average(previous.map_or(0.0, |previous| previous.clients_demand), demand);
    next.rationed_since = match previous.and_then(|previous| previous.rationed_since) {
        Some(since) => (next.clients_demand >= DEMAND_TO_END_RATIONING).then_some(since.min(backlog.at)),
        None => (next.clients_demand >= 1.0 - DUELS_SHARE).then_some(backlog.at),
    };
}

/// `None` if the capacity is unknown, or if other validators, which have scorers of their own, can serve the tasks.
fn intake(state: &Slowdown, backlog: &Backlog, policy: &Policy) -> Option<Intake> {
    if policy.tasks.organic_route.has_validators() {
        return None;
    }
    let deadline_secs = policy.tasks.deadline_secs;
    if backlog.is_stuck_for(deadline_secs) || state.withheld == Withheld::AllTasks {
        return Some(Intake::of(backlog, 0.0, policy));
    }
    // A scorer may still be starting, so the network takes as many tasks as the slowest network would.
    if backlog.is_stuck_for(deadline_secs / 2) {
        return Some(Intake::of(backlog, f64::MIN_POSITIVE, policy));
    }
    let pulls_per_sec = ratio(backlog.miners as u64, policy.miners.cooldown_secs) / state.cooldown_factor;
    state.capacity.map(|capacity| Intake::of(backlog, capacity.min(pulls_per_sec), policy))
}

/// The log reports a shortage once a minute. It is silent while cooldowns are returning to normal, because an alarm and the
/// scaling of workers follow the log.
pub fn is_reported(previous: Option<&Slowdown>, backlog: &Backlog, policy: &Policy) -> bool {
    let is_new_minute =
        previous.is_none_or(|previous| previous.measured_at.secs() / 60 != backlog.at.secs() / 60);
    is_new_minute && (lacks_capacity(backlog) || is_overdue(backlog.oldest_secs, policy))
}

/// Whether more workers would help. A few overdue results mean that a scorer hangs, or that a message was lost.
pub fn lacks_capacity(backlog: &Backlog) -> bool {
    load(backlog) >= IDLE
}

fn integrate(previous: &Slowdown, backlog: &Backlog, policy: &Policy) -> f64 {
    let load = load(backlog);
    let rate = if load < IDLE {
        -RECOVERY_RATE
    } else if load < SYNTHETIC_LIMIT {
        let gain = if drains_slowly(previous, backlog, policy) {
            DRAIN_GAIN_SHARE * INTEGRAL_GAIN
        } else {
            INTEGRAL_GAIN
        };
        gain * excess(load) / previous.cooldown_factor
    } else {
        // The limit already holds the backlog. Integrating through an outage would only delay the recovery.
        0.0
    };
    let elapsed = rounds(backlog.at.ms_since(previous.measured_at), policy);
    (previous.integral + rate * elapsed).clamp(0.0, libm::log(FACTOR_MAX))
}

/// Whether the backlog is background work that can wait, while clients need every miner.
fn drains_slowly(previous: &Slowdown, backlog: &Backlog, policy: &Policy) -> bool {
    let is_background = 2 * backlog.ahead_of_clients < backlog.waiting;
    let can_wait = backlog.oldest_secs < scale(policy.rewards.window_secs, DRAIN_WINDOW_SHARE);
    let first_copies = previous.capacity.map_or(0.0, |capacity| backlog.demand(capacity, |_| 1));
    first_copies >= FULL_DEMAND
        && is_background
        && can_wait
        && (TARGET..RATIONED_SATURATION).contains(&load(backlog))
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

fn load(backlog: &Backlog) -> f64 {
    per_miner(backlog.waiting, backlog.miners)
}

fn per_miner(backlog: u64, miners: usize) -> f64 {
    ratio(backlog, miners.max(MINERS_MIN) as u64)
}

#[cfg(test)]
mod tests {
    use super::OverloadResponse::{ReportOnly, SlowDown};
    use super::*;
    use crate::UnixMs;

    /// The state after one measurement a minute.
    fn after(backlogs: &[u64], miners: usize, response: OverloadResponse) -> Option<Slowdown> {
        let mut state = None;
        for (minute, &backlog) in (0..).zip(backlogs) {
            let at = UnixMs::from_secs(minute * 60);
            let backlog = Backlog { at, waiting: backlog, miners, ..Backlog::default() };
            state = update(state.as_ref(), &backlog, response, &Policy::default());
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
