//! Finds the file of a store that is damaged.
//!
//! fjall takes a journal that it cannot parse for one whose last commit is unfinished, and cuts it off there with all later
//! commits. It makes a missing journal anew, deletes a keyspace that lacks a file, and its errors name no file. So its files are read here, as the version in
//! `Cargo.toml` lays them out.

use std::fs::{self, File};
use std::io::{self, Read as _};
use std::path::{Path, PathBuf};

use xxhash_rust::xxh3::{Xxh3, xxh3_64, xxh3_128};

use super::commits::{self, Lost};
use crate::disk::read_written;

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
/// The size of a new journal.
const JOURNAL_BYTES: u64 = 64 << 20;
/// What a disk writes wholly or not at all.
const SECTOR: [u8; 512] = [0; 512];

/// A file that is not as it was written.
#[derive(Clone, Debug, PartialEq, Eq, thiserror::Error)]
#[error("{} {fault}: see docs/runbooks/damaged-store.md", .file.display())]
pub struct Damage {
    pub file: PathBuf,
    fault: Fault,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
enum Fault {
    #[error("is damaged")]
    Content,
    /// Of a journal, with the length of the commits before the damage.
    #[error("is damaged after its first {0} bytes")]
    After(usize),
    #[error("is missing")]
    Missing,
    #[error("is a link, and must be a file")]
    Link,
    #[error("is a broken link")]
    DeadLink,
    #[error("is damaged, or a later journal is missing, and the last {0} commits are gone")]
    LastCommits(u64),
    #[error("is damaged, or an earlier journal is missing, and commits before its last are gone")]
    EarlierCommits,
}

impl Damage {
    pub(crate) const fn of(file: PathBuf) -> Self {
        Self { file, fault: Fault::Content }
    }

    pub(crate) const fn missing(file: PathBuf) -> Self {
        Self { file, fault: Fault::Missing }
    }
}

/// What a folder has of a store, damaged or not.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Found {
    /// No store, or one whose creation was interrupted.
    Nothing,
    /// A store without a commit. If it does not count its commits, it may have lost them all.
    Unused {
        is_counted: bool,
    },
    Used,
}

/// Looks at a folder without changing it.
pub fn found_in(store: &Path) -> Found {
    let noted = commits::noted(store);
    let begins = |file: &Path| {
        let mut first = [0];
        File::open(file).and_then(|mut file| file.read_exact(&mut first)).is_ok() && first != [0]
    };
    if noted > Some(0)
        || journals(store).iter().any(|(number, file)| *number > 0 || begins(file))
        || has_tables(store)
    {
        Found::Used
    } else if fs::read(store.join("version")).is_ok_and(|content| content == TRAILER)
        || !keyspaces(store).is_empty()
    {
        Found::Unused { is_counted: noted.is_some() }
    } else {
        Found::Nothing
    }
}

/// A link that leads nowhere, in a folder of the store or below it. The store opens without its note of commits.
pub(crate) fn dead_link(folder: &Path) -> Option<Damage> {
    fs::read_dir(folder).ok()?.flatten().find_map(|entry| {
        let (kind, path) = (entry.file_type().ok()?, entry.path());
        let is_dead = kind.is_symlink() && !path.exists() && entry.file_name() != commits::NOTE;
        if kind.is_dir() {
            dead_link(&path)
        } else {
            is_dead.then_some(Damage { file: path, fault: Fault::DeadLink })
        }
    })
}

/// Looks for what fjall would miss. Nobody may have the store open.
pub(crate) fn before_opening(store: &Path) -> Option<Damage> {
    in_names(store)
        .or_else(|| in_journals(store, true))
        .or_else(|| keyspaces(store).iter().find_map(|keyspace| tables(keyspace).err()))
}

/// Looks for why fjall cannot open the store. It reads all files.
pub(crate) fn after_failure(store: &Path) -> Option<Damage> {
    in_journals(store, false).or_else(|| in_tables(store))
}

/// Compares every table with the checksum that its list has for it. The store may be open.
pub(crate) fn in_tables(store: &Path) -> Option<Damage> {
    let mut tables = keyspaces(store).into_iter().flat_map(|keyspace| tables(&keyspace).unwrap_or_default());
    tables
        .find(|(file, sum)| checksum(file).is_ok_and(|found| found != *sum))
        .map(|(file, _)| Damage::of(file))
}

/// Names the journal that commits were in.
pub(super) fn of_lost(store: &Path, lost: Lost) -> Damage {
    let mut journals = journals(store).into_iter().map(|(_, file)| file);
    let (file, fault) = match lost {
        Lost::Last(commits) => (journals.next_back(), Fault::LastCommits(commits)),
        Lost::Earlier => (journals.next(), Fault::EarlierCommits),
    };
    Damage { file: file.unwrap_or_else(|| store.to_owned()), fault }
}

/// Looks for the files that every store has.
fn in_names(store: &Path) -> Option<Damage> {
    let version = store.join("version");
    match fs::read(&version) {
        Ok(content) if content != TRAILER => return Some(Damage::of(version)),
        Err(error) if error.kind() == io::ErrorKind::NotFound => return Some(Damage::missing(version)),
        Ok(_) | Err(_) => {}
    }
    // fjall makes a journal before all else, and the next one before it deletes one.
    let journals = journals(store);
    if journals.is_empty() {
        // The first journal stays until its commits are in a table.
        let name = if has_tables(store) { "*.jnl" } else { "0.jnl" };
        return Some(Damage::missing(store.join(name)));
    }
    if let Some((_, file)) = journals.into_iter().find(|(_, file)| file.is_symlink()) {
        return Some(Damage { file, fault: Fault::Link });
    }
    // Until the first commit a keyspace may be unfinished. The last one has the rows.
    let own = store.join("keyspaces/0");
    let rows =
        keyspaces(store).pop().filter(|last| *last != own).unwrap_or_else(|| store.join("keyspaces/1"));
    let lacking =
        [own, rows].map(|keyspace| keyspace.join("current")).into_iter().find(|file| is_missing(file));
    lacking.filter(|_| found_in(store) == Found::Used).map(Damage::missing)
}

/// Whether any rows are in tables. The first keyspace is fjall's own.
fn has_tables(store: &Path) -> bool {
    let has_any = |keyspace: &PathBuf| !numbered(&keyspace.join("tables"), "").is_empty();
    keyspaces(store).iter().filter(|keyspace| !keyspace.ends_with("0")).any(has_any)
}

fn is_missing(file: &Path) -> bool {
    file.try_exists().is_ok_and(|exists| !exists)
}

fn journals(store: &Path) -> Vec<(u64, PathBuf)> {
    numbered(store, ".jnl")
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

/// The files of a keyspace's tables, with their checksums.
fn tables(keyspace: &Path) -> Result<Vec<(PathBuf, u128)>, Damage> {
    let listed = listed(&table_list(keyspace)?).unwrap_or_default();
    let with_file = |(id, sum): (u64, u128)| {
        let file = keyspace.join(format!("tables/{id}"));
        if is_missing(&file) { Err(Damage::missing(file)) } else { Ok((file, sum)) }
    };
    listed.into_iter().map(with_file).collect()
}

/// The ids and checksums in a list of tables, which has them by level and by run.
fn listed(list: &[u8]) -> Option<Vec<(u64, u128)>> {
    // In the contents at the list's end, a part's name follows its position and its length.
    const NAME: &[u8] = b"\x06\0tables";
    let entry = list.windows(16 + NAME.len()).rfind(|entry| entry.ends_with(NAME))?;
    let rest = &mut list.get(usize::try_from(u64::from_le_bytes(*entry.first_chunk()?)).ok()?..)?;
    let mut tables = Vec::new();
    for _level in 0..u8::from_le_bytes(take(rest).ok()?) {
        for _run in 0..u8::from_le_bytes(take(rest).ok()?) {
            for _ in 0..u32::from_le_bytes(take(rest).ok()?) {
                let (id, _kind_of_sum) = (take(rest).ok()?, take::<1>(rest).ok()?);
                let (sum, _sequence_number) = (take(rest).ok()?, take::<8>(rest).ok()?);
                tables.push((u64::from_le_bytes(id), u128::from_le_bytes(sum)));
            }
        }
    }
    Some(tables)
}

/// The list of a keyspace's tables. The file `current` has its number and its checksum.
fn table_list(keyspace: &Path) -> Result<Vec<u8>, Damage> {
    let current = keyspace.join("current");
    // A keyspace whose creation was interrupted has none. Other errors are fjall's to report.
    let Ok(content) = fs::read(&current) else { return Ok(Vec::new()) };
    let Some((number, sum)) = content.split_first_chunk().filter(|(_, sum)| sum.len() > 16) else {
        return Err(Damage::of(current));
    };
    let file = keyspace.join(format!("v{}", u64::from_le_bytes(*number)));
    let is_of_other = |entry: fs::DirEntry| {
        fs::read(entry.path()).is_ok_and(|other| sum.starts_with(&xxh3_128(&other).to_le_bytes()))
    };
    let names_another = || fs::read_dir(keyspace).into_iter().flatten().flatten().any(is_of_other);
    match fs::read(&file) {
        Ok(list) if sum.starts_with(&xxh3_128(&list).to_le_bytes()) => Ok(list),
        Ok(list) => {
            // A checksum of other content differs in half of its bits, a damaged one in a few.
            let equal =
                xxh3_128(&list).to_le_bytes().iter().zip(sum).filter(|(one, other)| one == other).count();
            Err(Damage::of(if equal >= 8 || names_another() { current } else { file }))
        }
        Err(error) if error.kind() == io::ErrorKind::NotFound => {
            Err(if names_another() { Damage::of(current) } else { Damage::missing(file) })
        }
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
    journals(store).into_iter().find_map(|(_, file)| {
        let journal = read_written(&file).ok()?;
        let mut rest = without_zeros_at_end(&journal);
        let written_bytes = rest.len();
        let (whole_bytes, flaw) = loop {
            let (before, at) = (rest, written_bytes - rest.len());
            match take_commit(&mut rest) {
                Ok(number) if Some(number) > last_number && number < NUMBER_LIMIT => {
                    last_number = Some(number);
                }
                Ok(_) => return Some(Damage { file, fault: Fault::After(at) }),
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
        let is_damaged = !is_unfinished || is_shortened(store, &file, !rest.is_empty());
        is_damaged.then_some(Damage { file, fault: Fault::After(whole_bytes) })
    })
}

/// What shows in a store that does not count its commits. A journal keeps its full size until the store is opened a second time,
/// which also deletes fjall's first list of tables. Only then it can be empty, if nothing at all was committed to it.
fn is_shortened(store: &Path, journal: &Path, ends_in_commit: bool) -> bool {
    let Ok(bytes) = journal.metadata().map(|metadata| metadata.len()) else { return false };
    let is_cut = ends_in_commit && bytes < JOURNAL_BYTES && store.join("keyspaces/0/v0").exists();
    commits::noted(store).is_none() && journals(store).len() == 1 && (bytes == 0 || is_cut)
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
