//! The steps of a smoke test, and what it prints of them.

use std::time::Instant;

use serde_json::json;
use sn17_program::terminal::{printable, printable_json};

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Step {
    Ready,
    Roster,
    Key,
    Miner,
    Task,
    Pull,
    Generate,
    Submit,
    Status,
    Result,
    CleanUp,
}

impl Step {
    const fn name(self) -> &'static str {
        match self {
            Self::Ready => "readyz",
            Self::Roster => "roster",
            Self::Key => "key",
            Self::Miner => "miner",
            Self::Task => "add_task",
            Self::Pull => "pull",
            Self::Generate => "generate",
            Self::Submit => "submit",
            Self::Status => "get_status",
            Self::Result => "get_result",
            Self::CleanUp => "clean up",
        }
    }

    /// What to do when it fails.
    const fn advice(self) -> &'static str {
        match self {
            Self::Ready => "check the URL, then the log of the process or function behind it, and its store",
            Self::Roster => "check --admin-key, and that the URL is the gateway's",
            Self::Key => "check the gateway's log; the gateway cannot write to its store",
            Self::Miner => {
                "if the metagraph comes from a file, register miners in the file, start them and try again; otherwise check the \
                 gateway's log"
            }
            Self::Task => {
                "if the queue is full, see `sn17 status`; otherwise check the gateway's log and its store"
            }
            Self::Pull => {
                "check --miner-url (plain HTTP, as miners use it), this machine's clock, and the validator's log"
            }
            Self::Generate => "check --splats; without that option, this is a bug in sn17",
            Self::Submit => {
                "if no verdict arrived, check that a worker is running, and its log and queue; if real models rejected the test \
                 object, submit a good splat with --splats"
            }
            Self::Status => {
                "check that miners pull tasks (without a temporary miner, the network's own miners must), that a worker scores, \
                 and that timers run"
            }
            Self::Result => "check the blob store, its permissions, and the download links",
            Self::CleanUp => "revoke the key of the owner `smoke`, and check the metagraph",
        }
    }
}

/// How the steps are printed.
#[derive(Clone, Copy, Debug)]
pub(super) enum Lines {
    /// For people.
    Table,
    /// For programs: an object for each step.
    Json,
}

impl Lines {
    /// Prints the head of the table.
    pub(super) fn begin(self) {
        if matches!(self, Self::Table) {
            println!("{:<10}  {:>7}  RESULT", "STEP", "MS");
        }
    }

    /// Runs a step until the deadline at most, and prints its line. `work` gives the step's value and a short description
    /// of the outcome.
    pub(super) async fn take<T>(
        self,
        step: Step,
        until: Instant,
        work: impl Future<Output = anyhow::Result<(T, String)>>,
    ) -> anyhow::Result<T> {
        let began = Instant::now();
        let done = match tokio::time::timeout_at(until.into(), work).await {
            Ok(done) => done,
            Err(_) => Err(anyhow::anyhow!("timeout; raise --within")),
        };
        let took_ms = began.elapsed().as_millis();
        println!("{}", self.line(step, took_ms, done.as_ref().map(|(_, words)| words.as_str())));
        match done {
            Ok((value, _)) => Ok(value),
            Err(error) => anyhow::bail!("step {}: {error:#}\nnext: {}", step.name(), step.advice()),
        }
    }

    /// The line of a step that has ended.
    fn line(self, step: Step, took_ms: u128, result: Result<&str, &anyhow::Error>) -> String {
        let name = step.name();
        match (self, result) {
            (Self::Table, Ok(words)) => format!("{name:<10}  {took_ms:>7}  {}", printable(words)),
            (Self::Table, Err(_)) => format!("{name:<10}  {took_ms:>7}  FAILED"),
            (Self::Json, Ok(words)) => {
                printable_json(json!({ "step": name, "ms": took_ms, "result": words }).to_string())
            }
            (Self::Json, Err(error)) => printable_json(
                json!({ "step": name, "ms": took_ms, "error": format!("{error:#}") }).to_string(),
            ),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_step_is_a_line_for_people_or_for_programs() {
        let error = anyhow::anyhow!("no answer").context("503");
        for (lines, result, expected) in [
            (Lines::Table, Ok("a \u{1b}"), r"pull              7  a \u{1b}"),
            (Lines::Table, Err(&error), "pull              7  FAILED"),
            (Lines::Json, Ok("a \u{1b}"), r#"{"ms":7,"result":"a \u001b","step":"pull"}"#),
            (Lines::Json, Err(&error), r#"{"error":"503: no answer","ms":7,"step":"pull"}"#),
        ] {
            assert_eq!(lines.line(Step::Pull, 7, result), expected);
        }
    }
}
