//! Starts the generators after a deployment, and describes their states.

use std::time::{Duration, Instant};

use serde_json::Value;

use super::records::{self, Record, Records};
use super::{Checked, Definition, definition, definitions_of};
use crate::account::Account;
use crate::progress::Progress;
use crate::sn17::{Access, Sn17};
use crate::stack::Stack;

/// Covers a cold start, and a service that answers the check of its key slowly.
const START_LIMIT: Duration = Duration::from_secs(45);
const POLL_INTERVAL: Duration = Duration::from_millis(500);

#[derive(Debug)]
pub(crate) struct Report {
    pub(super) before: Vec<Definition>,
    pub(super) after: Vec<Checked>,
}

impl Report {
    pub(crate) const fn has_generators(&self) -> bool {
        !self.after.is_empty()
    }

    /// Wakes the function, and waits until each generator has taken a step. Returns the lines for the operator.
    pub(crate) fn start(
        &self,
        (account, stack): (&Account, &Stack),
        sn17: &Sn17,
        access: Access<'_>,
        progress: Progress,
    ) -> anyhow::Result<Vec<String>> {
        let earlier = Records::read(account, stack)?;
        if !records::wake(account, stack)? {
            return Ok(Vec::new());
        }
        let (records, late) =
            progress.during("miners", "waiting for the generators to check their keys", |_| {
                self.wait_for_steps(account, stack, &earlier)
            })?;
        for name in self.unpriced() {
            sn17.remove_price(access, name)?;
        }
        let miners = sn17.miners(access)?;
        let mut lines = Vec::new();
        for checked in &self.after {
            let name = checked.definition.name();
            let state = if late.contains(&name) {
                "has not started yet; check `sn17 miners list` and docs/runbooks/aws.md#hosted-generators"
                    .to_owned()
            } else if let Some(notice) = records.0.get(name).and_then(|record| record.notice.as_ref()) {
                format!("does not run in the stack: {notice}")
            } else {
                state_of(&miners, name)
            };
            lines
                .push(format!("miner    {name} {state}; at most {} paid calls a day", checked.calls_per_day));
        }
        lines.extend(self.notes(&records));
        Ok(lines)
    }

    /// Returns the latest records, and the names of the generators that have not finished a step in time.
    fn wait_for_steps(
        &self,
        account: &Account,
        stack: &Stack,
        earlier: &Records,
    ) -> anyhow::Result<(Records, Vec<&str>)> {
        let start = Instant::now();
        let mut late: Vec<&str> = self.after.iter().map(|checked| checked.definition.name()).collect();
        loop {
            let records = Records::read(account, stack)?;
            late.retain(|name| !has_stepped(earlier.0.get(*name), records.0.get(*name)));
            if late.is_empty() || start.elapsed() >= START_LIMIT {
                return Ok((records, late));
            }
            std::thread::sleep(POLL_INTERVAL);
        }
    }

    /// The generators whose price this deployment removes. The function only sets prices.
    fn unpriced(&self) -> impl Iterator<Item = &str> {
        let has_price = |definition: &Definition| definition.options.contains_key("price");
        let had_price =
            move |new: &&Definition| self.before.iter().any(|old| old.name == new.name && has_price(old));
        let after = self.after.iter().map(|checked| &checked.definition);
        after.filter(move |new| !has_price(new)).filter(had_price).map(Definition::name)
    }

    fn notes(&self, records: &Records) -> Vec<String> {
        let after = definitions_of(&self.after);
        let mut lines = Vec::new();
        for old in definition::removed(&self.before, &after) {
            let name = old.name();
            lines.push(format!(
                "miner    {name} is removed, and keeps its rating; `sn17 miners remove {name}` drops it"
            ));
        }
        for (name, record) in &records.0 {
            let jobs @ 1.. = record.open_jobs() else { continue };
            match &record.definition {
                Some(own) if after.contains(own) => {}
                Some(_) => lines.push(format!(
                    "miner    {name} still finishes the paid jobs that it has started: {jobs}"
                )),
                None => lines
                    .push(format!("warning  open paid jobs wait for a generator with --name {name}: {jobs}")),
            }
        }
        if after.is_empty() {
            let note =
                "note     the generators' function and keys stay until a deployment finds no open paid job";
            lines.push(note.to_owned());
        } else if !self.after.iter().any(|checked| checked.takes_text) {
            let warning = "warning  no generator of the stack takes text prompts: add one that does, or pass --image-server";
            lines.push(warning.to_owned());
        }
        lines
    }
}

fn has_stepped(earlier: Option<&Record>, now: Option<&Record>) -> bool {
    now.is_some_and(|now| !now.is_running() && earlier.is_none_or(|earlier| now.turn > earlier.turn))
}

/// Describes a miner of `sn17 miners list --json`.
fn state_of(miners: &Value, name: &str) -> String {
    let mut states = miners["states"].as_object().into_iter().flat_map(serde_json::Map::values);
    let Some(miner) = states.find(|miner| miner["name"] == name) else {
        return "is not registered; see docs/runbooks/aws.md#hosted-generators".to_owned();
    };
    let state = miner["state"].as_str().unwrap_or_default();
    match miner["cause"].as_str() {
        // The cause may quote a service's response.
        Some(cause) => format!("is {state} ({})", cause.replace(char::is_control, " ")),
        None => format!("is {state}"),
    }
}
