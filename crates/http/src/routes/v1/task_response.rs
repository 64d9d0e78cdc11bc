//! Builds the response for a task. [`TaskReply`] defines its JSON and its `OpenAPI` schema.

use sn17_app::TaskDetails;
use sn17_core::ss58;
use sn17_teams::decisions::library::trash::purge_time;
use sn17_teams::model::cost;
use sn17_teams::model::task::metadata::TaskMetadata;
use sn17_wire::inputs::View;
use sn17_wire::v1::{Original, TaskReply};

pub(super) fn body_of(details: &TaskDetails) -> TaskReply {
    let mut reply = summary_of(details);
    reply.waiting.clone_from(&details.waiting);
    reply.warnings.clone_from(&details.warnings);
    add_metadata(&mut reply, &details.metadata);
    add_files(&mut reply, details);
    add_inputs(&mut reply, details);
    add_miners(&mut reply, details);
    add_votes(&mut reply, details);
    reply
}

/// The task with its results, and without the optional fields.
pub(super) fn summary_of(details: &TaskDetails) -> TaskReply {
    let TaskDetails { id, expires, task, ahead, verdicts, .. } = details;
    let mut reply = TaskReply::new(*id, task, *expires, *ahead, verdicts);
    order_results(&mut reply, details);
    if !details.withholds_files && task.state.ended().is_none() {
        reply.offer_splats(task);
    }
    reply
}

fn order_results(reply: &mut TaskReply, details: &TaskDetails) {
    let order: Vec<String> = details.result_order.iter().map(ss58::encode).collect();
    let results = &mut reply.results;
    results.sort_by_key(|result| order.iter().position(|hotkey| *hotkey == result.hotkey));
    for (place, result) in results.iter_mut().enumerate() {
        result.best = place == 0;
    }
}

fn add_metadata(reply: &mut TaskReply, metadata: &TaskMetadata) {
    reply.name.clone_from(&metadata.labels.name);
    reply.tags.clone_from(&metadata.labels.tags);
    reply.asked_by = metadata.requester.as_ref().map(|requester| requester.owner.clone());
    reply.cost = Some(cost::of_task(metadata)).filter(|cost| cost.calls > 0);
    reply.miners = metadata.requested_miners().iter().map(|miner| miner.name.clone()).collect();
    if let Some(trashed) = &metadata.trashed {
        reply.trashed_at = Some(sn17_wire::v1::timestamp(trashed.at));
        reply.trashed_by = Some(trashed.by.clone());
        reply.purge_at = Some(sn17_wire::v1::timestamp(purge_time(trashed)));
    }
    if let Some(link) = metadata.versions.first() {
        reply.asset = Some(link.asset.to_string());
        reply.version = Some(link.number);
        reply.batch = link.asset.batch.map(String::from);
    }
}

fn add_files(reply: &mut TaskReply, details: &TaskDetails) {
    for rejected in &details.rejected {
        let hotkey = &rejected.result.hotkey;
        reply.add_refused(rejected.number, hotkey, &rejected.reason, rejected.verdict.as_ref());
        if let Some((added, offer)) = reply.refused.last_mut().zip(details.source_meshes.get(hotkey)) {
            added.original =
                Some(Original::of_refused(&reply.url, rejected.number, offer.bytes, offer.is_ready));
        }
    }
    for (number, result) in (1..).zip(&details.task.results) {
        if let Some(offer) = details.source_meshes.get(&result.hotkey) {
            let source_mesh = Original::new(&reply.url, number, offer.bytes, offer.is_ready);
            reply.originals.insert(ss58::encode(&result.hotkey), source_mesh);
        }
    }
}

fn add_inputs(reply: &mut TaskReply, details: &TaskDetails) {
    let TaskMetadata { inputs, generated_images, .. } = &details.metadata;
    reply.options.clone_from(&inputs.options);
    let front = (!inputs.views.is_empty()).then_some(View::Front);
    for view in inputs.views.keys().copied().chain(front) {
        reply.views.insert(view.name().to_owned(), format!("{}/views/{view}", reply.url));
    }
    let results = details.task.results.iter().chain(details.rejected.iter().map(|rejected| &rejected.result));
    for result in results.filter(|result| generated_images.contains(&result.hotkey)) {
        let hotkey = ss58::encode(&result.hotkey);
        let url = format!("{}/generated-images/{hotkey}", reply.url);
        reply.generated_images.insert(hotkey, url);
    }
}

fn add_miners(reply: &mut TaskReply, details: &TaskDetails) {
    reply.miner_names =
        details.miner_names.iter().map(|(hotkey, name)| (ss58::encode(hotkey), name.clone())).collect();
    if details.task.retention.is_library() {
        for holder in &details.task.holders {
            reply
                .seeds
                .extend(details.used_seed(&holder.hotkey).map(|seed| (ss58::encode(&holder.hotkey), seed)));
        }
    }
}

fn add_votes(reply: &mut TaskReply, details: &TaskDetails) {
    reply.too_close = details.is_too_close;
    let Some(votes) = &details.metadata.votes else { return };
    reply.choices = votes.made.iter().map(|vote| vote.body(&details.task, details.viewer)).collect();
    reply.preferred = votes.preferred().as_ref().map(ss58::encode);
    let has_judges_best = details.task.has_scored_result(votes.judges_best);
    reply.judges_best = has_judges_best.then(|| ss58::encode(&votes.judges_best));
}
