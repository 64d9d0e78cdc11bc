//! Validates a row of a list, and decides what the row needs from its asset.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sn17_core::TaskId;
use sn17_core::library::labels::{NAME_CHARS_MAX, read_name, read_tags};
use sn17_core::policy::TaskRules;
use sn17_wire::client::{chosen_seed_of, read_prompt};
use sn17_wire::v1::{CreateTask, ImageSource};

use crate::asset::id::{Fingerprint, hex_hash};
use crate::asset::model::{Asset, MeshSettings, Order, Status, Version};
use crate::batch::api::{ListRow, RowDefaults};
use crate::batch::responses::RowAction;
use crate::file_name::{folded, stem_of_name, stem_of_prompt};
use crate::mesh_export::{SIZES_MM, TRIANGLES};
use crate::task::inputs::read_options;

/// A row that has passed validation.
#[derive(Clone, Debug, PartialEq)]
pub struct ValidRow {
    /// The row, with its name, prompt and tags normalised, and without an inline image.
    pub row: ListRow,
    /// The row's name, or else the start of its prompt.
    pub title: String,
    /// The file name that the row would get if no other row had that name.
    pub stem: String,
    pub fingerprint: Fingerprint,
    pub order: Order,
    pub adopted_task: Option<TaskId>,
}

/// The name by which a message refers to a row, even if the row is invalid.
pub fn title_of(row: &ListRow) -> String {
    let texts = [&row.name, &row.prompt].into_iter().flatten();
    let text = texts.map(|text| text.trim()).find(|text| !text.is_empty()).unwrap_or("image");
    text.chars().take(NAME_CHARS_MAX).collect()
}

/// The error is a message for the client.
pub fn validate(row: &ListRow, defaults: &RowDefaults, rules: &TaskRules) -> Result<ValidRow, String> {
    let mut row = row.clone();
    row.name =
        read_name(row.name.as_deref().unwrap_or_default()).map_err(|error| format!("the name {error}"))?;
    row.tags = read_tags(row.tags.iter().map(String::as_str)).map_err(|error| format!("the row {error}"))?;
    read_tags(defaults.tags.iter().chain(&row.tags).map(String::as_str))
        .map_err(|error| format!("the row {error}"))?;
    check_mesh(row.mesh)?;
    // Equal options must have equal fingerprints, however a client writes them.
    row.options = read_options(&json!(row.options)).map_err(|fault| format!("`options`: {fault}"))?;
    let content = normalise_content(&mut row, rules)?;
    let fingerprint = Fingerprint { content, settings: hash_settings(&row)? };
    let adopted_task =
        row.task.as_deref().map(str::parse).transpose().map_err(|_| "`task` is not the id of a task")?;
    let title = title_of(&row);
    let stem = match (&row.file, &row.name) {
        (Some(name), _) | (None, Some(name)) => stem_of_name(name),
        (None, None) => stem_of_prompt(&title),
    };
    let order = order_of(&row, defaults);
    Ok(ValidRow { row, title, stem, fingerprint, order, adopted_task })
}

/// The error is a message for the client.
pub fn check_mesh(mesh: MeshSettings) -> Result<(), String> {
    if mesh.triangles.is_some_and(|triangles| !TRIANGLES.contains(&triangles)) {
        return Err(format!("the triangle budget must be from {} to {}", TRIANGLES.start(), TRIANGLES.end()));
    }
    if mesh.size.is_some() && mesh.height.is_some() {
        return Err("set either the size or the height, because the mesh keeps its proportions".to_owned());
    }
    if mesh.size.or(mesh.height).is_some_and(|length| !SIZES_MM.contains(&length)) {
        return Err(format!(
            "a size or height must be from {} to {} millimetres",
            SIZES_MM.start(),
            SIZES_MM.end()
        ));
    }
    Ok(())
}

/// Leaves the row with either a prompt or a short reference to its image. Returns the hash of that content.
fn normalise_content(row: &mut ListRow, rules: &TaskRules) -> Result<String, String> {
    let is_url = |image: &String| image.starts_with("https://") || image.starts_with("http://");
    if let Some(inline) = row.image.take_if(|image| !is_url(image)).filter(|image| !image.trim().is_empty()) {
        row.image_sha256 = Some(row.image_sha256.take().map_or_else(|| sha256_of(inline), Ok)?);
    }
    if let Some(hash) = &mut row.image_sha256 {
        if hash.len() != 64 || !hash.bytes().all(|digit| digit.is_ascii_hexdigit()) {
            return Err("`image_sha256` must be 64 hexadecimal digits".to_owned());
        }
        hash.make_ascii_lowercase();
    }
    if let Some(identity) = row.image_sha256.as_ref().or(row.image.as_ref()) {
        row.prompt = None;
        return Ok(Fingerprint::content_of_image(identity));
    }
    let prompt = row.prompt.as_deref().filter(|prompt| !prompt.trim().is_empty());
    let prompt = prompt.ok_or("the row has neither a prompt nor an image")?;
    let prompt = read_prompt(prompt, rules.prompt_chars_min, rules.prompt_chars_max)
        .map_err(|error| error.detail())?;
    let content = Fingerprint::content_of_prompt(&prompt);
    row.prompt = Some(prompt);
    Ok(content)
}

/// The hash that a client would send for an inline image.
fn sha256_of(inline: String) -> Result<String, String> {
    let request = Value::from_iter([("image", inline)]);
    match CreateTask::of(request).ok().and_then(|task| task.image) {
        Some(ImageSource::Bytes(bytes)) => Ok(format!("{:x}", Sha256::digest(bytes))),
        Some(ImageSource::Url(_)) | None => {
            Err("`image` must be an HTTPS URL, or an image in base64".to_owned())
        }
    }
}

fn hash_settings(row: &ListRow) -> Result<String, String> {
    let seed = row
        .seed
        .map(|seed| chosen_seed_of(&seed.into()))
        .transpose()
        .map_err(|error| error.detail())?
        .flatten();
    let mut generators: Vec<String> = row.generators.iter().map(|name| folded(name.trim())).collect();
    generators.sort();
    generators.dedup();
    if seed.is_none() && generators.is_empty() && row.options.is_empty() {
        return Ok(String::new());
    }
    Ok(hex_hash(&[json!([seed, generators, row.options]).to_string().as_bytes()]))
}

fn order_of(row: &ListRow, defaults: &RowDefaults) -> Order {
    let is_image = row.prompt.is_none();
    if row.generators.is_empty() {
        return Order { is_image, results: defaults.results, generators: defaults.generators.clone() };
    }
    let results = u8::try_from(row.generators.len()).unwrap_or(u8::MAX);
    Order { is_image, results: Some(results), generators: row.generators.clone() }
}

impl ValidRow {
    /// The row's own generator options take precedence over the defaults.
    pub fn options(&self, defaults: &RowDefaults) -> BTreeMap<String, Value> {
        defaults.options.clone().into_iter().chain(self.row.options.clone()).collect()
    }

    /// The body of `POST /v1/tasks` for this row, without an inline image.
    pub fn task_request(&self, defaults: &RowDefaults, tags: &[String]) -> Value {
        let options = self.options(defaults);
        let mut request = json!({
            "prompt": self.row.prompt,
            "image": self.row.image,
            "name": self.row.name,
            "tags": tags,
            "seed": self.row.seed.or(defaults.seed),
            "results": self.order.results,
            "miners": self.order.generators,
            "queue_secs": defaults.queue_secs,
        });
        if !options.is_empty() {
            request["options"] = json!(options);
        }
        request
    }

    /// What this row needs from an existing asset. Both the plan and the submission use this rule.
    pub fn action_for(&self, asset: &Asset) -> RowAction {
        let own: Vec<&Version> = asset.versions_with(&self.fingerprint).collect();
        let has_status = |status| own.iter().any(|version| version.status == status);
        let correction = asset.latest().filter(|latest| latest.fingerprint != self.fingerprint);
        if own.is_empty() {
            RowAction::Changed
        } else if correction.is_some_and(|correction| correction.is_promising() || has_status(Status::Done)) {
            RowAction::Superseded
        } else if own.iter().any(|version| version.is_promising()) || has_status(Status::Rejected) {
            RowAction::Unchanged
        } else if own.last().is_some_and(|version| version.can_be_retried()) {
            if self.row.keep_failure { RowAction::Unchanged } else { RowAction::Retry }
        } else if self.row.remake_deleted {
            RowAction::Retry
        } else {
            RowAction::Deleted
        }
    }

    /// Whether the row's name, tags and mesh settings replace those of the asset. An older copy of the list changes nothing.
    pub fn is_up_to_date_for(&self, asset: &Asset) -> bool {
        let is_latest = asset.latest().is_some_and(|latest| latest.fingerprint == self.fingerprint);
        let is_current = asset.listed == self.fingerprint || is_latest;
        is_current && !asset.had_name(&self.title)
    }
}
