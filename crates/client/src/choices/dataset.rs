//! A team's choices as `sn17 votes export` writes them and `sn17 judge try` reads them. Later releases must read them too.

use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use sn17_environment::file::{LIST_BYTES_MAX, PICTURE_BYTES_MAX, TextFile, read_within};
use sn17_wire::v1::{ChoiceBody, Measured, TaskReply, TaskResult};

use crate::api::Api;
use crate::api::library::tag_filter;
use crate::wording::maker;

/// The file of the choices in an exported folder.
pub(super) const INDEX: &str = "choices.json";

#[derive(Debug, Serialize, Deserialize)]
pub struct Dataset {
    /// The latest first, and then those that are kept from earlier exports.
    pub tasks: Vec<DecidedTask>,
}

/// Its files are named by their addresses on the network, or by their paths in an exported folder.
#[derive(Debug, Default, Serialize, Deserialize)]
pub struct DecidedTask {
    pub id: String,
    pub name: Option<String>,
    pub prompt: Option<String>,
    pub image: Option<String>,
    pub tags: Vec<String>,
    /// A hotkey.
    pub judges_best: Option<String>,
    pub too_close: bool,
    pub choices: Vec<ChoiceBody>,
    pub results: Vec<Candidate>,
}

#[derive(Debug, Default, Serialize, Deserialize)]
pub struct Candidate {
    pub generator: String,
    pub hotkey: String,
    pub score: f64,
    pub synthetic: bool,
    pub models: String,
    pub metrics: Option<Measured>,
    /// The picture from four sides that a judge sees.
    pub views: String,
    /// The object as SPZ.
    pub splats: Option<String>,
}

impl DecidedTask {
    pub(super) fn of(task: &TaskReply) -> Self {
        let candidate = |result: &TaskResult| Candidate {
            generator: maker(task, &result.hotkey),
            hotkey: result.hotkey.clone(),
            score: result.score,
            synthetic: result.synthetic,
            models: result.models.clone(),
            metrics: result.metrics,
            views: result.pictures.grid.clone(),
            splats: result.splats.as_ref().map(|splats| splats.spz_v2.clone()),
        };
        Self {
            id: task.id.clone(),
            name: task.name.clone(),
            prompt: task.prompt.clone(),
            image: task.image.clone(),
            tags: task.tags.clone(),
            judges_best: task.judges_best.clone(),
            too_close: task.too_close,
            choices: task.choices.clone(),
            results: task.results.iter().map(candidate).collect(),
        }
    }
}

impl Dataset {
    /// Without metrics, which the network's lists leave out.
    pub(super) async fn fetch(api: &Api, tags: &[String]) -> anyhow::Result<Self> {
        let mut filters = vec![("choice", "decided".to_owned())];
        filters.extend(tag_filter(tags)?);
        api.check_access().await?;
        let found = api.find(&filters, usize::MAX).await?;
        Ok(Self { tasks: found.tasks.iter().map(DecidedTask::of).collect() })
    }

    pub(super) fn read(folder: &Path) -> anyhow::Result<Self> {
        TextFile::read(&folder.join(INDEX), LIST_BYTES_MAX)?.json()
    }
}

/// Where choices and their pictures come from.
#[derive(Debug)]
pub enum Origin {
    Network(Api),
    Folder(PathBuf),
}

impl Origin {
    pub async fn dataset(&self) -> anyhow::Result<Dataset> {
        match self {
            Self::Network(api) => Dataset::fetch(api, &[]).await,
            Self::Folder(folder) => Dataset::read(folder).with_context(|| {
                format!("{} is not a folder that `sn17 votes export --objects` has written", folder.display())
            }),
        }
    }

    /// A picture that the dataset names. None if it is gone.
    pub async fn picture(&self, name: &str) -> anyhow::Result<Option<Vec<u8>>> {
        let folder = match self {
            Self::Network(api) => return api.file_if_any(name).await,
            Self::Folder(folder) => folder.canonicalize()?,
        };
        let Ok(file) = folder.join(name).canonicalize() else { return Ok(None) };
        // The folder may be somebody else's, and its pictures go to a judge's server.
        anyhow::ensure!(
            file.starts_with(&folder),
            "{INDEX} names {name}, which is outside its folder: export it again"
        );
        read_within(&file, PICTURE_BYTES_MAX).map(Some)
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[tokio::test]
    async fn a_folder_gives_only_its_own_pictures() {
        let home = tempfile::tempdir().unwrap();
        let folder = home.path().join("export");
        std::fs::create_dir(&folder).unwrap();
        std::fs::write(home.path().join("private.png"), "private").unwrap();
        std::os::unix::fs::symlink("../private.png", folder.join("link.png")).unwrap();
        let origin = Origin::Folder(folder);
        assert_eq!(origin.picture("missing.png").await.unwrap(), None);
        for name in ["../private.png", "link.png"] {
            assert!(origin.picture(name).await.unwrap_err().to_string().contains("outside"));
        }
    }
}
