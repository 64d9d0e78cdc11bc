//! The table of the sets of models.

use std::path::{Path, PathBuf};

use serde_json::json;
use sn17_core::state::ModelSet;
use sn17_models::sets::{self, State};
use sn17_models::{Choice, open};
use sn17_program::table::{Column, table_lines};
use sn17_program::terminal::print_json;
use sn17_score::advice::BrokenLink;
use sn17_score::manifest::Manifest;

struct Row {
    set: &'static str,
    licence: &'static str,
    bytes: Option<u64>,
    state: String,
    folder: PathBuf,
}

impl Row {
    fn of_open_set() -> anyhow::Result<Self> {
        let absent = if Choice::Set(ModelSet::Open).is_here() { "made when needed" } else { "not here" };
        Ok(Self { bytes: Some(open::BYTES), ..Self::of_set(ModelSet::Open, open::LICENCE, absent)? })
    }

    fn of_set(set: ModelSet, licence: &'static str, absent: &str) -> anyhow::Result<Self> {
        let folder = sets::folder(set)?;
        let state = in_words(sets::state(set, &folder), &folder, absent);
        Ok(Self { set: set.name(), licence, bytes: size_of(&folder), state, folder })
    }
}

fn in_words(state: State, folder: &Path, absent: &str) -> String {
    match state {
        State::Ready if sets::whole(folder).is_ok() => "ready".to_owned(),
        State::Ready => "damaged".to_owned(),
        State::Absent if BrokenLink::above(folder).is_some() => "behind a broken link".to_owned(),
        State::Partial(there) => format!("{} MB are there", there / 1_000_000),
        State::Absent => absent.to_owned(),
    }
}

/// The size of a finished folder.
fn size_of(folder: &Path) -> Option<u64> {
    let manifest = Manifest::read(folder).ok()?;
    manifest.files().iter().map(|file| folder.join(&file.name).metadata().map(|found| found.len()).ok()).sum()
}

pub(super) fn print(json: bool) -> anyhow::Result<()> {
    let rows = [
        Row::of_open_set()?,
        Row::of_set(ModelSet::Original, "MIT, Apache-2.0, and others", "not here")?,
        Row::of_set(ModelSet::Synthetic, "as sn17", "written when needed")?,
    ];
    if json {
        let sets = rows.map(|Row { set, licence, bytes, state, folder }| {
            json!({ "set": set, "licence": licence, "bytes": bytes, "ready": state == "ready", "folder": folder })
        });
        return print_json(&json!({ "sets": sets }));
    }
    let columns = [
        Column::left("SET", 10).gap(1),
        Column::left("LICENCE", 28).gap(1),
        Column::right("MB", 7),
        Column::left("STATE", 20).gap(1),
        Column::auto("FOLDER"),
    ];
    let rows = rows.map(|Row { set, licence, bytes, state, folder }| {
        let size = bytes.map_or_else(|| "-".to_owned(), |bytes| bytes.div_ceil(1_000_000).to_string());
        [set.to_owned(), licence.to_owned(), size, state, folder.display().to_string()]
    });
    println!("{}", table_lines(columns, rows).join("\n"));
    Ok(())
}
