//! Every route, declared once by the surface that it belongs to: its path, its methods, who may call it, and how large a
//! request may be.

mod admin;
mod btauth;
mod client;
mod collector;
mod forwarding;
mod gallery;
mod health;
mod members;
pub(crate) mod methods;
mod miner;
mod oembed;
mod originals;
mod page;
mod public;
mod shared;
mod v1;
mod validator;

use std::convert::Infallible;
use std::sync::Arc;

use axum::Router;
use axum::extract::{Request, State};
use axum::response::Response;
use axum::routing::{MethodFilter, MethodRouter};
use futures_util::FutureExt as _;
use sn17_app::Caller;
use sn17_wire::dendrite::VerifiedDendrite;
use tower::{Service, ServiceExt as _, service_fn};

use crate::Server;
use crate::endpoint::{Access, Endpoint, Surface};
use crate::hygiene::attend;
use crate::metrics::RouteMetrics;
use crate::refusal::Refusal;
use methods::{Handle, Methods, handle};
#[cfg(feature = "openapi")]
pub(crate) use v1::describe;

/// Maximum length of an unknown synapse's name in an error message, in characters.
const NAME_CHARS_MAX: usize = 64;

/// A path, the handlers of its methods, and the rules that hold for all of them. Each kind of [`Access`] has its constructor,
/// which takes only handlers of the caller that it finds.
struct Route {
    path: &'static str,
    handlers: Vec<(MethodFilter, Handle)>,
    access: Access,
    body_bytes_max: u64,
}

impl Route {
    fn anyone(path: &'static str, methods: Methods<()>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::Anyone, body_bytes_max: 0 }
    }

    fn public(path: &'static str, methods: Methods<()>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::Public, body_bytes_max: 0 }
    }

    fn operator(path: &'static str, methods: Methods<()>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::Operator, body_bytes_max: 0 }
    }

    fn client(path: &'static str, methods: Methods<Caller>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::Client, body_bytes_max: 0 }
    }

    fn file(path: &'static str, methods: Methods<Caller>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::File, body_bytes_max: 0 }
    }

    fn client_with_task(path: &'static str, methods: Methods<Caller>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::ClientWithTask, body_bytes_max: 0 }
    }

    fn generator(path: &'static str, methods: Methods<Caller>) -> Self {
        Self { path, handlers: methods.handlers, access: Access::Generator, body_bytes_max: 0 }
    }

    fn hotkey(path: &'static str, methods: Methods<VerifiedDendrite>) -> Self {
        let handlers =
            methods.handlers.into_iter().map(|(method, inner)| (method, btauth::verifying(inner))).collect();
        Self { path, handlers, access: Access::Hotkey, body_bytes_max: 0 }
    }

    /// Lets requests have a body of at most so many bytes.
    const fn with_body(mut self, bytes_max: u64) -> Self {
        self.body_bytes_max = bytes_max;
        self
    }

    fn first_segment(&self) -> &'static str {
        first_segment(self.path)
    }

    fn add_to(
        self,
        router: Router<Arc<Server>>,
        server: &Arc<Server>,
        surface: Surface,
    ) -> Router<Arc<Server>> {
        let Self { path, handlers, access, body_bytes_max } = self;
        let endpoint = Endpoint { label: label(path, surface), surface, access, body_bytes_max };
        let refused = Endpoint { access: Access::Anyone, ..endpoint };
        let mut by_method = MethodRouter::new();
        for (method, handle) in handlers {
            let (access, handle) = forwarding::arrange(server, (method, path), access, handle);
            let endpoint = Endpoint { access, ..endpoint };
            by_method = by_method.on_service(method, attended(server, move |_| endpoint, handle));
        }
        let refusal = attended(server, move |_| refused, handle(unknown_method));
        router.route(path, by_method.fallback_service(refusal))
    }
}

/// A handler with what is done for every request. It is no layer of Axum, since each of those makes a status request a tenth
/// dearer.
fn attended(
    server: &Arc<Server>,
    endpoint: impl Fn(&Request) -> Endpoint + Clone + Send + Sync + 'static,
    handle: Handle,
) -> impl Service<Request, Response = Response, Error = Infallible, Future: Send> + Clone + Send + Sync + 'static
{
    let (server, metrics) = (Arc::clone(server), Arc::<RouteMetrics>::default());
    service_fn(move |request: Request| {
        let endpoint = endpoint(&request);
        attend(Arc::clone(&server), endpoint, Arc::clone(&metrics), request, Arc::clone(&handle)).map(Ok)
    })
}

/// The routes of one surface, and whether this host serves them.
type Group = (Surface, bool, Vec<Route>);

pub(crate) fn miner_router(server: &Arc<Server>) -> Router<Arc<Server>> {
    let open = vec![(Surface::Client, true, health::routes())];
    let guarded = vec![(Surface::Miner, true, miner::routes(server.app.policy()))];
    assemble(server, open, guarded)
}

/// The routes that the options enable, and the answer to any other path.
pub(crate) fn router(server: &Arc<Server>) -> Router<Arc<Server>> {
    let (policy, has) = (server.app.policy(), server.options.routes);
    let forwards = server.options.upstream.is_some();
    let has_admin = server.options.admin_key.is_some() || forwards;
    let open = vec![
        (Surface::Client, true, health::routes()),
        (Surface::Public, has.has_clients(), page::routes()),
        (Surface::Client, has.has_clients(), client::routes(policy)),
        (Surface::Api, has.has_clients(), v1::routes(policy)),
        (Surface::Client, has.has_clients(), validator::routes()),
        (Surface::Public, has.has_clients(), public::routes()),
        (Surface::Public, has.has_clients(), gallery::routes()),
        (Surface::Public, has.has_clients(), shared::routes()),
        (Surface::Public, has.has_clients(), oembed::routes()),
        (Surface::Public, has.has_collector(), collector::routes()),
    ];
    // A proxy in front may keep these to itself by their paths, so nothing but the very path leads there.
    let guarded = vec![
        (Surface::Client, has.has_collector(), health::metrics_routes()),
        (Surface::Public, has.has_clients(), members::guest_routes()),
        (Surface::Public, has.has_clients(), originals::routes()),
        (Surface::Operator, has_admin && has.has_clients(), members::operator_routes()),
        (Surface::Miner, has.has_miners(), miner::routes(policy)),
        (Surface::Operator, has_admin && has.has_clients(), admin::bans::routes()),
        (Surface::Operator, has_admin && has.has_clients(), admin::standings::routes()),
        (Surface::Operator, has_admin && has.has_clients(), admin::status::routes()),
        (Surface::Operator, has_admin && has.has_clients(), admin::tasks::routes()),
        (Surface::Operator, has_admin && has.has_clients(), admin::library::routes()),
        (Surface::Operator, has_admin && has.has_clients(), admin::teams::routes()),
        (Surface::Operator, has_admin && has.has_collector(), admin::metagraph::routes()),
        (Surface::Operator, has_admin && has.has_collector(), admin::key_routes()),
        (Surface::Operator, has_admin && has.has_collector(), admin::dump::routes()),
        (Surface::Operator, forwards || (has_admin && has.has_dead_letters()), admin::dead_letter_routes()),
    ];
    assemble(server, open, guarded)
}

/// Only the `open` routes also match a path with extra slashes.
fn assemble(server: &Arc<Server>, open: Vec<Group>, guarded: Vec<Group>) -> Router<Arc<Server>> {
    // The surfaces of all given routes, served here or not: an unknown path is refused like its neighbours.
    let mut surfaces = Vec::new();
    let mut add = |mut router, surface, is_served, routes: Vec<Route>| {
        for route in routes {
            surfaces.push((route.first_segment(), surface));
            if is_served {
                router = route.add_to(router, server, surface);
            }
        }
        router
    };
    let router = open
        .into_iter()
        .fold(Router::new(), |router, (surface, is_served, routes)| add(router, surface, is_served, routes));
    let forgiving = router.clone();
    let router = guarded
        .into_iter()
        .fold(router, |router, (surface, is_served, routes)| add(router, surface, is_served, routes));
    // Cloned for each request.
    let surfaces: Arc<[_]> = surfaces.into();
    let endpoint = move |request: &Request| {
        let surface = surface_of_unknown(request.uri().path(), &surfaces);
        Endpoint { label: "unknown", surface, access: Access::Anyone, body_bytes_max: 0 }
    };
    let unknown = attended(server, endpoint, handle(unknown_path));
    let forgiving = forgiving.fallback_service(unknown).with_state(Arc::clone(server));
    router.fallback_service(service_fn(move |request| {
        forgiving.clone().oneshot(without_extra_slashes(request))
    }))
}

/// The request with the path that is meant by one with doubled slashes or one at the end, as programs write it that put an
/// address together. Those of synapses stay as they are.
fn without_extra_slashes(mut request: Request) -> Request {
    let path = request.uri().path();
    if !path.contains("//") && !path.ends_with('/') {
        return request;
    }
    let segments: Vec<&str> = path.split('/').filter(|segment| !segment.is_empty()).collect();
    let query = request.uri().query().map_or_else(String::new, |query| format!("?{query}"));
    let meant = format!("/{}{query}", segments.join("/"));
    if !is_synapse(&meant)
        && let Ok(meant) = meant.parse()
    {
        *request.uri_mut() = meant;
    }
    request
}

/// A route's name in metrics: its path, but one name for all that operators do with one kind of thing.
fn label(path: &'static str, surface: Surface) -> &'static str {
    match (surface, path.match_indices('/').nth(2)) {
        (Surface::Operator, Some((end, _))) => &path[..end],
        (_, _) => path,
    }
}

fn first_segment(path: &str) -> &str {
    path.split('/').nth(1).unwrap_or_default()
}

fn surface_of_unknown(path: &str, surfaces: &[(&str, Surface)]) -> Surface {
    if is_synapse(path) {
        return Surface::Miner;
    }
    let segment = first_segment(path);
    let neighbour = surfaces.iter().find(|(known, _)| *known == segment);
    neighbour.map_or(Surface::Client, |(_, surface)| *surface)
}

async fn unknown_method(request: Request) -> Refusal {
    let path = request.uri().path();
    let words = client::right_method(path).or_else(|| v1::right_method(request.method(), path));
    words.map_or_else(Refusal::method_not_allowed, Refusal::wrong_method)
}

/// Refuses a path that does not exist, or not on this host.
async fn unknown_path(State(server): State<Arc<Server>>, request: Request) -> Refusal {
    let (path, routes) = (request.uri().path(), server.options.routes);
    let right = if !routes.has_clients() {
        None
    } else if v1::is_meant(path) {
        Some(v1::right_path(path))
    } else {
        client::right_path(path)
    };
    if !is_synapse(path) || path[1..].contains('/') {
        let message = right.map_or_else(|| "Not found".to_owned(), |right| format!("Not found. {right}"));
        return Refusal::not_found("unknown_path", message);
    }
    let name: String = path[1..].chars().take(NAME_CHARS_MAX).collect();
    let available = if routes.has_miners() { "'PullTask', 'SubmitResults', 'GetVersion'" } else { "" };
    let mut message = format!("Synapse name '{name}' not found. Available synapses [{available}]");
    if let Some(right) = right {
        message = format!("{message}. {right}");
    }
    Refusal::not_found("unknown_path", message)
}

/// Whether a path looks like a synapse's: only their names begin with a capital letter.
fn is_synapse(path: &str) -> bool {
    path.as_bytes().get(1).is_some_and(u8::is_ascii_uppercase)
}
