//! The metrics of the router, for Prometheus.

use std::sync::atomic::AtomicU64;
use std::sync::{Arc, OnceLock};

use prometheus_client::encoding::EncodeLabelSet;
use prometheus_client::encoding::text::{encode, encode_registry};
use prometheus_client::metrics::counter::Counter;
use prometheus_client::metrics::family::Family;
use prometheus_client::metrics::gauge::Gauge;
use prometheus_client::metrics::histogram::Histogram;
use prometheus_client::registry::{Registry, Unit};
use sn17_app::App;
use sn17_core::UnixMs;

use crate::app_metrics::AppMetrics;
use crate::recent_errors::RecentErrors;
use crate::refusal::Refusal;

/// Media type of [`Metrics::render`] with counters (`OpenMetrics` 1.0).
const OPEN_METRICS: &str = "application/openmetrics-text; version=1.0.0; charset=utf-8";
/// Media type without counters (Prometheus text 0.0.4): only this format may have comments of our own.
const PROMETHEUS_TEXT: &str = "text/plain; version=0.0.4; charset=utf-8";
/// The comment at the beginning of metrics without counters.
const NOT_COUNTED: &str =
    "# Requests are counted by the platform (CloudWatch on AWS), not here; the gauges are the ledger's.\n";
/// Upper bounds of the latency buckets in seconds; the host's clock counts milliseconds.
const LATENCY_BUCKETS: [f64; 12] = [0.001, 0.002, 0.005, 0.01, 0.025, 0.05, 0.1, 0.25, 1.0, 5.0, 25.0, 60.0];

type Histograms = Family<RouteLabels, Histogram, fn() -> Histogram>;

/// The metrics of one router.
#[derive(Debug)]
pub(crate) struct Metrics {
    registry: Registry,
    counts_requests: bool,
    requests: Family<RequestLabels, Counter>,
    durations: Histograms,
    refusals: Family<RefusalLabels, Counter>,
    submissions: Family<SubmissionLabels, Counter>,
    recent_errors: RecentErrors,
    /// Open tasks in the ledger, as last read.
    open_tasks: Gauge<u64, AtomicU64>,
    /// Working memory of submissions being received.
    upload_bytes: Gauge<u64, AtomicU64>,
    /// Comparisons waiting for the judge.
    judge_backlog: Gauge<u64, AtomicU64>,
}

/// The metrics that nearly all answers of a route need, so that they need not be searched for: the labels and the counter of
/// its first answer, and the durations of all.
#[derive(Debug, Default)]
pub(crate) struct RouteMetrics(OnceLock<(RequestLabels, Counter, Histogram)>);

/// Values that are read when metrics are requested.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Gauges {
    pub(crate) open_tasks: u64,
    /// Working memory of submissions being received.
    pub(crate) upload_bytes: u64,
    /// Comparisons waiting for the judge.
    pub(crate) judge_backlog: u64,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RequestLabels {
    route: &'static str,
    method: &'static str,
    status: u16,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RouteLabels {
    route: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct RefusalLabels {
    route: &'static str,
    reason: &'static str,
    invariant: &'static str,
}

#[derive(Clone, Debug, PartialEq, Eq, Hash, EncodeLabelSet)]
struct SubmissionLabels {
    verdict: &'static str,
}

impl Metrics {
    /// Exports only the ledger's gauges unless it `counts_requests`: where each request may reach another process,
    /// the counters of one process mean nothing.
    pub(crate) fn new(counts_requests: bool, app: Arc<App>) -> Self {
        let mut registry = Registry::with_prefix("sn17");
        let open_tasks = Gauge::default();
        registry.register("open_tasks", "Tasks waiting for results", open_tasks.clone());
        let metrics = Self {
            registry,
            counts_requests,
            requests: Family::default(),
            durations: Histograms::new_with_constructor(|| Histogram::new(LATENCY_BUCKETS)),
            refusals: Family::default(),
            submissions: Family::default(),
            recent_errors: RecentErrors::default(),
            open_tasks,
            upload_bytes: Gauge::default(),
            judge_backlog: Gauge::default(),
        };
        if counts_requests { metrics.with_process(app) } else { metrics }
    }

    /// Exports this process's own metrics, too.
    fn with_process(mut self, app: Arc<App>) -> Self {
        let registry = &mut self.registry;
        registry.register("http_requests", "Requests served", self.requests.clone());
        let help = "Time from a request's headers to its response's headers";
        registry.register_with_unit("http_request_duration", help, Unit::Seconds, self.durations.clone());
        let help = "Requests rejected, by the invariant that was enforced";
        registry.register("http_refusals", help, self.refusals.clone());
        let help = "Submissions, by response";
        registry.register("submissions", help, self.submissions.clone());
        let help = "Working memory of submissions being received";
        registry.register_with_unit("submission_memory", help, Unit::Bytes, self.upload_bytes.clone());
        let help = "Comparisons waiting for the judge";
        registry.register("judge_backlog", help, self.judge_backlog.clone());
        registry.register_collector(Box::new(AppMetrics(app)));
        self
    }

    /// Counts an answer of the route that `usual` belongs to.
    pub(crate) fn answered(
        &self,
        usual: &RouteMetrics,
        route: &'static str,
        method: &'static str,
        status: u16,
        duration_ms: u64,
    ) {
        let labels = RequestLabels { route, method, status };
        let (usual_labels, requests, durations) = usual.0.get_or_init(|| {
            let requests = self.requests.get_or_create(&labels).clone();
            let durations = self.durations.get_or_create(&RouteLabels { route }).clone();
            (labels.clone(), requests, durations)
        });
        if *usual_labels == labels {
            requests.inc();
        } else {
            self.requests.get_or_create(&labels).inc();
        }
        #[expect(clippy::cast_precision_loss, reason = "milliseconds of one request")]
        let secs = duration_ms as f64 / 1000.0;
        durations.observe(secs);
    }

    pub(crate) fn refused(&self, route: &'static str, refusal: &Refusal, now: UnixMs) {
        self.recent_errors.note(route, refusal, now);
        let Refusal { reason, invariant, .. } = *refusal;
        self.refusals.get_or_create(&RefusalLabels { route, reason, invariant }).inc();
    }

    /// The refused and failed requests of the last hour.
    pub(crate) const fn recent_errors(&self) -> &RecentErrors {
        &self.recent_errors
    }

    /// Counts a submission that got feedback.
    pub(crate) fn submitted(&self, verdict: &'static str) {
        self.submissions.get_or_create(&SubmissionLabels { verdict }).inc();
    }

    /// Whether requests are counted in this process, and the counters exported.
    pub(crate) const fn counts_requests(&self) -> bool {
        self.counts_requests
    }

    /// Everything as text, with its media type.
    pub(crate) fn render(&self, gauges: Gauges, health: &Registry) -> (&'static str, String) {
        self.open_tasks.set(gauges.open_tasks);
        self.upload_bytes.set(gauges.upload_bytes);
        self.judge_backlog.set(gauges.judge_backlog);
        let (media_type, mut text) = if self.counts_requests {
            (OPEN_METRICS, String::new())
        } else {
            (PROMETHEUS_TEXT, NOT_COUNTED.to_owned())
        };
        encode_registry(&mut text, health).expect("writing to a string cannot fail");
        encode(&mut text, &self.registry).expect("writing to a string cannot fail");
        (media_type, text)
    }
}
