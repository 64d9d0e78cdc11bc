//! All pictures of a submission in one blob, since S3 charges for each blob that is written.
//!
//! The blob is [`MAGIC`], then for each picture its length (8 bytes, little-endian) and its BLAKE3 hash, then the pictures.
//! A reader stops at the end of its picture, before the store has checked the whole blob; so it checks the hash.

use bytes::{Buf as _, Bytes};
use futures_util::stream::{self, BoxStream};
use futures_util::{StreamExt as _, TryStreamExt as _};

use super::{Picture, Previews};
use crate::ports::{BlobKey, BlobRead, PortError, PortErrorKind, PortResult};

const MAGIC: &[u8] = b"sn17pic1";
/// What is asked for most often comes first, since a reader passes over all before its own.
const ORDER: [Picture; 4] = [Picture::Front, Picture::Turntable, Picture::Grid, Picture::Neutral];
const HEAD_BYTES: usize = MAGIC.len() + ORDER.len() * (size_of::<u64>() + blake3::OUT_LEN);

pub(super) fn pack(previews: &Previews) -> Bytes {
    let pictures = ORDER.map(|picture| match picture {
        Picture::Front => &previews.front,
        Picture::Grid => &previews.grid,
        Picture::Neutral => &previews.neutral,
        Picture::Turntable => &previews.turntable,
    });
    let mut bundle = Vec::with_capacity(HEAD_BYTES + pictures.iter().map(|bytes| bytes.len()).sum::<usize>());
    bundle.extend_from_slice(MAGIC);
    for bytes in pictures {
        bundle.extend_from_slice(&(bytes.len() as u64).to_le_bytes());
        bundle.extend_from_slice(blake3::hash(bytes).as_bytes());
    }
    for bytes in pictures {
        bundle.extend_from_slice(bytes);
    }
    bundle.into()
}

/// One picture of the bundle that was read from `key`, as a stream.
///
/// # Errors
/// Those of the store, and `Corrupt` if the bundle is damaged. The stream of a damaged picture fails before its last piece.
pub(super) async fn unpack(key: BlobKey, bundle: BlobRead, picture: Picture) -> PortResult<BlobRead> {
    let mut reader = Reader { key, stream: bundle.stream, pending: Bytes::new() };
    let mut head = Vec::with_capacity(HEAD_BYTES);
    while head.len() < HEAD_BYTES {
        head.extend_from_slice(&reader.piece((HEAD_BYTES - head.len()) as u64).await?);
    }
    let Place { mut before, bytes, hash } =
        place(&head, bundle.bytes, picture).ok_or_else(|| reader.damaged())?;
    while before > 0 {
        before -= reader.piece(before).await?.len() as u64;
    }
    let next = move |(mut reader, left, mut hasher): (Reader, u64, blake3::Hasher)| async move {
        if left == 0 {
            return Ok(None);
        }
        let piece = reader.piece(left).await?;
        let left = left - piece.len() as u64;
        hasher.update(&piece);
        if left == 0 && hasher.finalize() != hash {
            let error = reader.damaged();
            // The response has already begun, so no handler reports this error.
            tracing::error!("{error}");
            return Err(error);
        }
        Ok(Some((piece, (reader, left, hasher))))
    };
    Ok(BlobRead { bytes, stream: stream::try_unfold((reader, bytes, blake3::Hasher::new()), next).boxed() })
}

struct Place {
    /// The bytes between the head and the picture.
    before: u64,
    bytes: u64,
    hash: [u8; blake3::OUT_LEN],
}

/// Where a picture is. None if the head is not that of a bundle of `whole` bytes.
fn place(head: &[u8], whole: u64, wanted: Picture) -> Option<Place> {
    let mut entries = head.strip_prefix(MAGIC)?;
    let (mut before, mut found) = (0_u64, None);
    for picture in ORDER {
        let (bytes, mut hash) = (entries.get_u64_le(), [0; blake3::OUT_LEN]);
        entries.copy_to_slice(&mut hash);
        if picture == wanted {
            found = Some(Place { before, bytes, hash });
        }
        before = before.checked_add(bytes)?;
    }
    found.filter(|_| whole.checked_sub(HEAD_BYTES as u64) == Some(before))
}

struct Reader {
    key: BlobKey,
    stream: BoxStream<'static, PortResult<Bytes>>,
    pending: Bytes,
}

impl Reader {
    /// The next bytes: at least one, and at most `bytes_max`.
    async fn piece(&mut self, bytes_max: u64) -> PortResult<Bytes> {
        while self.pending.is_empty() {
            self.pending = self.stream.try_next().await?.ok_or_else(|| self.damaged())?;
        }
        Ok(self.pending.split_to(self.pending.len().min(usize::try_from(bytes_max).unwrap_or(usize::MAX))))
    }

    fn damaged(&self) -> PortError {
        PortError::new(PortErrorKind::Corrupt, format!("blob {} is damaged", self.key.0))
    }
}

#[cfg(test)]
mod tests {
    use futures_util::FutureExt as _;

    use super::*;

    const PICTURES: [(Picture, &str); 4] = [
        (Picture::Front, "the front"),
        (Picture::Grid, "four views"),
        (Picture::Neutral, "grey"),
        (Picture::Turntable, "one whole turn"),
    ];

    fn sample() -> Bytes {
        let [front, grid, neutral, turntable] = PICTURES.map(|(_, text)| Bytes::from(text));
        pack(&Previews { front, grid, neutral, turntable })
    }

    fn read(bundle: &[u8], piece_bytes: usize, picture: Picture) -> PortResult<Vec<u8>> {
        let pieces: Vec<_> =
            bundle.chunks(piece_bytes).map(|piece| Ok(Bytes::copy_from_slice(piece))).collect();
        let bundle = BlobRead { bytes: bundle.len() as u64, stream: stream::iter(pieces).boxed() };
        let read = async {
            let read = unpack(BlobKey("previews/one".to_owned()), bundle, picture).await?;
            let whole = read.stream.try_collect::<Vec<_>>().await?.concat();
            assert_eq!(whole.len() as u64, read.bytes);
            Ok(whole)
        };
        read.now_or_never().unwrap()
    }

    #[test]
    fn each_picture_comes_back_however_the_store_cuts_the_blob() {
        let bundle = sample();
        for piece_bytes in 1..=bundle.len() {
            for (picture, text) in PICTURES {
                assert_eq!(read(&bundle, piece_bytes, picture).unwrap(), text.as_bytes());
            }
        }
    }

    /// Blobs outlive the release that wrote them.
    #[test]
    fn the_layout_stays() {
        let bundle = sample();
        assert_eq!(&bundle[..16], b"sn17pic1\x09\0\0\0\0\0\0\0");
        assert_eq!(&bundle[16..48], blake3::hash(b"the front").as_bytes());
        assert_eq!(&bundle[168..], b"the frontone whole turnfour viewsgrey");
    }

    #[test]
    fn damage_is_named_and_never_taken_for_a_picture() {
        let bundle = sample();
        for at in 0..bundle.len() {
            let mut changed = bundle.to_vec();
            changed[at] ^= 0xff;
            for damaged in [&changed, &bundle[..at]] {
                let mut noticed = 0;
                for (picture, text) in PICTURES {
                    match read(damaged, 7, picture) {
                        Ok(whole) => assert_eq!(whole, text.as_bytes(), "byte {at}"),
                        Err(error) => {
                            assert_eq!(error.to_string(), "corrupt: blob previews/one is damaged");
                            noticed += 1;
                        }
                    }
                }
                assert!(noticed > 0, "byte {at}");
            }
        }
    }
}
