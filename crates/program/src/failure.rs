//! An error as one message for people: what happened, and only those causes that add information.

/// Causes that only name a layer of the HTTP client. The cause below them says what is wrong.
const LAYERS: [&str; 7] = [
    "error sending request",
    "client error (Connect)",
    "client error (SendRequest)",
    "tcp connect error",
    "dns error",
    "error decoding response body",
    "request or response body error",
];
const SEPARATOR: &str = ": ";
const OS_CODE_START: &str = " (os error ";

/// Works on the text and not on the chain, because many messages already quote their causes.
pub fn describe(error: &anyhow::Error) -> String {
    let text = without_os_codes(&format!("{error:#}"));
    let mut parts: Vec<&str> = text.split(SEPARATOR).collect();
    // The last cause stays in any case, since nothing else explains the failure.
    let last = parts.pop();
    parts.retain(|part| !LAYERS.contains(part));
    parts.extend(last);
    // Some errors quote their source, and then give it as their cause too.
    parts.dedup_by(|later, earlier| later == earlier && later.contains(' '));
    parts.join(SEPARATOR)
}

/// Removes each ` (os error 2)`, which only repeats the words before it as a number.
pub fn without_os_codes(text: &str) -> String {
    let mut pieces = text.split(OS_CODE_START);
    let mut plain = pieces.next().unwrap_or_default().to_owned();
    for piece in pieces {
        match piece.split_once(')').filter(|(code, _)| code.parse::<i32>().is_ok()) {
            Some((_, rest)) => plain.push_str(rest),
            None => plain.extend([OS_CODE_START, piece]),
        }
    }
    plain
}

#[cfg(test)]
mod tests {
    use super::*;

    fn described(chain: &[&'static str]) -> String {
        let (cause, contexts) = chain.split_last().unwrap();
        let mut error = anyhow::Error::msg(*cause);
        for context in contexts.iter().rev() {
            error = error.context(*context);
        }
        describe(&error)
    }

    #[test]
    fn a_failed_connection_keeps_only_its_reason() {
        let chain = [
            "the network cannot be reached",
            "error sending request",
            "client error (Connect)",
            "tcp connect error",
            "Connection refused (os error 111)",
        ];
        assert_eq!(described(&chain), "the network cannot be reached: Connection refused");
        assert_eq!(described(&chain[..2]), "the network cannot be reached: error sending request");
    }

    #[test]
    fn a_repeated_cause_is_shown_once() {
        assert_eq!(described(&["cannot save: disk full", "disk full"]), "cannot save: disk full");
        assert_eq!(described(&["data", "data", "disk full"]), "data: data: disk full");
    }

    #[test]
    fn only_codes_of_the_system_are_removed() {
        assert_eq!(without_os_codes("a (os error 2); b (os error 13)"), "a; b");
        assert_eq!(without_os_codes("a (os error unknown)"), "a (os error unknown)");
    }
}
