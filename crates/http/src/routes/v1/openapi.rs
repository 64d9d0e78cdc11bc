//! The description of `/v1` in `OpenAPI` 3.1. It is made from the code of the handlers and bodies with the feature `openapi`,
//! and kept in `openapi.json`, so that no installed program carries what makes it; a test compares the two.

use axum::body::Body;
use axum::http::HeaderValue;
use axum::http::header::{CACHE_CONTROL, CONTENT_TYPE};
use axum::response::Response;

use crate::refusal::JSON;

const DESCRIPTION: &str = include_str!("openapi.json");

/// `GET /openapi.json`.
pub(super) async fn openapi() -> Response {
    let mut response = Response::new(Body::from(DESCRIPTION));
    response.headers_mut().insert(CONTENT_TYPE, JSON);
    response.headers_mut().insert(CACHE_CONTROL, HeaderValue::from_static("public, max-age=300"));
    response
}

/// The description as the code has it.
#[cfg(feature = "openapi")]
pub(crate) fn describe() -> utoipa::openapi::OpenApi {
    use utoipa::OpenApi as _;
    use utoipa::openapi::RefOr;
    use utoipa::openapi::security::{HttpAuthScheme, HttpBuilder, SecurityScheme};

    #[derive(utoipa::OpenApi)]
    #[openapi(
        info(
            title = "sn17",
            version = "1",
            description = "Asks the 404-GEN network for 3D objects: miners make a Gaussian splat from words or a picture, \
                           the network scores what they hand in, and the client gets every result, the best first."
        ),
        paths(
            super::create::create,
            super::batch::batch,
            super::manage::list,
            super::follow::task,
            super::events::events,
            super::manage::cancel,
            super::manage::delete,
            super::results::image,
            super::results::file,
            super::ended::share,
            super::ended::unshare,
            super::ended::keep,
            super::ended::resend,
            super::manage::usage,
            super::miners::miner,
            super::miners::table,
            super::miners::picture,
            super::miners::alerts,
            super::rules::rules
        ),
        components(schemas(sn17_wire::v1::Problem, sn17_wire::v1::WebhookBody)),
        security(("key" = [])),
        tags(
            (name = "tasks", description = "Ask for objects, and follow them"),
            (name = "files", description = "Pictures and splats"),
            (name = "results", description = "Share them, keep them, and have them sent"),
            (name = "account", description = "The API key"),
            (name = "miners", description = "What everybody may know of miners")
        )
    )]
    struct Api;

    let mut api = Api::openapi();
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
    let scheme = HttpBuilder::new().scheme(HttpAuthScheme::Bearer).description(Some(
        "An API key, which the operator of the network makes. `x-api-key: KEY` works too.",
    ));
    let components = api.components.get_or_insert_default();
    components.security_schemes.insert("key".to_owned(), SecurityScheme::Http(scheme.build()));
    api
}
