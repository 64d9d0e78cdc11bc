//! The network's service in this isolate: made for the first request, and kept for all others.

use std::cell::{Cell, OnceCell};
use std::rc::Rc;
use std::time::Duration;

use axum::Router;
use axum::extract::Request;
use axum::http::StatusCode;
use axum::response::{IntoResponse as _, Response};
use futures_channel::oneshot;
use futures_util::future::select;
use sn17_app::GatewayName;
use sn17_aws::edge::Edge;
use sn17_aws::edge_follower::{Follower, SETTINGS_CACHE_SECS, Unavailable};
use sn17_aws::settings::SettingsError;
use sn17_http::{HttpOptions, Upstream};
use tower::ServiceExt as _;
use worker::send::SendFuture;
use worker::{Context, Delay, Env};

use crate::platform::platform;
use crate::{console, upstream};

/// A connected client takes its answer at once. After this time the client is taken to be gone.
const TAKEN_WITHIN: Duration = Duration::from_secs(10);

/// The use cases behind their routes.
pub(crate) struct Service {
    follower: Follower<Router>,
}

thread_local! {
    static SERVICE: OnceCell<Rc<Service>> = const { OnceCell::new() };
}

impl Service {
    /// This isolate's service. The first call makes it from the Worker's variables and secrets.
    ///
    /// # Errors
    /// Lists every fault of the variables at once.
    pub(crate) fn of(env: &Env) -> Result<Rc<Self>, SettingsError> {
        SERVICE.with(|service| match service.get() {
            Some(service) => Ok(Rc::clone(service)),
            None => {
                let made = Rc::new(Self::new(env)?);
                Ok(Rc::clone(service.get_or_init(|| made)))
            }
        })
    }

    /// Answers a request by the router.
    ///
    /// When a client has gone, workerd abandons the future that handles its request, without dropping it. This would
    /// leak memory, and leave a miner's upload unfinished. So the router runs under `wait_until`: it goes on, finds the
    /// body broken, and cleans up. An answer that the client does not take is dropped after [`TAKEN_WITHIN`], with the
    /// memory that it holds.
    pub(crate) async fn respond(&self, request: Request, context: &Context) -> Response {
        let router = match self.follower.service(router).await {
            Ok(router) => router,
            Err(error) => {
                tracing::error!(%error, "the Worker cannot serve");
                return (
                    StatusCode::SERVICE_UNAVAILABLE,
                    [("retry-after", SETTINGS_CACHE_SECS)],
                    Unavailable::MESSAGE,
                )
                    .into_response();
            }
        };
        let place: Rc<Cell<Option<Response>>> = Rc::default();
        let (made, is_made) = oneshot::channel::<()>();
        let (taken, is_taken) = oneshot::channel::<()>();
        let for_client = Rc::clone(&place);
        context.wait_until(async move {
            let Ok(response) = router.oneshot(request).await;
            for_client.set(Some(response));
            // An error means that the client has gone.
            let _ = made.send(());
            select(is_taken, Delay::from(TAKEN_WITHIN)).await;
            drop(for_client.take());
        });
        // An error means that there is no answer; `place` is then empty.
        let _ = is_made.await;
        let response = place.take();
        drop(taken);
        response.unwrap_or_else(|| StatusCode::INTERNAL_SERVER_ERROR.into_response())
    }

    fn new(env: &Env) -> Result<Self, SettingsError> {
        // `var` reads secrets as well as variables.
        Ok(Self { follower: Follower::new(platform(), |name| Some(env.var(name).ok()?.to_string()))? })
    }
}

fn router(edge: &Edge) -> Router {
    let settings = edge.settings();
    let options = HttpOptions {
        gateway: settings.edge_url.as_deref().and_then(GatewayName::of_url),
        public_url: settings.public_url.clone(),
        upstream: settings.stack_url.clone().map(|url| Upstream::new(url, upstream::send)),
        access_key_hint: edge.access_key_hint(),
        network: settings.info.clone(),
        sleep: Some(|duration| Box::pin(SendFuture::new(Delay::from(duration)))),
        ..HttpOptions::edge(console::observer())
    };
    sn17_http::router(edge.app(), options)
}
