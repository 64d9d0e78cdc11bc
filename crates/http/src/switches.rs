//! Requests that a stack's switches keep from their handlers.

use axum::body::Body;
use axum::http::request::Parts;
use axum::http::{Method, StatusCode};
use axum::response::Response;
use sn17_app::{Mode, Switches};

use crate::Server;
use crate::endpoint::Access;
use crate::options::Routes;
use crate::refusal::Refusal;
use crate::store_link::{NOT_KEPT, header, redirect};

const RETRY_SECS: u64 = 60;

impl Server {
    pub(crate) fn is_switched(&self, method: &Method) -> bool {
        self.app.has_switches() && !method.is_safe()
    }

    /// Refuses a write to a paused stack, and redirects a task that has to be moderated. None if the handler may run.
    pub(crate) async fn switched_answer(
        &self,
        access: Access,
        parts: &Parts,
    ) -> Result<Option<Response>, Refusal> {
        let Switches { mode, moderated } = self.app.switches().await?;
        let is_new_task = matches!(access, Access::ClientWithTask);
        let stopped_from = match access {
            Access::ClientWithTask => Mode::Draining,
            Access::Anyone | Access::Public | Access::Client | Access::Generator | Access::Hotkey => {
                Mode::Paused
            }
            Access::Operator => Mode::Restoring,
        };
        if mode >= stopped_from {
            return Err(Refusal::busy(
                "paused",
                "the operator has paused this network; try again later",
                RETRY_SECS,
            ));
        }
        (is_new_task && moderated && self.options.routes == Routes::Edge)
            .then(|| self.to_stack(parts))
            .transpose()
    }

    /// The page adds tasks only at its own address, so an edge that takes none sends its visitors to the stack.
    pub(crate) async fn page_elsewhere(&self, parts: &Parts) -> Option<Response> {
        let is_elsewhere = self.options.routes == Routes::Edge && self.app.switches().await.ok()?.moderated;
        is_elsewhere.then(|| self.to_stack(parts).ok())?
    }

    fn to_stack(&self, parts: &Parts) -> Result<Response, Refusal> {
        let Some(stack) = &self.options.meshes_at else {
            let message = "this edge cannot moderate prompts: send tasks to the network's main address";
            return Err(Refusal::new(StatusCode::FORBIDDEN, "unmoderated", message));
        };
        let link = format!("{stack}{}", parts.uri.path_and_query().map_or("/", |path| path.as_str()));
        let body = Body::from(format!("This edge cannot moderate prompts. Use the address {stack}\n"));
        Ok(redirect(StatusCode::TEMPORARY_REDIRECT, header(link)?, NOT_KEPT).map(|_| body))
    }
}
