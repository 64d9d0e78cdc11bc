//! Alerts as an Atom feed (RFC 4287).

use sn17_core::UnixMs;
use sn17_core::verdicts::Warning;

use crate::v1::timestamp;

/// The feed of a miner at a validator, both by their ss58 addresses. The latest alert comes first.
pub fn of(validator: &str, miner: &str, warnings: &[Warning]) -> String {
    let id = format!("urn:sn17:{validator}:{miner}");
    let link = format!("<link href=\"/#/miners/{miner}\"/>");
    let updated = timestamp(warnings.first().map_or(UnixMs(0), |latest| latest.at));
    let mut feed = format!(
        "<?xml version=\"1.0\" encoding=\"utf-8\"?>\n<feed xmlns=\"http://www.w3.org/2005/Atom\"><id>{id}</id>\
         <title>Miner {miner}</title><author><name>sn17</name></author><updated>{updated}</updated>{link}\n"
    );
    for Warning { id: own, at, alert } in warnings {
        let (updated, words) = (timestamp(*at), escaped(&alert.words()));
        let entry = format!(
            "<entry><id>{id}:{own}</id><title>{words}</title><updated>{updated}</updated>{link}</entry>\n"
        );
        feed += &entry;
    }
    feed + "</feed>\n"
}

fn escaped(text: &str) -> String {
    let mut escaped = String::new();
    for letter in text.chars() {
        match letter {
            '&' => escaped += "&amp;",
            '<' => escaped += "&lt;",
            '>' => escaped += "&gt;",
            _ => escaped.push(letter),
        }
    }
    escaped
}
