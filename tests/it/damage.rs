//! "Checked" means that it restores: whatever happens to one file of a data folder or of a backup, the network comes back whole,
//! or the command names that file. The table of outcomes is that of the runbook; `SN17_WRITE_DOCS=1` writes it there.

mod network;

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::fs;
use std::os::unix::fs::{FileExt as _, symlink};
use std::path::{Path, PathBuf};
use std::sync::Mutex;
use std::time::{Duration, Instant};

use crate::binary;
use crate::folder::{Started, copy, outcome, text};
use network::Network;

const RUNBOOK: &str = concat!(env!("CARGO_MANIFEST_DIR"), "/../docs/runbooks/damaged-store.md");
const HEAD: &str = "| in | file or folder | missing | empty | cut | changed | link | dead link |\n";
const THREADS: usize = 4;
/// A network looks for lost blobs while it already serves.
const LOGGED_WITHIN: Duration = Duration::from_secs(300);

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Damage {
    Missing,
    Empty,
    Cut,
    Changed,
    Link,
    DeadLink,
}

impl Damage {
    const ALL: [Self; 6] = [Self::Missing, Self::Empty, Self::Cut, Self::Changed, Self::Link, Self::DeadLink];

    /// Returns false if that cannot happen to this path. `away` is a place outside of its folder.
    fn apply(self, path: &Path, away: &Path) -> bool {
        let bytes = if path.is_dir() { 0 } else { path.metadata().unwrap().len() };
        let file = || fs::File::options().read(true).write(true).open(path).unwrap();
        match self {
            Self::Missing => fs::rename(path, away).unwrap(),
            Self::Empty if path.is_dir() => {
                fs::rename(path, away).and_then(|()| fs::create_dir(path)).unwrap();
            }
            Self::Empty | Self::Cut | Self::Changed if bytes == 0 => return false,
            Self::Empty => file().set_len(0).unwrap(),
            Self::Cut => file().set_len(bytes / 2).unwrap(),
            Self::Changed => {
                let mut byte = [0];
                file().read_exact_at(&mut byte, bytes / 2).unwrap();
                file().write_all_at(&[byte[0] ^ 1], bytes / 2).unwrap();
            }
            Self::Link => fs::rename(path, away).and_then(|()| symlink(away, path)).unwrap(),
            Self::DeadLink => fs::rename(path, away).and_then(|()| symlink(away.join("none"), path)).unwrap(),
        }
        true
    }
}

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord)]
enum Place {
    Data,
    Backup,
}

/// One file or folder in a copy of its own, damaged.
struct Case<'a> {
    network: &'a Network,
    scratch: &'a Path,
    root: PathBuf,
    file: &'a Path,
}

impl Case<'_> {
    fn is_named_in(&self, said: &str) -> bool {
        let file = self.root.join(self.file);
        let name = text(self.file);
        // What is gone has no name: a journal's number, and which picture a kept task has had, are noted nowhere.
        let folder = file.parent().unwrap().display();
        said.contains(text(&file))
            || name.ends_with(".jnl") && said.contains(&format!("{folder}/*.jnl is missing"))
            || name.starts_with("blobs/kept/") && said.contains(&format!("{folder} lacks an image"))
            || name
                .strip_prefix("blobs/")
                .is_some_and(|blob| said.contains(&format!("blob {blob} is damaged")))
            || name == "ledger/format" && said.contains("whose file `format` says 2, or is missing")
    }

    /// Whether `backup` names the damage. `serve` too must do so, unless all is there.
    fn in_data_folder(&self) -> Result<bool, String> {
        let backup = self.scratch.join("backup");
        let (is_done, said) = outcome(&["backup", text(&backup), "--data", text(&self.root)]);
        let is_named = self.is_named_in(&said) && !said.contains("checked");
        if !is_named {
            let sums = |backup: &Path| fs::read(backup.join("SHA256SUMS")).unwrap();
            if !is_done {
                return Err(format!("backup fails, and does not name it: {said}"));
            } else if sums(&backup) != sums(&self.network.backup) {
                self.restores_whole(&backup).map_err(|error| format!("{said}{error}"))?;
            }
        }
        let started = match Started::over(&self.root, &["--no-worker"]) {
            Err(said) if self.is_named_in(&said) => return Ok(is_named),
            started => started.map_err(|said| format!("serve fails, and does not name it: {said}"))?,
        };
        let (lacking, begun) = (self.network.compare(&started, &self.root), Instant::now());
        while lacking.is_err() && !self.is_named_in(&started.log()) {
            if begun.elapsed() > LOGGED_WITHIN {
                return Err(format!("serve does not name it: {lacking:?}\n{}", started.log()));
            }
            std::thread::sleep(Duration::from_millis(10));
        }
        Ok(is_named)
    }

    /// Whether `restore` names the damage, which its dry run then does too.
    fn in_backup(&self) -> Result<bool, String> {
        let (is_done, said) = outcome(&["restore", text(&self.root), "--dry-run"]);
        if is_done && said.contains("is complete") {
            return self.restores_whole(&self.root).map(|()| false);
        }
        let data = self.scratch.join("restored");
        let (is_restored, said_again) = outcome(&["restore", text(&self.root), "--data", text(&data)]);
        let is_named =
            self.is_named_in(&said) && self.is_named_in(&said_again) && is_restored == data.exists();
        if is_named { Ok(true) } else { Err(format!("restore does not name it: {said}{said_again}")) }
    }

    fn restores_whole(&self, backup: &Path) -> Result<(), String> {
        let data = self.scratch.join("restored");
        let (_, said) = outcome(&["restore", text(backup), "--data", text(&data)]);
        let started = Started::over(&data, &["--no-worker"]).map_err(|log| format!("{said}{log}"))?;
        self.network.compare(&started, &data)
    }
}

/// One path of each kind in a folder, by the kind's name: what differs from one file to the next is `*`.
fn kinds(network: &Network, root: &Path) -> BTreeMap<String, PathBuf> {
    let mut found: Vec<_> =
        walkdir::WalkDir::new(root).min_depth(1).into_iter().map(Result::unwrap).collect();
    found.retain(|entry| entry.file_type().is_file() || entry.depth() <= 2);
    // The last of a kind is taken: one that is needed.
    found.sort_by_key(|entry| (network.needs(entry.path()), entry.path().to_owned()));
    let kind = |entry: walkdir::DirEntry| {
        let path = entry.path().strip_prefix(root).unwrap();
        let general = |(part, depth): (&str, usize)| {
            let (stem, ending) = part.split_at(part.find('.').unwrap_or(part.len()));
            let is_keyspace = path.starts_with("ledger/keyspaces") && depth == 3;
            let is_own = depth == 1 || is_keyspace || !stem.contains(|letter: char| letter.is_ascii_digit());
            let start = if stem.starts_with('v') { "v" } else { "" };
            if is_own { part.to_owned() } else { format!("{start}*{ending}") }
        };
        let name = text(path).split('/').zip(1..).map(general).collect::<Vec<_>>().join("/");
        (if entry.file_type().is_dir() { name + "/" } else { name }, path.to_owned())
    };
    found.into_iter().map(kind).collect()
}

fn cell(network: &Network, place: Place, file: &Path, damage: Damage) -> Result<&'static str, String> {
    let scratch = network::scratch();
    let case = Case { network, scratch: scratch.path(), root: scratch.path().join("damaged"), file };
    copy(if place == Place::Data { &network.data } else { &network.backup }, &case.root);
    if !damage.apply(&case.root.join(file), &scratch.path().join("away")) {
        return Ok("–");
    }
    let is_named = if place == Place::Data { case.in_data_folder() } else { case.in_backup() };
    let is_named = is_named.map_err(|error| format!("{place:?}, {}, {damage:?}: {error}", file.display()))?;
    Ok(if is_named { "detected" } else { "harmless" })
}

#[test]
#[ignore = "starts hundreds of programs and needs extended attributes; `cargo xtask ci long` runs it"]
fn tk_1_bl_1_every_damage_to_every_kind_of_file_is_named_or_loses_nothing() {
    binary::need_onnx_runtime();
    let network = Network::make();
    let of = |place, root| kinds(&network, root).into_iter().map(move |(kind, file)| (place, kind, file));
    let left = Mutex::new(of(Place::Data, &network.data).chain(of(Place::Backup, &network.backup)));
    let (rows, failures) = (Mutex::new(BTreeMap::<_, Vec<String>>::new()), Mutex::new(Vec::new()));
    let work = || {
        while let Some((place, kind, file)) = { left.lock().map(|mut left| left.next()).unwrap() } {
            let cells = Damage::ALL.map(|damage| {
                cell(&network, place, &file, damage).unwrap_or_else(|failure| {
                    failures.lock().unwrap().push(failure);
                    "FAILS"
                })
            });
            rows.lock().unwrap().entry((place, cells)).or_default().push(format!("`{kind}`"));
        }
    };
    std::thread::scope(|scope| (0..THREADS).for_each(|_| drop(scope.spawn(work))));

    let mut table = format!("{HEAD}|{}\n", " --- |".repeat(2 + Damage::ALL.len()));
    for ((place, cells), mut kinds) in rows.into_inner().unwrap() {
        kinds.sort();
        let place = if place == Place::Data { "data folder" } else { "backup" };
        writeln!(table, "| {place} | {} | {} |", kinds.join(", "), cells.join(" | ")).unwrap();
    }
    println!("{table}");
    let failures = failures.into_inner().unwrap();
    assert!(failures.is_empty(), "{}", failures.join("\n"));
    let page = fs::read_to_string(RUNBOOK).unwrap();
    let told = &page[page.find(HEAD).unwrap()..];
    let told = &told[..=told.find("\n\n").unwrap()];
    if std::env::var_os("SN17_WRITE_DOCS").is_some() {
        return fs::write(RUNBOOK, page.replace(told, &table)).unwrap();
    }
    assert!(told == table, "the runbook has another table; SN17_WRITE_DOCS=1 writes this one");
}
