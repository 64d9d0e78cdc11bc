//! The prompt of an `add_task`, from JSON or a form.

use std::collections::BTreeMap;

use axum::body::Body;
use axum::http::header::{CONTENT_ENCODING, CONTENT_LENGTH, CONTENT_TYPE};
use axum::http::request::Parts;
use axum::http::{HeaderMap, HeaderValue, StatusCode};
use bytes::Bytes;
use futures_util::StreamExt as _;
use multer::{Constraints, Field, Multipart, SizeLimit};
use sn17_app::{AddTask, LoadedPrompt};
use sn17_core::policy::TaskRules;
use sn17_core::scoring::PromptKind;
use sn17_wire::client::{
    AddTaskJson, ClientError, FormField, check_model, choose_prompt, chosen_seed_of, read_chosen_seed,
    read_origin, read_prompt,
};
use sn17_wire::inputs::View;
use sn17_wire::text;
use sn17_wire::v1::{
    CreateTask, ImageSource, TaskOptions, WrongField, read_deliveries, read_results, wrong_view,
};

use super::{CLIENT_ORIGIN, image};
use crate::body::{self, BodyError, BodyRoom};
use crate::refusal::{Refusal, Words};
use crate::{Holder, Reserved, Server};

/// Largest JSON body, the original gateway's limit for this route: 2 MiB.
const JSON_BYTES_MAX: u64 = 2 << 20;
/// Maximum size of a form without its picture: boundaries, part headers, the other fields.
const FORM_EXTRA_BYTES: u64 = 64 << 10;
/// Maximum size of a text field. It is more than any good prompt has, so that the error for a long prompt can say its
/// length.
const TEXT_FIELD_BYTES_MAX: usize = 16 << 10;

/// Copies of a JSON body in memory while it is read.
const JSON_COPIES: usize = 3;
/// Copies of a form's picture in memory: for a moment it is in the form reader's buffer and in ours.
const FORM_COPIES: u64 = 2;

/// Which fields a route takes.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(in crate::routes) enum Fields {
    /// Those of `add_task`.
    Original,
    /// Those of `/v1/tasks`.
    V1,
}

/// Maximum size of a request on any host: JSON, or a form with a picture.
pub(in crate::routes) fn body_bytes_max(rules: &TaskRules) -> u64 {
    JSON_BYTES_MAX.max(image::bytes_max_anywhere(rules) as u64 + FORM_EXTRA_BYTES)
}

/// Reads and checks the prompt of a request. Returns it with the memory reserved for it, and sets `model` if one is named.
pub(in crate::routes) async fn read(
    server: &Server,
    parts: &Parts,
    body: Body,
    sender: Holder,
    fields: Fields,
    model: &mut Option<String>,
) -> Result<(AddTask, Reserved), Refusal> {
    let (rules, headers) = (&server.app.policy().tasks, &parts.headers);
    let encoding = headers.get(CONTENT_ENCODING).map_or("identity", |value| value.to_str().unwrap_or("?"));
    if !encoding.eq_ignore_ascii_case("identity") {
        return Err(unsupported("content-encoding is not supported"));
    }
    let content_type = headers.get(CONTENT_TYPE).ok_or(ClientError::MissingContentType)?;
    let content_type = content_type.to_str().unwrap_or_default();
    let media_type = content_type.split(';').next().unwrap_or_default().trim();
    let (task, mut share) = if media_type.eq_ignore_ascii_case("application/json") {
        match fields {
            Fields::Original => server.read_original_json(headers, body, sender, model).await?,
            Fields::V1 => server.read_v1_json(headers, body, sender).await?,
        }
    } else if media_type.eq_ignore_ascii_case("multipart/form-data") {
        let boundary = multer::parse_boundary(content_type).map_err(|_| ClientError::MissingBoundary)?;
        let image_bytes_max = image::bytes_max(&server.options, rules);
        let form_bytes_max = image_bytes_max as u64 + FORM_EXTRA_BYTES;
        let mut room = FormRoom::take(server, headers, form_bytes_max, sender)?;
        (read_form(boundary, body, &mut room, image_bytes_max, fields, model).await?, room.share)
    } else {
        return Err(unsupported(match fields {
            Fields::Original => "content-type must be application/json or multipart/form-data",
            Fields::V1 => {
                "content-type must be application/json or multipart/form-data: add `-H 'Content-Type: application/json'` for JSON, or send an image with `-F image=@photo.jpg`"
            }
        }));
    };
    let task = server.check_request(headers, task, &mut share, sender).await?;
    Ok((task, share))
}

/// Memory for a form: as much as it announces. A form that does not say its length has at first the memory that a prompt's
/// picture needs, and that for a photo only once it has turned out to be larger.
struct FormRoom {
    share: Reserved,
    /// Size of the form for which there is memory, in bytes.
    bytes: u64,
    /// Maximum size of the form in bytes.
    bytes_max: u64,
    /// Size of the images that have been read, in bytes.
    used_bytes: usize,
}

impl FormRoom {
    fn take(server: &Server, headers: &HeaderMap, bytes_max: u64, sender: Holder) -> Result<Self, Refusal> {
        let is_announced = headers.contains_key(CONTENT_LENGTH);
        let small_bytes = server.app.policy().tasks.image_bytes_max as u64 + FORM_EXTRA_BYTES;
        let first_bytes = if is_announced { bytes_max } else { small_bytes };
        let room = body::room(headers, first_bytes, FORM_COPIES, &server.prompts, sender);
        let BodyRoom { bytes_max: bytes, share } = room.map_err(body_error)?;
        Ok(Self { share, bytes, bytes_max: if is_announced { bytes } else { bytes_max }, used_bytes: 0 })
    }

    /// The largest image that the reserved memory still has room for.
    fn free_bytes(&self) -> usize {
        usize::try_from(self.bytes).unwrap_or(usize::MAX).saturating_sub(self.used_bytes)
    }

    fn grow(&mut self) -> Result<(), Refusal> {
        let needed = usize::try_from(self.bytes_max.saturating_mul(FORM_COPIES)).unwrap_or(usize::MAX);
        self.share.grow(needed).map_err(|shortage| body_error(BodyError::NoMemory(shortage)))?;
        self.bytes = self.bytes_max;
        Ok(())
    }
}

async fn read_form(
    boundary: String,
    body: Body,
    room: &mut FormRoom,
    image_bytes_max: usize,
    fields: Fields,
    model: &mut Option<String>,
) -> Result<CreateTask, Refusal> {
    let constraints = Constraints::new().size_limit(SizeLimit::new().whole_stream(room.bytes_max));
    let mut form = Multipart::with_constraints(body.into_data_stream(), boundary, constraints);
    let (mut prompt, mut image, mut results, mut webhook) = (None, None, None, None);
    let (mut seed, mut deliveries) = (None, None);
    let mut task = CreateTask::default();
    while let Some(field) = form.next_field().await.map_err(form_error)? {
        if fields == Fields::V1 && field.name() == Some("results") {
            once(&mut results, read_results(&read_text(field).await?)?, "results")?;
            continue;
        }
        let option = match field.name() {
            Some("generators") => Some("generators"),
            given => TaskOptions::FIELDS.into_iter().find(|name| given == Some(name)),
        };
        if let Some(name) = option.filter(|_| fields == Fields::V1) {
            task.add_option(name, &read_text(field).await?)?;
            continue;
        }
        if let Some(view) = field.name().and_then(View::named).filter(|_| fields == Fields::V1) {
            task.add_view(view, read_view(view, field, room, image_bytes_max).await?)?;
            continue;
        }
        if fields == Fields::V1 && field.name() == Some("options") {
            let text = read_text(field).await?;
            task.set_generator_options(&serde_json::from_str(&text).unwrap_or_else(|_| text.into()))?;
            continue;
        }
        if fields == Fields::V1 && field.name() == Some("webhook") {
            once(&mut webhook, read_text(field).await?, "webhook")?;
            continue;
        }
        if fields == Fields::V1 && field.name() == Some("deliver") {
            let files = serde_json::from_str(&read_text(field).await?).unwrap_or_default();
            once(&mut deliveries, read_deliveries(&files)?, "deliver")?;
            continue;
        }
        match FormField::of(field.name())? {
            FormField::Prompt => once(&mut prompt, read_text(field).await?, "prompt")?,
            FormField::Image => once(&mut image, read_image(field, room, image_bytes_max).await?, "image")?,
            FormField::Model => once(model, read_text(field).await?, "model")?,
            FormField::Seed => once(&mut seed, read_text(field).await?, "seed")?,
            FormField::ModelParams if fields == Fields::V1 => {
                return Err(Refusal::field(WrongField::new("model_params", "there is no such field")));
            }
            FormField::ModelParams => drop(read_text(field).await?),
        }
    }
    if let Some(model) = model {
        check_model(model)?;
    }
    let seed = seed.as_deref().map(read_chosen_seed).transpose()?.flatten();
    let deliveries = deliveries.unwrap_or_default();
    Ok(CreateTask {
        prompt,
        image: image.map(ImageSource::Bytes),
        results,
        webhook,
        seed,
        deliveries,
        ..task
    })
}

impl Server {
    async fn read_original_json(
        &self,
        headers: &HeaderMap,
        body: Body,
        sender: Holder,
        model: &mut Option<String>,
    ) -> Result<(CreateTask, Reserved), Refusal> {
        let body = body::read_within(headers, body, JSON_BYTES_MAX, &self.prompts, sender).await;
        let body = body.map_err(|error| match error {
            BodyError::TooLarge { bytes_max } => ClientError::JsonTooLarge { bytes_max }.into(),
            BodyError::NoMemory(_) | BodyError::Broken => Refusal::from(error),
        })?;
        let (fields, named) = AddTaskJson::parse_with_model(&body.bytes)?;
        *model = named;
        let seed = match fields.seed {
            // Only -1 itself stands for any, not every number with its lowest bits.
            Some(-1) => {
                chosen_seed_of(&sn17_wire::client::read_json::<serde_json::Value>(&body.bytes)?["seed"])?
            }
            seed => seed.map(i32::cast_unsigned),
        };
        Ok((CreateTask { prompt: fields.prompt, seed, ..CreateTask::default() }, body.share))
    }

    /// Reads JSON that may have a picture in base64, which is longer by a third.
    async fn read_v1_json(
        &self,
        headers: &HeaderMap,
        body: Body,
        sender: Holder,
    ) -> Result<(CreateTask, Reserved), Refusal> {
        let image_bytes_max = image::bytes_max(&self.options, &self.app.policy().tasks) as u64;
        let bytes_max = image_bytes_max.div_ceil(3) * 4 + FORM_EXTRA_BYTES;
        let mut body =
            body::read_within(headers, body, bytes_max, &self.prompts, sender).await.map_err(body_error)?;
        // While it is read, the text and the picture are in memory besides the body.
        body.share
            .grow(body.bytes.len().saturating_mul(JSON_COPIES))
            .map_err(|shortage| body_error(BodyError::NoMemory(shortage)))?;
        Ok((CreateTask::parse(&body.bytes)?, body.share))
    }

    /// Checks a request whose types are right. `memory` grows by what a picture takes that has to be fetched.
    pub(in crate::routes) async fn check_request(
        &self,
        headers: &HeaderMap,
        mut task: CreateTask,
        memory: &mut Reserved,
        sender: Holder,
    ) -> Result<AddTask, Refusal> {
        let is_front_named = task.move_front()?;
        let CreateTask {
            prompt,
            image,
            results,
            webhook,
            seed,
            deliveries,
            options,
            views: sources,
            generator_options,
            ..
        } = task;
        // A fetched image is scaled down before the next one is fetched.
        let held_bytes = sources.len() * self.app.policy().tasks.image_bytes_max;
        let front = async {
            let image = match image {
                Some(source) => Some(self.load_image(source, held_bytes, memory).await?),
                None => None,
            };
            self.read_prompt(prompt, image, sender).await
        };
        let prompt = front
            .await
            .map_err(|refusal| if is_front_named { about_view(View::Front, refusal) } else { refusal })?;
        let mut views = BTreeMap::new();
        for (view, source) in sources {
            let image =
                async { self.fit_image(self.load_image(source, held_bytes, memory).await?, sender).await };
            views.insert(view, image.await.map_err(|refusal| about_view(view, refusal))?);
        }
        let origin = read_origin(headers.get(CLIENT_ORIGIN).map(HeaderValue::as_bytes));
        Ok(AddTask {
            views,
            generator_options: generator_options.unwrap_or_default(),
            options,
            results,
            webhook,
            seed,
            deliveries,
            ..AddTask::new(prompt, origin)
        })
    }

    /// `held_bytes` is the memory that the request's other images take meanwhile.
    async fn load_image(
        &self,
        source: ImageSource,
        held_bytes: usize,
        memory: &mut Reserved,
    ) -> Result<Bytes, Refusal> {
        match source {
            ImageSource::Bytes(bytes) => Ok(Bytes::from(bytes)),
            ImageSource::Url(url) => {
                let bytes_max = image::bytes_max(&self.options, &self.app.policy().tasks);
                memory
                    .grow(bytes_max + held_bytes)
                    .map_err(|shortage| body_error(BodyError::NoMemory(shortage)))?;
                self.fetch_picture(url, bytes_max).await
            }
        }
    }

    /// Fetches a picture that the client has on the web.
    async fn fetch_picture(&self, url: String, bytes_max: usize) -> Result<Bytes, Refusal> {
        let wrong = |detail| Refusal::field(WrongField::new("image", detail));
        let Some(fetch) = &self.options.fetch else {
            let detail = "this host does not fetch image URLs: send the image itself, in base64 or in a form with `-F \
             image=@photo.jpg`";
            return Err(wrong(detail.to_owned()));
        };
        fetch.get(url, bytes_max).await.map_err(wrong)
    }

    async fn read_prompt(
        &self,
        prompt: Option<String>,
        image: Option<Bytes>,
        sender: Holder,
    ) -> Result<LoadedPrompt, Refusal> {
        match choose_prompt(prompt.as_deref(), image.as_deref())? {
            PromptKind::Text => {
                let (prompt, rules) = (prompt.unwrap_or_default(), &self.app.policy().tasks);
                let prompt = read_prompt(&prompt, rules.prompt_chars_min, rules.prompt_chars_max)?;
                Ok(LoadedPrompt::Text(prompt))
            }
            PromptKind::Image => {
                let image = self.fit_image(image.unwrap_or_default(), sender).await?;
                Ok(LoadedPrompt::Image(image))
            }
        }
    }
}

async fn read_text(mut field: Field<'_>) -> Result<String, Refusal> {
    let mut text = Vec::new();
    while let Some(chunk) = field.next().await {
        let chunk = chunk.map_err(form_error)?;
        if text.len() + chunk.len() > TEXT_FIELD_BYTES_MAX {
            return Err(ClientError::Field("a field is too long".to_owned()).into());
        }
        text.extend_from_slice(&chunk);
    }
    match text::decode(&text) {
        Ok(text) => Ok(text.into_owned()),
        Err(error) => Err(ClientError::Field(error.to_string()).into()),
    }
}

async fn read_image(mut field: Field<'_>, room: &mut FormRoom, bytes_max: usize) -> Result<Vec<u8>, Refusal> {
    // Allocated once for each size of the room, as a growing vector would take up to twice as much. No larger than the
    // form, because the memory reserved for the form has to suffice.
    let mut image = Vec::with_capacity(bytes_max.min(room.free_bytes()));
    while let Some(chunk) = field.next().await {
        let chunk = chunk.map_err(form_error)?;
        let bytes = image.len() + chunk.len();
        if bytes > bytes_max {
            let (bytes, bytes_max) = (bytes as u64, bytes_max as u64);
            return Err(ClientError::ImageTooLarge { bytes, bytes_max }.into());
        }
        if bytes > image.capacity() && room.bytes < room.bytes_max {
            room.grow()?;
            image.reserve_exact(bytes_max.min(room.free_bytes()).saturating_sub(image.len()));
        }
        image.extend_from_slice(&chunk);
    }
    // The rest of the room is for the form's other images.
    image.shrink_to_fit();
    room.used_bytes += image.len();
    Ok(image)
}

async fn read_view(
    view: View,
    field: Field<'_>,
    room: &mut FormRoom,
    bytes_max: usize,
) -> Result<Vec<u8>, Refusal> {
    read_image(field, room, bytes_max).await.map_err(|refusal| {
        let is_about_image = matches!(refusal.words, Words::Client(ClientError::ImageTooLarge { .. }));
        if is_about_image { about_view(view, refusal) } else { refusal }
    })
}

fn once<T>(place: &mut Option<T>, value: T, name: &str) -> Result<(), ClientError> {
    if place.replace(value).is_some() {
        return Err(ClientError::Field(format!("field `{name}` occurs twice")));
    }
    Ok(())
}

fn form_error(error: multer::Error) -> Refusal {
    if let multer::Error::StreamSizeExceeded { limit } = error {
        return body_error(BodyError::TooLarge { bytes_max: limit });
    }
    ClientError::Field(error.to_string()).into()
}

fn body_error(error: BodyError) -> Refusal {
    match error {
        BodyError::TooLarge { bytes_max } => ClientError::BodyTooLarge { bytes_max }.into(),
        BodyError::NoMemory(_) | BodyError::Broken => error.into(),
    }
}

fn unsupported(message: &'static str) -> Refusal {
    Refusal::new(StatusCode::UNSUPPORTED_MEDIA_TYPE, "media_type", message)
}

/// Names the view in a refusal of its image. A refusal that is not about the image stays as it is.
fn about_view(view: View, refusal: Refusal) -> Refusal {
    match &refusal.words {
        Words::Field(field) => wrong_view(view.name(), field.detail.clone()).into(),
        Words::Client(error) => wrong_view(view.name(), error.detail()).into(),
        Words::Plain(_) | Words::FileBytes(_) | Words::BodyLimit(_) => refusal,
    }
}
