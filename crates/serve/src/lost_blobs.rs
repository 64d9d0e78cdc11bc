//! Names the blobs that a network has lost while it was stopped, as with a disk that is not mounted.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use sn17_app::ports::PortResult;
use sn17_store::Embedded;
use tokio::sync::oneshot;

use super::data::{Finding, Inventory};

/// Logs them. It reads all items, so the network serves meanwhile; it ends soon after it is dropped.
pub(super) async fn name(store: Embedded, data: PathBuf) {
    let (sender, found) = oneshot::channel();
    tokio::task::spawn_blocking(move || {
        let found = find(&store, &data, || !sender.is_closed());
        // Nobody may wait for it any more.
        let _ = sender.send(found);
    });
    match found.await {
        Ok(Ok(findings)) => Finding::lines(&findings).iter().for_each(|line| tracing::error!("{line}")),
        Ok(Err(error)) => tracing::error!(%error, "the store cannot be read to its end"),
        Err(_) => {}
    }
}

fn find(store: &Embedded, data: &Path, is_wanted: impl Fn() -> bool) -> PortResult<Vec<Finding>> {
    let look = || -> PortResult<Vec<Finding>> {
        let mut inventory = Inventory::default();
        store.read_items(|key, stored| {
            inventory.add(key, &stored);
            is_wanted()
        })?;
        Ok(if is_wanted() { inventory.compare(data, data, |_| None) } else { Vec::new() })
    };
    let mut findings = look()?;
    // A client may have deleted a task meanwhile.
    if !findings.is_empty() {
        let still: BTreeSet<PathBuf> = look()?.into_iter().map(|finding| finding.file).collect();
        findings.retain(|finding| still.contains(&finding.file));
    }
    Ok(findings)
}
