//! Finds each generator's miner among those of earlier starts, or of a stack, so that it keeps its identity and its rating.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use sn17_app::records::{ONLY, Record};
use sn17_app::{App, KeylessMember, sha256};
use sn17_core::Hotkey;
use sn17_generator::{PublicName, plain_spelling};
use sn17_serve::data::DataFolder;
use sn17_wire::sr25519::Keypair;

/// A miner that this start's options ask for.
pub(super) struct Wanted {
    /// The value of `--generator`.
    pub(super) generator: String,
    pub(super) name: Option<String>,
}

impl Wanted {
    /// A hash, since a generator's address or command may hold a key.
    fn fingerprint(&self) -> [u8; 32] {
        fingerprint(&self.generator)
    }
}

fn fingerprint(generator: &str) -> [u8; 32] {
    sha256(plain_spelling(generator).as_bytes())
}

/// The miners that `serve` runs or has run.
pub(super) struct OwnMiners {
    /// One for each that is wanted, in that order.
    pub(super) started: Vec<OwnMiner>,
    /// Those that are still registered, and not wanted now.
    pub(super) idle: Vec<Hotkey>,
    /// The idle miners whose keys are known. They may still have paid jobs.
    pub(super) replaced: Vec<OwnMiner>,
}

pub(super) struct OwnMiner {
    /// Differs from the key's hotkey if the miner was first registered by a stack.
    pub(super) identity: Hotkey,
    pub(super) keypair: Keypair,
}

/// A miner as it was last started.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
struct Note {
    /// The identity.
    hotkey: Hotkey,
    /// What its key follows from, with the folder's secret.
    seed: [u8; 32],
    /// The fingerprint of its generator.
    generator: [u8; 32],
    /// The last `--name` that it was given.
    name: Option<String>,
}

/// It is in the store, so that it moves with the miners' names and ratings.
#[derive(Clone, Debug, Default, Serialize, Deserialize)]
struct Notes {
    miners: Vec<Note>,
}

impl Record for Notes {
    const KIND: &'static str = "own-miners";
}

/// How a miner of an earlier start is recognised.
#[derive(Clone, Copy)]
enum Sign {
    NameAndGenerator,
    GivenName,
    /// The miner has no note, and its hotkey is derived from its name.
    HotkeyOfName,
    /// A stack's function ran a generator of this name.
    NameInStack,
    Generator,
    /// Otherwise it derived it from the generator, as that was written.
    HotkeyOfGenerator,
    /// `--name` repeats a name that was chosen for the operator.
    DefaultName,
    /// A stack's function ran this generator.
    GeneratorInStack,
}

/// The surest first. A name outweighs the generator, which may change under it.
const SIGNS: [Sign; 8] = [
    Sign::NameAndGenerator,
    Sign::GivenName,
    Sign::HotkeyOfName,
    Sign::NameInStack,
    Sign::Generator,
    Sign::HotkeyOfGenerator,
    Sign::DefaultName,
    Sign::GeneratorInStack,
];

/// Chooses the keys of this start's miners, and notes them for the next.
pub(super) async fn settle(app: &App, folder: &DataFolder, wanted: &[Wanted]) -> anyhow::Result<OwnMiners> {
    let names = app.miner_names().await?;
    let stored = app.record::<Notes>(ONLY).await?.unwrap_or_default().miners;
    let mut earlier = stored.clone();
    // A miner that was removed has lost its rating.
    earlier.retain(|note| names.contains_key(&note.hotkey));

    let keyless = app.keyless_members().await?;
    let mut search = Search {
        folder,
        names: &names,
        earlier: &earlier,
        keyless: &keyless,
        found: vec![None; wanted.len()],
    };
    search.find_all(wanted)?;
    let started: Vec<Note> = search.found.into_iter().flatten().collect();
    let is_started = |hotkey: &Hotkey| started.iter().any(|note| note.hotkey == *hotkey);

    let guests = app.guests().await?;
    let mut idle = Vec::new();
    for (hotkey, name) in names.iter().filter(|(hotkey, _)| !is_started(hotkey) && !guests.contains(hotkey)) {
        let is_noted = earlier.iter().any(|note| note.hotkey == *hotkey);
        let is_of_stack = keyless.iter().any(|member| member.identity == *hotkey);
        if is_noted || is_of_stack || is_of_release_0_5(folder, *hotkey, name)? {
            idle.push(*hotkey);
        }
    }

    earlier.retain(|note| !is_started(&note.hotkey));
    let notes = Notes { miners: [started.as_slice(), &earlier].concat() };
    if notes.miners != stored {
        app.update_record(ONLY, move |_| Some(notes.clone())).await?;
    }
    earlier.retain(|note| idle.contains(&note.hotkey));
    let miners_of = |notes: &[Note]| -> anyhow::Result<Vec<OwnMiner>> {
        let miner =
            |note: &Note| Ok(OwnMiner { identity: note.hotkey, keypair: folder.miner_keypair(&note.seed)? });
        notes.iter().map(miner).collect()
    };
    Ok(OwnMiners { started: miners_of(&started)?, replaced: miners_of(&earlier)?, idle })
}

struct Search<'a> {
    folder: &'a DataFolder,
    /// Of all registered miners.
    names: &'a BTreeMap<Hotkey, String>,
    earlier: &'a [Note],
    keyless: &'a [KeylessMember],
    /// For each wanted miner.
    found: Vec<Option<Note>>,
}

impl Search<'_> {
    fn find_all(&mut self, all: &[Wanted]) -> anyhow::Result<()> {
        for sign in SIGNS {
            for (at, wanted) in all.iter().enumerate() {
                if self.found[at].is_none() {
                    self.found[at] = self.by_sign(sign, wanted)?;
                }
            }
        }
        for (at, wanted) in all.iter().enumerate() {
            if self.found[at].is_none() {
                self.found[at] = Some(self.new_miner(wanted)?);
            }
        }
        Ok(())
    }

    fn by_sign(&self, sign: Sign, wanted: &Wanted) -> anyhow::Result<Option<Note>> {
        let generator = wanted.fingerprint();
        let is_called_so = |name: Option<&String>| name.is_some() && name == wanted.name.as_ref();
        let noted = |fits: &dyn Fn(&Note) -> bool| {
            let note = self.earlier.iter().find(|note| self.is_free(note.hotkey) && fits(note))?;
            let name = wanted.name.clone().or_else(|| note.name.clone());
            Some(Note { generator, name, ..*note })
        };
        Ok(match sign {
            Sign::NameAndGenerator => {
                noted(&|note| is_called_so(note.name.as_ref()) && note.generator == generator)
            }
            Sign::GivenName => noted(&|note| is_called_so(note.name.as_ref())),
            Sign::HotkeyOfName => self.not_noted(wanted, wanted.name.as_slice())?,
            Sign::Generator => noted(&|note| note.generator == generator),
            Sign::HotkeyOfGenerator => self.not_noted(wanted, &spellings(&wanted.generator))?,
            Sign::DefaultName => noted(&|note| is_called_so(self.names.get(&note.hotkey))),
            Sign::NameInStack => self.of_stack(wanted, |member| is_called_so(Some(&member.name)))?,
            Sign::GeneratorInStack => self
                .of_stack(wanted, |member| member.generator.as_deref().map(fingerprint) == Some(generator))?,
        })
    }

    /// A miner of a stack's function, with a key from this folder.
    fn of_stack(
        &self,
        wanted: &Wanted,
        fits: impl Fn(&KeylessMember) -> bool,
    ) -> anyhow::Result<Option<Note>> {
        let member = self.keyless.iter().find(|member| self.is_free(member.identity) && fits(member));
        let Some(member) = member else { return Ok(None) };
        Ok(Some(Note { hotkey: member.identity, ..self.new_miner(wanted)? }))
    }

    /// A registered miner without a note, whose hotkey follows from one of these labels.
    fn not_noted(&self, wanted: &Wanted, labels: &[String]) -> anyhow::Result<Option<Note>> {
        let is_unknown = |hotkey: Hotkey| {
            let is_noted = self.earlier.iter().any(|note| note.hotkey == hotkey);
            self.names.contains_key(&hotkey) && !is_noted && self.is_free(hotkey)
        };
        for label in labels {
            for twin in 0..self.found.len() {
                let note = self.derived(wanted, twin, label)?;
                if is_unknown(note.hotkey) {
                    return Ok(Some(note));
                }
            }
        }
        Ok(None)
    }

    /// Its key is not random: after the restore of an older backup, the miner still finds the jobs that it has paid for.
    fn new_miner(&self, wanted: &Wanted) -> anyhow::Result<Note> {
        let label = wanted.name.as_ref().unwrap_or(&wanted.generator);
        let mut twin = 0;
        loop {
            let note = self.derived(wanted, twin, label)?;
            let is_key_used =
                self.earlier.iter().chain(self.found.iter().flatten()).any(|other| other.seed == note.seed);
            if !self.names.contains_key(&note.hotkey) && !is_key_used {
                return Ok(note);
            }
            twin += 1;
        }
    }

    fn derived(&self, wanted: &Wanted, twin: usize, label: &str) -> anyhow::Result<Note> {
        let seed = seed(twin, label);
        let hotkey = self.folder.miner_keypair(&seed)?.hotkey();
        Ok(Note { hotkey, seed, generator: wanted.fingerprint(), name: wanted.name.clone() })
    }

    fn is_free(&self, hotkey: Hotkey) -> bool {
        self.found.iter().flatten().all(|note| note.hotkey != hotkey)
    }
}

/// `twin` counts the miners with this label that came before.
fn seed(twin: usize, label: &str) -> [u8; 32] {
    sha256(format!("{twin} {label}").as_bytes())
}

/// The generator as it is written, and with or without a last slash if that means the same.
fn spellings(generator: &str) -> Vec<String> {
    let bare = generator.trim_end_matches('/');
    let mut all = vec![generator.to_owned(), bare.to_owned(), format!("{bare}/")];
    all.retain(|other| plain_spelling(other) == plain_spelling(generator));
    all
}

/// Whether a miner without a note has a hotkey that is derived from its name. Such a miner is named by `--name` or by its
/// generator's kind, with a number if that name was taken.
fn is_of_release_0_5(folder: &DataFolder, hotkey: Hotkey, name: &str) -> anyhow::Result<bool> {
    let numbered = name.rsplit_once('-').filter(|(_, number)| number.parse::<u16>().is_ok());
    for label in [name].into_iter().chain(numbered.map(|(label, _)| label)) {
        if PublicName::is_kind(label) || folder.miner_keypair(&seed(0, label))?.hotkey() == hotkey {
            return Ok(true);
        }
    }
    Ok(false)
}
