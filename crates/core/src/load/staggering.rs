//! Spreads out miners that return together, as after an outage (CD-4).
//!
//! Equal cooldowns would keep these miners together, and a client's task would wait for the whole group. One cooldown of each
//! miner is therefore shifted at random. The shift is zero on average, so a miner has no reason to seek or avoid it. The shift is
//! never larger than the miner's lateness, so not even the luckiest miner gains by a pause.

use crate::miner::strong_uids;
use crate::policy::MinerRules;
use crate::state::{Neuron, Session};
use crate::{Hotkey, UnixMs};

/// A miner that pulls less than this share of a cooldown late is punctual. Its submission reads no other miner's session.
const LATE_DIVISOR: u64 = 4;
/// The number of sessions that are read. The best-paid miners are the most likely to be running.
const SAMPLE: usize = 32;
/// Two pulls are together if they are at most this share of a cooldown apart.
const TOGETHER_DIVISOR: u64 = 10;
/// A miner is active if it got a task within this many cooldowns.
const ACTIVE_COOLDOWNS: u64 = 2;
/// A crowd has at least this many other miners.
const CROWD_MIN: usize = 8;
/// A crowd has more than this share of the active miners, which is twice the share among evenly spread miners.
const CROWD_PERCENT: usize = 40;

/// A miner that has pulled its current task late. A new miner counts as late.
#[derive(Clone, Copy, Debug)]
pub struct LateReturn {
    pulled_at: UnixMs,
    cooldown_ms: u64,
    shift_secs_max: u64,
}

impl LateReturn {
    /// `None` if the miner was punctual, or has no task.
    pub fn of(session: &Session, rules: &MinerRules) -> Option<Self> {
        let pulled_at = session.assignment.as_ref()?.assigned_at;
        Self::new(pulled_at, pulled_at.secs().saturating_sub(session.cooldown_until), rules)
    }

    fn new(pulled_at: UnixMs, late_secs: u64, rules: &MinerRules) -> Option<Self> {
        // A cooldown cannot end before its submission, and cutting off one side would bias the shift.
        let shortest_cooldown_secs = rules.cooldown_secs.saturating_sub(rules.throttle_secs);
        let shift_secs_max = late_secs.min(rules.cooldown_secs / 2).min(shortest_cooldown_secs);
        let is_late = late_secs >= rules.cooldown_secs / LATE_DIVISOR && shift_secs_max > 0;
        is_late.then(|| Self {
            pulled_at,
            cooldown_ms: rules.cooldown_secs.saturating_mul(1000),
            shift_secs_max,
        })
    }

    /// `pulls` are the times at which the miners of the [`sample`] last got a task.
    pub fn is_in_crowd(self, pulls: &[UnixMs], now: UnixMs) -> bool {
        let active_ms = self.cooldown_ms.saturating_mul(ACTIVE_COOLDOWNS);
        let active = pulls.iter().filter(|pull| now.ms_since(**pull) <= active_ms);
        let together_ms = self.cooldown_ms / TOGETHER_DIVISOR;
        let together = active.clone().filter(|pull| pull.0.abs_diff(self.pulled_at.0) <= together_ms).count();
        together >= CROWD_MIN && together * 100 > active.count() * CROWD_PERCENT
    }

    /// The shift of the next cooldown. No miner may be able to predict `random`.
    pub fn shift_secs(self, random: u128) -> i64 {
        let drawn = random % (2 * u128::from(self.shift_secs_max) + 1);
        i64::try_from(drawn.cast_signed() - i128::from(self.shift_secs_max)).unwrap_or(0)
    }
}

/// The other miners whose sessions show whether there is a crowd. Empty if the network is too small for a crowd.
pub fn sample(neurons: &[Neuron], own: Hotkey) -> Vec<Hotkey> {
    if neurons.len() <= CROWD_MIN {
        return Vec::new();
    }
    let uids = strong_uids(neurons, SAMPLE);
    let sampled = neurons.iter().filter(|neuron| neuron.hotkey != own && uids.contains(&neuron.uid));
    sampled.map(|neuron| neuron.hotkey).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMs = UnixMs::from_secs(1_000_000);

    fn late_by(secs: u64) -> Option<LateReturn> {
        LateReturn::new(NOW, secs, &MinerRules::default())
    }

    /// Each group is a number of miners, and the seconds since their last pull.
    fn is_crowd_of(groups: &[(usize, u64)]) -> bool {
        let pulls = groups.iter().flat_map(|&(count, age)| vec![UnixMs::from_secs(NOW.secs() - age); count]);
        late_by(300).unwrap().is_in_crowd(&Vec::from_iter(pulls), NOW)
    }

    #[test]
    fn cd_4_a_crowd_is_eight_others_and_more_than_two_fifths_of_the_active_miners() {
        assert_eq!([is_crowd_of(&[(7, 0)]), is_crowd_of(&[(8, 0)])], [false, true]);
        assert_eq!([is_crowd_of(&[(8, 31)]), is_crowd_of(&[(8, 30)])], [false, true]);
        assert_eq!([is_crowd_of(&[(8, 0), (12, 600)]), is_crowd_of(&[(8, 0), (11, 600)])], [false, true]);
        assert!(is_crowd_of(&[(8, 0), (24, 601)]));
    }

    #[test]
    fn cd_4_the_shift_is_zero_on_average_and_never_exceeds_the_lateness() {
        assert!(late_by(74).is_none());
        for (late_secs, max) in [(75, 75), (150, 150), (86_400, 150)] {
            let shifts = (0..1000).map(|random| late_by(late_secs).unwrap().shift_secs(random));
            assert!(shifts.eq((-max..=max).cycle().take(1000)), "{late_secs} s late");
        }
    }

    #[test]
    fn cd_4_a_shifted_cooldown_never_ends_before_its_submission() {
        let late =
            |throttle_secs| LateReturn::new(NOW, 300, &MinerRules { throttle_secs, ..MinerRules::default() });
        assert_eq!(late(280).unwrap().shift_secs(0), -20);
        assert!(late(300).is_none());
    }
}
