//! Checks and stores the further views and the generator options of a new task.

use std::collections::BTreeMap;

use bytes::Bytes;
use futures_util::future::try_join_all;
use sn17_core::scoring::PromptKind;
use sn17_core::ss58;
use sn17_teams::decisions::queue::allowed_miners::short_list;
use sn17_teams::model::library::catalogue::Maker;
use sn17_teams::model::miner::capabilities;
use sn17_wire::inputs::{TaskInputs, View};
use sn17_wire::v1::{Generator, WrongField};

use crate::files::attached_images::view_key;
use crate::files::blobs::put;
use crate::ports::PortResult;
use crate::{App, LoadedPrompt, PromptRefusal};

/// Returns why the network cannot serve a request with these inputs, if it cannot. `named` are the request's miners.
pub(super) async fn lack_of_support(
    app: &App,
    inputs: &TaskInputs,
    kind: PromptKind,
    named: &[Maker],
) -> PortResult<Option<WrongField>> {
    let Some(field) = inputs.field() else { return Ok(None) };
    if app.policy.tasks.organic_route.has_validators() {
        let detail =
            "this network lends its tasks to validators, which accept only a prompt; omit this field";
        return Ok(Some(WrongField::new(field, detail)));
    }
    let list = app.generators().await?;
    let named: Vec<String> = named.iter().map(|miner| ss58::encode(&miner.hotkey)).collect();
    let takers: Vec<&Generator> = list.generators.iter().filter(|generator| takes(generator, kind)).collect();
    let mut candidates = takers.clone();
    candidates.retain(|generator| named.is_empty() || named.contains(&generator.hotkey));
    let wrong = capabilities::supporting(&candidates, !named.is_empty(), inputs).err();
    Ok(wrong.map(|wrong| with_alternatives(wrong, &takers, inputs)))
}

/// Adds the generators that would serve the request, if there are any.
fn with_alternatives(mut wrong: WrongField, takers: &[&Generator], inputs: &TaskInputs) -> WrongField {
    if let Ok(able) = capabilities::supporting(takers, false, inputs) {
        let names: Vec<&str> = able.iter().map(|generator| generator.name.as_str()).collect();
        wrong.detail = format!("{}; the request is supported by {}", wrong.detail, short_list(&names));
    }
    wrong
}

const fn takes(generator: &Generator, kind: PromptKind) -> bool {
    match kind {
        PromptKind::Text => generator.text_calls.is_some(),
        PromptKind::Image => generator.image_calls.is_some(),
    }
}

/// Applies the operator's rules for prompts to each view.
pub(super) async fn moderate_views(app: &App, views: &BTreeMap<View, Bytes>) -> Result<(), PromptRefusal> {
    try_join_all(views.iter().map(|(view, image)| moderate_view(app, *view, image.clone()))).await.map(drop)
}

async fn moderate_view(app: &App, view: View, image: Bytes) -> Result<(), PromptRefusal> {
    match app.prompt_check.check(&LoadedPrompt::Image(image)).await {
        Err(PromptRefusal::Refused(reason)) => {
            Err(PromptRefusal::Refused(format!("the {view} view: {reason}")))
        }
        checked => checked,
    }
}

/// `front` is the blob of the task's input image.
pub(super) async fn store_views(app: &App, front: &str, views: BTreeMap<View, Bytes>) -> PortResult<()> {
    for (view, image) in views {
        put(&*app.ports.blobs, &view_key(front, view), image).await?;
    }
    Ok(())
}
