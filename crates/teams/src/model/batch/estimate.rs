//! Estimates what new tasks cost, and how long they take.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use serde_json::Value;
use sn17_wire::v1::{Cost, Generator, GeneratorList};

use crate::model::asset::Order;
use crate::model::cost;
use crate::model::miner::capabilities::{suggest_name, supporting_options};

const DAY_SECS: f64 = 24.0 * 3600.0;
/// A binding plan allows one retry for this many first attempts, and at least one whole job.
const CALLS_PER_RETRY: u64 = 10;
/// Maximum number of characters of an unknown generator's name that an error repeats.
const SHOWN_CHARS_MAX: usize = 64;

/// The cost and duration of new tasks, by the operator's prices and the generators' recent speed.
#[derive(Clone, Debug, Default, PartialEq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct Estimate {
    /// The number of new tasks.
    pub tasks: u32,
    /// The cost if every generator that may take a task is paid, as happens when the other generators fail. Includes `retries`.
    pub at_most: Cost,
    /// The paid calls that a binding plan allows for repeating failed jobs.
    #[serde(default)]
    pub retries: u32,
    /// The cost if the most expensive generators make the requested results, and none fails.
    pub without_failures: Cost,
    /// Whether some task pays more than one generator even without a failure.
    pub pays_several: bool,
    /// The expected duration in seconds. Null if a generator's speed is unknown.
    pub secs: Option<f64>,
    /// The cost as a phrase, such as `at most 80 paid calls, about $20.00`.
    pub summary: String,
    /// Sentences about daily limits that delay the tasks.
    pub warnings: Vec<String>,
}

/// Collects the tasks of an [`Estimate`].
#[derive(Debug)]
pub struct Estimator<'a> {
    list: &'a GeneratorList,
    estimate: Estimate,
    has_unknown_speed: bool,
    /// The most calls that one job takes, and the highest price of a call.
    largest_job_calls: u32,
    highest_usd: Option<f64>,
    /// The expected work of each generator, by hotkey.
    loads: BTreeMap<&'a str, Load>,
}

#[derive(Clone, Copy, Debug, Default)]
struct Load {
    tasks: u32,
    calls: f64,
}

impl<'a> Estimator<'a> {
    pub fn new(list: &'a GeneratorList) -> Self {
        Self {
            list,
            estimate: Estimate::default(),
            has_unknown_speed: false,
            largest_job_calls: 0,
            highest_usd: None,
            loads: BTreeMap::new(),
        }
    }

    /// Adds a task, and returns the paid calls of all its generators' first attempts. The error is a message for the client, if
    /// the task names an unknown generator.
    pub fn add(&mut self, order: &Order) -> Result<u32, String> {
        let candidates = chosen(self.list, &order.generators)?.into_iter();
        let takers: Vec<(&Generator, u32)> =
            candidates.filter_map(|generator| Some((generator, calls_for(generator, order)?))).collect();
        let results = usize::from(order.results.unwrap_or(u8::MAX).min(self.list.results_max));
        self.estimate.tasks += 1;
        let costs = takers.iter().filter_map(|(generator, _)| cost::of_generator(generator, order.is_image));
        self.add_cost(costs.filter(|cost| cost.calls > 0).collect(), results);
        for (generator, calls) in takers.iter().filter(|(_, calls)| *calls > 0) {
            self.largest_job_calls = self.largest_job_calls.max(*calls);
            self.highest_usd =
                self.highest_usd.into_iter().chain(retry_usd(generator, order)).reduce(f64::max);
        }
        let calls = takers.iter().fold(0, |sum: u32, (_, calls)| sum.saturating_add(*calls));
        self.add_work(takers, results);
        Ok(calls)
    }

    /// Adds the allowance for retries, after the last task.
    pub fn allow_retries(&mut self) {
        let estimate = &mut self.estimate;
        let share = u32::try_from(estimate.at_most.calls.div_ceil(CALLS_PER_RETRY)).unwrap_or(u32::MAX);
        estimate.retries = share.max(self.largest_job_calls);
        let usd = self.highest_usd.map(|usd| usd * f64::from(estimate.retries));
        estimate.at_most = cost::sum([estimate.at_most, cost::new(estimate.retries.into(), usd)]);
    }

    /// `queue_secs` is how long a task may wait for a generator.
    pub fn finish(mut self, queue_secs: Option<u64>) -> Estimate {
        let mut longest_secs: f64 = 0.0;
        for generator in &self.list.generators {
            let Some(load) = self.loads.get(generator.hotkey.as_str()) else { continue };
            longest_secs = longest_secs.max(secs_for(generator, load.tasks));
            let days = waiting_days(generator, load.calls);
            if let Some(limit) = generator.daily_calls.filter(|_| days > 0.0) {
                longest_secs = longest_secs.max(days * DAY_SECS);
                self.estimate.warnings.push(limit_warning(generator, limit, days, queue_secs));
            }
        }
        self.estimate.secs = (!self.has_unknown_speed).then_some(longest_secs.round());
        self.estimate.summary = self.summary();
        self.estimate
    }

    /// `paid` has the task's cost at each paid generator.
    fn add_cost(&mut self, mut paid: Vec<Cost>, results: usize) {
        let mut calls: Vec<u64> = paid.iter().map(|cost| cost.calls).collect();
        calls.sort_by(|one, other| other.cmp(one));
        paid.sort_by(|one, other| other.usd.unwrap_or(0.0).total_cmp(&one.usd.unwrap_or(0.0)));
        let all = cost::sum(paid.iter().copied());
        // The generators with the most calls need not be the most expensive ones, and any generator may be the unpriced one.
        let mut dearest = cost::sum(paid.iter().copied().take(results));
        dearest.calls = calls.iter().take(results).sum();
        dearest.unpriced_calls = all.unpriced_calls.min(dearest.calls);
        let estimate = &mut self.estimate;
        estimate.at_most = cost::sum([estimate.at_most, all]);
        estimate.without_failures = cost::sum([estimate.without_failures, dearest]);
        estimate.pays_several |= results.min(calls.len()) > 1;
    }

    /// Gives the task to the generators that would finish the task first.
    fn add_work(&mut self, takers: Vec<(&'a Generator, u32)>, results: usize) {
        self.has_unknown_speed |= takers.is_empty();
        let mut by_end: Vec<(f64, &Generator, u32)> = takers
            .into_iter()
            .map(|(generator, calls)| (self.end_secs(generator, calls), generator, calls))
            .collect();
        by_end.sort_by(|(one, ..), (other, ..)| one.total_cmp(other));
        for (_, generator, calls) in by_end.into_iter().take(results) {
            self.has_unknown_speed |= generator.median_secs.is_none();
            let load = self.loads.entry(&generator.hotkey).or_default();
            load.tasks += 1;
            load.calls += f64::from(calls);
        }
    }

    fn end_secs(&self, generator: &Generator, calls: u32) -> f64 {
        let load = self.loads.get(generator.hotkey.as_str()).copied().unwrap_or_default();
        let days = waiting_days(generator, load.calls + f64::from(calls));
        secs_for(generator, load.tasks + 1).max(days * DAY_SECS)
    }

    fn summary(&self) -> String {
        let Estimate { at_most, without_failures, retries, .. } = self.estimate;
        if at_most.calls == 0 {
            return "no paid calls".to_owned();
        }
        let mut summary = format!("at most {}", cost::describe(at_most));
        if retries > 0 {
            summary += &format!(", including {retries} for retries");
        }
        if without_failures.calls < at_most.calls {
            summary += &format!("; if no generator fails, at most {}", cost::describe(without_failures));
        }
        if cost::calls_without_price(at_most) > 0 {
            summary += "; the operator has not given every generator's price";
        }
        summary
    }
}

fn secs_for(generator: &Generator, tasks: u32) -> f64 {
    let rounds = tasks.div_ceil(generator.concurrency.unwrap_or(1).max(1));
    // A second keeps the loads of unmeasured generators balanced.
    f64::from(rounds) * generator.median_secs.unwrap_or(1.0)
}

/// The most that repeating one call costs. A retry buys the object again, which an image task buys alone. A generator
/// that takes no images has only its text task's cost.
fn retry_usd(generator: &Generator, order: &Order) -> Option<f64> {
    let listed = generator.image_cost.or(generator.text_cost.filter(|_| !order.is_image));
    generator.usd_per_call.or(listed.and_then(|cost| cost.usd))
}

/// The number of midnights that pass before the daily limit has allowed this many more calls.
fn waiting_days(generator: &Generator, calls: f64) -> f64 {
    let Some(limit) = generator.daily_calls.filter(|_| calls > 0.0) else { return 0.0 };
    let used = f64::from(generator.calls_today.unwrap_or(0).min(limit));
    ((used + calls) / f64::from(limit.max(1))).ceil() - 1.0
}

fn limit_warning(generator: &Generator, limit: u32, days: f64, queue_secs: Option<u64>) -> String {
    let left = generator.calls_today.map(|used| format!(", with {} left today", limit.saturating_sub(used)));
    let wait = if days > 1.0 { format!("about {days} days") } else { "until midnight UTC".to_owned() };
    let mut warning = format!(
        "sn17 limits `{}` to {limit} paid calls a day (--calls-per-day){}, so the last rows wait {wait}",
        generator.name,
        left.unwrap_or_default()
    );
    if let Some(queue_days) = queue_secs.map(|secs| secs as f64 / DAY_SECS).filter(|allowed| days >= *allowed)
    {
        warning += &format!(
            "; rows that wait longer than {} days fail: ask the operator to raise the limit, or retry those rows later",
            (queue_days * 10.0).round() / 10.0
        );
    }
    warning
}

/// The generators with these names or hotkeys, or all generators if no name is given. The error is a message for the client.
pub fn chosen<'a>(list: &'a GeneratorList, names: &[String]) -> Result<Vec<&'a Generator>, String> {
    let is_known = |name: &&String| list.generators.iter().any(|generator| is_called(generator, name));
    if let Some(name) = names.iter().find(|name| !is_known(name)) {
        let known: Vec<&str> = list.generators.iter().map(|generator| generator.name.as_str()).collect();
        let shown: String = name.chars().take(SHOWN_CHARS_MAX).collect();
        let quoted = if shown == *name {
            format!("`{name}`{}", suggest_name(name, &known))
        } else {
            format!("`{shown}…`")
        };
        return Err(format!("there is no generator {quoted}; the generators are: {}", known.join(", ")));
    }
    let is_chosen =
        |generator: &&Generator| names.is_empty() || names.iter().any(|name| is_called(generator, name));
    Ok(list.generators.iter().filter(is_chosen).collect())
}

/// Restricts an order to the generators that accept its kind of prompt and its options. The error is a message for the client.
pub fn with_takers(
    list: &GeneratorList,
    order: &Order,
    options: &BTreeMap<String, Value>,
) -> Result<Order, String> {
    let are_named = !order.generators.is_empty();
    let mut takers = chosen(list, &order.generators)?;
    takers.retain(|generator| calls_for(generator, order).is_some());
    if are_named && takers.is_empty() {
        let prompts = if order.is_image { "images" } else { "text prompts" };
        return Err(format!("{} cannot take {prompts}: name another generator", order.generators.join(", ")));
    }
    let takers = supporting_options(&takers, are_named, options)?;
    Ok(Order {
        generators: takers.iter().map(|generator| generator.hotkey.clone()).collect(),
        ..order.clone()
    })
}

/// The paid calls that a generator makes for a task. `None` if the generator does not accept the task's kind of prompt.
const fn calls_for(generator: &Generator, order: &Order) -> Option<u32> {
    if order.is_image { generator.image_calls } else { generator.text_calls }
}

fn is_called(generator: &Generator, name: &str) -> bool {
    generator.name.to_lowercase() == name.to_lowercase() || generator.hotkey == name
}

#[cfg(test)]
mod tests {
    use super::*;

    const WEEK_SECS: u64 = 7 * 24 * 3600;

    #[test]
    fn a_mistyped_generator_gets_a_suggestion() {
        let mut list = generators();
        list.generators[0].name = "triposplat".to_owned();
        let error = chosen(&list, &["triposlpat".to_owned()]).map(drop).unwrap_err();
        assert!(error.contains("(did you mean `triposplat`?)"), "{error}");
    }

    #[test]
    fn a_long_name_is_shortened_and_gets_no_suggestion() {
        let error_of = |name: String| chosen(&generators(), &[name]).map(drop).unwrap_err();
        let longest = format!("{:-<SHOWN_CHARS_MAX$}", "twice");
        assert!(error_of(longest.clone()).contains(&format!("`{longest}` (did you mean `twice`?)")));
        assert!(error_of(format!("{longest}-")).contains(&format!("`{longest}…`; the generators are")));
    }

    fn generators() -> GeneratorList {
        let mut list = GeneratorList::default();
        list.results_max = 4;
        for (name, text_calls, usd, secs) in
            [("own", 0, None, 90.0), ("twice", 2, Some(0.1), 30.0), ("dear", 1, Some(0.5), 10.0)]
        {
            let mut generator = Generator::default();
            generator.name = name.to_owned();
            generator.hotkey = format!("5{name}");
            generator.text_calls = Some(text_calls);
            generator.image_calls = usd.is_none().then_some(1);
            generator.usd_per_call = usd;
            generator.median_secs = Some(secs);
            generator.daily_calls = (name == "dear").then_some(20);
            list.generators.push(generator);
        }
        list
    }

    fn estimate(tasks: u32, names: &[&str], results: Option<u8>, is_image: bool) -> Result<Estimate, String> {
        let list = generators();
        let mut estimator = Estimator::new(&list);
        let order = Order { is_image, results, generators: names.iter().map(ToString::to_string).collect() };
        (0..tasks).try_for_each(|_| estimator.add(&order).map(drop))?;
        Ok(estimator.finish(Some(WEEK_SECS)))
    }

    #[test]
    fn the_worst_case_includes_generators_that_step_in() {
        assert_eq!(estimate(2, &[], None, false).unwrap().summary, "at most 6 paid calls, about $1.40");
        assert_eq!(
            estimate(2, &[], Some(1), false).unwrap().summary,
            "at most 6 paid calls, about $1.40; if no generator fails, at most 4 paid calls, about $1.00"
        );
        assert_eq!(estimate(2, &["OWN"], None, false).unwrap().summary, "no paid calls");
        let unpriced = estimate(2, &[], None, true).unwrap().summary;
        assert!(unpriced.starts_with("at most 2 paid calls; the operator has not"), "{unpriced}");
        assert!(estimate(2, &["onw"], None, false).unwrap_err().ends_with("own, twice, dear"));
    }

    #[test]
    fn the_allowance_covers_a_tenth_of_the_calls_and_at_least_one_whole_job() {
        let list = generators();
        let with_retries = |tasks, name: &str| {
            let mut estimator = Estimator::new(&list);
            let order = Order { generators: vec![name.to_owned()], ..Order::default() };
            (0..tasks).try_for_each(|_| estimator.add(&order).map(drop)).unwrap();
            estimator.allow_retries();
            estimator.finish(None)
        };
        let cases = [(10, "dear"), (11, "dear"), (1, "twice"), (9, "own")];
        assert_eq!(cases.map(|(tasks, name)| with_retries(tasks, name).retries), [1, 2, 2, 0]);
        assert_eq!(
            with_retries(2, "dear").summary,
            "at most 3 paid calls, about $1.50, including 1 for retries; if no generator fails, at most 2 paid calls, about $1.00"
        );
    }

    #[test]
    fn the_slowest_requested_generator_determines_the_duration() {
        assert_eq!(estimate(4, &["own", "twice"], Some(2), false).unwrap().secs, Some(360.0));
        assert_eq!(estimate(4, &["own", "twice"], Some(1), false).unwrap().secs, Some(90.0));
    }

    #[test]
    fn the_calls_that_are_used_today_count_towards_the_limit() {
        let mut list = generators();
        list.generators[2].calls_today = Some(10);
        let warnings = |tasks| {
            let mut estimator = Estimator::new(&list);
            let order = Order { generators: vec!["dear".to_owned()], ..Order::default() };
            (0..tasks).try_for_each(|_| estimator.add(&order).map(drop)).unwrap();
            estimator.finish(None).warnings
        };
        assert!(warnings(10).is_empty());
        assert!(warnings(11)[0].ends_with("with 10 left today, so the last rows wait until midnight UTC"));
    }

    #[test]
    fn a_daily_limit_is_reported_before_anything_is_ordered() {
        let warnings = |tasks| estimate(tasks, &["dear"], Some(1), false).unwrap().warnings;
        assert!(warnings(20).is_empty());
        assert_eq!(
            warnings(140),
            [
                "sn17 limits `dear` to 20 paid calls a day (--calls-per-day), so the last rows wait about 6 days"
            ]
        );
        assert!(warnings(141)[0].contains("7 days; rows that wait longer than 7 days fail"));
    }
}
