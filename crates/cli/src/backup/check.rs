//! Finds out whether the files of a backup make a whole network, and tells the operator.

use std::fs::File;
use std::io::BufReader;
use std::path::Path;

use anyhow::Context as _;
use serde::Serialize;
use sn17_program::terminal::{print, print_json, printable};
use sn17_serve::data::{Finding, Inventory};
use sn17_store::{Clock, Embedded, Options};

use super::stop::Stop;

/// What a check has found in a backup.
#[derive(Debug, Serialize)]
pub(super) struct Contents {
    pub(super) files: usize,
    pub(super) bytes: u64,
    /// None if the store was not opened.
    pub(super) items: Option<u64>,
}

impl Contents {
    /// `whole` is said only without findings, and else `flawed`.
    pub(super) fn print(
        &self,
        is_json: bool,
        findings: &[Finding],
        [whole, flawed]: [String; 2],
    ) -> anyhow::Result<()> {
        Finding::lines(findings).iter().for_each(|line| eprintln!("{}", printable(line)));
        if is_json {
            return print_json(self);
        }
        let sentence = match findings.len() {
            0 => whole,
            1 => format!("{flawed}, with 1 error"),
            faults => format!("{flawed}, with {faults} errors"),
        };
        let items = self.items.map(|items| format!("{items} items, ")).unwrap_or_default();
        print(&format!("{sentence}: {items}{} files, {} MB\n", self.files, self.bytes.div_ceil(1_000_000)))
    }
}

/// Reads every item of a dump.
pub(super) fn inventory(dump: &Path, stop: &Stop) -> anyhow::Result<Inventory> {
    let mut inventory = Inventory::default();
    let read = File::open(dump).map_err(anyhow::Error::from).and_then(|file| {
        Ok(sn17_store::read_dump(BufReader::new(stop.reading(file)), |key, stored| {
            inventory.add(key, &stored);
        })?)
    });
    read.with_context(|| format!("cannot read {}", dump.display())).map(|()| inventory)
}

/// Makes a store of a dump, opens it as `serve` does and reads all of it. Returns the number of its items.
pub(super) fn make_store(dump: &Path, store: &Path, stop: &Stop) -> anyhow::Result<u64> {
    let items = || {
        sn17_store::load_dump(BufReader::new(stop.reading(File::open(dump)?)), store)?;
        anyhow::Ok(Embedded::open(store, Clock::system(), Options::default())?.count_items()?)
    };
    items().with_context(|| format!("cannot make a store of {}", dump.display()))
}
