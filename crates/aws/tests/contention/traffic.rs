//! What one process asks of DynamoDB.

use std::sync::Arc;

use aws_smithy_runtime_api::client::http::{
    HttpConnector, HttpConnectorFuture, SharedHttpClient, SharedHttpConnector,
};
use aws_smithy_runtime_api::client::orchestrator::HttpRequest;
use parking_lot::Mutex;

use crate::intermediary::{behind, operation};

#[derive(Clone, Copy, Debug, Default)]
pub(crate) struct Tally {
    /// Queries for pages of open tasks; those that take the hints are not among them.
    pub(crate) queries: usize,
    /// Transactions.
    pub(crate) commits: usize,
    pub(crate) refused: usize,
    pub(crate) calls: usize,
}

/// The calls of one process.
#[derive(Clone, Debug, Default)]
pub(crate) struct Traffic(Arc<Mutex<Tally>>);

impl Traffic {
    pub(crate) fn over(&self, http: SharedHttpClient) -> SharedHttpClient {
        let traffic = self.clone();
        behind(http, move |request, connector| traffic.count(request, &connector))
    }

    /// Takes out what has been counted.
    pub(crate) fn take(&self) -> Tally {
        std::mem::take(&mut *self.0.lock())
    }

    fn count(&self, request: HttpRequest, connector: &SharedHttpConnector) -> HttpConnectorFuture {
        let operation = operation(&request);
        let is_page = operation == "Query" && is_page(&request) && is_first_try(&request);
        let is_commit = operation == "TransactWriteItems";
        self.note(|tally| {
            tally.calls += 1;
            tally.queries += usize::from(is_page);
            tally.commits += usize::from(is_commit);
        });
        let (answer, traffic) = (connector.call(request), self.clone());
        HttpConnectorFuture::new(async move {
            let response = answer.await?;
            if is_commit && !response.status().is_success() {
                traffic.note(|tally| tally.refused += 1);
            }
            Ok(response)
        })
    }

    fn note(&self, change: impl FnOnce(&mut Tally)) {
        change(&mut self.0.lock());
    }
}

/// Heads are asked for with a limit of one, and counts without any.
fn is_page(request: &HttpRequest) -> bool {
    let body: serde_json::Value =
        request.body().bytes().and_then(|body| serde_json::from_slice(body).ok()).unwrap_or_default();
    body["Limit"].as_u64().is_some_and(|limit| limit > 1)
}

/// Whether the SDK has not sent it before, as it does when a busy machine lets a connection wait for too long.
fn is_first_try(request: &HttpRequest) -> bool {
    // `attempt=1; max=3`
    let tries = request.headers().get("amz-sdk-request").unwrap_or_default();
    !tries.starts_with("attempt=2") && !tries.starts_with("attempt=3")
}
