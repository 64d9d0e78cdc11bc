//! Finds the file of a store that is damaged.
//!
//! fjall takes a journal that it cannot parse for one whose last commit is unfinished, and cuts it off there with all later
//! commits. It does not check its list of tables, and its errors name no file. So its files are read here, as the version in
//! `Cargo.toml` lays them out.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::{Xxh3, xxh3_64, xxh3_128};

/// The first bytes of the journal's entries.
const START: u8 = 1;
const ROW: u8 = 2;
const END: u8 = 3;
/// The last bytes of a commit, and the content of the file `version`.
const TRAILER: &[u8] = b"FJL\x03";
/// The tag, the checksum and the trailer.
const END_BYTES: usize = 1 + 8 + TRAILER.len();
/// A commit with this sequence number or a higher one is damaged. fjall panics at 2⁶³; the rest is room for later commits.
const NUMBER_LIMIT: u64 = 7 << 60;
/// What a disk writes wholly or not at all.
const SECTOR: [u8; 512] = [0; 512];

/// A file whose content is not what was written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error(
    "{} is damaged{}: see docs/runbooks/damaged-store.md",
    .file.display(),
    .whole_bytes.map(|bytes| format!(" after its first {bytes} bytes")).unwrap_or_default()
)]
pub struct Damage {
    pub file: PathBuf,
    /// Of a journal: the length of the commits before the damage.
    pub whole_bytes: Option<usize>,
}

impl Damage {
    const fn of(file: PathBuf) -> Self {
        Self { file, whole_bytes: None }
    }
}

/// Looks for what fjall would miss. Nobody may have the store open.
pub(crate) fn before_opening(store: &Path) -> Option<Damage> {
    in_journals(store, true)
        .or_else(|| keyspaces(store).iter().find_map(|keyspace| table_list(keyspace).err()))
}

/// Looks for why fjall cannot open the store. It reads all files.
pub(crate) fn after_failure(store: &Path) -> Option<Damage> {
    let version = store.join("version");
    let is_other = fs::read(&version).is_ok_and(|content| content != TRAILER);
    is_other.then(|| Damage::of(version)).or_else(|| in_journals(store, false)).or_else(|| in_tables(store))
}

/// Compares every table with the checksum that its list has for it. The store may be open.
pub(crate) fn in_tables(store: &Path) -> Option<Damage> {
    keyspaces(store).iter().find_map(|keyspace| {
        let list = table_list(keyspace).ok()?;
        let has = |part: &[u8]| list.windows(part.len()).any(|found| found == part);
        let damaged = numbered(&keyspace.join("tables"), "").into_iter().find(|(id, file)| {
            // An entry is the id, a zero for the kind of checksum, and the checksum.
            let entry = [&id.to_le_bytes()[..], &[0]].concat();
            has(&entry) && checksum(file).is_ok_and(|sum| !has(&[&entry[..], &sum.to_le_bytes()].concat()))
        });
        damaged.map(|(_, file)| Damage::of(file))
    })
}

/// What in a folder has a number and this ending for its name, in the order of the numbers.
fn numbered(folder: &Path, ending: &str) -> Vec<(u64, PathBuf)> {
    let named = |entry: fs::DirEntry| {
        Some((entry.file_name().to_str()?.strip_suffix(ending)?.parse().ok()?, entry.path()))
    };
    let mut found: Vec<_> = fs::read_dir(folder).into_iter().flatten().flatten().filter_map(named).collect();
    found.sort();
    found
}

fn keyspaces(store: &Path) -> Vec<PathBuf> {
    numbered(&store.join("keyspaces"), "").into_iter().map(|(_, folder)| folder).collect()
}

/// The list of a keyspace's tables. The file `current` has its number and its checksum.
fn table_list(keyspace: &Path) -> Result<Vec<u8>, Damage> {
    let current = keyspace.join("current");
    // A keyspace whose creation was interrupted has none. Other errors are fjall's to report.
    let Ok(content) = fs::read(&current) else { return Ok(Vec::new()) };
    let Some((number, sum)) = content.split_first_chunk() else { return Err(Damage::of(current)) };
    let file = keyspace.join(format!("v{}", u64::from_le_bytes(*number)));
    match fs::read(&file) {
        Ok(list) if sum.starts_with(&xxh3_128(&list).to_le_bytes()) => Ok(list),
        Ok(list) => {
            // A checksum of other content differs in half of its bits, a damaged one in a few.
            let equal =
                xxh3_128(&list).to_le_bytes().iter().zip(sum).filter(|(one, other)| one == other).count();
            let is_of_other = |entry: fs::DirEntry| {
                fs::read(entry.path()).is_ok_and(|other| sum.starts_with(&xxh3_128(&other).to_le_bytes()))
            };
            let names_another = fs::read_dir(keyspace).into_iter().flatten().flatten().any(is_of_other);
            Err(Damage::of(if equal >= 8 || names_another { current } else { file }))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => Err(Damage::of(current)),
        Err(_) => Ok(Vec::new()),
    }
}

fn checksum(file: &Path) -> io::Result<u128> {
    let (mut file, mut hasher, mut piece) = (File::open(file)?, Xxh3::new(), vec![0; 1 << 20]);
    loop {
        match file.read(&mut piece)? {
            0 => return Ok(hasher.digest128()),
            read => hasher.update(&piece[..read]),
        }
    }
}

/// After a power cut, sectors of the last commit may be missing. If `forgives_gaps`, that is no damage.
fn in_journals(store: &Path, forgives_gaps: bool) -> Option<Damage> {
    let mut last_number = None;
    numbered(store, ".jnl").into_iter().find_map(|(_, file)| {
        let journal = fs::read(&file).ok()?;
        let mut rest = without_zeros_at_end(&journal);
        let written_bytes = rest.len();
        let (whole_bytes, flaw) = loop {
            let (before, at) = (rest, written_bytes - rest.len());
            match take_commit(&mut rest) {
                Ok(number) if Some(number) > last_number && number < NUMBER_LIMIT => {
                    last_number = Some(number);
                }
                Ok(_) => return Some(Damage { file, whole_bytes: Some(at) }),
                Err(flaw) => {
                    rest = before;
                    break (at, flaw);
                }
            }
        };
        let ends = rest.windows(END_BYTES).filter(|end| end[0] == END && end.ends_with(TRAILER)).count();
        let (first, others) = rest.split_at(rest.len().min(SECTOR.len() - whole_bytes % SECTOR.len()));
        let has_gap =
            || first == &SECTOR[..first.len()] || others.chunks(SECTOR.len()).any(|sector| sector == SECTOR);
        let is_unfinished = (flaw == Flaw::Cut && ends == 0) || (forgives_gaps && ends <= 1 && has_gap());
        (!is_unfinished).then_some(Damage { file, whole_bytes: Some(whole_bytes) })
    })
}

/// A journal is made at its full size.
fn without_zeros_at_end(mut bytes: &[u8]) -> &[u8] {
    while let Some(shorter) = bytes.strip_suffix(&SECTOR).or_else(|| bytes.strip_suffix(&[0])) {
        bytes = shorter;
    }
    bytes
}

#[derive(Clone, Copy, PartialEq, Eq)]
enum Flaw {
    Cut,
    Wrong,
}

/// Reads a commit and checks it. Returns its sequence number, which the checksum does not cover.
fn take_commit(rest: &mut &[u8]) -> Result<u64, Flaw> {
    take_exactly(rest, &[START])?;
    let (rows, number) = (u32::from_le_bytes(take(rest)?), u64::from_le_bytes(take(rest)?));
    let content = *rest;
    for _ in 0..rows {
        take_exactly(rest, &[ROW])?;
        // Its kind, its compression and its keyspace.
        take::<10>(rest)?;
        let key_bytes = u16::from_le_bytes(take(rest)?);
        let (_unpacked_bytes, value_bytes) = (take::<4>(rest)?, u32::from_le_bytes(take(rest)?));
        *rest = rest.get(usize::from(key_bytes) + value_bytes as usize..).ok_or(Flaw::Cut)?;
    }
    let sum = xxh3_64(&content[..content.len() - rest.len()]);
    take_exactly(rest, &[&[END][..], &sum.to_le_bytes(), TRAILER].concat())?;
    Ok(number)
}

fn take<const N: usize>(rest: &mut &[u8]) -> Result<[u8; N], Flaw> {
    let (taken, after) = rest.split_first_chunk().ok_or(Flaw::Cut)?;
    *rest = after;
    Ok(*taken)
}

fn take_exactly(rest: &mut &[u8], expected: &[u8]) -> Result<(), Flaw> {
    let flaw = if expected.starts_with(rest) { Flaw::Cut } else { Flaw::Wrong };
    *rest = rest.strip_prefix(expected).ok_or(flaw)?;
    Ok(())
}
