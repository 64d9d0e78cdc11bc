//! Asks a running edge which access key it uses.

use std::thread;
use std::time::{Duration, Instant};

use crate::installer::{environment, process};

use super::keys::AccessKey;
use crate::account::{Account, SAM};
use crate::stack::poll_interval;

/// Prints the header of a successful response. Cloudflare refuses Python's own user agent.
const PROGRAM: &str = "import sys, urllib.request
request = urllib.request.Request(sys.argv[1], headers={'User-Agent': 'sn17-aws'})
print(urllib.request.urlopen(request, timeout=20).headers.get('x-sn17-access-key', ''))";
const REQUEST_LIMIT: Duration = Duration::from_secs(120);
/// A new domain needs DNS records and a certificate.
const READY_WITHIN: Duration = Duration::from_secs(300);

/// The end of the id of the key with which the edge at `url` has just read the table.
pub(super) fn key_in_use(url: &str) -> anyhow::Result<String> {
    let url = format!("{}/readyz", url.trim_end_matches('/'));
    let mut python = environment::command(&SAM.programs()?.join("python"));
    let finished = process::run(python.args(["-I", "-c", PROGRAM, &url]), REQUEST_LIMIT)?;
    anyhow::ensure!(finished.is_success, "{url}: {}", finished.last_words());
    let hint = finished.stdout.trim();
    anyhow::ensure!(!hint.is_empty(), "{url} is not an edge of this release");
    Ok(hint.to_owned())
}

/// Waits until the edge at `url` serves requests with `key`.
pub(super) fn wait_for(account: &Account, url: &str, key: &AccessKey) -> anyhow::Result<()> {
    let start = Instant::now();
    loop {
        let error = match key_in_use(url) {
            Ok(hint) if key.id.ends_with(&hint) => return Ok(()),
            Ok(hint) => anyhow::anyhow!("{url} uses the access key that ends in {hint}, not {}", key.id),
            Err(error) => error,
        };
        if start.elapsed() > READY_WITHIN {
            return Err(
                error.context("the edge is not ready; see docs/runbooks/edge.md, and run this command again")
            );
        }
        thread::sleep(poll_interval(account));
    }
}
