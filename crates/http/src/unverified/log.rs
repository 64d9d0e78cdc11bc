//! Bounds the log lines that senders without a key can cause.

use std::collections::HashMap;
use std::net::IpAddr;

use parking_lot::Mutex;
use sn17_core::{UnixMs, ss58};

use super::Sender;

/// Maximum number of lines per minute about one address, and about all addresses.
const LINES_PER_ADDRESS_MAX: u32 = 5;
const LINES_MAX: u32 = 100;

#[derive(Debug, Default)]
pub(super) struct Log(Mutex<Minute>);

#[derive(Debug, Default)]
struct Minute {
    number: u64,
    lines: u32,
    lines_by_network: HashMap<Option<IpAddr>, u32>,
}

impl Log {
    /// Logs what has happened to a body, with the address that the operator can block.
    pub(super) fn warn(&self, sender: Sender, bytes: u64, event: &'static str, now: UnixMs) {
        if self.take_line(sender.address, now) {
            let address = sender.address.map(|address| tracing::field::display(address.to_canonical()));
            tracing::warn!(address, claimed_hotkey = ss58::encode(&sender.hotkey), bytes, "{event}");
        }
    }

    fn take_line(&self, address: Option<IpAddr>, now: UnixMs) -> bool {
        let (mut minute, number) = (self.0.lock(), now.secs() / 60);
        if minute.number != number {
            *minute = Minute { number, ..Minute::default() };
        }
        if minute.lines == LINES_MAX {
            return false;
        }
        let lines = minute.lines_by_network.entry(address.map(crate::network)).or_default();
        if *lines == LINES_PER_ADDRESS_MAX {
            return false;
        }
        *lines += 1;
        minute.lines += 1;
        true
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn lines_are_limited_per_address_and_in_total() {
        let log = Log::default();
        let lines = |host, secs| {
            let address = Some(IpAddr::from([203, 0, 113, host]));
            (0..400).filter(|_| log.take_line(address, UnixMs::from_secs(secs))).count()
        };
        assert_eq!(lines(0, 60), 5);
        assert_eq!((1..=255).map(|host| lines(host, 119)).sum::<usize>(), 95);
        assert_eq!(lines(0, 120), 5);
    }
}
