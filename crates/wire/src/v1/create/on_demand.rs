//! The fields of a new task that only an on-demand network takes: labels, miners, further views and generator options.

use serde_json::{Value, json};

use super::{CreateTask, FieldError, ImageSource, wrong};
use crate::inputs::{View, read_options};
use crate::names::parse_view;
use crate::v1::{TaskOptions, WrongField};

/// The two names of one field.
const MINERS_NAMES: [&str; 2] = ["miners", "generators"];

impl CreateTask {
    /// A request with only these fields, which are taken out of a request's JSON.
    pub(super) fn take_on_demand_fields(request: &mut Value) -> Result<Self, FieldError> {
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
    fn rename_generators(&mut self, request: &mut Value) -> Result<(), FieldError> {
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
    pub fn add_option(&mut self, mut name: &'static str, text: &str) -> Result<(), FieldError> {
        if MINERS_NAMES.contains(&name) {
            self.use_miners_name(name)?;
            name = "miners";
        }
        self.options.add(name, text).map_err(|wrong| self.as_sent(wrong))
    }

    fn use_miners_name(&mut self, name: &'static str) -> Result<(), FieldError> {
        if self.miners_name.replace(name).is_some_and(|earlier| earlier != name) {
            return Err(wrong("generators", "is the same as `miners`; send only one of the two"));
        }
        Ok(())
    }

    /// Refuses a field under the name that the request uses.
    fn as_sent(&self, field: WrongField) -> FieldError {
        match self.miners_name {
            Some(name) if field.pointer == "#/miners" => wrong(name, field.detail),
            Some(_) | None => FieldError::Field(field),
        }
    }

    /// Reads the field `options`.
    pub fn set_generator_options(&mut self, options: &Value) -> Result<(), FieldError> {
        let options = read_options(options).map_err(|detail| wrong("options", detail))?;
        match self.generator_options.replace(options) {
            Some(_) => Err(wrong("options", "occurs twice")),
            None => Ok(()),
        }
    }

    /// Adds a form's image of this view.
    pub fn add_view(&mut self, view: View, image: Vec<u8>) -> Result<(), FieldError> {
        match self.views.insert(view, ImageSource::Bytes(image)) {
            Some(_) => Err(wrong_view(view.name(), "occurs twice")),
            None => Ok(()),
        }
    }

    /// Makes the front view the task's image. Returns whether the request has named that view.
    pub fn move_front(&mut self) -> Result<bool, FieldError> {
        let front = self.views.remove(&View::Front);
        let is_named = front.is_some();
        if is_named && self.image.is_some() {
            return Err(wrong_view("front", "is the same as `image`; send only one of the two"));
        }
        self.image = self.image.take().or(front);
        if self.image.is_none() && !self.views.is_empty() {
            return Err(wrong("views", "add a front view, which the other views require"));
        }
        Ok(is_named)
    }
}

/// Reads a view in every form that `image` may have.
fn read_image(view: View, image: Value) -> Result<Option<ImageSource>, FieldError> {
    let mut request = json!({});
    request["image"] = image;
    match CreateTask::of(request) {
        Ok(task) => Ok(task.image),
        Err(FieldError::Field(WrongField { detail, .. })) => Err(wrong_view(view.name(), detail)),
        Err(error @ FieldError::Body(_)) => Err(error),
    }
}

/// The error for an image of the view of this name.
pub fn wrong_view(name: &str, detail: impl Into<String>) -> FieldError {
    let WrongField { pointer, detail } = WrongField::new(name, detail);
    FieldError::Field(WrongField { pointer: pointer.replacen('#', "#/views", 1), detail })
}
