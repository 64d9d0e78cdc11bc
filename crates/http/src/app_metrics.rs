//! Prometheus metrics of what this process decides and remembers: verdicts on submissions, other gateways, and the judge.

use std::fmt;
use std::sync::Arc;

use prometheus_client::collector::Collector;
use prometheus_client::encoding::{DescriptorEncoder, NoLabelSet};
use prometheus_client::metrics::MetricType;
use prometheus_client::registry::Unit;
use sn17_app::{App, DURATION_MS_MAX, JudgeFigures};
use sn17_core::glicko::Outcome;
use sn17_core::judging::Trouble;

/// Exports the statistics of an app.
#[derive(Debug)]
pub(crate) struct AppMetrics(pub(crate) Arc<App>);

impl Collector for AppMetrics {
    fn encode(&self, mut encoder: DescriptorEncoder<'_>) -> fmt::Result {
        let figures = self.0.judge_figures();
        let counter = MetricType::Counter;

        let help = "Settled submissions by verdict, including those that validators return";
        count(&mut encoder, "verdicts", help, "verdict", self.0.settled_submissions())?;

        let help = "Tasks from other networks' gateways, by outcome";
        count(&mut encoder, "borrowed_tasks", help, "event", self.0.borrowed_tasks())?;

        let help = "Other gateways of the cluster that respond";
        let peers = u64::try_from(self.0.peers()).unwrap_or(u64::MAX);
        encoder.encode_descriptor("peers", help, None, MetricType::Gauge)?.encode_gauge(&peers)?;

        let help = "Requests to the judge, by outcome";
        let questions = figures.questions.iter().map(|(reply, count)| (reply.label(), *count));
        count(&mut encoder, "judge_questions", help, "result", questions)?;

        let help = "Time until the judge responds, including all attempts";
        let unit = Some(&Unit::Seconds);
        encoder
            .encode_descriptor("judge_question_duration", help, unit, MetricType::Histogram)?
            .encode_histogram::<NoLabelSet>(
                secs(figures.duration_ms),
                figures.asked(),
                &buckets(&figures),
                None,
            )?;

        let help = "Comparisons, by outcome and basis";
        let mut verdicts = encoder.encode_descriptor("judge_verdicts", help, None, counter)?;
        for ((ground, outcome), count) in &figures.verdicts {
            let labels = [("outcome", name(*outcome)), ("reason", ground.label())];
            verdicts.encode_family(&labels)?.encode_counter::<NoLabelSet, _, u64>(count, None)?;
        }

        let help = "Canaries, by whether the judge decided them correctly";
        let canaries = [("right", figures.canaries_right), ("wrong", figures.canaries_wrong)];
        count(&mut encoder, "judge_canaries", help, "result", canaries)?;

        let help = "Share of canaries decided correctly, weighted towards recent canaries";
        encoder
            .encode_descriptor("judge_canary_accuracy", help, None, MetricType::Gauge)?
            .encode_gauge(&figures.canary_accuracy)?;

        let help = "1 for each current problem with the judge";
        let found = self.0.judge_trouble().map(|trouble| trouble.kind);
        let mut troubles = encoder.encode_descriptor("judge_trouble", help, None, MetricType::Gauge)?;
        for kind in Trouble::ALL.map(Trouble::name) {
            troubles
                .encode_family(&[("kind", kind)])?
                .encode_gauge(&u64::from(found.as_deref() == Some(kind)))?;
        }

        let help = "Tokens that the judge has used";
        encoder
            .encode_descriptor("judge_tokens", help, None, counter)?
            .encode_counter::<NoLabelSet, _, u64>(&figures.tokens, None)
    }
}

/// Exports a counter for each value of a label.
fn count(
    encoder: &mut DescriptorEncoder<'_>,
    name: &str,
    help: &str,
    label: &str,
    counts: impl IntoIterator<Item = (impl AsRef<str>, u64)>,
) -> fmt::Result {
    let mut family = encoder.encode_descriptor(name, help, None, MetricType::Counter)?;
    for (value, count) in counts {
        let labels = [(label, value.as_ref())];
        family.encode_family(&labels)?.encode_counter::<NoLabelSet, _, u64>(&count, None)?;
    }
    Ok(())
}

/// The histogram's buckets: the upper bound in seconds, and the number of questions.
fn buckets(figures: &JudgeFigures) -> Vec<(f64, u64)> {
    let bounds = DURATION_MS_MAX.map(secs).into_iter().chain([f64::INFINITY]);
    bounds.zip(figures.durations).collect()
}

#[expect(clippy::cast_precision_loss, reason = "milliseconds that a process has lived through")]
fn secs(ms: u64) -> f64 {
    ms as f64 / 1000.0
}

const fn name(outcome: Outcome) -> &'static str {
    match outcome {
        Outcome::Left => "left",
        Outcome::Draw => "draw",
        Outcome::Right => "right",
    }
}
