//! The report that a miner sends to an on-demand network with a pull or a submission. `docs/reference/protocol.md` describes the exchange.

use std::collections::BTreeSet;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::scoring::PromptKind;
use sn17_wire::inputs::ascii_json;
use sn17_wire::v1::Warning;

use crate::model::list_prices::ListPrices;
use crate::model::pause::Pause;
use crate::model::spending::{CallsPerTask, Spent};

/// A miner takes no new task while this many of its jobs are slow or failing.
pub const PARKED_MAX: usize = 16;
/// Maximum length of a cause or an error.
const CAUSE_CHARS_MAX: usize = 400;
/// Maximum number of warnings in a report.
const WARNINGS_MAX: usize = 12;
const CODE_CHARS_MAX: usize = 40;
/// Maximum length of a warning's message, which often has both a cause and a file path.
const MESSAGE_CHARS_MAX: usize = 1000;
/// Maximum size of the header's value. Proxies allow 8 KB for a header, including its name.
const HEADER_BYTES_MAX: usize = 7900;
/// No text is shortened below this length to fit the header.
const SHORTENED_CHARS_MIN: usize = 16;

/// A miner's report. The default report is empty.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Why the miner cannot work. The miner's task returns to the queue, unless `keeps` names the task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause: Option<Pause>,
    /// The task that the miner is working on or has paid for. The miner keeps this task even after the task ends.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keeps: Option<TaskId>,
    /// The task on which the generator has just failed. The pause's cause is the error.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed: Option<TaskId>,
    /// With an empty submission: why the generator produced nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// Sent with each pull by a miner that uses a hosted generator.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub calls: Option<CallsPerTask>,
    /// Sent with `calls`: the maximum number of paid calls per UTC day.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub daily_calls: Option<u32>,
    /// Sent with `daily_calls`: how many of those calls are used up today, if any are.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub calls_today: Option<u32>,
    /// Sent with `calls`: the prices that the preset declares.
    #[serde(skip_serializing_if = "ListPrices::is_empty")]
    pub list_prices: ListPrices,
    /// Sent with `calls`: the number of jobs that the miner runs at once, if that is more than one.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub concurrency: Option<u32>,
    /// The paid calls for the miner's current or last task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spent: Option<Spent>,
    /// In a heartbeat: the miner is about to make a paid call, unless the response no longer has the task.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub pays: bool,
    /// With `failed`: the generator rejected the request, as opposed to crashing or hanging.
    #[serde(skip_serializing_if = "std::ops::Not::not")]
    pub rejected: bool,
    /// The generator has just made an object from a control prompt, so it works for tasks of this kind.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub verified: Option<PromptKind>,
    /// All tasks whose paid jobs the miner has set aside to continue later. The miner is free for other tasks meanwhile.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub parked: Vec<TaskId>,
    /// The parked, kept and resumed tasks whose jobs have no problem. `None` leaves the network's list unchanged.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub running: Option<Vec<TaskId>>,
    /// The miner has no room for another job. The miner's task returns to the queue, unless the report names the task.
    #[serde(rename = "full", skip_serializing_if = "std::ops::Not::not")]
    pub is_full: bool,
    /// Why the task that the miner holds is now parked.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub parked_because: Option<String>,
    /// The parked task that the miner wants to be assigned again.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub resumes: Option<TaskId>,
    /// With a submission: what was substituted, thinned or dropped.
    #[serde(skip_serializing_if = "Vec::is_empty")]
    pub warnings: Vec<Warning>,
}

impl Report {
    /// Parses the header's value.
    ///
    /// # Errors
    ///
    /// Fails if the value is not the JSON of a report.
    pub fn parse(header: &[u8]) -> serde_json::Result<Self> {
        serde_json::from_slice(header).map(Self::with_plain_texts)
    }

    /// The header's value, which is ASCII. `None` if the report is empty.
    #[must_use]
    pub fn to_header(&self) -> Option<String> {
        Some(ascii_json(&self.clone().with_plain_texts())).filter(|json| json != "{}")
    }

    /// The report with its texts cleaned and shortened, as the network stores them.
    #[must_use]
    pub fn with_plain_texts(mut self) -> Self {
        let cause = self.pause.as_mut().map(|pause| &mut pause.cause);
        for text in cause.into_iter().chain(&mut self.error).chain(&mut self.parked_because) {
            *text = one_short_line(text);
        }
        self.warnings = limit_count(self.warnings.iter().map(sanitize).collect());
        self.fit_into_header();
        self
    }

    /// Shortens the text that takes the most bytes until the header fits. An escaped character takes up to 12 bytes, so ASCII
    /// messages and their file paths are shortened last.
    fn fit_into_header(&mut self) {
        while ascii_json(self).len() > HEADER_BYTES_MAX {
            let messages = self.warnings.iter_mut().map(|warning| &mut warning.message);
            let cause = self.pause.as_mut().map(|pause| &mut pause.cause);
            let largest = messages
                .chain(cause)
                .chain(&mut self.error)
                .chain(&mut self.parked_because)
                .filter(|text| text.chars().count() > SHORTENED_CHARS_MIN)
                .max_by_key(|text| ascii_json(text).len());
            let Some(text) = largest else { return };
            *text = shorten(text, SHORTENED_CHARS_MIN.max(text.chars().count() * 3 / 4));
        }
    }
}

/// Drops the hotkey, which the server sets. Repeated spaces stay, because they may be part of a file path.
fn sanitize(warning: &Warning) -> Warning {
    let is_identifier = warning.code.len() <= CODE_CHARS_MAX
        && warning.code.starts_with(|letter: char| letter.is_ascii_lowercase())
        && warning.code.bytes().all(|byte| matches!(byte, b'a'..=b'z' | b'0'..=b'9' | b'_'));
    let line = warning.message.replace(is_separator, " ");
    Warning::new(if is_identifier { &warning.code } else { "other" }, shorten(line.trim(), MESSAGE_CHARS_MAX))
}

/// Prefers the first warning of each code, so that many notes of one kind cannot displace another kind.
fn limit_count(warnings: Vec<Warning>) -> Vec<Warning> {
    if warnings.len() <= WARNINGS_MAX {
        return warnings;
    }
    let omitted = warnings.len() - (WARNINGS_MAX - 1);
    let mut codes = BTreeSet::new();
    let (mut kept, repeats): (Vec<_>, Vec<_>) =
        warnings.into_iter().partition(|warning| codes.insert(warning.code.clone()));
    kept.extend(repeats);
    kept.truncate(WARNINGS_MAX - 1);
    kept.push(Warning::new("warnings_omitted", format!("{omitted} more warnings were omitted")));
    kept
}

fn is_separator(letter: char) -> bool {
    letter.is_whitespace() || letter.is_control()
}

fn one_short_line(text: &str) -> String {
    let words: Vec<&str> = text.split(is_separator).filter(|word| !word.is_empty()).collect();
    shorten(&words.join(" "), CAUSE_CHARS_MAX)
}

/// Cuts the middle of a long text, because programs print the cause of a failure last.
fn shorten(text: &str, chars_max: usize) -> String {
    let line: Vec<char> = text.chars().collect();
    if line.len() <= chars_max {
        return text.to_owned();
    }
    let head = &line[..chars_max / 3];
    let tail = &line[line.len() - (chars_max - head.len() - 1)..];
    head.iter().chain(&['…']).chain(tail).collect()
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::model::concurrency::OPEN_JOBS_MAX;

    fn sent(error: &str) -> String {
        let header = Report { error: Some(error.to_owned()), ..Report::default() }.to_header().unwrap();
        assert!(header.bytes().all(|byte| (b' '..=b'~').contains(&byte)) && header.len() < 5000, "{header}");
        Report::parse(header.as_bytes()).unwrap().error.unwrap()
    }

    #[test]
    fn a_cause_arrives_as_one_line_in_any_script() {
        assert_eq!(sent("显存不足 🙁\r\n\u{1b}[31m\"é\"\u{7f}"), "显存不足 🙁 [31m\"é\"");
        assert_eq!(Report::default().to_header(), None);
    }

    #[test]
    fn a_long_cause_keeps_its_beginning_and_its_end() {
        let longest = "🙁".repeat(CAUSE_CHARS_MAX);
        assert_eq!(sent(&longest), longest);
        let cut = sent(&format!("first {longest} last"));
        assert!(cut.starts_with("first ") && cut.ends_with(" last"), "{cut}");
        assert_eq!(cut.chars().count(), CAUSE_CHARS_MAX);
    }

    fn received(warnings: Vec<Warning>) -> Vec<Warning> {
        let json = serde_json::to_vec(&Report { warnings, ..Report::default() }).unwrap();
        Report::parse(&json).unwrap().warnings
    }

    #[test]
    fn the_largest_report_fits_the_header_and_keeps_a_file_path() {
        let long = "🙁".repeat(2000);
        let with_path = Warning::new("unusable_file", format!("kept as {}a.zip", "/my  models".repeat(25)));
        let mut warnings = vec![Warning::new(&"c".repeat(CODE_CHARS_MAX), &long); 30];
        warnings.push(with_path.clone());
        let report = Report {
            pause: Some(Pause { cause: long.clone(), ..Pause::default() }),
            error: Some(long.clone()),
            parked_because: Some(long),
            parked: vec![TaskId(1); PARKED_MAX],
            warnings,
            ..Report::default()
        };
        let header = report.to_header().unwrap();
        assert!(header.is_ascii() && header.len() <= HEADER_BYTES_MAX, "{}", header.len());
        let warnings = Report::parse(header.as_bytes()).unwrap().warnings;
        assert!(warnings[0].message.contains('…'));
        assert_eq!(warnings[1], with_path);
        assert_eq!(warnings[WARNINGS_MAX - 1].message, "20 more warnings were omitted");
    }

    #[test]
    fn the_largest_pull_fits_the_header() {
        let long = "🙁".repeat(2000);
        let report = Report {
            pause: Some(Pause { cause: long.clone(), ..Pause::default() }),
            error: Some(long.clone()),
            parked_because: Some(long),
            parked: vec![TaskId(1); OPEN_JOBS_MAX],
            running: Some(vec![TaskId(1); OPEN_JOBS_MAX]),
            ..Report::default()
        };
        let header = report.to_header().unwrap();
        assert!(header.len() <= HEADER_BYTES_MAX, "{}", header.len());
        assert_eq!(Report::parse(header.as_bytes()).unwrap().running, report.running);
    }

    #[test]
    fn warnings_are_cut_only_beyond_their_limits() {
        let mut warnings = vec![Warning::new("conversion", "a note"); WARNINGS_MAX];
        warnings[0] = Warning::new(&"c".repeat(CODE_CHARS_MAX), "m".repeat(MESSAGE_CHARS_MAX));
        assert_eq!(received(warnings.clone()), warnings);
        warnings.insert(0, Warning::new(&"c".repeat(CODE_CHARS_MAX + 1), "m".repeat(MESSAGE_CHARS_MAX + 1)));
        let cut = received(warnings);
        assert_eq!((cut[0].code.as_str(), cut[0].message.chars().count()), ("other", MESSAGE_CHARS_MAX));
        assert_eq!(cut.last().unwrap().code, "warnings_omitted");
    }

    #[test]
    fn a_warning_arrives_as_plain_text_without_a_hotkey() {
        let mut warning = Warning::new("<b>", "one\ntwo\u{1b}[0m\n");
        warning.hotkey = Some("5F".to_owned());
        assert_eq!(received(vec![warning]), [Warning::new("other", "one two [0m")]);
    }
}
