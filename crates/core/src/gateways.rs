//! The gateways of a cluster, and which of them a validator asks for tasks.

use serde::{Deserialize, Serialize};

use crate::UnixMs;
use crate::policy::GatewayRules;

/// Latency that is assumed of a gateway before it has been asked, in milliseconds, as in the original.
const LATENCY_UNKNOWN_MS: f64 = 100_000.0;
/// Weight of a new latency in the moving average, as in the original.
const LATENCY_ALPHA: f64 = 0.2;

/// A gateway of a cluster, as every answer to a validator lists it. The names are those of the original's JSON.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
pub struct Gateway {
    /// Its number, which its route `/id` says too.
    pub node_id: u64,
    /// Its host name. Validators call `https://{domain}:{http_port}`.
    pub domain: String,
    /// Its address, for people.
    pub ip: String,
    /// Its name, for people.
    pub name: String,
    /// Its port.
    pub http_port: u16,
    /// Number of tasks that it can still lend.
    pub available_tasks: u64,
    /// When a validator last asked it for tasks, in Unix seconds.
    pub last_task_acquisition: u64,
    /// When it last said all this, in Unix seconds.
    pub last_update: u64,
}

/// What a validator has found out about a gateway.
#[derive(Clone, Copy, Debug, Default, PartialEq)]
pub struct Experience {
    /// Moving average of its latency in milliseconds; none before its first answer.
    pub latency_ms: Option<f64>,
    /// Whether it was the last one asked and had no task.
    pub had_no_task: bool,
    /// Failed requests since its last answer.
    pub failures: u32,
    /// It is not asked before this instant.
    pub retry_at: UnixMs,
    /// When this validator last asked it for tasks, or learnt of it.
    pub asked_at: UnixMs,
}

impl Experience {
    /// Of a gateway that becomes known at `now`.
    pub fn new(now: UnixMs) -> Self {
        Self { asked_at: now, ..Self::default() }
    }

    /// When a request begins. The gateway is not asked again before it has answered or failed.
    #[must_use]
    pub const fn asked(self, now: UnixMs, rules: &GatewayRules) -> Self {
        Self { asked_at: now, retry_at: now.plus_secs(rules.retry_secs_max), ..self }
    }

    /// After an answer that took `latency_ms`, with or without tasks.
    #[must_use]
    pub fn answered(self, latency_ms: f64, had_no_task: bool) -> Self {
        let known = self.latency_ms.unwrap_or(latency_ms);
        let latency_ms = known + LATENCY_ALPHA * (latency_ms - known);
        Self { latency_ms: Some(latency_ms), had_no_task, failures: 0, retry_at: UnixMs(0), ..self }
    }

    /// After a request that failed. The pause doubles with each further failure.
    #[must_use]
    pub fn failed(self, now: UnixMs, rules: &GatewayRules) -> Self {
        let pause_secs =
            rules.retry_secs.saturating_mul(1 << self.failures.min(16)).min(rules.retry_secs_max);
        Self { failures: self.failures.saturating_add(1), retry_at: now.plus_secs(pause_secs), ..self }
    }
}

/// Notes an answer of the gateway at `at` with this many tasks. What it says of itself in its list is newer, but it may know
/// itself by another name than this validator does.
pub fn note_answer(
    gateways: &mut [(Gateway, Experience)],
    at: usize,
    latency_ms: f64,
    tasks: u64,
    now: UnixMs,
) {
    gateways.iter_mut().for_each(|(_, known)| known.had_no_task = false);
    let (gateway, known) = &mut gateways[at];
    *known = known.answered(latency_ms, tasks == 0);
    gateway.available_tasks = tasks;
    (gateway.last_update, gateway.last_task_acquisition) = (now.secs(), now.secs());
}

/// Chooses the gateway to ask for tasks, by the original's points. Of equals it is the first, and one at random if none is
/// known to have a task.
///
/// Two things are not the original's. A gateway that has failed is left out for a while; none is chosen if all have failed.
/// And each is asked now and then, since what others say of it may be wrong, or old if it belongs to another cluster.
pub fn choose(
    gateways: &[(Gateway, Experience)],
    now: UnixMs,
    random: u64,
    rules: &GatewayRules,
) -> Option<usize> {
    let usable: Vec<usize> = (0..gateways.len()).filter(|at| gateways[*at].1.retry_at <= now).collect();
    let count = u64::try_from(gateways.len()).unwrap_or(u64::MAX);
    let pause_ms = rules.left_alone_secs.saturating_mul(1000).saturating_mul(count);
    let asked_at = |at: &usize| gateways[*at].1.asked_at;
    if let Some(neglected) = usable.iter().copied().min_by_key(asked_at)
        && now.ms_since(asked_at(&neglected)) > pause_ms
    {
        return Some(neglected);
    }
    let points = points(gateways, now, rules);
    let mut best: Option<usize> = None;
    for &at in &usable {
        if points[at] >= 0.0 && best.is_none_or(|best| points[at] > points[best]) {
            best = Some(at);
        }
    }
    let count = u64::try_from(usable.len()).unwrap_or(u64::MAX);
    let any = random.checked_rem(count).and_then(|place| usize::try_from(place).ok());
    best.or_else(|| usable.get(any?).copied())
}

/// The points of each gateway; -1 for one that has no task. One that has said nothing for long may have some by now: it
/// belongs to another cluster than those that answered since.
pub fn points(gateways: &[(Gateway, Experience)], now: UnixMs, rules: &GatewayRules) -> Vec<f64> {
    let latency = |known: &Experience| known.latency_ms.unwrap_or(LATENCY_UNKNOWN_MS);
    let is_past = |secs: u64| now.secs().saturating_sub(secs) > rules.left_alone_secs;
    let least = gateways.iter().map(|(_, known)| latency(known)).fold(f64::INFINITY, f64::min);
    let most = gateways.iter().map(|(gateway, _)| gateway.available_tasks).max().unwrap_or_default();
    let of = |entry: &(Gateway, Experience)| {
        let (gateway, known) = entry;
        let has_tasks = gateway.available_tasks > 0 && !known.had_no_task;
        if !has_tasks && !is_past(gateway.last_update) {
            return -1.0;
        }
        let left_alone = if is_past(gateway.last_task_acquisition) { rules.left_alone_points } else { 0.0 };
        left_alone + latency_points(latency(known), least, rules) + rules.tasks_points * share(gateway, most)
    };
    gateways.iter().map(of).collect()
}

#[expect(clippy::cast_precision_loss, reason = "only the proportion matters")]
fn share(gateway: &Gateway, most: u64) -> f64 {
    gateway.available_tasks as f64 / most.max(1) as f64
}

/// All points for the least latency, the fewest from twice that on, and in between a straight line.
fn latency_points(latency_ms: f64, least_ms: f64, rules: &GatewayRules) -> f64 {
    let (most, fewest) = (rules.latency_points, rules.latency_points_min);
    if latency_ms <= least_ms {
        return most;
    }
    fewest + (most - fewest) * ((2.0 * least_ms - latency_ms) / least_ms).max(0.0)
}

#[cfg(test)]
mod tests {
    use super::*;

    const NOW: UnixMs = UnixMs::from_secs(1_760_000_000);

    fn gateway(latency_ms: f64, tasks: u64, asked_secs_ago: u64) -> (Gateway, Experience) {
        let gateway = Gateway {
            node_id: 1,
            domain: "gateway.example".to_string(),
            ip: String::new(),
            name: String::new(),
            http_port: 4443,
            available_tasks: tasks,
            last_task_acquisition: NOW.secs() - asked_secs_ago,
            last_update: NOW.secs(),
        };
        (gateway, Experience { latency_ms: Some(latency_ms), ..Experience::new(NOW) })
    }

    fn chosen(gateways: &[(Gateway, Experience)]) -> Option<usize> {
        choose(gateways, NOW, 5, &GatewayRules::default())
    }

    #[test]
    fn the_points_are_the_originals() {
        let cases = [
            (vec![gateway(100.0, 10, 1), gateway(200.0, 10, 10)], vec![150.0, 60.0]),
            (vec![gateway(100.0, 10, 1), gateway(150.0, 10, 40)], vec![150.0, 255.0]),
            (vec![gateway(100.0, 10, 0), gateway(150.0, 1000, 0)], vec![100.5, 105.0]),
            (vec![gateway(100.0, 10, 31)], vec![300.0]),
            (vec![gateway(100.0, 10, 30)], vec![150.0]),
            (vec![gateway(100.0, 0, 40), gateway(1000.0, 1, 0)], vec![-1.0, 60.0]),
        ];
        for (gateways, expected) in cases {
            assert_eq!(points(&gateways, NOW, &GatewayRules::default()), expected);
        }
        let mut unknown = gateway(0.0, 10, 0);
        unknown.1.latency_ms = None;
        let gateways = [unknown.clone(), gateway(50.0, 10, 0)];
        assert_eq!(
            points(&gateways, NOW, &GatewayRules::default()),
            [60.0, 150.0],
            "who was asked is asked again"
        );
        assert_eq!(points(&[unknown.clone(), unknown], NOW, &GatewayRules::default()), [150.0, 150.0]);
    }

    #[test]
    fn a_gateway_that_failed_is_left_alone_for_longer_each_time() {
        let rules = GatewayRules::default();
        let mut gateways = [gateway(10.0, 10, 0), gateway(100.0, 10, 0)];
        assert_eq!(chosen(&gateways), Some(0));
        let mut pauses = Vec::new();
        for _ in 0..40 {
            gateways[0].1 = gateways[0].1.failed(NOW, &rules);
            assert_eq!(chosen(&gateways), Some(1));
            pauses.push(gateways[0].1.retry_at.ms_since(NOW) / 1000);
        }
        assert_eq!(pauses[..4], [1, 2, 4, 8]);
        assert_eq!(pauses.last(), Some(&rules.retry_secs_max));
        gateways[1].1 = gateways[1].1.failed(NOW, &rules);
        assert_eq!(chosen(&gateways), None, "all have failed");
        gateways[0].1 = gateways[0].1.answered(20.0, false);
        assert_eq!(chosen(&gateways), Some(0));
        let known = Experience { latency_ms: Some(12.0), ..Experience::new(NOW) };
        assert_eq!(gateways[0].1, known);
        gateways[0].1 = known.asked(NOW, &rules);
        assert_eq!(chosen(&gateways), None, "it is being asked");
    }

    #[test]
    fn each_gateway_is_asked_now_and_then_whatever_others_say_of_it() {
        let rules = GatewayRules::default();
        let (mut gateways, mut asked) = ([gateway(10.0, 10, 0), gateway(10.0, 0, 0)], [0, 0]);
        for secs in 0..600 {
            let now = NOW.plus_secs(secs);
            // The first one says so, and always has a task.
            gateways[1].0.last_update = u64::MAX;
            let at = choose(&gateways, now, 0, &rules).unwrap();
            gateways[at].1 = gateways[at].1.asked(now, &rules).answered(10.0, at == 1);
            asked[at] += 1;
        }
        assert_eq!(asked, [591, 9]);
    }

    #[test]
    fn a_gateway_that_lists_itself_by_another_name_comes_before_no_other() {
        let rules = GatewayRules::default();
        let mut gateways = [gateway(10.0, 0, 1000), gateway(100.0, 1, 0)];
        // Nobody ever lists it by this name.
        gateways[0].0.last_update = 0;
        assert_eq!(chosen(&gateways), Some(0));
        note_answer(&mut gateways, 0, 10.0, 0, NOW);
        assert_eq!(points(&gateways, NOW, &rules), [-1.0, 60.0]);
        note_answer(&mut gateways, 1, 100.0, 1, NOW);
        assert!(!gateways[0].1.had_no_task, "only the last one asked is left out for that");
    }

    #[test]
    fn without_known_tasks_any_gateway_is_asked() {
        let mut gateways = [gateway(10.0, 0, 0), gateway(10.0, 10, 0), gateway(10.0, 0, 0)];
        gateways[1].1.had_no_task = true;
        let mut silent = gateways.clone();
        silent[2].0.last_update -= 31;
        assert_eq!(chosen(&silent), Some(2), "it may have some by now");
        let chosen = |random| choose(&gateways, NOW, random, &GatewayRules::default());
        assert_eq!([0, 1, 2, 3].map(chosen), [Some(0), Some(1), Some(2), Some(0)]);
        assert_eq!(choose(&[], NOW, 7, &GatewayRules::default()), None);
    }
}
