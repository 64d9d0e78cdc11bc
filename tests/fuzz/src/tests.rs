//! Every target on its corpus, as it is and changed at random.

use std::path::{Path, PathBuf};

use proptest::collection::vec;
use proptest::prelude::*;
use proptest::sample::{Index, select};
use proptest::test_runner::{Config, TestRunner};

use crate::TARGETS;

/// Changed inputs for each target.
const CASES: u32 = 1500;
/// The same for the targets that write a store to the disk or draw pictures.
const SLOW_CASES: u32 = 100;
const SLOW: [&str; 3] = ["backup", "journal", "scene"];
/// Numbers and signs at which parsers go wrong, as text and in binary.
const EDGES: [&[u8]; 12] = [
    b"0",
    b"-1",
    b"4294967296",
    b"18446744073709551615",
    b"1e999",
    b"\"",
    b"\\ud800",
    b"\n",
    &[0; 4],
    &[0xff; 4],
    &[0xff, 0xff, 0xff, 0x7f],
    &[0, 0, 0x80, 0x7f],
];

#[derive(Clone, Debug)]
enum Edit {
    Set(Index, u8),
    Overwrite(Index, &'static [u8]),
    Insert(Index, &'static [u8]),
    Remove(Index, usize),
    Cut(Index),
}

impl Edit {
    fn any() -> impl Strategy<Value = Self> {
        let edge = || (any::<Index>(), select(&EDGES[..]));
        prop_oneof![
            4 => any::<(Index, u8)>().prop_map(|(at, byte)| Self::Set(at, byte)),
            3 => edge().prop_map(|(at, edge)| Self::Overwrite(at, edge)),
            3 => edge().prop_map(|(at, edge)| Self::Insert(at, edge)),
            2 => (any::<Index>(), 1..32_usize).prop_map(|(at, length)| Self::Remove(at, length)),
            1 => any::<Index>().prop_map(Self::Cut),
        ]
    }

    fn apply(&self, input: &mut Vec<u8>) {
        let (at, removed, inserted) = match self {
            Self::Set(at, byte) => (at, 1, std::slice::from_ref(byte)),
            Self::Overwrite(at, edge) => (at, edge.len(), *edge),
            Self::Insert(at, edge) => (at, 0, *edge),
            Self::Remove(at, length) => (at, *length, &[][..]),
            Self::Cut(at) => (at, input.len(), &[][..]),
        };
        let at = at.index(input.len() + 1);
        input.splice(at..input.len().min(at + removed), inserted.iter().copied());
    }
}

fn entries(folder: &Path) -> Vec<PathBuf> {
    let mut paths: Vec<_> = folder.read_dir().unwrap().map(|entry| entry.unwrap().path()).collect();
    paths.sort();
    paths
}

fn corpus() -> PathBuf {
    Path::new(env!("CARGO_MANIFEST_DIR")).join("corpus")
}

/// A file that is refused by mistake would leave all code behind the refusal unsearched.
#[test]
fn each_file_of_the_corpus_is_accepted_unless_it_is_named_bad() {
    assert_eq!(entries(&corpus()), TARGETS.map(|(name, _)| corpus().join(name)));
    let mut misnamed = Vec::new();
    for (name, check) in TARGETS {
        let files = entries(&corpus().join(name));
        let is_bad = |file: &PathBuf| file.file_name().unwrap().as_encoded_bytes().starts_with(b"bad_");
        assert!(!files.iter().all(is_bad), "{name} has nothing to accept");
        misnamed
            .extend(files.into_iter().filter(|file| check(&std::fs::read(file).unwrap()) == is_bad(file)));
    }
    assert!(misnamed.is_empty(), "{misnamed:#?}");
}

#[test]
fn in_1_no_parser_fails_on_a_changed_input() {
    for (name, check) in TARGETS {
        let cases = if SLOW.contains(&name) { SLOW_CASES } else { CASES };
        let mut runner = TestRunner::new(Config { cases, failure_persistence: None, ..Config::default() });
        let changes = (select(entries(&corpus().join(name))), vec(Edit::any(), 1..4));
        let outcome = runner.run(&changes, |(file, edits)| {
            let mut input = std::fs::read(file).unwrap();
            edits.iter().for_each(|edit| edit.apply(&mut input));
            check(&input);
            Ok(())
        });
        outcome.unwrap_or_else(|error| panic!("{name}: {error}"));
    }
}
