//! The format of presets, which describe a service as data. `docs/teams/presets.md` explains it to users.

use std::collections::BTreeMap;
use std::path::PathBuf;

use anyhow::{Context as _, bail, ensure};
use reqwest::Method;
use serde::{Deserialize, Serialize};
use serde_json::{Value, json};
use sn17_import::UpAxes;
use sn17_teams::model::concurrency::CONCURRENCY_MAX;
use sn17_teams::model::spending::MicroUsd;
use sn17_wire::inputs::View;
use sn17_wire::synapse::PromptKind;

use crate::failure::OtherKindOnly;
use crate::order::Inputs;
use crate::parameters::{Parameters, PresetOption};
use crate::placeholders::{Saves, Values, is_pointer, names_in};

pub(crate) const TIMEOUT_SECS_MAX: u64 = 86_400;

#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct Preset {
    pub(crate) about: String,
    pub(crate) checked: Option<Checked>,
    /// What the doctor tells the user of this generator.
    pub(crate) advice: Option<String>,
    pub(crate) url: Option<String>,
    /// `NAME` or `NAME:VERSION`.
    pub(crate) model: Option<String>,
    pub(crate) key: Option<Key>,
    pub(crate) up: UpAxes,
    pub(crate) timeout_secs: Option<u64>,
    /// The number of paid jobs that the service's smallest plan runs at once.
    pub(crate) concurrency: Option<u32>,
    /// Whether it depends on the server's model if texts are taken. They then go to the picture server, if there is one.
    pub(crate) may_refuse_texts: bool,
    /// Pointers to the message in the answer of a failure.
    pub(crate) errors: Vec<String>,
    /// Error codes with which the service refuses one task, whatever the state of the account.
    pub(crate) task_refusals: Vec<String>,
    /// The responses with which the service blames a task's input. Unlike `task_refusals`, they say where the code is.
    pub(crate) input_errors: Vec<Condition>,
    pub(crate) job_gone: JobGone,
    /// The largest seed that the service takes.
    pub(crate) seed_max: Option<u32>,
    pub(crate) views: Vec<View>,
    pub(crate) options: BTreeMap<String, PresetOption>,
    /// Turn a text into the image for `job`'s steps, unless the user names an image server.
    pub(crate) text_to_image: Vec<Step>,
    pub(crate) job: Option<Steps<Step>>,
    pub(crate) gradio: Option<Steps<Call>>,
    pub(crate) comfyui: Option<WorkflowFile>,
    /// By the model's name, in which one `*` stands for any text.
    pub(crate) models: BTreeMap<String, ModelSettings>,
}

/// What differs from the rest of the preset for one model.
#[derive(Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct ModelSettings {
    concurrency: Option<u32>,
    /// The `price` of the paid steps of `job` that have none.
    price: Option<f64>,
    views: Option<Vec<View>>,
    options: BTreeMap<String, PresetOption>,
    job: ModelSteps,
}

#[derive(Debug, Default, Deserialize)]
#[serde(deny_unknown_fields)]
struct ModelSteps {
    text: Option<Vec<Step>>,
    picture: Option<Vec<Step>>,
    views: Option<Vec<Step>>,
}

/// When a preset was last compared with its service, and with which version.
#[derive(Debug, Deserialize, Serialize)]
#[serde(deny_unknown_fields)]
pub struct Checked {
    pub on: String,
    pub against: String,
}

#[derive(Clone, Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Key {
    pub(crate) variable: String,
    pub(crate) header: String,
    #[serde(default)]
    pub(crate) prefix: String,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct WorkflowFile {
    pub(crate) workflow: Option<PathBuf>,
}

#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Steps<T> {
    /// Tells whether the service is ready, and costs nothing.
    pub(crate) check: Option<Step>,
    #[serde(default = "Vec::new")]
    pub(crate) text: Vec<T>,
    #[serde(default = "Vec::new")]
    pub(crate) picture: Vec<T>,
    /// Replace `picture` for a task with more than one view.
    #[serde(default = "Vec::new")]
    pub(crate) views: Vec<T>,
}

/// One request of a JSON job.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Step {
    pub(crate) request: Request,
    pub(crate) json: Option<Value>,
    /// The field of a form that takes the picture.
    pub(crate) upload: Option<String>,
    /// The view to upload instead of the front. The step is skipped if the task lacks that view.
    pub(crate) view: Option<View>,
    /// The form's other fields.
    #[serde(default)]
    pub(crate) form: BTreeMap<String, Value>,
    /// Pointers to the members of `json` that are left out if a refusal names them.
    #[serde(default)]
    pub(crate) optional: Vec<String>,
    #[serde(default)]
    pub(crate) paid: bool,
    /// The service's list price for a paid request, in US dollars.
    pub(crate) price: Option<f64>,
    pub(crate) repeat_while: Option<Condition>,
    /// How the service reports a failed job, if not with a usual status such as `failed`.
    pub(crate) failed_when: Option<Condition>,
    pub(crate) job_error: Option<JobError>,
    #[serde(default)]
    pub(crate) expect: Condition,
    #[serde(default)]
    pub(crate) save: Saves,
    pub(crate) cancel: Option<Request>,
    /// Pointers to the result. Without any, the last answer is the file itself.
    #[serde(default)]
    pub(crate) file: Vec<String>,
}

/// How the request for an ended job's result returns the error of a job that has failed.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct JobError {
    pub(crate) statuses: Vec<u16>,
    /// A pointer to the error. A response without it may come from a proxy.
    pub(crate) field: String,
}

/// How a service responds to a request for a job that it has deleted.
#[derive(Clone, Debug, Default, Deserialize)]
#[serde(default, deny_unknown_fields)]
pub(crate) struct JobGone {
    pub(crate) statuses: Vec<u16>,
    pub(crate) when: Vec<Condition>,
}

/// One function of a Gradio app.
#[derive(Debug, Deserialize)]
#[serde(deny_unknown_fields)]
pub(crate) struct Call {
    pub(crate) call: String,
    /// Its inputs in order. Those that are `null` or missing get the app's defaults.
    #[serde(default)]
    pub(crate) data: Vec<Value>,
    #[serde(default)]
    pub(crate) save: Saves,
    #[serde(default)]
    pub(crate) file: Vec<String>,
}

/// Written as `POST /path`.
#[derive(Clone, Debug, Deserialize, Serialize)]
#[serde(try_from = "String", into = "String")]
pub(crate) struct Request {
    pub(crate) method: Method,
    pub(crate) address: String,
}

/// For each JSON pointer, the values of which one must be there. `null` stands for none.
#[derive(Clone, Debug, Default, Deserialize)]
pub(crate) struct Condition(BTreeMap<String, Vec<Value>>);

impl Preset {
    /// Applies the entry of `models` with the longest name that matches `model`.
    pub(crate) fn apply_model_settings(&mut self) {
        let Some((_, model)) = self.model_parts().next() else { return };
        let matching = self.models.keys().filter(|pattern| matches_model(pattern, model));
        let name = matching.max_by_key(|pattern| (*pattern == model, pattern.len())).cloned();
        let Some(settings) = name.and_then(|name| self.models.remove(&name)) else { return };
        self.concurrency = settings.concurrency.or(self.concurrency);
        self.options.extend(settings.options);
        if let Some(views) = settings.views {
            self.views = views;
        }
        let Some(job) = &mut self.job else { return };
        let ModelSteps { text, picture, views } = settings.job;
        if text.as_ref().is_some_and(|steps| !steps.is_empty()) {
            self.text_to_image.clear();
        }
        for (steps, own) in [(&mut job.text, text), (&mut job.picture, picture), (&mut job.views, views)] {
            if let Some(own) = own {
                *steps = own;
            }
            for step in steps.iter_mut().filter(|step| step.paid) {
                step.price = step.price.or(settings.price);
            }
        }
    }

    /// Finds mistakes now, and not after a paid call.
    pub(crate) fn validate(&self) -> anyhow::Result<()> {
        let adapters = [self.job.is_some(), self.gradio.is_some(), self.comfyui.is_some()];
        ensure!(
            adapters.iter().filter(|is| **is).count() == 1,
            "it needs exactly one of `job`, `gradio` and `comfyui`"
        );
        let is_in_range = self.timeout_secs.is_none_or(|secs| (1..=TIMEOUT_SECS_MAX).contains(&secs));
        ensure!(is_in_range, "`timeout_secs` must be from 1 to {TIMEOUT_SECS_MAX}");
        let is_in_range = self.concurrency.is_none_or(|jobs| (1..=CONCURRENCY_MAX).contains(&jobs));
        ensure!(is_in_range, "`concurrency` must be from 1 to {CONCURRENCY_MAX}");
        let parameters = self.parameters();
        parameters.validate()?;
        let options: Vec<&str> = parameters.option_placeholders().collect();
        let views: Vec<&str> = parameters.view_placeholders().collect();
        if let Some(job) = &self.job {
            ensure!(!job.check.as_ref().is_some_and(|check| check.paid), "`check` cannot be `paid`");
            let model: Vec<&str> = self.model_parts().map(|(name, _)| name).collect();
            let images = [&["image", "image_base64"], &views[..]].concat();
            job.validate(&[model, options.clone()].concat(), &images, Step::validate)?;
        }
        if let Some(gradio) = &self.gradio {
            ensure!(gradio.check.is_none(), "`gradio` takes no `check`");
            gradio.validate(&options, &[&["image"], &views[..]].concat(), |call, known| {
                check_names(&json!([call.data, call.save]), known)?;
                known.extend(call.save.keys().map(String::as_str));
                check_pointers(&call.file)
            })?;
        }
        self.validate_text_to_image()?;
        for (field, conditions) in [("input_errors", &self.input_errors), ("job_gone", &self.job_gone.when)] {
            // An empty condition is always true, and would end every task.
            ensure!(!conditions.iter().any(Condition::is_empty), "`{field}` has an empty condition");
            check_pointers(conditions.iter().flat_map(|condition| condition.0.keys()))?;
        }
        ensure!(
            self.job_gone.statuses.iter().all(|status| (400..500).contains(status)),
            "the `statuses` of `job_gone` must be from 400 to 499"
        );
        check_pointers(&self.errors)
    }

    fn validate_text_to_image(&self) -> anyhow::Result<()> {
        ensure!(
            self.text_to_image.is_empty() || self.job.as_ref().is_some_and(|job| job.text.is_empty()),
            "`text_to_image` needs a `job` without steps for `text`"
        );
        let mut known = vec!["prompt", "seed"];
        for (number, step) in (1..).zip(&self.text_to_image) {
            step.validate(&mut known).with_context(|| format!("step {number} of `text_to_image`"))?;
        }
        Ok(())
    }

    pub(crate) fn parameters(&self) -> Parameters {
        let other_options = self.models.values().flat_map(|settings| &settings.options);
        Parameters {
            views: self.views.clone(),
            options: self.options.clone(),
            unset: other_options.flat_map(|(name, option)| option.placeholders(name)).cloned().collect(),
            seed_max: self.seed_max,
        }
    }

    /// The placeholders that are the same for all tasks.
    pub(crate) fn constants(&self) -> Values {
        Values(self.model_parts().map(|(name, value)| (name.to_owned(), value.into())).collect())
    }

    /// The placeholders that `model` gives, with their values.
    pub(crate) fn model_parts(&self) -> impl Iterator<Item = (&'static str, &str)> {
        ["model", "version"].into_iter().zip(self.model.iter().flat_map(|model| model.splitn(2, ':')))
    }
}

impl<T> Steps<T> {
    pub(crate) fn of(&self, kind: PromptKind) -> Result<&[T], OtherKindOnly> {
        let steps = if kind == PromptKind::Text { &self.text } else { &self.picture };
        if steps.is_empty() { Err(OtherKindOnly(kind)) } else { Ok(steps) }
    }

    pub(crate) fn for_task(&self, kind: PromptKind, inputs: &Inputs) -> Result<&[T], OtherKindOnly> {
        if inputs.views.is_empty() || self.views.is_empty() { self.of(kind) } else { Ok(&self.views) }
    }

    pub(crate) fn lists(&self) -> [&[T]; 3] {
        [&self.text, &self.picture, &self.views]
    }

    /// `validate` gets each step with the placeholders that are known there.
    fn validate<'a>(
        &'a self,
        of_both: &[&'a str],
        of_pictures: &[&'a str],
        validate: impl Fn(&'a T, &mut Vec<&'a str>) -> anyhow::Result<()>,
    ) -> anyhow::Result<()> {
        ensure!(self.text.len() + self.picture.len() > 0, "it has steps for neither `text` nor `picture`");
        ensure!(
            self.views.is_empty() || !self.picture.is_empty() && of_pictures.contains(&View::Front.name()),
            "steps for `views` need steps for `picture`, and the preset's list of `views`"
        );
        for (name, steps, own) in [
            ("text", &self.text, &["prompt"][..]),
            ("picture", &self.picture, of_pictures),
            ("views", &self.views, of_pictures),
        ] {
            let mut known = [own, &["seed"], of_both].concat();
            for (number, step) in (1..).zip(steps) {
                validate(step, &mut known).with_context(|| format!("step {number} of `{name}`"))?;
            }
        }
        Ok(())
    }
}

impl Step {
    fn validate<'a>(&'a self, known: &mut Vec<&'a str>) -> anyhow::Result<()> {
        ensure!(
            !(self.paid && self.repeat_while.is_some()),
            "a `paid` request cannot be repeated; poll in the next step"
        );
        if let Some(usd) = self.price {
            ensure!(self.paid, "`price` needs `paid`");
            MicroUsd::price(usd).context("`price`")?;
        }
        if let Some(JobError { statuses, field }) = &self.job_error {
            let is_result_request = self.request.method == Method::GET && self.repeat_while.is_none();
            ensure!(
                is_result_request && !self.paid,
                "`job_error` needs a `GET` request without `paid` and `repeat_while`"
            );
            ensure!(
                statuses.iter().all(|status| (400..600).contains(status)),
                "the `statuses` of `job_error` must be from 400 to 599"
            );
            check_pointers([field])?;
        }
        let may_upload = self.json.is_none() && known.contains(&"image");
        ensure!(self.upload.is_none() || may_upload, "`upload` needs an image, and replaces `json`");
        ensure!(self.form.is_empty() || self.upload.is_some(), "`form` needs `upload`");
        ensure!(
            self.view.is_none_or(|view| self.upload.is_some() && !self.paid && known.contains(&view.name())),
            "`view` needs an `upload` that is not `paid`, and must be one of the preset's `views`"
        );
        check_names(&json!([self.request.address, self.json, self.form, self.save]), known)?;
        known.extend(self.save.keys().map(String::as_str));
        check_names(&json!(self.cancel), known)?;
        let conditions = self
            .repeat_while
            .iter()
            .chain(&self.failed_when)
            .chain([&self.expect])
            .flat_map(|condition| condition.0.keys());
        let saves = self.save.values().filter_map(|places| places.first());
        check_pointers(conditions.chain(saves).chain(&self.optional).chain(&self.file))
    }
}

fn matches_model(pattern: &str, model: &str) -> bool {
    match pattern.split_once('*') {
        Some((start, end)) => model.strip_prefix(start).is_some_and(|rest| rest.ends_with(end)),
        None => pattern == model,
    }
}

fn check_names(template: &Value, known: &[&str]) -> anyhow::Result<()> {
    match names_in(template).find(|name| !known.contains(name)) {
        Some("model") => bail!("it has {{model}}, but no model is named"),
        Some(name) => bail!("unknown placeholder {{{name}}}; known here: {}", known.join(", ")),
        None => Ok(()),
    }
}

fn check_pointers<'a>(pointers: impl IntoIterator<Item = &'a String>) -> anyhow::Result<()> {
    match pointers.into_iter().find(|pointer| !is_pointer(pointer)) {
        Some(wrong) => bail!("`{wrong}` is not a JSON pointer; write `/{}`", wrong.replace('.', "/")),
        None => Ok(()),
    }
}

impl Condition {
    pub(crate) fn is_empty(&self) -> bool {
        self.0.is_empty()
    }

    /// The values that a response has at the condition's pointers, except for `null`.
    pub(crate) fn values_in<'a>(&'a self, response: &'a Value) -> impl Iterator<Item = &'a Value> {
        self.0.keys().filter_map(|pointer| response.pointer(pointer)).filter(|value| !value.is_null())
    }

    /// The first pointer that leads to another value, and that value.
    pub(crate) fn unmet<'a>(&'a self, answer: &'a Value) -> Option<(&'a str, &'a Value)> {
        self.0.iter().find_map(|(pointer, allowed)| {
            let found = answer.pointer(pointer).unwrap_or(&Value::Null);
            (!allowed.contains(found)).then_some((pointer.as_str(), found))
        })
    }
}

impl Request {
    pub(crate) fn get(address: impl Into<String>) -> Self {
        Self { method: Method::GET, address: address.into() }
    }

    pub(crate) fn post(address: impl Into<String>) -> Self {
        Self { method: Method::POST, address: address.into() }
    }
}

impl TryFrom<String> for Request {
    type Error = String;

    fn try_from(line: String) -> Result<Self, String> {
        let parts = line
            .split_once(' ')
            .and_then(|(method, address)| Some((method.to_uppercase().parse().ok()?, address)));
        let (method, address) = parts.ok_or("a request is a method and a path, such as `POST /generate`")?;
        Ok(Self { method, address: address.trim().to_owned() })
    }
}

impl From<Request> for String {
    fn from(request: Request) -> Self {
        format!("{} {}", request.method, request.address)
    }
}
