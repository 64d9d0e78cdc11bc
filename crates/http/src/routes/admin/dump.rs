//! The admin route that `sn17 backup` takes the store from.

use std::sync::Arc;

use axum::extract::{Request, State};
use axum::response::Response;
use sn17_app::ports::BlobRead;

use crate::refusal::Refusal;
use crate::routes::Route;
use crate::routes::methods::get;
use crate::{Server, holder};

pub(in crate::routes) fn routes() -> Vec<Route> {
    vec![Route::operator("/admin/dump", get(dump))]
}

/// `GET /admin/dump`: all rows of the store as of one commit.
async fn dump(State(server): State<Arc<Server>>, request: Request) -> Result<Response, Refusal> {
    let stream = server.app.ports().ledger.dump();
    let stream = stream.ok_or_else(|| {
        Refusal::not_found("unknown_path", "this host does not export its data: use the table's own backups")
    })?;
    Ok(Response::new(server.send(BlobRead { bytes: 0, stream }, holder(request.extensions()))?))
}
