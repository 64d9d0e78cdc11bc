//! What a store reads when it is opened.

use std::sync::Arc;

use sn17_app::ports::{PortError, PortErrorKind, PortResult};

use crate::clock::Clock;
use crate::codec::{Table, decode, item_key, message_name};
use crate::indexes::{Indexes, Unsorted};
use crate::messages::Message;
use crate::options::Options;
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
    let mut entries = Unsorted::default();
    let (from, to) = Table::IndexEntries.range();
    try_scan(&*rows.snapshot(), &from, &to, |row, value| {
        entries.add_item(item_key(row)?, &decode(value)?);
        Ok(true)
    })?;
    Ok(entries.sorted())
}

fn recover_messages(rows: &dyn Rows) -> PortResult<Indexes> {
    let mut messages = Unsorted::default();
    let (from, to) = Table::Messages.range();
    try_scan(&*rows.snapshot(), &from, &to, |row, value| {
        let (queue, number) = message_name(row)?;
        let message: Message = decode(value)?;
        messages.add_message(queue, message.visible_at, number);
        Ok(true)
    })?;
    Ok(messages.sorted())
}
