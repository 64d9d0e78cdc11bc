//! Counts commits, so that a store notices when some are gone with a journal.
//!
//! Each commit adds a row with its number and deletes that of the commit before; the row of number 0 stays. So a whole store has
//! two of these rows, and one with a gap has others. That the last commits are gone shows only beside the journal: their number
//! is also noted in a file. The note is written after its commit is on disk and is not synced, so a crash leaves it behind the
//! journal, never ahead.

use std::fs::{self, File};
use std::io::{self, ErrorKind, Seek as _, Write as _};
use std::path::Path;

use fjall::{Keyspace, OwnedWriteBatch};

pub(super) const NOTE: &str = "commits";
/// The first byte of the rows. All scans end before it, so no dump or upgrade sees them.
const TABLE: u8 = u8::MAX;

/// The commits that a store lacks.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(super) enum Lost {
    Last(u64),
    Earlier,
}

/// The count of an open store.
pub(super) struct Commits {
    last: u64,
    /// None if it cannot be written, which makes no commit less durable.
    note: Option<File>,
}

impl Commits {
    /// Reads the rows, and compares them with the note.
    pub(super) fn read(store: &Path, keyspace: &Keyspace) -> Result<(Self, Option<Lost>), fjall::Error> {
        let mut numbers = Vec::new();
        for row in keyspace.range([TABLE]..) {
            numbers.extend(row.key()?.last_chunk().copied().map(u64::from_be_bytes));
        }
        let (last, noted) = (numbers.last().copied().unwrap_or(0), noted(store).unwrap_or(0));
        let lost = match numbers[..] {
            [] | [0, _] => (noted > last).then(|| Lost::Last(noted - last)),
            _ => Some(Lost::Earlier),
        };
        Ok((Self { last, note: File::options().write(true).open(store.join(NOTE)).ok() }, lost))
    }

    /// Commits a batch as the next one.
    pub(super) fn commit(&mut self, mut batch: OwnedWriteBatch, keyspace: &Keyspace) -> fjall::Result<()> {
        let row = |number: u64| [&[TABLE][..], &number.to_be_bytes()].concat();
        let next = self.last.saturating_add(1);
        match self.last {
            0 => batch.insert(keyspace, row(0), []),
            last => batch.remove(keyspace, row(last)),
        }
        batch.insert(keyspace, row(next), []);
        batch.commit()?;
        self.last = next;
        if let Some(note) = &mut self.note {
            // A note that stays behind is as good as after a crash.
            let _ = note.rewind().and_then(|()| note.write_all(line(next).as_bytes()));
        }
        Ok(())
    }
}

/// Makes the note if there is none. This comes before fjall changes a file: without the note, what fjall leaves of an unused
/// journal is taken for damage.
pub(super) fn begin_note(store: &Path) -> io::Result<()> {
    let mut note = match File::create_new(store.join(NOTE)) {
        Err(error) if error.kind() == ErrorKind::AlreadyExists => return Ok(()),
        note => note?,
    };
    note.write_all(line(0).as_bytes())?;
    note.sync_all()?;
    File::open(store)?.sync_all()
}

/// The number in the note; 0 for any other text. None if the store has no note.
pub(super) fn noted(store: &Path) -> Option<u64> {
    let text = fs::read(store.join(NOTE)).ok()?;
    let number = String::from_utf8_lossy(&text).split(' ').next().and_then(|number| number.parse().ok());
    Some(number.filter(|number| text.starts_with(line(*number).as_bytes())).unwrap_or(0))
}

/// Always of one length, and with a checksum: a changed digit must not close a whole store.
fn line(number: u64) -> String {
    format!("{number:020} {:08x}\n", crc32fast::hash(&number.to_le_bytes()))
}
