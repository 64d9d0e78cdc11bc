//! `sn17 status`: the network at a glance.

use std::fmt::Write as _;
use std::path::PathBuf;

use bytesize::ByteSize;
use clap::Args;
use sn17_app::ports::DiskSpace;
use sn17_app::{ChainWeights, FullStatus, ModelUsage, StatusScope};
use sn17_core::health::Health;
use sn17_program::host::SystemClock;
use sn17_program::runtime;
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::{print_json, printable};
use sn17_wire::status::{SettledSubmission, Status};
use sn17_wire::v1::{LibraryState, MinerState};

use super::{Admin, Target};

/// Number of miners whose cause is shown.
const CAUSES_MAX: usize = 10;

#[derive(Args, Debug)]
pub(crate) struct StatusArgs {
    /// The network's data folder.
    #[arg(long, default_value = "data", env = "SN17_DATA")]
    data: PathBuf,
    /// Print JSON, in the response format of `GET /admin/status`.
    #[arg(long)]
    json: bool,
    #[command(flatten)]
    network: Target,
}

pub(crate) fn show_status(args: StatusArgs) -> anyhow::Result<()> {
    let status = runtime()?.block_on(async { args.network.open(&args.data)?.status().await })?;
    if args.json {
        return print_json(&status);
    }
    let now = SystemClock::default().now().secs();
    if let Some(mode) = status.mode {
        println!("{:<24} {}", "mode", mode.name());
    }
    if let Some(behind) = &status.scoring_behind {
        println!("{:<24} {}", "SCORING IS BEHIND", printable(&behind.message));
    }
    for warning in &status.warnings {
        println!("{:<24} {}", "WARNING", printable(warning));
    }
    for (label, unit, usage) in
        [("prompt models", "tokens", &status.prompt_models), ("image model", "requests", &status.image_model)]
    {
        print!("{}", usage.as_ref().map(|usage| usage_text(label, unit, usage)).unwrap_or_default());
    }
    if let Some(weights) = &status.weights {
        print!("{}", weights_text(weights, now));
    }
    print!("{}", miner_text(&status.miner_states, status.figures.open_tasks > 0));
    print!("{}", status.library.as_ref().map(library_text).unwrap_or_default());
    print!("{}", status.disk.as_ref().map(disk_text).unwrap_or_default());
    print!("{}", super::health::health_text(&status.health));
    print!("{}", text(&status.figures, now));
    Ok(())
}

impl Admin {
    async fn status(&self) -> anyhow::Result<FullStatus> {
        match self {
            Self::Server(server) => server.status().await,
            // No server runs, so nobody has been up, has settled anything or is online.
            Self::Store(app) => {
                let status = app.network_status(StatusScope::Process).await?;
                let full = app.full_status(Status { uptime_secs: None, verdicts: None, ..status }).await?;
                Ok(FullStatus { health: Health { miners_online: 0, ..full.health }, ..full })
            }
        }
    }
}

/// The library's size, its lifetime and its warning.
pub(crate) fn library_text(state: &LibraryState) -> String {
    let lifetime = if state.keeps {
        "on demand, objects stay until they are deleted"
    } else {
        "new objects expire, unless you run `sn17 storage --keep`"
    };
    let line = format!("{:<24} {}; {lifetime}\n", "library", state.size_in_words());
    match &state.warning {
        Some(warning) => format!("{line}{:<24} {}\n", "WARNING", printable(warning)),
        None => line,
    }
}

fn usage_text(label: &str, unit: &str, usage: &ModelUsage) -> String {
    let ModelUsage { used_today, per_day, problems } = usage;
    let end = if *used_today > 0 && used_today >= per_day {
        "; the budget is used up until midnight UTC"
    } else {
        ""
    };
    let mut lines = vec![format!("{label:<24} {used_today} of {per_day} {unit} today{end}\n")];
    lines.extend(problems.iter().map(|problem| format!("{:<24} {}\n", "WARNING", printable(problem))));
    lines.concat()
}

fn disk_text(disk: &DiskSpace) -> String {
    let line = format!("{:<24} {}\n", "free disk space", ByteSize(disk.free_bytes).display().si());
    match disk.warning() {
        Some(warning) => format!("{line}{:<24} {warning}\n", "WARNING"),
        None => line,
    }
}

/// Why tasks wait, how many miners are in each state, and what keeps miners from working. Empty in a competition.
fn miner_text(miners: &[MinerState], has_open_tasks: bool) -> String {
    if miners.is_empty() {
        return String::new();
    }
    let mut text = String::new();
    let mut add = |name: &str, words: &str| {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "{name:<24} {}", printable(words));
    };
    let count = |state: &str| miners.iter().filter(|miner| miner.state == state).count();
    let can_work = count("ready") + count("working") > 0;
    if has_open_tasks && !can_work {
        add("TASKS WAIT", "no miner can work until one comes back or its pause ends");
    }
    let states = ["ready", "working", "paused", "away"].into_iter().filter(|state| count(state) > 0);
    let counts: Vec<String> = states.map(|state| format!("{} {state}", count(state))).collect();
    add("miners now", &counts.join(", "));
    let mut hindered: Vec<&MinerState> = miners.iter().filter(|miner| miner.detail().is_some()).collect();
    // Guests that have left long ago must not hide a pause.
    hindered.sort_by_key(|miner| miner.cause.is_none());
    for miner in hindered.iter().take(CAUSES_MAX) {
        add("", &miner.words());
    }
    if hindered.len() > CAUSES_MAX {
        add("", &format!("and {} more, which `sn17 miners list` shows", hindered.len() - CAUSES_MAX));
    }
    text
}

/// A line for each figure, then a table of the last verdicts, with their age at `now` in Unix seconds.
fn text(status: &Status, now: u64) -> String {
    let Status { version, uptime_secs, open_tasks, scoring, judging, dead_letters, miners, .. } = status;
    let miners = match status.active_miners {
        Some(active) => format!("{miners}, {active} of them got a task in the last hour"),
        None => miners.to_string(),
    };
    let figures = [
        ("version", Some(printable(version).into_owned())),
        ("up for", uptime_secs.map(span)),
        ("open tasks", Some(open_tasks.to_string())),
        ("waiting for their score", scoring.map(|count| count.to_string())),
        ("waiting for the judge", judging.map(|count| count.to_string())),
        (
            "trouble with the judge",
            status.judge_trouble.as_ref().map(|trouble| printable(&trouble.message).into_owned()),
        ),
        ("dead letters", dead_letters.map(|count| count.to_string())),
        ("registered miners", Some(miners)),
    ];
    let mut text = String::new();
    // Writing to a string cannot fail.
    for (name, figure) in figures {
        if let Some(figure) = figure {
            let _ = writeln!(text, "{name:<24} {figure}");
        }
    }
    let verdicts = status.verdicts.as_deref().unwrap_or_default();
    if !verdicts.is_empty() {
        text.push('\n');
        text.push_str(&verdict_table(verdicts, now));
    }
    text
}

fn verdict_table(verdicts: &[SettledSubmission], now: u64) -> String {
    let columns = [
        Column::left("AGO", 8),
        Column::left("VERDICT", 8),
        Column::left("SCORE", 5),
        // A deployed network does not know the tasks of its verdicts.
        Column::left("TASK", 36).hidden_if(verdicts.iter().all(|verdict| verdict.task.is_empty())),
        Column::left("MINER", 48),
        Column::left("MODELS", 9),
        Column::auto("REASON"),
    ];
    let rows = verdicts.iter().cloned().map(|settled| {
        [
            span(now.saturating_sub(settled.time)),
            settled.verdict,
            settled.score.map_or_else(String::new, |score| format!("{score:.3}")),
            settled.task,
            settled.miner,
            settled.models.unwrap_or_default(),
            settled.reason.unwrap_or_default().trim_end().to_owned(),
        ]
    });
    table_lines(columns, rows).iter().flat_map(|line| [line.trim_end(), "\n"]).collect()
}

fn weights_text(weights: &ChainWeights, now: u64) -> String {
    let lines = [("weights committed", age(weights, now)), ("weights applied", applied(weights, now))];
    lines.map(|(label, value)| format!("{label:<24} {value}\n")).concat()
}

fn applied(weights: &ChainWeights, now: u64) -> String {
    let when = match weights.applied_at {
        Some(at) => format!("{} ago", span(now.saturating_sub(at))),
        None => "not seen yet".to_owned(),
    };
    match &weights.problem {
        Some(problem) => format!("{when}; {problem}"),
        None => when,
    }
}

fn age(weights: &ChainWeights, now: u64) -> String {
    let age = span(now.saturating_sub(weights.set_at));
    match weights.expire_at.checked_sub(now) {
        Some(left) => format!("{age} old, expire in {}", span(left)),
        None => format!("{age} old and EXPIRED: they pay nobody (docs/operators/weights.md)"),
    }
}

/// A time in its two largest units.
pub(super) fn span(secs: u64) -> String {
    let [days, hours, minutes] = [secs / 86_400, secs / 3600 % 24, secs / 60 % 60];
    match secs {
        0..60 => format!("{secs}s"),
        60..3600 => format!("{minutes}m {}s", secs % 60),
        3600..86_400 => format!("{hours}h {minutes}m"),
        _ => format!("{days}d {hours}h"),
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_span_has_its_two_largest_units() {
        let spans = [0, 59, 60, 3599, 3600, 86_399, 86_400, 1_000_000].map(span);
        assert_eq!(spans, ["0s", "59s", "1m 0s", "59m 59s", "1h 0m", "23h 59m", "1d 0h", "11d 13h"]);
    }

    #[test]
    fn the_status_says_why_tasks_wait() {
        let miner = |state: &str, cause: Option<&str>| -> MinerState {
            let until = cause.map(|_| "2026-01-02T00:00:00Z");
            let miner = serde_json::json!({ "name": "a\nb", "state": state, "cause": cause, "until": until });
            serde_json::from_value(miner).unwrap()
        };
        let mut miners = vec![miner("away", None); CAUSES_MAX];
        miners.push(miner("paused", Some("20 of 20 paid calls used")));
        let text = miner_text(&miners, true);
        let lines: Vec<&str> = text.lines().map(str::trim).collect();
        assert!(lines[0].starts_with("TASKS WAIT") && lines[1].ends_with(" 1 paused, 10 away"), "{text}");
        assert_eq!(lines[2], "a\\nb is paused: 20 of 20 paid calls used, until 00:00 UTC");
        assert_eq!(lines[2 + CAUSES_MAX..], ["and 1 more, which `sn17 miners list` shows"]);

        assert!(miner_text(&miners, false).starts_with("miners now"));
        miners.push(miner("working", None));
        assert!(miner_text(&miners, true).starts_with("miners now"));
        assert_eq!(miner_text(&[], true), "");
    }

    #[test]
    fn weights_have_an_age_and_an_end() {
        let weights = &ChainWeights { set_at: 100, expire_at: 60_100, ..ChainWeights::default() };
        assert_eq!(applied(weights, 3700), "not seen yet");
        let dropped = ChainWeights { applied_at: Some(40), problem: Some("dropped".to_owned()), ..*weights };
        assert_eq!(applied(&dropped, 3700), "1h 1m ago; dropped");
        assert_eq!(age(weights, 3700), "1h 0m old, expire in 15h 40m");
        assert!(weights_text(weights, 3700).starts_with("weights committed        1h 0m old"));
        assert!(age(weights, 60_101).starts_with("16h 40m old and EXPIRED"));
    }

    #[test]
    fn only_what_is_known_is_shown() {
        let bare = Status { version: "1.2.3".to_owned(), open_tasks: 7, miners: 2, ..Status::default() };
        let expected =
            ["version                  1.2.3", "open tasks               7", "registered miners        2"];
        assert_eq!(text(&bare, 0).lines().collect::<Vec<_>>(), expected);

        let settled = |time, verdict: &str, score, reason: Option<&str>| SettledSubmission {
            time,
            task: "0199".to_owned(),
            miner: "5F".to_owned(),
            verdict: verdict.to_owned(),
            score,
            models: score.map(|_| "open".to_owned()),
            reason: reason.map(str::to_owned),
        };
        let verdicts = vec![
            settled(95, "accepted", Some(0.81249), None),
            settled(40, "rejected", None, Some("not a\n splat")),
        ];
        let deployed = vec![SettledSubmission { task: String::new(), ..settled(95, "empty", None, None) }];
        let deployed = text(&Status { verdicts: Some(deployed), ..bare.clone() }, 100);
        let words: Vec<&str> = deployed.split_whitespace().skip_while(|word| *word != "AGO").collect();
        assert_eq!(words.join(" "), "AGO VERDICT SCORE MINER MODELS REASON 5s empty 5F");
        let whole = Status {
            uptime_secs: Some(61),
            scoring: Some(3),
            judging: Some(0),
            dead_letters: Some(1),
            active_miners: Some(1),
            verdicts: Some(verdicts),
            ..bare
        };
        let text = text(&whole, 100);
        let lines: Vec<Vec<&str>> = text.lines().map(|line| line.split_whitespace().collect()).collect();
        assert_eq!(lines[1], ["up", "for", "1m", "1s"]);
        assert_eq!(lines[6].join(" "), "registered miners 2, 1 of them got a task in the last hour");
        assert_eq!(lines[9], ["5s", "accepted", "0.812", "0199", "5F", "open"]);
        assert_eq!(lines[10].join(" "), "1m 0s rejected 0199 5F not a\\n splat");
    }
}
