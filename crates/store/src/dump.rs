//! A dump: all rows of a store as of one commit, for backups.
//!
//! It is [`MAGIC`], the store's format in one byte, and the rows in the order of their keys. Each row is the lengths of its key
//! and its value, in four bytes each, little-endian, and then both. A row without a key is the end.

use std::io::{self, Read};
use std::path::Path;
use std::sync::Arc;

use bytes::Bytes;
use futures_util::stream::{self, BoxStream, StreamExt as _};
use sn17_app::ports::{PortError, PortErrorKind, PortResult};
use sn17_core::ledger::Stored;
use sn17_core::state::Key;
use tokio::sync::mpsc;

use crate::codec::{API_KEYS, FORMAT, Table, decode_item, item_key};
use crate::embedded::Embedded;
use crate::folder::name;
use crate::migrate::steps::{brought_forward, steps_from};
use crate::migrate::values::bring_forward;
use crate::open_error::OpenError;
use crate::rows::durable::DurableRows;
use crate::rows::{Change, Rows, try_scan};

const MAGIC: &[u8] = b"sn17 rows\n";
/// Size from which a piece is sent, or committed, in bytes.
const PIECE_BYTES: usize = 1 << 20;
/// Maximum size of a key or a value in bytes, far above that of any item.
const PART_BYTES_MAX: u32 = 64 << 20;
/// Each row is written once and none is read, so a small cache does.
pub(crate) const CACHE_BYTES: u64 = 8 << 20;

impl Embedded {
    /// The store as of its last commit. Further commits go on meanwhile, if the store is durable.
    pub(crate) fn dumped(&self) -> BoxStream<'static, PortResult<Bytes>> {
        let (sender, pieces) = mpsc::channel(2);
        let shared = Arc::clone(self.shared());
        tokio::task::spawn_blocking(move || {
            let send = |piece: Vec<u8>| sender.blocking_send(Ok(piece.into())).is_ok();
            if let Err(error) = shared.watchdog.check().and_then(|()| write(&*shared.rows, send)) {
                // Nobody may wait for it any more.
                let _ = sender.blocking_send(Err(error));
            }
        });
        stream::unfold(pieces, async |mut pieces| Some((pieces.recv().await?, pieces))).boxed()
    }

    /// Reads every item, and returns their number. Unlike [`Self::verify`] it holds none of them in memory. It blocks.
    pub fn count_items(&self) -> PortResult<u64> {
        let mut items = 0;
        self.read_items(|_, _| {
            items += 1;
            true
        })?;
        Ok(items)
    }

    /// Visits the items as of one commit, expired or not, for as long as `visit` returns true. It blocks.
    pub fn read_items(&self, mut visit: impl FnMut(Key, Stored) -> bool) -> PortResult<()> {
        let (from, to) = Table::Items.range();
        try_scan(&*self.shared().rows.snapshot(), &from, &to, |row, value| {
            Ok(visit(item_key(row)?, decode_item(value)?))
        })
    }

    /// Whether any client has an API key.
    pub fn has_api_keys(&self) -> PortResult<bool> {
        let ((from, to), mut has_any) = (API_KEYS, false);
        try_scan(&*self.shared().rows.snapshot(), &from, &to, |_, _| {
            has_any = true;
            Ok(false)
        })?;
        Ok(has_any)
    }
}

/// Visits the items of a dump, expired or not, without making a store of it.
///
/// # Errors
/// If the dump is damaged or cut.
pub fn read_dump(mut dump: impl Read, mut visit: impl FnMut(Key, Stored)) -> PortResult<()> {
    let damaged = |error: io::Error| PortError::new(PortErrorKind::Corrupt, described(&error));
    let format = read_head(&mut dump).map_err(damaged)?;
    while let Some((row, value)) = read_row(&mut dump).map_err(damaged)? {
        if Table::Items.has(&row) {
            visit(item_key(&row)?, decode_item(&brought_forward(&row, &value, format)?)?);
        }
    }
    Ok(())
}

/// `send` returns false when nobody takes the pieces any more.
pub(crate) fn write(rows: &dyn Rows, mut send: impl FnMut(Vec<u8>) -> bool) -> PortResult<()> {
    let mut piece = [MAGIC, &[FORMAT]].concat();
    try_scan(&*rows.snapshot(), &[0], &[u8::MAX], |row, value| {
        if row != [Table::Filler as u8] {
            for part in [row, value] {
                let length = u32::try_from(part.len()).ok().filter(|length| *length <= PART_BYTES_MAX);
                let too_large = || PortError::new(PortErrorKind::Corrupt, "a row is too large for a backup");
                piece.extend(length.ok_or_else(too_large)?.to_le_bytes());
            }
            piece.extend_from_slice(row);
            piece.extend_from_slice(value);
        }
        Ok(piece.len() < PIECE_BYTES || send(std::mem::take(&mut piece)))
    })?;
    piece.extend([0; 8]);
    send(piece);
    Ok(())
}

/// Makes a store of a dump in `folder`, which must not exist. A dump of an older format is converted.
///
/// # Errors
/// If the dump is damaged or cut, or the folder cannot be written. The folder is of no use then.
pub fn load_dump(mut dump: impl Read, folder: &Path) -> Result<(), OpenError> {
    let damaged =
        |error: io::Error| OpenError::Content(PortError::new(PortErrorKind::Corrupt, described(&error)));
    let closed = |cause| OpenError::Folder { path: folder.to_owned(), cause };
    let format = read_head(&mut dump).map_err(damaged)?;
    let steps = steps_from(format).map_err(OpenError::Content)?;
    std::fs::create_dir(folder).and_then(|()| name(folder, FORMAT)).map_err(|error| closed(error.into()))?;
    let rows = DurableRows::open(folder, CACHE_BYTES).map_err(closed)?;
    let commit = |page| rows.commit(page).map_err(|error| OpenError::Content(error.into()));
    let (mut page, mut bytes): (Vec<Change>, _) = (Vec::new(), 0);
    while let Some((row, value)) = read_row(&mut dump).map_err(damaged)? {
        bytes += row.len() + value.len();
        page.push((row, Some(value.into())));
        if bytes >= PIECE_BYTES {
            bytes = 0;
            commit(std::mem::take(&mut page))?;
        }
    }
    commit(page)?;
    if steps.is_empty() { Ok(()) } else { bring_forward(&rows, format, steps).map_err(OpenError::Content) }
}

pub(crate) fn described(error: &io::Error) -> String {
    if error.kind() == io::ErrorKind::UnexpectedEof {
        "its end is missing".to_owned()
    } else {
        error.to_string()
    }
}

/// Returns the format.
pub(crate) fn read_head(dump: &mut impl Read) -> io::Result<u8> {
    let mut head = [0; MAGIC.len() + 1];
    dump.read_exact(&mut head)?;
    match head {
        [magic @ .., _] if magic != MAGIC => Err(io::Error::other("it is not an sn17 database dump")),
        [.., format] if format > FORMAT => Err(io::Error::other(format!(
            "it has format {format}, and this program reads up to {FORMAT}: use the version that runs the network"
        ))),
        [.., format] => Ok(format),
    }
}

pub(crate) fn read_row(dump: &mut impl Read) -> io::Result<Option<(Vec<u8>, Vec<u8>)>> {
    let mut lengths = [[0; 4]; 2];
    dump.read_exact(lengths.as_flattened_mut())?;
    let [row, value] = lengths.map(u32::from_le_bytes);
    // fjall takes no longer keys.
    if row > u16::MAX.into() || value > PART_BYTES_MAX {
        return Err(io::Error::other("a row is larger than any can be"));
    }
    let mut read = |length| {
        let mut part = vec![0; length as usize];
        dump.read_exact(&mut part).map(|()| part)
    };
    Ok(if row == 0 { None } else { Some((read(row)?, read(value)?)) })
}

#[cfg(test)]
mod tests {
    use futures_util::TryStreamExt as _;

    use super::*;
    use crate::{Clock, Options};

    fn open(folder: &Path) -> Embedded {
        Embedded::open(folder, Clock::system(), Options::default()).unwrap()
    }

    async fn whole(dump: BoxStream<'static, PortResult<Bytes>>) -> Vec<u8> {
        dump.try_collect::<Vec<_>>().await.unwrap().concat()
    }

    /// Gives each of many rows, which no index is made of, this value.
    fn fill(store: &Embedded, byte: u8) {
        let row = |number: u8| (vec![b'z', number], Some(vec![byte; 100_000].into()));
        store.shared().rows.commit((0..100).map(row).collect()).unwrap();
    }

    #[tokio::test]
    async fn a_dump_is_of_one_instant_and_makes_the_same_store() {
        let folder = tempfile::tempdir().unwrap();
        let store = open(&folder.path().join("first"));
        fill(&store, 1);
        let before = whole(store.dumped()).await;
        let mut slow = store.dumped();
        let first = slow.next().await.unwrap().unwrap();
        fill(&store, 2);
        assert!([&first, &whole(slow).await[..]].concat() == before, "a later commit is not in it");
        assert!(whole(store.dumped()).await != before);

        let second = folder.path().join("second");
        load_dump(&before[..], &second).unwrap();
        assert!(whole(open(&second).dumped()).await == before);
    }

    #[test]
    fn a_dump_that_is_not_whole_is_refused() {
        let head = [MAGIC, &[FORMAT]].concat();
        let with = |key: u32, value: u32, rest: &[u8]| {
            [&head, &key.to_le_bytes()[..], &value.to_le_bytes(), rest].concat()
        };
        for (dump, words) in [
            (head.clone(), "its end is missing"),
            (with(1, 1, b"zz"), "its end is missing"),
            (with(1, PART_BYTES_MAX, b""), "its end is missing"),
            (with(1, PART_BYTES_MAX + 1, b""), "larger than any can be"),
            (with(1 << 16, 0, b""), "larger than any can be"),
            ([MAGIC, &[FORMAT + 1]].concat(), "use the version that runs the network"),
            ([MAGIC, &[1]].concat(), "no release has had format 1"),
            (b"<html>Not found</html>".to_vec(), "not an sn17 database dump"),
        ] {
            let folder = tempfile::tempdir().unwrap();
            let Err(OpenError::Content(error)) = load_dump(&dump[..], &folder.path().join("store")) else {
                panic!("{words}")
            };
            assert!(error.to_string().contains(words), "{error}");
        }
    }
}
