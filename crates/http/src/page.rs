//! The web page: plain ES modules in `assets/`, sent as they are.
//!
//! The modules are under an address with the hash of all files, so that browsers may keep them for ever and never mix old
//! ones with new ones. Their relative imports work without a build step.

pub(crate) mod file_name;
pub mod shared;

use std::sync::OnceLock;

use askama::filters::{Html, escape};
use sha2::{Digest as _, Sha256};

/// What the page may load, and from where: nothing but its own files, without inline script or style.
pub(crate) const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; \
     connect-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'";

/// A content security policy that also lets scripts fetch files from below the blob store's URL.
#[must_use]
pub(crate) fn with_store(policy: &str, store_url: Option<&str>) -> String {
    const OWN: &str = "connect-src 'self'";
    store_url.map_or_else(|| policy.to_owned(), |url| policy.replace(OWN, &format!("{OWN} {url}")))
}

/// What stands for the hash in `index.html`.
const PLACEHOLDER: &str = "/assets/HASH/";
const INDEX: &str = include_str!("../assets/index.html");

/// A file of the page.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) struct Asset {
    pub(crate) name: &'static str,
    pub(crate) content: &'static str,
}

impl Asset {
    #[must_use]
    pub(crate) fn media_type(&self) -> &'static str {
        match self.name.rsplit_once('.') {
            Some((_, "js")) => "text/javascript; charset=utf-8",
            Some((_, "css")) => "text/css; charset=utf-8",
            Some((_, "svg")) => "image/svg+xml",
            _ => "text/plain; charset=utf-8",
        }
    }
}

macro_rules! assets {
    ($($name:literal),* $(,)?) => {
        &[$(Asset { name: $name, content: include_str!(concat!("../assets/", $name)) }),*]
    };
}

/// Every file but `index.html`, by name.
const ASSETS: &[Asset] = assets![
    "access.js",
    "account.js",
    "activity.js",
    "again.js",
    "api.js",
    "app.js",
    "archive.js",
    "ask.js",
    "bar-chart.js",
    "batch-actions.js",
    "batch-api.js",
    "batch-assets.js",
    "batch-progress.js",
    "batch-view.js",
    "batches.css",
    "batches.js",
    "blind-round.js",
    "blind-run.js",
    "blind.js",
    "bulk.js",
    "chart.js",
    "choice.js",
    "choices.css",
    "contact.js",
    "crc32.js",
    "create.js",
    "dialog.js",
    "dom.js",
    "downloads.js",
    "duels.js",
    "earnings.js",
    "example.js",
    "file-name.js",
    "file-transfer.js",
    "filters.js",
    "format.js",
    "full-queue.js",
    "gallery.js",
    "generator-choice.js",
    "health.js",
    "history.js",
    "icon.svg",
    "key.js",
    "labels.js",
    "leaderboard.js",
    "library.css",
    "library.js",
    "list-batch.js",
    "list-dialog.js",
    "list-plan.js",
    "list-receipts.js",
    "list-source.js",
    "list-tasks.js",
    "listing.js",
    "login.js",
    "losses.js",
    "mesh-file.js",
    "mesh-tools.js",
    "miners.js",
    "network.js",
    "notice.js",
    "operator.js",
    "option-fields.js",
    "parts.js",
    "photo-orientation.js",
    "photo.js",
    "picture-choice.js",
    "plate.js",
    "progress.js",
    "reference.js",
    "refused.js",
    "results.js",
    "scatter.js",
    "selection.js",
    "send.js",
    "sha256.js",
    "shared-page.js",
    "shared.css",
    "shared.js",
    "sharing.js",
    "source-mesh.js",
    "splat-file.js",
    "stage.js",
    "style.css",
    "task-changes.js",
    "task-facts.js",
    "task-groups.js",
    "task.css",
    "task.js",
    "tile.js",
    "trail.js",
    "trash.js",
    "versions.js",
    "view-choice.js",
    "viewer-camera.js",
    "viewer-controls.js",
    "viewer-geometry.js",
    "viewer-glb.js",
    "viewer-material.js",
    "viewer-mesh-shaders.js",
    "viewer-mesh.js",
    "viewer-renderer.js",
    "viewer-scene.js",
    "viewer-scrolling.js",
    "viewer-shaders.js",
    "viewer-sort.js",
    "viewer-sorter.js",
    "viewer.js",
    "waiting.js",
    "warnings.js",
    "zip.js",
];

/// Which words and views the page has.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Kind {
    Competition,
    OnDemand,
}

/// Tells the web UI when and how far to scale a photo down.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub(crate) struct ImageLimits {
    /// The largest image file that this host accepts.
    pub(crate) upload_bytes_max: u64,
    /// The width and height in pixels to which the server scales every larger image.
    pub(crate) side_max: u32,
}

/// The page itself, which names the others. Its scripts read these settings from its head.
#[must_use]
pub(crate) fn index(
    network: &str,
    contact: &str,
    results_max: u8,
    kind: Kind,
    images: ImageLimits,
) -> String {
    let kind = match kind {
        Kind::Competition => "competition",
        Kind::OnDemand => "on-demand",
    };
    let [network, contact] = [network, contact].map(escaped);
    // Escaped texts have no quotes or angle brackets, so none is taken for what is replaced after it.
    INDEX
        .replace(PLACEHOLDER, &format!("/assets/{}/", hash()))
        .replace(r#"name="results" content="4""#, &format!(r#"name="results" content="{results_max}""#))
        .replace(r#"name="kind" content="competition""#, &format!(r#"name="kind" content="{kind}""#))
        .replace("IMAGE_BYTES", &images.upload_bytes_max.to_string())
        .replace("IMAGE_SIDE", &images.side_max.to_string())
        .replace(">sn17<", &format!(">{network}<"))
        .replace(r#"name="contact" content="""#, &format!(r#"name="contact" content="{contact}""#))
}

/// A text for HTML or XML, also between the quotes of an attribute.
pub(crate) fn escaped(text: &str) -> String {
    let Ok(escaped) = escape(text, Html);
    escaped.to_string()
}

/// The file of this name in the folder of this hash. None if there is none, or if the page is of another version.
#[must_use]
pub(crate) fn asset(folder: &str, name: &str) -> Option<&'static Asset> {
    ASSETS.iter().find(|asset| folder == hash() && asset.name == name)
}

/// The beginning of the SHA-256 of all files.
#[must_use]
pub fn hash() -> &'static str {
    static HASH: OnceLock<String> = OnceLock::new();
    HASH.get_or_init(|| {
        let mut all = Sha256::new_with_prefix(INDEX);
        for asset in ASSETS {
            all.update(asset.name);
            all.update(asset.content);
        }
        all.finalize()[..8].iter().map(|byte| format!("{byte:02x}")).collect()
    })
}

#[cfg(test)]
mod tests {
    use std::fs;
    use std::path::Path;

    use super::*;

    /// The page stays small enough for a slow connection. It is sent in gzip, at about 40 % of this size, and a view loads only
    /// its own modules.
    const BYTES_MAX: usize = 585_000;

    #[test]
    fn every_file_is_sent() {
        let folder = Path::new(env!("CARGO_MANIFEST_DIR")).join("assets");
        let mut names: Vec<String> = fs::read_dir(folder)
            .expect("the folder can be read")
            .map(|entry| entry.expect("an entry").file_name().into_string().expect("a plain name"))
            .filter(|name| name != "index.html")
            .collect();
        names.sort();
        assert_eq!(names, ASSETS.iter().map(|asset| asset.name).collect::<Vec<_>>());
        // Public results have a page of their own.
        let own = ASSETS.iter().filter(|asset| !asset.name.starts_with("shared"));
        let bytes = INDEX.len() + own.map(|asset| asset.content.len()).sum::<usize>();
        assert!(bytes < BYTES_MAX, "the page has {bytes} bytes");
    }

    #[test]
    fn the_page_names_files_that_there_are() {
        let folder = format!("/assets/{}/", hash());
        let mut named = 0;
        for part in index("a", "", 4, Kind::OnDemand, ImageLimits::default()).split(&folder).skip(1) {
            let name = part.split('"').next().expect("there is a first part");
            assert!(asset(hash(), name).is_some(), "{name} is missing");
            named += 1;
        }
        assert!(named >= 2, "the page names {named} files");
        assert!(!index("a", "", 4, Kind::OnDemand, ImageLimits::default()).contains("HASH"));
        assert_eq!(asset("0123456789abcdef", "app.js"), None);
    }

    #[test]
    fn imports_lead_to_files_that_there_are() {
        for asset in ASSETS.iter().filter(|asset| asset.name.ends_with(".js")) {
            for line in asset.content.lines().filter(|line| line.contains("from \"./")) {
                let name = line.split("from \"./").nth(1).and_then(|rest| rest.split('"').next());
                let is_there = name.is_some_and(|name| ASSETS.iter().any(|other| other.name == name));
                assert!(is_there, "{}: {line}", asset.name);
            }
        }
    }
}
