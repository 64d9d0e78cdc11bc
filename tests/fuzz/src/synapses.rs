//! What miners and validators send each other.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use serde::Deserialize;
use serde::de::IgnoredAny;
use sn17_core::{Hotkey, UnixMs};
use sn17_wire::dendrite::{DendriteHeaders, NonceWindow};
use sn17_wire::submission::{ScanLimits, SubmissionFields, SubmissionScanner};
use sn17_wire::synapse::{parse_pull_task, parse_submit_results};

/// A name and a value.
type Header<'a> = (&'a [u8], &'a [u8]);

/// Splits a message into its headers, one to a line, and the body after the first empty line.
pub(crate) fn headers_and_body(message: &[u8]) -> (Vec<Header<'_>>, &[u8]) {
    let end = message.windows(2).position(|pair| pair == b"\n\n");
    let (head, body) = end.map_or((message, &[][..]), |end| (&message[..end], &message[end + 2..]));
    let headers = head.split(|byte| *byte == b'\n').filter_map(|line| {
        let (name, value) = line.split_at(line.iter().position(|byte| *byte == b':')?);
        Some((name, &value[1..]))
    });
    (headers.collect(), body)
}

/// The input as a miner's request, and as a validator's answer.
pub(crate) fn synapse(input: &[u8]) -> bool {
    let (headers, body) = headers_and_body(input);
    let lookup =
        |name: &str| headers.iter().find(|(other, _)| *other == name.as_bytes()).map(|(_, value)| *value);
    let is_request = DendriteHeaders::parse(lookup).is_ok_and(|request| {
        let verified = request.verify(&Hotkey([0; 32]), UnixMs(1_800_000_000_000), &NonceWindow::default());
        assert!(verified.is_err(), "nobody has signed for this validator (AU-1)");
        true
    });
    let _ = parse_pull_task(401, lookup, body);
    is_request | parse_pull_task(200, lookup, body).is_ok() | parse_submit_results(200, lookup, body).is_ok()
}

/// The scanner finds the same however the body is cut, and what it accepts it reads as `serde_json` does.
pub(crate) fn submission(input: &[u8]) -> bool {
    #[derive(Deserialize)]
    struct Body {
        results: String,
        signature: String,
    }
    let whole = scan(input, input.len().max(1));
    for piece_bytes in [1, 7] {
        assert_eq!(scan(input, piece_bytes), whole, "in pieces of {piece_bytes}");
    }
    let Some((fields, results)) = whole else { return false };
    // Texts that are not used are not decoded, so they may be broken.
    serde_json::from_str::<IgnoredAny>(&String::from_utf8_lossy(input)).expect("what is accepted is JSON");
    if let Ok(body) = serde_json::from_slice::<Body>(input) {
        assert_eq!(fields.signature, body.signature);
        assert!(BASE64_STANDARD.decode(body.results).ok().is_none_or(|decoded| decoded == results));
    }
    assert_eq!(fields.results_len, results.len() as u64);
    true
}

fn scan(body: &[u8], piece_bytes: usize) -> Option<(SubmissionFields, Vec<u8>)> {
    let (mut scanner, mut results) = (SubmissionScanner::new(ScanLimits::default()), Vec::new());
    body.chunks(piece_bytes).try_for_each(|piece| scanner.push(piece, &mut results)).ok()?;
    Some((scanner.finish().ok()?, results))
}
