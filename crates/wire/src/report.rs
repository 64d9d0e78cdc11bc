//! What a miner tells a network on demand besides its pull or submission. `docs/reference/protocol.md` describes the exchange.

use std::fmt::Write as _;

use serde::{Deserialize, Serialize};
use sn17_core::TaskId;
use sn17_core::on_demand::attendance::Pause;
use sn17_core::spending::{CallsPerTask, Spent};

/// The request header with a [`Report`] as JSON.
pub const REPORT_HEADER: &str = "x-sn17-report";
/// The response header by which a network says that it is on demand, and after how many silent seconds a miner is away.
pub const ABSENT_AFTER_HEADER: &str = "x-sn17-absent-after";
/// The response header of a pull whose task is withdrawn, but would still take an object.
pub const LATE_HEADER: &str = "x-sn17-late";
/// Number of characters that are kept of a cause. Escaped, they stay below the 8 KB that proxies allow a header.
pub const CAUSE_CHARS_MAX: usize = 400;

/// A miner's report. The default says nothing.
#[derive(Clone, Debug, Default, PartialEq, Eq, Serialize, Deserialize)]
#[serde(default)]
pub struct Report {
    /// Why it cannot work. It gives back a task that it holds, unless it keeps that.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub pause: Option<Pause>,
    /// The task that it works on or has paid for. That is not taken from it, even after the task's end.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub keeps: Option<TaskId>,
    /// The task that its generator has just failed on, with the pause's cause.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub failed: Option<TaskId>,
    /// With an empty submission: why its generator has made nothing.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub error: Option<String>,
    /// With each pull of a miner whose generator is rented.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub calls: Option<CallsPerTask>,
    /// The paid calls for its current or its last task.
    #[serde(skip_serializing_if = "Option::is_none")]
    pub spent: Option<Spent>,
}

impl Report {
    /// Reads the header's value.
    ///
    /// # Errors
    /// If it is no JSON of this form.
    pub fn parse(header: &[u8]) -> serde_json::Result<Self> {
        serde_json::from_slice(header).map(Self::with_plain_texts)
    }

    /// The header's value, which is ASCII. None if there is nothing to say.
    #[must_use]
    pub fn to_header(&self) -> Option<String> {
        let json =
            serde_json::to_string(&self.clone().with_plain_texts()).ok().filter(|json| json != "{}")?;
        let mut ascii = String::with_capacity(json.len());
        for unit in json.encode_utf16() {
            match u8::try_from(unit) {
                Ok(byte) if byte.is_ascii() => ascii.push(byte.into()),
                // Writing to a string cannot fail.
                Ok(_) | Err(_) => drop(write!(ascii, "\\u{unit:04x}")),
            }
        }
        Some(ascii)
    }

    fn with_plain_texts(mut self) -> Self {
        let cause = self.pause.as_mut().map(|pause| &mut pause.cause);
        for text in cause.into_iter().chain(&mut self.error) {
            *text = one_short_line(text);
        }
        self
    }
}

/// Programs say at the end why they fail, so the middle of a long text is left out.
fn one_short_line(text: &str) -> String {
    let words = text.split(|letter: char| letter.is_whitespace() || letter.is_control());
    let line: Vec<char> =
        words.filter(|word| !word.is_empty()).collect::<Vec<_>>().join(" ").chars().collect();
    if line.len() <= CAUSE_CHARS_MAX {
        return line.into_iter().collect();
    }
    let head = &line[..CAUSE_CHARS_MAX / 3];
    let tail = &line[line.len() - (CAUSE_CHARS_MAX - head.len() - 1)..];
    head.iter().chain(&['…']).chain(tail).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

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
}
