//! Compares the output folders and the bill with the model. Each file and each paid call is one line of text.

use std::fs;

use anyhow::{Result, ensure};
use sn17_list_model::{Field, File, TaskId};

use crate::generator::Job;
use crate::history::{FOLDERS, describe_task};
use crate::object;
use crate::world::World;

/// The size of an STL file without a setting.
const DEFAULT_SIZE_MM: &str = "100";
const REPORTS: [&str; 2] = ["results.csv", "contact-sheet.html"];

impl World<'_> {
    pub(crate) fn compare(&self) -> Result<()> {
        let mut lines =
            differences(self.expected_bill(), self.bill.iter().map(|job| self.describe_call(job)).collect());
        lines.extend((0..FOLDERS.len()).flat_map(|folder| self.file_differences(folder)));
        ensure!(lines.is_empty(), "{}", lines.join("\n"));
        Ok(())
    }

    pub(crate) fn file_differences(&self, folder: usize) -> Vec<String> {
        let (model, current) = (&self.folders[folder], FOLDERS[folder]);
        let previous = format!("{current}/previous");
        let mut expected =
            Vec::from_iter(model.distinct_files().map(|file| self.describe_file(current, file)));
        expected.extend(model.previous.iter().map(|file| self.describe_file(&previous, file)));
        differences(expected, [self.read_folder(current), self.read_folder(&previous)].concat())
    }

    fn expected_bill(&self) -> Vec<String> {
        let mut calls = Vec::new();
        for (id, task) in self.team.tasks.iter().enumerate() {
            let seed = self.requested_seed(id).map(|seed| format!(" with seed {seed}")).unwrap_or_default();
            calls.extend(
                task.jobs.iter().map(|generator| {
                    format!("{generator} is paid for {}{seed}", describe_task(&self.team, id))
                }),
            );
        }
        calls
    }

    fn describe_call(&self, job: &Job) -> String {
        let has_request =
            self.links.model_task(&job.task.id).and_then(|id| self.requested_seed(id)).is_some();
        let seed = job
            .task
            .seed
            .filter(|_| has_request)
            .map(|seed| format!(" with seed {seed}"))
            .unwrap_or_default();
        format!("{} is paid for {}{seed}", job.generator, self.describe_job(job))
    }

    /// A redo gets a random seed.
    fn requested_seed(&self, id: TaskId) -> Option<&String> {
        let task = &self.team.tasks[id];
        task.request.get(&Field::Seed).filter(|_| !task.is_redo())
    }

    fn describe_job(&self, Job { task, .. }: &Job) -> String {
        let name = self
            .links
            .model_task(&task.id)
            .map_or_else(|| "an extra task".to_owned(), |id| format!("task {id}"));
        format!("{name} ({})", task.content)
    }

    fn describe_file(&self, folder: &str, file: &File) -> String {
        let size = if file.size.is_empty() { DEFAULT_SIZE_MM } else { &file.size };
        format!("{folder}/{}.stl has {} at {size} mm", file.name, describe_task(&self.team, file.task))
    }

    fn read_folder(&self, folder: &str) -> Vec<String> {
        let mut files = Vec::new();
        for entry in fs::read_dir(self.user.path(folder)).into_iter().flatten().map(Result::unwrap) {
            let name = entry.file_name().into_string().unwrap();
            // The model has only the rows' own files, which a rejected result never replaces.
            let is_modelled =
                !name.starts_with('.') && !REPORTS.contains(&name.as_str()) && !name.contains(".rejected");
            if entry.path().is_file() && is_modelled {
                let content = self.describe_content(&fs::read(entry.path()).unwrap());
                files.push(format!("{folder}/{} has {content}", without_version(&name)));
            }
        }
        files
    }

    fn describe_content(&self, stl: &[u8]) -> String {
        let found =
            object::measure(stl).and_then(|measured| Some((self.bill.get(measured.job)?, measured.size_mm)));
        found.map_or_else(
            || "no generator's mesh".to_owned(),
            |(job, size)| format!("{} at {size} mm", self.describe_job(job)),
        )
    }
}

/// The model does not number versions, so `mug.v1-2.stl` counts as `mug.stl`. A label such as `edited` stays.
fn without_version(name: &str) -> String {
    let is_version =
        |part: &&str| part.strip_prefix('v').is_some_and(|rest| rest.starts_with(char::is_numeric));
    Vec::from_iter(name.split('.').filter(|part| !is_version(part))).join(".")
}

/// The lines that only one side has. Equal lines count separately.
fn differences(expected: Vec<String>, mut found: Vec<String>) -> Vec<String> {
    let mut lines = Vec::new();
    for line in expected {
        match found.iter().position(|found| *found == line) {
            Some(place) => drop(found.remove(place)),
            None => lines.push(format!("only in the model:   {line}")),
        }
    }
    found.sort();
    lines.extend(found.iter().map(|line| format!("only in the product: {line}")));
    lines
}
