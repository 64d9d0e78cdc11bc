//! What every parser of ours must do with any input: refuse it, or make something whole of it, and never panic (IN-1).
//!
//! Each target has a folder of the same name in `corpus`. The tests change its files at random, with a fixed seed.
//! `cargo xtask fuzz` lets libFuzzer search on from them, guided by coverage. An input that shows a fault joins the corpus.
//! The names of the files that must be refused begin with `bad_`.

mod archives;
mod chain;
mod documents;
mod keys;
mod language_models;
mod lists;
mod meshes;
mod models;
mod network;
mod nodes;
mod pictures;
mod requests;
mod scenes;
mod splats;
mod stores;
mod synapses;

#[cfg(test)]
mod tests;

use axum::Router;
use tokio::net::TcpListener;
use tokio::runtime::{Builder, Runtime};

/// Gives an input to parsers, and panics if they do wrong. Returns whether one of them accepted it.
pub type Check = fn(&[u8]) -> bool;

/// The targets, by name.
pub const TARGETS: [(&str, Check); 26] = [
    ("archive", archives::archive),
    ("backup", stores::backup),
    ("chain", chain::answer),
    ("completion", language_models::completion),
    ("conversion", splats::conversion),
    ("hotkey_file", keys::hotkey_file),
    ("journal", stores::journal),
    ("list", lists::list),
    ("manifest", models::manifest),
    ("mesh", meshes::mesh),
    ("names", keys::names),
    ("node", nodes::node),
    ("picture", pictures::picture),
    ("ply", splats::network_file),
    ("policy", requests::policy),
    ("request", requests::request),
    ("scene", scenes::scene),
    ("splat_file", splats::own_file),
    ("spz", splats::spz),
    ("standings", documents::standings),
    ("submission", synapses::submission),
    ("synapse", synapses::synapse),
    ("team_request", requests::team_request),
    ("vocabulary", models::vocabulary),
    ("weights", chain::weights),
    ("weights_file", models::weights_file),
];

/// Runs `work` in a runtime that lasts as long as the thread.
fn block_on<T>(work: impl Future<Output = T>) -> T {
    thread_local! {
        static RUNTIME: Runtime = Builder::new_current_thread().enable_all().build().expect("a runtime");
    }
    RUNTIME.with(|runtime| runtime.block_on(work))
}

/// Starts a server on this machine, in the runtime of this thread, and returns its URL.
async fn serve(router: Router) -> String {
    let listener = TcpListener::bind("127.0.0.1:0").await.expect("a free port");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    tokio::spawn(axum::serve(listener, router).into_future());
    url
}

/// Runs `read` on a folder that has `content` in files of these names.
fn in_folder<T>(names: &[&str], content: &[u8], read: impl FnOnce(&std::path::Path) -> T) -> T {
    let folder = tempfile::tempdir().expect("a temporary folder");
    for name in names {
        std::fs::write(folder.path().join(name), content).expect("a temporary file");
    }
    read(folder.path())
}
