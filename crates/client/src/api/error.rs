//! A call that has failed, for callers that treat the causes differently.

use std::fmt;

use sn17_core::disk::DISK_FULL;
use sn17_wire::client::ClientError;

/// The API's fields whose problems are complete sentences, and whose names a user has not typed.
const SELF_EXPLANATORY: [&str; 5] = ["current", "miner", "miners", "options", "views"];

#[derive(Debug, Default)]
pub(crate) struct CallError {
    /// As the server has sent them. `Display` leaves out the JSON pointer.
    pub(crate) words: String,
    /// None if there was no answer.
    pub(crate) status: Option<u16>,
    /// The problem's `type`. Empty if the answer was none of the API's, such as a proxy's.
    pub(crate) kind: String,
    /// After how many seconds it may succeed: 0 if the server does not say, none if never.
    pub(crate) retry_secs: Option<u64>,
}

impl CallError {
    pub(crate) fn of(error: &anyhow::Error) -> Option<&Self> {
        error.downcast_ref()
    }

    /// Whether the error is an outage or an overload.
    pub(crate) fn may_pass(error: &anyhow::Error) -> bool {
        Self::of(error).is_some_and(|call| call.retry_secs.is_some())
    }

    /// Whether a task or its file is gone, or is in no state for the call. A file that the network has lost gives 500.
    pub(crate) fn is_about_one_task(error: &anyhow::Error) -> bool {
        Self::of(error)
            .is_some_and(|call| call.is("not-found") || call.is("internal") || call.status == Some(409))
    }

    /// Whether an earlier request has used the idempotency key with another body.
    pub(crate) fn is_key_reused(error: &anyhow::Error) -> bool {
        Self::of(error).is_some_and(|call| call.is("idempotency-key-reused"))
    }

    /// Whether the network refuses new tasks for now. The problem's type is that of every 503, so only the text tells.
    pub(crate) fn is_queue_full(&self) -> bool {
        self.is("unavailable") && self.words.starts_with(&ClientError::QueueFull.detail())
    }

    pub(crate) fn is_disk_full(&self) -> bool {
        self.is("unavailable") && self.words == DISK_FULL
    }

    /// Whether it is this problem, such as `not-found`.
    pub(crate) fn is(&self, kind: &str) -> bool {
        self.kind.rsplit('/').next() == Some(kind)
    }
}

impl fmt::Display for CallError {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let words = self.words.replace("`GET /v1/generators`", "`sn17 generators`");
        match split_pointer(&words) {
            Some((field, detail)) if SELF_EXPLANATORY.contains(&field) => formatter.write_str(detail),
            Some((field, detail)) => write!(formatter, "{field}: {detail}"),
            None => formatter.write_str(&words),
        }
    }
}

/// The field that a problem begins with, as a JSON pointer or a query parameter, and what is wrong with the field.
fn split_pointer(words: &str) -> Option<(&str, &str)> {
    let rest = words.strip_prefix("`#/").or_else(|| words.strip_prefix("`?"))?;
    let (path, detail) = rest.split_once("`: ")?;
    let field = path.rsplit('/').find(|part| part.parse::<usize>().is_err())?;
    Some((field, detail))
}

impl std::error::Error for CallError {}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_problem_is_shown_without_its_json_pointer() {
        for (words, shown) in [
            ("`#/current`: the asset has no version 7", "the asset has no version 7"),
            ("`#/options`: see `GET /v1/generators`", "see `sn17 generators`"),
            ("`#/rows/3/tags/0`: is too long", "tags: is too long"),
            ("`?since`: must be a date", "since: must be a date"),
            ("`props`: no such batch", "`props`: no such batch"),
        ] {
            assert_eq!(CallError { words: words.to_owned(), ..CallError::default() }.to_string(), shown);
        }
    }
}
