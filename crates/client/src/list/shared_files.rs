//! Lists of different batches share a file in their folder while their rows have the same name, object and format.
//!
//! Each list's job has its own record of such a file. A list whose row changes leaves the file to the other lists.

use std::collections::{BTreeMap, BTreeSet};

use sn17_teams::model::asset::Status;
use sn17_teams::model::file_name::{folded, numbered};
use sn17_wire::v1::Warning;

use super::folder::Folder;
use super::item::Item;
use super::journal::{Job, SavedFile};
use super::previous::companion_stem;
use super::run::ListRun;
use super::save::FILE_OUTDATED;
use crate::warnings;

/// The existing files of the assets that have no row in a run, by their names.
pub(super) type OtherFiles<'a> = BTreeMap<&'a str, &'a SavedFile>;

/// Names with the same key would be one file on macOS, or would share an OBJ's materials.
pub(super) fn key_of(name: &str) -> String {
    folded(&if name.ends_with(".obj") { companion_stem(name) } else { name.to_owned() })
}

pub(super) fn other_files<'a>(rowless: &'a [Job], folder: &Folder) -> OtherFiles<'a> {
    let files = rowless.iter().filter(|job| job.asset.is_some()).flat_map(|job| &job.files);
    files.filter(|file| folder.has(&file.name)).map(|file| (file.name.as_str(), file)).collect()
}

impl Item {
    /// The task whose object the row is going to save, unless that task is still to come.
    fn expected_task(&self) -> Option<&str> {
        let link = self.link.as_ref()?;
        match &link.submission {
            Some(submission) if submission.may_generate => None,
            Some(submission) if submission.row.task.is_some() => submission.row.task.as_deref(),
            Some(_) | None => {
                let asset = link.body.as_ref().filter(|asset| asset.status != Status::Open)?;
                Some(&asset.current_version()?.task)
            }
        }
    }

    /// Another result of the same task counts, because a vote applies to every list.
    fn can_share(&self, file: &SavedFile, task: &str) -> bool {
        file.task == task && file.stem == self.stem && file.format == self.format.description()
    }

    /// Whether the row has a file in its format that no other list uses.
    fn has_unshared_file(&self, is_shared: impl Fn(&str) -> bool, folder: &Folder) -> bool {
        let mut files = self.job.files.iter().filter(|file| file.has_extension(self.format.ending()));
        files.any(|file| folder.has(&file.name) && !is_shared(&file.name))
    }

    /// The other list's file that the row is expected to use.
    pub(super) fn file_to_share<'a>(
        &self,
        others: &OtherFiles<'a>,
        folder: &Folder,
    ) -> Option<&'a SavedFile> {
        let task = self.expected_task()?;
        if self.has_unshared_file(|name| others.contains_key(name), folder) {
            return None;
        }
        // A numbered name follows its stem.
        let with_stem =
            others.range(self.stem.as_str()..).take_while(|(name, _)| name.starts_with(&self.stem));
        with_stem.map(|(_, file)| *file).find(|file| self.can_share(file, task))
    }
}

impl ListRun<'_> {
    pub(super) fn files_of_other_lists(&self) -> OtherFiles<'_> {
        other_files(&self.rowless, &self.folder)
    }

    pub(super) fn is_shared(&self, name: &str) -> bool {
        let mut files = self.rowless.iter().filter(|job| job.asset.is_some()).flat_map(|job| &job.files);
        files.any(|file| file.name == name) && self.folder.has(name)
    }

    /// Names the shared files that keep their objects although their rows change.
    pub(super) fn shared_files_line(&self) -> Option<String> {
        let others = self.files_of_other_lists();
        let is_left = |item: &&Item| {
            let is_shared = others.contains_key(item.file.as_str());
            is_shared && !item.state.has_ended() && item.file_to_share(&others, &self.folder).is_none()
        };
        let names: Vec<&str> = self.items.iter().filter(is_left).map(|item| item.file.as_str()).collect();
        (!names.is_empty()).then(|| {
            format!(
                "another list in this folder uses these files too, so the new objects get numbered files; to replace a \
                 file instead, delete it first: {}",
                names.join(", ")
            )
        })
    }

    /// Decides which file the row uses for a task's object: another list's file with that object, or else a file of its own.
    pub(super) fn choose_file(&mut self, place: usize, task: &str) {
        let item = &self.items[place];
        if item.link.is_none() {
            return;
        }
        let others = self.rowless.iter().filter(|job| job.asset.is_some()).flat_map(|job| &job.files);
        let mut equal = others.filter(|file| item.can_share(file, task) && self.folder.has(&file.name));
        let has_own = item.has_unshared_file(|name| self.is_shared(name), &self.folder);
        let shared = equal.next().filter(|_| !has_own).cloned();
        let mut files = item.job.files.clone();
        files.retain(|file| !(file.has_extension(item.format.ending()) && self.is_shared(&file.name)));
        let name = match &shared {
            Some(file) => file.name.clone(),
            None if self.is_shared(&item.file) => self.leave_shared_file(place),
            None => item.file.clone(),
        };
        files.extend(shared);
        let item = &mut self.items[place];
        (item.file, item.job.files) = (name, files);
    }

    /// Returns a free name for the row. An engine may still import the shared file, so the user gets a warning.
    fn leave_shared_file(&mut self, place: usize) -> String {
        let item = &self.items[place];
        let taken: BTreeSet<String> = self.items.iter().map(|other| key_of(&other.file)).collect();
        let mut names = numbered(&item.stem).map(|stem| format!("{stem}.{}", item.format.ending()));
        let name =
            names.find(|name| !taken.contains(&key_of(name)) && !self.folder.has(name)).unwrap_or_default();
        let message = format!(
            "{} still has the previous object, which another list in this folder uses; the new object is {name}",
            item.file
        );
        eprintln!("{}", warnings::line(&message));
        self.warnings.push(Warning::new(FILE_OUTDATED, message));
        name
    }
}
