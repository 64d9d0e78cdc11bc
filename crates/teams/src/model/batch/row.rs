//! Validates a row of a list, and turns a patched asset into the request for its task.

use serde_json::{Value, json};
use sha2::{Digest as _, Sha256};
use sn17_core::TaskId;
use sn17_core::policy::TaskRules;
use sn17_wire::client::{chosen_seed_of, read_prompt};
use sn17_wire::inputs::read_options;
use sn17_wire::labels::{Labels, NAME_CHARS_MAX, read_name, read_tags};
use sn17_wire::v1::{CreateTask, ImageSource};

use crate::model::asset::editing::Values;
use crate::model::asset::field::Field;
use crate::model::asset::request::{GeneratorSettings, Request};
use crate::model::asset::{Asset, MeshSettings, Order};
use crate::model::batch::api::{ListRow, RowDefaults};
use crate::model::file_name::{stem_of_name, stem_of_prompt};
use crate::model::id::Fingerprint;
use crate::model::mesh_export::{SIZES_MM, TRIANGLES};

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
    pub values: Values,
    pub adopted_task: Option<TaskId>,
    /// Set once the row has taken its content from its asset. Until then, a row without content has an empty hash.
    pub kept: Option<KeptContent>,
}

/// What a row keeps of its asset, because the list has no column that could replace it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum KeptContent {
    Prompt,
    Image,
    /// The row has a prompt, over which the image takes precedence.
    ImageOverPrompt,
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
    let has_only_settings = row.name.is_some() && !row.has_content();
    let content = if has_only_settings { String::new() } else { normalise_content(&mut row, rules)? };
    row.seed.map(|seed| chosen_seed_of(&seed.into())).transpose().map_err(|error| error.detail())?;
    if let Some(field) = row.clear.iter().find(|field| matches!(field, Field::Name | Field::Prompt)) {
        return Err(format!("`clear` cannot have the {}", field.name()));
    }
    let settings = GeneratorSettings {
        seed: row.seed,
        generators: row.generators.clone(),
        options: row.options.clone(),
    };
    let fingerprint = Fingerprint { content: content.clone(), settings: settings.hash() };
    let values = Values { name: row.name.clone(), content, settings, tags: row.tags.clone(), mesh: row.mesh };
    let adopted_task =
        row.task.as_deref().map(str::parse).transpose().map_err(|_| "`task` is not the id of a task")?;
    let title = title_of(&row);
    let stem = match (&row.file, &row.name) {
        (Some(name), _) | (None, Some(name)) => stem_of_name(name),
        (None, None) => stem_of_prompt(&title),
    };
    Ok(ValidRow { row, title, stem, fingerprint, values, adopted_task, kept: None })
}

/// The generator settings for all rows. Invalid options stay as they are, and fail the rows that need a task.
pub fn flags_of(defaults: &RowDefaults) -> GeneratorSettings {
    let options = read_options(&json!(defaults.options)).unwrap_or_else(|_| defaults.options.clone());
    GeneratorSettings { seed: defaults.seed, generators: defaults.generators.clone(), options }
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
        Some(ImageSource::Bytes(bytes)) => Ok(hex::encode(Sha256::digest(bytes))),
        Some(ImageSource::Url(_)) | None => {
            Err("`image` must be an HTTPS URL, or an image in base64".to_owned())
        }
    }
}

impl ValidRow {
    /// The fields for which the row has a cell.
    pub fn fields(&self) -> impl Iterator<Item = Field> {
        let own = Field::all().filter(|field| *field != Field::Prompt || self.row.has_content());
        own.filter(|field| self.row.clear.contains(field) || !self.values.text(*field).is_empty())
    }

    /// The row with its asset's prompt or image, or `None` if the row's own content counts. `keeps_images` is the list's.
    pub(crate) fn with_content_of(&self, asset: &Asset, keeps_images: bool) -> Option<Self> {
        let kept = match (self.row.has_content(), asset.asks_for_image()) {
            (false, false) => KeptContent::Prompt,
            (false, true) => KeptContent::Image,
            (true, true) if keeps_images && !self.is_image() => KeptContent::ImageOverPrompt,
            (true, _) => return None,
        };
        let mut completed = Self { kept: Some(kept), ..self.clone() };
        completed.row.prompt = None;
        asset.content().clone_into(&mut completed.values.content);
        asset.content().clone_into(&mut completed.fingerprint.content);
        if kept == KeptContent::ImageOverPrompt {
            // That task was made from the prompt.
            (completed.row.task, completed.adopted_task) = (None, None);
        }
        Some(completed)
    }

    /// Whether the title is only the start of a prompt, which other rows may share.
    pub(crate) fn has_shortened_title(&self) -> bool {
        self.row.name.is_none()
            && self.row.prompt.as_ref().is_some_and(|prompt| prompt.len() > self.title.len())
    }

    pub const fn is_image(&self) -> bool {
        self.row.prompt.is_none() && !matches!(self.kept, Some(KeptContent::Prompt))
    }

    /// A row with generators of its own gets one result from each of them.
    pub fn order(&self, request: &Request, defaults: &RowDefaults) -> Order {
        let own = u8::try_from(request.own.generators.len()).unwrap_or(u8::MAX);
        let results = if own == 0 { defaults.results } else { Some(own) };
        Order { is_image: self.is_image(), results, generators: request.settings().generators }
    }

    /// The body of `POST /v1/tasks` for this row, without an inline image and without kept content.
    pub fn task_request(&self, request: &Request, defaults: &RowDefaults, labels: &Labels) -> Value {
        let GeneratorSettings { seed, generators, options } = request.settings();
        let mut task = json!({
            "prompt": self.row.prompt,
            "image": self.row.image,
            "name": labels.name,
            "tags": labels.tags,
            "seed": seed,
            "results": self.order(request, defaults).results,
            "miners": generators,
            "queue_secs": defaults.queue_secs,
        });
        if !options.is_empty() {
            task["options"] = json!(options);
        }
        task
    }
}
