//! Makes the description of `/v1` from the code of its handlers and bodies.

use sn17_core::policy::OnDemandRules;
use utoipa::openapi::path::{Operation, ParameterBuilder, ParameterIn};
use utoipa::openapi::schema::{ObjectBuilder, OneOfBuilder, Schema, Type};
use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};
use utoipa::openapi::{Content, Ref, RefOr, Required, ResponseBuilder};
use utoipa::{OpenApi as _, PartialSchema as _};

use super::{for_generators, later_members, paths};

/// The parts of paths that many operations have: name, meaning and example.
const PARTS: [[&str; 3]; 4] = [
    ["batch", "The batch's id", "5f1d0c6e92b7a413"],
    ["asset", "The asset's id", "5f1d0c6e92b7a413-0b8e47d21c9f6a35"],
    ["id", "The task's id", "0197c0de-5000-70af-9ce6-0302e76e41a8"],
    ["hotkey", "The miner's hotkey", "5CcyqxXnJucaCnQQvvUg5EPzj1uoNAxACZvzArHw5aVDvgNH"],
];

/// What the joined bodies of a new task cannot say by their schemas.
const EITHER: &str = "A new task. Send either a `prompt`, or an `image` or a front view.";

/// The description as the code has it.
pub(crate) fn describe() -> utoipa::openapi::OpenApi {
    #[derive(utoipa::OpenApi)]
    #[openapi(
        info(
            title = "sn17",
            version = "1",
            description = "Generates 3D objects. Miners create an object from a text or image prompt, the network scores each \
             submission, and the client receives the results, best first."
        ),
        paths(
            super::create::create,
            super::batch::batch,
            super::list::list,
            super::labels::label,
            super::again::again,
            super::lists::read,
            super::batches::plan,
            super::batches::submit,
            super::batches::list,
            super::batches::progress,
            super::batches::assets,
            super::batches::cancel,
            super::batches::retry,
            super::batches::delete,
            super::assets::asset,
            super::assets::change,
            super::generators::generators,
            super::follow::task,
            super::events::events,
            super::manage::cancel,
            super::manage::delete,
            super::trash::trash,
            super::trash::restore,
            super::trash::purge,
            super::results::image,
            super::images::view,
            super::images::generated_image,
            super::results::file,
            super::results::refused,
            super::signed_urls::create,
            super::choices::choose,
            super::choices::withdraw,
            super::ended::share,
            super::ended::unshare,
            super::ended::keep,
            super::ended::resend,
            super::manage::usage,
            super::login::login,
            super::miners::miner,
            super::miners::table,
            super::miners::picture,
            super::miners::alerts,
            super::rules::rules
        ),
        components(schemas(sn17_wire::v1::LibraryState, sn17_wire::v1::Meshes, sn17_wire::v1::Problem, sn17_wire::v1::TaskReply, sn17_wire::v1::WebhookBody)),
        security(("key" = [])),
        tags(
            (name = "tasks", description = "Create tasks and follow their progress"),
            (name = "batches", description = "Generate a list of named objects, and manage their versions"),
            (name = "files", description = "Images, splats and meshes"),
            (name = "results", description = "Vote on, share, keep and deliver results"),
            (name = "account", description = "The API key"),
            (name = "miners", description = "Public information about miners")
        )
    )]
    struct Api;

    let mut api = Api::openapi();
    for (path, item) in &mut api.paths.paths {
        for operation in
            [&mut item.get, &mut item.post, &mut item.patch, &mut item.delete].into_iter().flatten()
        {
            complete(path, operation);
            for_generators::operation(operation);
        }
    }
    // utoipa 5 writes `operation_id` in links, which no reader of OpenAPI knows.
    let operations = api.paths.paths.values_mut().filter_map(|path| path.post.as_mut());
    for response in operations.flat_map(|operation| operation.responses.responses.values_mut()) {
        let RefOr::T(response) = response else { continue };
        for link in response.links.values_mut() {
            let RefOr::T(link) = link else { continue };
            let id = std::mem::take(&mut link.operation_id);
            link.extensions = Some([("operationId", id)].into_iter().collect());
        }
    }
    let scheme = HttpBuilder::new()
        .scheme(HttpAuthScheme::Bearer)
        .description(Some("An API key from the network's operator. `x-api-key: KEY` also works."));
    let components = api.components.get_or_insert_default();
    for_generators::join(&mut components.schemas, "CreateTaskBody", EITHER);
    for_generators::join(&mut components.schemas, "CreateTaskForm", EITHER);
    for name in ["CreateTaskBody", "CreateTaskForm"] {
        let Some(RefOr::T(Schema::Object(request))) = components.schemas.get_mut(name) else { continue };
        let secs = ObjectBuilder::new().schema_type(Type::Integer).minimum(Some(1));
        let secs = secs.maximum(Some(OnDemandRules::QUEUE_SECS_MAX)).description(Some(
            "How long the task may wait for a miner. Defaults to one week. On-demand networks only.",
        ));
        request.properties.insert("queue_secs".to_owned(), secs.into());
    }
    if let Some(RefOr::T(Schema::Object(result))) = components.schemas.get_mut("TaskResult") {
        let meshes = OneOfBuilder::new().item(ObjectBuilder::new().schema_type(Type::Null));
        let meshes = meshes.item(Ref::from_schema_name("Meshes"));
        let meshes = meshes.description(Some("The URLs of the result's mesh. Null while the task is open."));
        result.properties.insert("meshes".to_owned(), Schema::OneOf(meshes.build()).into());
    }
    if let Some(RefOr::T(Schema::Object(row))) = components.schemas.get_mut("ListRow") {
        // openapi-python-client drops a schema in which a nested object has a default value.
        row.properties.insert("mesh".to_owned(), Ref::from_schema_name("MeshSettings").into());
    }
    later_members::add_to(&mut components.schemas);
    components.security_schemes.insert("key".to_owned(), RefOr::T(SecurityScheme::Http(scheme.build())));
    api
}

/// Adds what follows from an operation's path, key and input: the usual parts of the path, and its problems.
fn complete(path: &str, operation: &mut Operation) {
    for [name, meaning, example] in
        PARTS.into_iter().filter(|[name, ..]| path.contains(&format!("{{{name}}}")))
    {
        let part =
            ParameterBuilder::new().name(name).parameter_in(ParameterIn::Path).required(Required::True);
        let part =
            part.description(Some(meaning)).schema(Some(String::schema())).example(Some(example.into()));
        operation.parameters.get_or_insert_default().insert(0, RefOr::T(part.build()));
    }
    let has = |place| {
        operation
            .parameters
            .iter()
            .flatten()
            .any(|parameter| matches!(parameter, RefOr::T(parameter) if parameter.parameter_in == place))
    };
    let (has_body, has_part) = (operation.request_body.is_some(), has(ParameterIn::Path));
    let waits_for_the_end =
        [paths::AGAIN, paths::CHOICE, paths::FILE, paths::SHARE, paths::KEEP, paths::WEBHOOK].contains(&path);
    let adds_a_task = has_body && [paths::TASKS, paths::AGAIN].contains(&path);
    let problems = [
        ("403", adds_a_task, "The library is full"),
        ("400", has_body || has_part, "The request is malformed"),
        ("401", operation.security.is_none(), "The API key is missing or invalid"),
        ("403", [paths::KEEP, paths::WEBHOOK].contains(&path), "The API key is not allowed to do this"),
        ("403", path == paths::LOGIN, "The link is used, expired or revoked"),
        ("404", has_part || path == paths::SIGNED_URLS, "The resource does not exist"),
        ("409", waits_for_the_end, "The task's state does not allow the request"),
        ("409", path == paths::TRASH, "The task is not in the library"),
        ("409", path == paths::RESTORE, "The task's deletion has begun"),
        ("409", path == paths::PURGE, "The task is not in the trash"),
        ("404", has_body && path == paths::BATCHES, "There is no such batch"),
        ("409", has_body && path == paths::BATCHES, "The network has no library"),
        ("409", [paths::BATCH_ROWS, paths::BATCH_RETRY].contains(&path), "The batch was cancelled meanwhile"),
        ("413", has_body, "The request is too large"),
        ("415", has_body, "The media type is not supported"),
        ("416", operation.responses.responses.contains_key("206"), "The range lies outside of the file"),
        (
            "422",
            has_body || has(ParameterIn::Query) || [paths::GENERATORS, paths::VERDICTS].contains(&path),
            "A field or a parameter is not valid",
        ),
        ("429", true, "Too many requests, or the quota is used up"),
        ("503", true, "The network is temporarily unavailable"),
    ];
    for (status, _, meaning) in problems.into_iter().filter(|(_, can_be, _)| *can_be) {
        let problem = Content::new(Some(Ref::from_schema_name("Problem")));
        let response =
            ResponseBuilder::new().description(meaning).content("application/problem+json", problem);
        operation.responses.responses.insert(status.to_owned(), response.build().into());
    }
}
