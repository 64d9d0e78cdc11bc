//! Downloads the files of one task.
//!
//! A file is named after its generator instead of its rank, so a later vote changes the manifest but no file.

use sn17_splat::Export;
use sn17_teams::model::file_name::{stem_of_name, stem_of_prompt};
use sn17_wire::v1::{Original, RefusedResult, TaskReply, TaskResult};

use super::catalogue::Catalogue;
use super::folder::ExportFolder;
use super::manifest::{ResultRecord, TaskRecord};
use crate::api::Api;
use crate::api::error::CallError;
use crate::wording::maker;

/// Maximum length of a generator's or a view's name in a file name, which must stay within 255 bytes.
const LABEL_BYTES_MAX: usize = 24;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
enum Kind {
    Input,
    SourceMesh,
    Splat,
    Preview,
    GeneratedImage,
}

impl Kind {
    /// The name in messages and in the journal.
    const fn name(self) -> &'static str {
        match self {
            Self::Input => "input image",
            Self::SourceMesh => "source mesh",
            Self::Splat => "splat",
            Self::Preview => "preview",
            Self::GeneratedImage => "generated image",
        }
    }

    const fn suffix(self) -> &'static str {
        match self {
            Self::SourceMesh | Self::Splat => "",
            Self::Input => ".input",
            Self::Preview => ".preview",
            Self::GeneratedImage => ".generated",
        }
    }
}

/// The result or the view to which files belong.
#[derive(Debug)]
struct Owner {
    /// A hotkey, or the name of a view. A vote can change a result's number, so the number cannot identify the result.
    id: String,
    label: String,
    /// If false, only the files of an earlier run are listed.
    is_wanted: bool,
}

#[derive(Debug)]
pub(super) struct TaskFiles<'a> {
    api: &'a Api,
    task: &'a TaskReply,
    folder: &'a mut ExportFolder,
    record: TaskRecord,
    stem: String,
    new_files: usize,
}

impl<'a> TaskFiles<'a> {
    pub(super) fn new(
        api: &'a Api,
        task: &'a TaskReply,
        catalogue: &Catalogue,
        folder: &'a mut ExportFolder,
    ) -> anyhow::Result<Self> {
        let parent = match catalogue.batch_of(task) {
            Some(batch) => folder.subfolder(
                &format!("batch {}", batch.id),
                &format!("batches/{}", stem_of_name(&batch.name)),
            )?,
            None => "objects".to_owned(),
        };
        let name = catalogue.asset_of(task).map(|asset| &asset.file).or(task.name.as_ref());
        let stem = name.map_or_else(
            || stem_of_prompt(task.prompt.as_deref().unwrap_or("image")),
            |name| stem_of_name(name),
        );
        let version =
            task.version.filter(|number| *number > 1).map(|number| format!("-v{number}")).unwrap_or_default();
        let path = folder.subfolder(&task.id, &format!("{parent}/{stem}{version}"))?;
        Ok(Self { api, task, folder, record: TaskRecord::new(task, catalogue, path), stem, new_files: 0 })
    }

    /// Returns the task's record, and the number of files that were downloaded.
    pub(super) async fn export(mut self, with_rejected: bool) -> anyhow::Result<(TaskRecord, usize)> {
        let task = self.task;
        let single = task.image.iter().filter(|_| task.views.is_empty()).map(|url| ("front", url));
        for (view, url) in task.views.iter().map(|(view, url)| (view.as_str(), url)).chain(single) {
            let owner = Owner { id: view.to_owned(), label: label_of(view), is_wanted: true };
            let path = self.file(&owner, Kind::Input, Some(url)).await?;
            self.record.images.extend(path.map(|path| (owner.id, path)));
        }
        for result in &task.results {
            self.add_result(result).await?;
        }
        for rejected in &task.refused {
            self.add_rejected(rejected, with_rejected).await?;
        }
        Ok((self.record, self.new_files))
    }

    async fn add_result(&mut self, result: &TaskResult) -> anyhow::Result<()> {
        let owner = self.owner_of(&result.hotkey, true);
        // A competition withholds the splats of an open task.
        let splat = result.splats.as_ref().map(|splats| &splats.spz);
        let files =
            self.files(&owner, self.task.originals.get(&result.hotkey), splat, Some(&result.pictures.front));
        let record = ResultRecord {
            best: result.best,
            score: Some(result.score),
            synthetic: result.synthetic,
            ..files.await?
        };
        self.record.results.push(record);
        Ok(())
    }

    async fn add_rejected(&mut self, result: &RefusedResult, is_wanted: bool) -> anyhow::Result<()> {
        let mut owner = self.owner_of(&result.hotkey, is_wanted);
        owner.label.push_str(".rejected");
        let preview = result.pictures.as_ref().map(|pictures| &pictures.front);
        let files = self.files(&owner, result.original.as_ref(), Some(&result.file), preview).await?;
        let rejected = Some(result.reason.clone());
        self.record.results.push(ResultRecord {
            rejected,
            score: result.score,
            synthetic: result.synthetic,
            ..files
        });
        Ok(())
    }

    fn owner_of(&self, hotkey: &str, is_wanted: bool) -> Owner {
        Owner { id: hotkey.to_owned(), label: label_of(&maker(self.task, hotkey)), is_wanted }
    }

    async fn files(
        &mut self,
        owner: &Owner,
        source_mesh: Option<&Original>,
        splat: Option<&String>,
        preview: Option<&String>,
    ) -> anyhow::Result<ResultRecord> {
        let task = self.task;
        if owner.is_wanted && source_mesh.is_some_and(|mesh| !mesh.ready) {
            self.add_missing(owner, Kind::SourceMesh, "the network has not received it yet");
        }
        let source_mesh = source_mesh.filter(|mesh| mesh.ready).map(|mesh| &mesh.glb);
        Ok(ResultRecord {
            generator: maker(task, &owner.id),
            hotkey: owner.id.clone(),
            seed: crate::warnings::used_seed(task, &owner.id),
            source_mesh: self.file(owner, Kind::SourceMesh, source_mesh).await?,
            splat: self.file(owner, Kind::Splat, splat).await?,
            preview: self.file(owner, Kind::Preview, preview).await?,
            generated_image: self
                .file(owner, Kind::GeneratedImage, task.generated_images.get(&owner.id))
                .await?,
            ..ResultRecord::default()
        })
    }

    /// The file's path, after downloading the file if necessary. Fails only if the other files would fail too.
    async fn file(
        &mut self,
        owner: &Owner,
        kind: Kind,
        url: Option<&String>,
    ) -> anyhow::Result<Option<String>> {
        let key = format!("{} {} {}", self.task.id, owner.id, kind.name());
        let saved = self.folder.saved_file(&key);
        let Some(url) = url.filter(|_| saved.is_none() && owner.is_wanted) else { return Ok(saved) };
        let (bytes, extension) = match download(self.api, kind, url).await {
            Ok(file) => file,
            Err(error) if affects_every_file(&error) => return Err(error),
            // A result that another validator has scored has no preview.
            Err(error)
                if kind == Kind::Preview
                    && CallError::of(&error).is_some_and(|call| call.is("not-found")) =>
            {
                return Ok(None);
            }
            Err(error) => {
                self.add_missing(owner, kind, &format!("{error:#}"));
                return Ok(None);
            }
        };
        let stem = format!("{}/{}.{}{}", self.record.folder, self.stem, owner.label, kind.suffix());
        self.new_files += 1;
        self.folder.save(&key, &stem, extension, &bytes).map(Some)
    }

    fn add_missing(&mut self, owner: &Owner, kind: Kind, reason: &str) {
        self.record.missing.push(format!("cannot download the {} ({}): {reason}", kind.name(), owner.label));
    }
}

fn label_of(name: &str) -> String {
    stem_of_name(&name[..name.floor_char_boundary(LABEL_BYTES_MAX)])
}

/// Returns the file's content and extension.
async fn download(api: &Api, kind: Kind, url: &str) -> anyhow::Result<(Vec<u8>, &'static str)> {
    Ok(match kind {
        Kind::SourceMesh => (api.file(url).await?, "glb"),
        Kind::Splat => {
            // Other programs cannot read the network's compression. A broken submission is saved as it is.
            let stored = api.file(url).await?;
            (Export::SpzV2.convert(stored.clone(), &sn17_import::own_limits()).unwrap_or(stored), "spz")
        }
        Kind::Input | Kind::Preview | Kind::GeneratedImage => {
            let bytes = api.file(url).await?;
            let extension =
                image::guess_format(&bytes).ok().and_then(|format| format.extensions_str().first());
            (bytes, extension.copied().unwrap_or("bin"))
        }
    })
}

/// Whether the error is an outage or a revoked key.
fn affects_every_file(error: &anyhow::Error) -> bool {
    let is_unauthorized = CallError::of(error).is_some_and(|call| call.status == Some(401));
    is_unauthorized || CallError::may_pass(error) && !CallError::is_about_one_task(error)
}
