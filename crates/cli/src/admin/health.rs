//! The lines of `sn17 status` that say whether the network works.

use sn17_core::health::{Health, Summary};
use sn17_program::terminal::printable;

use super::status::span;

pub(super) fn health_text(health: &Health) -> String {
    let Health { miners_online, last_hour, last_day, .. } = health;
    let both = |describe: fn(&Summary) -> String| {
        format!("{}; in 24 hours: {}", describe(last_hour), describe(last_day))
    };
    let mut lines = vec![("miners online", miners_online.to_string()), ("tasks, last hour", both(outcomes))];
    if last_day.succeeded > 0 {
        lines.push(("latency, last hour", both(latency)));
    }
    if !last_day.refused.is_empty() {
        lines.push(("refusals, last hour", both(refusals)));
    }
    if last_day.duels_judged + last_day.duels_void > 0 {
        lines.push(("duels, last hour", both(duels)));
    }
    lines
        .iter()
        .map(|(label, text)| format!("{label:<24} {}\n", printable(text)))
        .collect::<Vec<_>>()
        .concat()
}

fn outcomes(Summary { succeeded, failed, cancelled, .. }: &Summary) -> String {
    format!("{succeeded} succeeded, {failed} failed, {cancelled} cancelled")
}

fn latency(summary: &Summary) -> String {
    match summary.median_secs.zip(summary.p95_secs) {
        Some((median, p95)) => format!("half within {}, 95 % within {}", span(median), span(p95)),
        None => "unknown".to_owned(),
    }
}

fn refusals(summary: &Summary) -> String {
    let causes: Vec<String> =
        summary.refused.iter().map(|(cause, count)| format!("{count} for {cause}")).collect();
    if causes.is_empty() { "none".to_owned() } else { causes.join(", ") }
}

fn duels(Summary { duels_judged, duels_void, .. }: &Summary) -> String {
    format!("{duels_judged} judged, {duels_void} without a verdict")
}
