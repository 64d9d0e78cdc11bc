//! The fields of a new task for which the frozen `CreateTask` has no place.

use std::collections::BTreeMap;

use serde_json::{Value, json};
use sn17_core::task::inputs::{OptionValues, View, read_options};
use sn17_wire::names::parse_view;
use sn17_wire::v1::{CreateTask, FieldError, ImageSource, TaskOptions, WrongField};

use crate::refusal::{Refusal, Words};

/// The two names of one field.
const MINERS_NAMES: [&str; 2] = ["miners", "generators"];

#[derive(Debug, Default)]
pub(in crate::routes) struct ExtraFields {
    pub(super) options: TaskOptions,
    pub(super) views: BTreeMap<View, ImageSource>,
    /// The request's field `options`.
    pub(super) generator_options: Option<OptionValues>,
    /// The name that the request uses for the field `miners`.
    miners_name: Option<&'static str>,
}

impl ExtraFields {
    /// Takes the fields out of a request's JSON.
    pub(in crate::routes) fn take(request: &mut Value) -> Result<Self, Refusal> {
        let mut fields = Self::default();
        fields.rename_generators(request)?;
        fields.options = TaskOptions::take(request).map_err(|wrong| fields.as_sent(wrong))?;
        let Some(request) = request.as_object_mut() else { return Ok(fields) };
        fields.set_generator_options(&request.remove("options").unwrap_or_default())?;
        match request.remove("views").unwrap_or_default() {
            Value::Null => {}
            Value::Object(views) => {
                for (name, image) in views {
                    let view = parse_view(&name).map_err(|detail| wrong_view(&name, detail))?;
                    fields.views.extend(read_image(view, image)?.map(|image| (view, image)));
                }
            }
            Value::Bool(_) | Value::Number(_) | Value::String(_) | Value::Array(_) => {
                return Err(wrong("views", r#"must name each image: {"front": …, "back": …}"#));
            }
        }
        Ok(fields)
    }

    /// Accepts `generators`, which is a batch's name for the field `miners`.
    fn rename_generators(&mut self, request: &mut Value) -> Result<(), Refusal> {
        let Some(fields) = request.as_object_mut() else { return Ok(()) };
        for name in MINERS_NAMES {
            if let Some(miners) = fields.remove(name).filter(|value| !value.is_null()) {
                self.use_miners_name(name)?;
                fields.insert("miners".to_owned(), miners);
            }
        }
        Ok(())
    }

    /// Reads a form's field that is one of [`TaskOptions::FIELDS`], or `generators`.
    pub(super) fn add_option(&mut self, mut name: &'static str, text: &str) -> Result<(), Refusal> {
        if MINERS_NAMES.contains(&name) {
            self.use_miners_name(name)?;
            name = "miners";
        }
        self.options.add(name, text).map_err(|wrong| self.as_sent(wrong))
    }

    fn use_miners_name(&mut self, name: &'static str) -> Result<(), Refusal> {
        if self.miners_name.replace(name).is_some_and(|earlier| earlier != name) {
            return Err(wrong("generators", "is the same as `miners`; send only one of the two"));
        }
        Ok(())
    }

    /// Refuses a field under the name that the request uses.
    fn as_sent(&self, field: WrongField) -> Refusal {
        match self.miners_name {
            Some(name) if field.pointer == "#/miners" => wrong(name, field.detail),
            Some(_) | None => Refusal::field(field),
        }
    }

    pub(super) fn set_generator_options(&mut self, options: &Value) -> Result<(), Refusal> {
        let options = read_options(options).map_err(|detail| wrong("options", detail))?;
        match self.generator_options.replace(options) {
            Some(_) => Err(wrong("options", "occurs twice")),
            None => Ok(()),
        }
    }

    pub(super) fn add_view(&mut self, view: View, image: Vec<u8>) -> Result<(), Refusal> {
        match self.views.insert(view, ImageSource::Bytes(image)) {
            Some(_) => Err(wrong_view(view.name(), "occurs twice")),
            None => Ok(()),
        }
    }

    /// Makes the front view the task's image. Returns whether the request has named that view.
    pub(super) fn move_front(&mut self, task: &mut CreateTask) -> Result<bool, Refusal> {
        let front = self.views.remove(&View::Front);
        let is_named = front.is_some();
        if is_named && task.image.is_some() {
            return Err(wrong_view("front", "is the same as `image`; send only one of the two"));
        }
        task.image = task.image.take().or(front);
        if task.image.is_none() && !self.views.is_empty() {
            return Err(wrong("views", "add a front view, which the other views require"));
        }
        Ok(is_named)
    }
}

/// Reads a view in every form that `image` may have.
fn read_image(view: View, image: Value) -> Result<Option<ImageSource>, Refusal> {
    let mut request = json!({});
    request["image"] = image;
    match CreateTask::of(request) {
        Ok(task) => Ok(task.image),
        Err(FieldError::Field(WrongField { detail, .. })) => Err(wrong_view(view.name(), detail)),
        Err(error @ FieldError::Body(_)) => Err(error.into()),
    }
}

/// Names the view in a refusal of its image. A refusal that is not about the image stays as it is.
pub(super) fn about_view(view: View, refusal: Refusal) -> Refusal {
    match &refusal.words {
        Words::Field(field) => wrong_view(view.name(), field.detail.clone()),
        Words::Client(error) => wrong_view(view.name(), error.detail()),
        Words::Plain(_) | Words::FileBytes(_) | Words::BodyLimit(_) => refusal,
    }
}

fn wrong_view(name: &str, detail: impl Into<String>) -> Refusal {
    let WrongField { pointer, detail } = WrongField::new(name, detail);
    Refusal::field(WrongField { pointer: pointer.replacen('#', "#/views", 1), detail })
}

fn wrong(field: &str, detail: impl Into<String>) -> Refusal {
    Refusal::field(WrongField::new(field, detail))
}
