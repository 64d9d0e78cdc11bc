//! Gives each row its file name, and renames the files of renamed rows.

use std::collections::BTreeSet;

use sn17_program::terminal::printable;
use sn17_teams::model::file_name::numbered;

use super::folder::Folder;
use super::item::{Item, State};
use super::previous::retire;
use super::run::ListRun;
use super::shared_files::{key_of, other_files};
use crate::wording::some_of;

/// The name of the row's file, if that file must be renamed.
fn former_name(item: &Item, folder: &Folder) -> Option<String> {
    let of_format = item
        .job
        .files
        .iter()
        .filter(|file| file.has_extension(item.format.ending()) && folder.has(&file.name));
    let file = item.latest_file(folder).or_else(|| of_format.max_by_key(|file| file.name == item.file))?;
    (!item.file.is_empty() && file.name != item.file).then(|| file.name.clone())
}

impl ListRun<'_> {
    /// A row gets a numbered name only if another row or another list has its name. The row then keeps that number.
    pub(super) fn name_files(&mut self) {
        let extension = self.format.ending();
        let mut taken = BTreeSet::new();
        let mut items: Vec<&mut Item> = self.items.iter_mut().filter(|item| item.is_valid()).collect();
        for item in &mut items {
            let kept = item.own_file(&self.folder).filter(|file| taken.insert(key_of(&file.name)));
            item.file = kept.map(|file| file.name.clone()).unwrap_or_default();
        }
        let others = other_files(&self.rowless, &self.folder);
        for item in items.iter_mut().filter(|item| item.file.is_empty()) {
            let shared =
                item.file_to_share(&others, &self.folder).filter(|file| taken.insert(key_of(&file.name)));
            item.file = shared.map(|file| file.name.clone()).unwrap_or_default();
        }
        let rowless_files = self.rowless.iter().flat_map(|job| &job.files);
        taken.extend(rowless_files.filter(|file| self.folder.has(&file.name)).map(|file| key_of(&file.name)));
        // A second "rock" must not take the name of a later "rock-2".
        for candidates in [1, usize::MAX] {
            for item in items.iter_mut().filter(|item| item.file.is_empty()) {
                let mut names =
                    numbered(&item.stem).take(candidates).map(|stem| format!("{stem}.{extension}"));
                item.file = names.find(|name| taken.insert(key_of(name))).unwrap_or_default();
                if candidates > 1 && item.link.is_some() {
                    self.notes.push(format!(
                        "row {} is saved as {}, because {}.{extension} belongs to another list or row in this folder",
                        item.line, item.file, item.stem
                    ));
                }
            }
        }
        self.note_untracked_files();
    }

    fn note_untracked_files(&mut self) {
        let others = self.files_of_other_lists();
        let is_in_the_way = |item: &&Item| {
            let is_tracked = item.has_written(&item.file) || others.contains_key(item.file.as_str());
            !item.file.is_empty() && self.folder.has(&item.file) && !is_tracked
        };
        let names: Vec<&str> =
            self.items.iter().filter(is_in_the_way).map(|item| item.file.as_str()).collect();
        if !names.is_empty() {
            let files = some_of(&names);
            self.notes.push(format!(
                "these files move to the subfolder `previous` if their rows' objects differ: {files}"
            ));
        }
    }

    /// A renamed row takes its file along, including any edits. An OBJ names its materials, and another
    /// list keeps a shared file, so those are exported again instead.
    pub(super) fn rename_files(&mut self) -> anyhow::Result<()> {
        for place in 0..self.items.len() {
            if let Some(former) = former_name(&self.items[place], &self.folder) {
                self.rename_file(place, former)?;
            }
        }
        Ok(())
    }

    fn rename_file(&mut self, place: usize, former: String) -> anyhow::Result<()> {
        let is_shared = self.is_shared(&former) || self.is_shared(&self.items[place].file);
        let item = &mut self.items[place];
        let name = item.file.clone();
        let replaced = item.job.files.iter().find(|file| file.name == name).cloned();
        if is_shared || item.format.ending() == "obj" || (replaced.is_none() && self.folder.has(&name)) {
            item.is_outdated = true;
            if item.state == State::Saved {
                item.state = State::Open;
            }
            return Ok(());
        }
        if let Some(replaced) = replaced {
            let moved = retire(&self.folder, &replaced)?;
            self.tell_moved(moved);
        }
        // The records go first, so that a kill cannot leave the renamed file with the record of the replaced file.
        self.release_names(place, &[former.clone(), name.clone()])?;
        let item = &mut self.items[place];
        item.job.files.retain(|file| file.name != name);
        item.job.write(&self.folder)?;
        self.folder.rename(&former, &name)?;
        for file in item.job.files.iter_mut().filter(|file| file.name == former) {
            file.name.clone_from(&name);
            file.stem.clone_from(&item.stem);
            if let Some(hash) = file.hashes.remove(&former) {
                file.hashes.insert(name.clone(), hash);
            }
        }
        eprintln!("{}", printable(&format!("renamed {former} to {name}")));
        item.job.write(&self.folder)
    }

    /// Removes these names from every job except the row's own, so that no other job takes the row's file for its own.
    pub(super) fn release_names(&mut self, place: usize, names: &[String]) -> anyhow::Result<()> {
        let others = self.items.iter_mut().enumerate().filter(|(other, _)| *other != place);
        for job in others.map(|(_, item)| &mut item.job).chain(&mut self.rowless) {
            if job.files.iter().any(|file| names.contains(&file.name)) {
                job.files.retain(|file| !names.contains(&file.name));
                job.write(&self.folder)?;
            }
        }
        Ok(())
    }
}
