//! Prometheus gauges from the operator's history, which every host shares.

use std::sync::atomic::AtomicU64;

use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::registry::{Registry, Unit};
use sn17_core::health::{Gauges, Summary};

/// A family, so that a value that is unknown can be left out instead of being 0.
type Series = Family<Vec<(&'static str, String)>, Gauge<u64, AtomicU64>>;

/// A registry with the gauges of the last hour.
pub(crate) fn registry_of(hour: &Summary, gauges: Option<Gauges>) -> Registry {
    let mut registry = Registry::with_prefix("sn17");
    if let Some(gauges) = gauges {
        let help = "Miners that were online at the last measurement";
        registry.register("miners_online", help, gauge(gauges.miners_online));
        let help = "Results that waited for a score at the last measurement";
        registry.register("scoring_backlog", help, gauge(gauges.scoring));
    }
    let tasks = [("succeeded", hour.succeeded), ("failed", hour.failed), ("cancelled", hour.cancelled)];
    let help = "Clients' tasks that ended in the last hour, by outcome";
    registry.register("last_hour_tasks", help, series("outcome", tasks));
    let refusals = hour.refused.iter().map(|(cause, count)| (cause.as_str(), *count));
    let help = "Clients' tasks that were refused in the last hour, by cause";
    registry.register("last_hour_refusals", help, series("cause", refusals));
    let percentiles = [("50", hour.median_secs), ("95", hour.p95_secs)];
    let latency =
        series("percentile", percentiles.into_iter().filter_map(|(name, secs)| Some((name, secs?))));
    let help = "Upper bound of the duration of the last hour's successful tasks";
    registry.register_with_unit("last_hour_task_duration", help, Unit::Seconds, latency);
    let duels = [("judged", hour.duels_judged), ("void", hour.duels_void)];
    registry.register(
        "last_hour_duels",
        "Duels that ended in the last hour, by outcome",
        series("outcome", duels),
    );
    registry
}

fn gauge(value: u64) -> Gauge<u64, AtomicU64> {
    let gauge = Gauge::default();
    gauge.set(value);
    gauge
}

fn series<'a>(label: &'static str, values: impl IntoIterator<Item = (&'a str, u64)>) -> Series {
    let series = Series::default();
    for (name, value) in values {
        series.get_or_create(&vec![(label, name.to_owned())]).set(value);
    }
    series
}
