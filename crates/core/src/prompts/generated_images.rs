//! The images that a network generates for its own tasks, and the rules that limit their cost and reuse (SY-1, SY-2).
//!
//! An image costs too much to be used once, and a miner could answer a well-known image from stock. Each image is therefore drawn
//! only a few times, within minutes of its creation. The budget then decides the share of image tasks.

use serde::{Deserialize, Serialize};

use crate::load::backlog::ratio;
use crate::policy::Policy;
use crate::record::Record;
use crate::{UnixMs, scale};

const DAY_MS: u64 = 86_400_000;
/// The lifetime is random, so that the age of an image does not tell a duel, whose prompt is drawn long before the pull (DU-3).
const LIFETIME_SECS_MIN: u64 = 600;
const LIFETIME_SECS_MAX: u64 = 3_000;
/// An image is expected to be drawn once for this many active miners, so that a hotkey rarely gets the same image twice.
const MINERS_PER_USE: u64 = 32;
const USES_MAX: f64 = 8.0;
/// A miner with a shorter cooldown still needs about this long for a task.
const TASK_SECS_MIN: u64 = 60;
/// Keeps the record, which every process reads, below 50 KB.
const LIVE_MAX: usize = 200;
/// A server that returns a placeholder between real images is caught within this many images.
const REMEMBERED_MAX: usize = 500;
/// Hosts look for due requests once a minute. Requests that were due earlier are dropped.
const CATCH_UP_MS: u64 = 60_000;

#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
pub struct GeneratedImages {
    pub live: Vec<LiveImage>,
    /// The day's requests, whether or not they have yielded an image.
    requests: u32,
    pub requests_per_day: u32,
    /// Why the last request has yielded no image.
    pub problem: Option<String>,
    /// The UTC day that `requests` counts, in days since the Unix epoch.
    day: u64,
    next_request_at: UnixMs,
    /// The fingerprints of the latest images, oldest first.
    remembered: Vec<u32>,
}

#[derive(Clone, Copy, Debug, PartialEq, Serialize, Deserialize)]
pub struct LiveImage {
    pub sha256: [u8; 32],
    /// The probability that a synthetic task or a duel gets this image.
    pub share: f64,
    until: UnixMs,
}

impl Record for GeneratedImages {
    const KIND: &'static str = "generated-images";

    fn expires(&self) -> Option<UnixMs> {
        Some(UnixMs((self.day + 2) * DAY_MS))
    }
}

impl GeneratedImages {
    /// Whether the budget's pace allows a request, and the live images leave a part of the policy's image share unused.
    pub fn is_due(&self, now: UnixMs, policy: &Policy) -> bool {
        // No interval is longer than two days, so a later time comes from a wrong clock.
        let is_time = !(1..=2 * DAY_MS).contains(&self.next_request_at.ms_since(now));
        let live = self.live.iter().filter(|image| image.is_live(now));
        let share: f64 = live.clone().map(|image| image.share).sum();
        is_time && live.count() < LIVE_MAX && share < 1.0 - policy.miners.text_share
    }

    pub const fn requests_today(&self, now: UnixMs) -> u32 {
        if self.counts_day_of(now) { self.requests } else { 0 }
    }

    /// Counts a request, and schedules the next request. `None` if the day's budget is used up.
    pub fn with_request(mut self, now: UnixMs, per_day: u32, random: u128) -> Option<Self> {
        let requests = self.requests_today(now);
        if requests >= per_day {
            return None;
        }
        if !self.counts_day_of(now) {
            self.day = now.0 / DAY_MS;
        }
        let interval_ms = scale(DAY_MS / u64::from(per_day), 0.5 + unit_interval(random));
        let due_at = self.next_request_at.0.clamp(now.0.saturating_sub(CATCH_UP_MS), now.0);
        self.next_request_at = UnixMs(due_at + interval_ms);
        Some(Self { requests: requests + 1, requests_per_day: per_day, ..self })
    }

    /// Whether miners may already know this image.
    pub fn has_had(&self, sha256: &[u8; 32]) -> bool {
        self.remembered.contains(&fingerprint(sha256))
    }

    #[must_use]
    pub fn with_image(mut self, image: LiveImage, now: UnixMs) -> Self {
        if self.has_had(&image.sha256) {
            return self;
        }
        self.live.retain(|earlier| earlier.is_live(now));
        self.live.push(image);
        self.remembered.push(fingerprint(&image.sha256));
        self.remembered.drain(..self.remembered.len().saturating_sub(REMEMBERED_MAX));
        Self { problem: None, ..self }
    }

    /// Records why there is no new image, also if no request was made.
    #[must_use]
    pub fn with_problem(self, problem: String, now: UnixMs, per_day: u32) -> Self {
        let day = if self.counts_day_of(now) { self.day } else { now.0 / DAY_MS };
        Self {
            requests: self.requests_today(now),
            requests_per_day: per_day,
            problem: Some(problem),
            day,
            ..self
        }
    }

    /// A clock that is set back across midnight does not renew the budget.
    const fn counts_day_of(&self, now: UnixMs) -> bool {
        let today = now.0 / DAY_MS;
        self.day == today || self.day == today + 1
    }
}

impl LiveImage {
    pub fn new(sha256: [u8; 32], now: UnixMs, active_miners: u64, policy: &Policy, random: u128) -> Self {
        let lifetime_secs =
            LIFETIME_SECS_MIN + scale(LIFETIME_SECS_MAX - LIFETIME_SECS_MIN, unit_interval(random));
        let tasks =
            ratio(active_miners.max(1) * lifetime_secs, policy.miners.cooldown_secs.max(TASK_SECS_MIN));
        let uses = ratio(active_miners, MINERS_PER_USE).clamp(1.0, USES_MAX);
        Self { sha256, share: (uses / tasks).min(1.0), until: now.plus_secs(lifetime_secs) }
    }

    pub fn is_live(&self, now: UnixMs) -> bool {
        // Twice the lifetime, because the hosts' clocks differ.
        (1..=2 * LIFETIME_SECS_MAX * 1000).contains(&self.until.ms_since(now))
    }
}

/// The image whose share covers `position`, if the shares are laid end to end from 0.
pub fn image_at(images: &[LiveImage], position: f64) -> Option<&LiveImage> {
    let mut start = 0.0;
    for image in images {
        if (start..start + image.share).contains(&position) {
            return Some(image);
        }
        start += image.share;
    }
    None
}

const fn fingerprint(sha256: &[u8; 32]) -> u32 {
    u32::from_le_bytes([sha256[0], sha256[1], sha256[2], sha256[3]])
}

fn unit_interval(random: u128) -> f64 {
    let [first, second, ..] = random.to_le_bytes();
    f64::from(u16::from_le_bytes([first, second])) / f64::from(u16::MAX)
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::random::SplitMix;

    const MIDNIGHT: UnixMs = UnixMs(20_000 * DAY_MS);

    /// Runs a host for a day. Returns the number of requests, and the mean share of generated images among the tasks.
    fn day_with(per_day: u32, miners: u64) -> (u32, f64) {
        let policy = Policy::default();
        let mut random = SplitMix(7);
        let mut images = GeneratedImages::default();
        let mut shares = 0.0;
        for minute in 0..1440 {
            let now = MIDNIGHT.plus_secs(60 * minute);
            while images.is_due(now, &policy) {
                let Some(counted) = images.clone().with_request(now, per_day, random.bits().into()) else {
                    break;
                };
                let mut sha256 = [0; 32];
                sha256[..4].copy_from_slice(&counted.requests.to_le_bytes());
                images = counted
                    .with_image(LiveImage::new(sha256, now, miners, &policy, random.bits().into()), now);
            }
            shares +=
                images.live.iter().filter(|image| image.is_live(now)).map(|image| image.share).sum::<f64>();
        }
        (images.requests, shares / 1440.0)
    }

    #[test]
    fn an_expired_image_is_not_used_again() {
        let add = |images: GeneratedImages, (byte, hour): (u8, u64)| {
            let now = MIDNIGHT.plus_secs(3600 * hour);
            images.with_image(LiveImage::new([byte; 32], now, 10, &Policy::default(), 0), now)
        };
        let images = [(1, 0), (2, 1), (1, 1), (2, 1)].into_iter().fold(GeneratedImages::default(), add);
        assert!(images.has_had(&[1; 32]) && !images.has_had(&[3; 32]));
        assert_eq!(images.live.iter().map(|image| image.sha256[0]).collect::<Vec<_>>(), [2]);
    }

    #[test]
    fn sy_2_a_small_budget_lowers_the_share_of_image_tasks_and_not_their_novelty() {
        let (requests, share) = day_with(100, 256);
        let uses_per_image = share * 256.0 * 288.0 / f64::from(requests);
        assert!((90..=100).contains(&requests), "{requests}");
        assert!((7.5..=8.5).contains(&uses_per_image), "{uses_per_image}");
    }

    #[test]
    fn a_large_budget_is_spent_only_as_far_as_miners_need_images() {
        let (requests, share) = day_with(100_000, 10);
        assert!((500..=700).contains(&requests), "{requests}");
        assert!((0.19..=0.24).contains(&share), "{share}");
    }

    #[test]
    fn sy_1_the_budget_is_renewed_at_midnight_and_not_by_a_clock_that_is_set_back() {
        let spent = GeneratedImages::default().with_request(MIDNIGHT, 1, 0).unwrap();
        let may_request = |now| spent.clone().with_request(UnixMs(now), 1, 0).is_some();
        let times = [MIDNIGHT.0 - 1, MIDNIGHT.0 + DAY_MS - 1, MIDNIGHT.0 + DAY_MS, MIDNIGHT.0 - 9 * DAY_MS];
        assert_eq!(times.map(may_request), [false, false, true, true]);
        assert!(spent.with_problem(String::new(), MIDNIGHT, 1).with_request(MIDNIGHT, 1, 0).is_none());
    }

    #[test]
    fn an_image_lives_for_10_to_50_minutes() {
        let image = |random| LiveImage::new([0; 32], MIDNIGHT, 1, &Policy::default(), random);
        let is_live = |(random, secs)| image(random).is_live(MIDNIGHT.plus_secs(secs));
        assert_eq!(
            [(0, 599), (0, 600), (u128::MAX, 2_999), (u128::MAX, 3_000)].map(is_live),
            [true, false, true, false]
        );
    }

    #[test]
    fn each_image_covers_its_share() {
        let images = [1, 2].map(|byte| LiveImage { sha256: [byte; 32], share: 0.25, until: MIDNIGHT });
        let found =
            [-0.1, 0.0, 0.25, 0.5].map(|position| image_at(&images, position).map(|image| image.sha256[0]));
        assert_eq!(found, [None, Some(1), Some(2), None]);
    }
}
