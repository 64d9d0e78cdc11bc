//! The tool `make_object`.

use std::collections::BTreeMap;
use std::path::{Path, PathBuf};

use anyhow::Context as _;
use serde::Deserialize;
use serde_json::Value;
use sn17_wire::labels::Labels;

use super::folder::Folder;
use crate::api::new_task::{Controls, FullQueue, TaskRequest, new_idempotency_key};
use crate::api::{Api, Order, Ordered, remark};
use crate::list::naming::names_file;
use crate::make::text_support;
use crate::picture::{self, Source};

#[derive(Debug, Deserialize)]
pub(super) struct Single {
    prompt: Option<String>,
    #[serde(default)]
    verbatim: bool,
    image: Option<PathBuf>,
    front: Option<PathBuf>,
    left: Option<PathBuf>,
    back: Option<PathBuf>,
    right: Option<PathBuf>,
    results: Option<u8>,
    seed: Option<i64>,
    name: Option<String>,
    #[serde(default)]
    tags: Vec<String>,
    #[serde(default)]
    generators: Vec<String>,
    #[serde(default)]
    options: BTreeMap<String, Value>,
}

impl Single {
    /// Creates the task. Also returns notes for the assistant.
    pub(super) async fn create(self, api: &Api, folder: &Folder) -> anyhow::Result<(Ordered, Vec<String>)> {
        // Fails if the object could not be saved, before a task is paid for.
        folder.check_writable()?;
        let side_views = self.side_views(folder)?;
        let image = self.front_image(folder)?;
        let controls = Controls { side_views, options: self.options };
        let labels = Labels { name: self.name, tags: self.tags };
        let order = Order {
            prompt: self.prompt.as_deref().filter(|_| image.is_none()),
            image: image.as_ref(),
            results: self.results,
            seed: self.seed,
            labels: Some(&labels),
            generators: &self.generators,
            ..Order::default()
        };
        let account = api.account().await?;
        let mut notes = Vec::from_iter(remark(&account, &labels));
        if order.prompt.is_some() && account.library.is_some() {
            notes.extend(text_support::check(api, &self.generators).await?);
        }
        let request = TaskRequest::for_network(order, &controls, &account)?;
        Ok((api.submit(&request, &new_idempotency_key(), FullQueue::Retry).await?, notes))
    }

    /// None for a text prompt.
    fn front_image(&self, folder: &Folder) -> anyhow::Result<Option<Source>> {
        anyhow::ensure!(self.image.is_none() || self.front.is_none(), "give `image` or `front`, not both");
        let image = self.image.as_deref().map(|image| ("`image`", image));
        let image = image.or(self.front.as_deref().map(|front| ("`front`", front)));
        let (argument, named) = match (self.prompt.as_deref(), image) {
            (None, None) => anyhow::bail!("give `prompt` or `image`"),
            (Some(_), Some((argument, _))) => anyhow::bail!("give `prompt` or {argument}, not both"),
            (None, Some(image)) => image,
            (Some(_), None) if self.verbatim => return Ok(None),
            (Some(words), None) if names_file(words) => anyhow::bail!(
                "`prompt` names a file: describe one object, or give a list to make_objects. If this text is the \
                 prompt, set `verbatim`"
            ),
            (Some(words), None) => match picture::named_by(words) {
                Some(named) => ("`prompt` names an image", Path::new(named)),
                None => return Ok(None),
            },
        };
        source_within(folder, named).context(argument).map(Some)
    }

    fn side_views(&self, folder: &Folder) -> anyhow::Result<BTreeMap<&'static str, Source>> {
        let mut views = BTreeMap::new();
        for (view, named) in [("left", &self.left), ("back", &self.back), ("right", &self.right)] {
            let Some(named) = named else { continue };
            anyhow::ensure!(
                self.front.is_some() || self.image.is_some(),
                "`{view}` needs a front view: give `front` too, and no `prompt`"
            );
            views.insert(view, source_within(folder, named).with_context(|| format!("`{view}`"))?);
        }
        Ok(views)
    }
}

fn source_within(folder: &Folder, named: &Path) -> anyhow::Result<Source> {
    let source = Source::of(named)?;
    let file = source.file().map(|file| folder.existing(file)).transpose()?;
    Ok(file.map_or(source, Source::File))
}
