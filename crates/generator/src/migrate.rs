//! Finishes the paid jobs of release 0.5.0, whose Meshy and Tripo presets had other journal folders.
//!
//! Those journals record neither their generator nor their paid calls, so [`crate::earlier`] does not find their jobs, which
//! would be bought again.

use crate::adapter::Adapter;
use crate::catalogue::Spec;
use crate::job::{Job, JobOptions};
use crate::key::Environment;
use crate::preset::Preset;
use crate::service::Service;

/// The adapter of the generator's superseded preset, if that preset's journal has open jobs.
pub(crate) fn superseded_adapter(
    spec: &Spec<'_>,
    options: &JobOptions,
    environment: Environment<'_>,
) -> anyhow::Result<Option<Adapter>> {
    let Some(preset) = superseded_preset(spec)? else { return Ok(None) };
    let service = Service::new(spec.name, &preset, environment)?;
    let constants = preset.constants();
    let parameters = preset.parameters();
    let Some(steps) = preset.job else { return Ok(None) };
    if options.journal_folder(&service, &steps, &constants).is_none_or(|folder| folder.files().is_empty()) {
        return Ok(None);
    }
    let mut job = Job::new(service, steps, constants, options)?;
    job.parameters = parameters;
    Ok(job.has_open_task("").then_some(Adapter::Job(job)))
}

fn superseded_preset(spec: &Spec<'_>) -> anyhow::Result<Option<Preset>> {
    let current = spec.preset()?;
    Ok(match (spec.name, spec.argument) {
        ("meshy", _) => {
            let earlier = serde_json::from_str(include_str!("../presets/superseded/meshy-v1.json"))?;
            Some(Preset { url: current.url, ..earlier })
        }
        ("tripo", None) => Some(Preset { model: Some("v2.5-20250123".to_owned()), ..current }),
        _ => None,
    })
}
