//! What a store reads when it is opened.

use std::sync::Arc;

use sn17_app::ports::{PortError, PortErrorKind, PortResult};
use sn17_core::state::Key;

use crate::clock::Clock;
use crate::codec::{Table, decode, item_key, message_name};
use crate::embedded::Options;
use crate::index_entries::IndexEntries;
use crate::indexes::Indexes;
use crate::messages::Message;
use crate::rows::{Rows, try_scan};
use crate::writer::{NEXT_NUMBER_ROW, Progress, Shared};

/// Rebuilds the in-memory state from the rows: the indexes and the next message number. The two long scans run in
/// parallel, which halves the restart time with a million open tasks.
pub(crate) fn recover(
    owned: Box<dyn Rows>,
    clock: Clock,
    options: Options,
) -> PortResult<(Arc<Shared>, Progress)> {
    let rows = &*owned;
    let (entries, messages) = std::thread::scope(|scope| {
        let entries = scope.spawn(|| recover_index_entries(rows));
        let messages = recover_messages(rows);
        let panicked = |_| PortError::new(PortErrorKind::Unavailable, "reading the indexes panicked");
        (entries.join().map_err(panicked).flatten(), messages)
    });
    let indexes = Indexes::join(entries?, messages?);
    let next_number = rows.snapshot().get(&NEXT_NUMBER_ROW)?.map_or(Ok(0), |value| decode(&value))?;
    let sweep_from = Table::Expiry.range().0.to_vec();
    Ok((Arc::new(Shared::new(owned, clock, options, indexes)), Progress { next_number, sweep_from }))
}

fn recover_index_entries(rows: &dyn Rows) -> PortResult<Indexes> {
    let mut entries: Vec<(Key, IndexEntries)> = Vec::new();
    let (from, to) = Table::IndexEntries.range();
    try_scan(&*rows.snapshot(), &from, &to, |row, value| {
        entries.push((item_key(row)?, decode(value)?));
        Ok(true)
    })?;
    Ok(Indexes::of_items(&entries))
}

fn recover_messages(rows: &dyn Rows) -> PortResult<Indexes> {
    let mut messages = Vec::new();
    let (from, to) = Table::Messages.range();
    try_scan(&*rows.snapshot(), &from, &to, |row, value| {
        let (queue, number) = message_name(row)?;
        let message: Message = decode(value)?;
        messages.push((queue, message.visible_at, number));
        Ok(true)
    })?;
    Ok(Indexes::of_messages(&messages))
}
