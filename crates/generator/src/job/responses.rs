//! Reads a service's response as a preset's step describes it.

use reqwest::Method;
use serde_json::Value;
use sn17_teams::decisions::failure::is_failed_status;

use crate::download;
use crate::placeholders::{descendants, plain};
use crate::preset::Step;
use crate::service::{Reply, Service};

pub(super) fn has_url(reply: &Reply) -> bool {
    descendants(&reply.json).into_iter().filter_map(Value::as_str).any(download::is_link)
}

pub(super) fn is_poll(step: &Step) -> bool {
    step.repeat_while.is_some() || step.request.method == Method::GET && !step.paid
}

pub(super) fn is_running(step: &Step, reply: &Reply) -> bool {
    step.repeat_while.as_ref().is_some_and(|running| running.unmet(&reply.json).is_none())
}

pub(super) fn is_job_error(step: &Step, reply: &Reply) -> bool {
    step.job_error.as_ref().is_some_and(|error| {
        let has_field = reply.json.pointer(&error.field).is_some_and(|value| !value.is_null());
        has_field && error.statuses.contains(&reply.status.as_u16())
    })
}

/// Whether the service itself says that the job has failed. An error without the job's status may come from a proxy.
pub(super) fn reports_failed_job(service: &Service, step: &Step, reply: &Reply) -> bool {
    let json = &reply.json;
    if let Some(failed) = &step.failed_when {
        return failed.unmet(json).is_none();
    }
    let is_as_expected = !step.expect.is_empty() && step.expect.unmet(json).is_none();
    if is_as_expected || !has_job_status(step, reply) {
        return false;
    }
    let statuses =
        step.repeat_while.iter().chain([&step.expect]).flat_map(|condition| condition.values_in(json));
    statuses.filter_map(Value::as_str).any(is_failed_status)
        || step.repeat_while.is_some() && service.has_error_field(json)
}

pub(super) fn has_job_status(step: &Step, reply: &Reply) -> bool {
    let condition = step.repeat_while.as_ref().unwrap_or(&step.expect);
    reply.status.is_success() && condition.values_in(&reply.json).next().is_some()
}

/// Many services answer a failure with status 200.
pub(super) fn check_reply(service: &Service, step: &Step, reply: &Reply) -> anyhow::Result<()> {
    service.check_status(reply)?;
    let Some((pointer, found)) = step.expect.unmet(&reply.json) else { return Ok(()) };
    if found.is_null() {
        return Err(service.failure(&format!("responded without `{pointer}`: {}", service.message(reply))));
    }
    let (member, found) = (pointer.rsplit('/').next().unwrap_or_default(), service.quote(plain(found)));
    let cause =
        service.stated_error(&reply.json).filter(|cause| *cause != found).map(|cause| format!(": {cause}"));
    Err(service.failure(&format!("reports {member} `{found}`{}", cause.unwrap_or_default())))
}

/// Removes the optional field that a refusal names first. Returns the field's pointer.
pub(super) fn remove_named<'a>(body: &mut Value, step: &'a Step, refusal: &str) -> Option<&'a str> {
    let refusal = refusal.replace(['"', '`'], "'");
    let named = step.optional.iter().filter_map(|pointer| {
        let (parent, name) = pointer.rsplit_once('/')?;
        Some((first_mention(&refusal, name, body.pointer(pointer)?)?, parent, name, pointer))
    });
    let (_, parent, name, pointer) = named.min()?;
    body.pointer_mut(parent)?.as_object_mut()?.remove(name).map(|_| pointer.as_str())
}

/// Where a refusal names a field, in quotes or as a "property". A switch such as `enable_pbr` needs no quotes, because its name
/// is no ordinary word and a request is complete without it.
fn first_mention(refusal: &str, name: &str, value: &Value) -> Option<usize> {
    if value.is_boolean() && name.contains('_') {
        return refusal.find(name);
    }
    refusal.find(&format!("'{name}'")).or_else(|| refusal.find(&format!("property {name} ")))
}
