//! The pages of a public result. They are written here and not by a script, since chats run none.

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;

use crate::page::{ASSETS, asset, hash};

/// As the policy of the main page, but any other page may embed these.
pub(crate) const CONTENT_SECURITY_POLICY: &str = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; \
     connect-src 'self'; worker-src 'self'; base-uri 'none'; form-action 'none'";
/// What is said of an address without a result.
pub(crate) const GONE: &str =
    "Nothing is shared at this URL. The owner may have stopped sharing, or the link has expired.";

/// Width and height of the frame that shows a public result in another page, in pixels.
pub(crate) const FRAME_PX: u32 = 480;

const UNTITLED: &str = "An object made from an image";
/// A heading, and the files under it: each with its path, its name and its use.
type Downloads = (&'static str, &'static [[&'static str; 3]]);

const SOURCE_EXPORTS: [Downloads; 2] = [
    (
        "Mesh for Blender and games",
        &[
            ["original.glb?texture_format=auto", "GLB", "with materials"],
            ["original.zip", "OBJ", "zipped with textures"],
            [UNTOUCHED, "GLB", "untouched, without options"],
        ],
    ),
    (
        "Mesh for printing and AR",
        &[
            ["original.stl", "STL", "any slicer"],
            ["original.3mf", "3MF", "newer slicers"],
            ["original.usdz", "USDZ", "AR on iPhone"],
        ],
    ),
];
const REBUILT_MESHES: [Downloads; 2] = [
    (
        "Mesh for Blender and games",
        &[["mesh.glb", "GLB", "with texture"], ["mesh.zip", "OBJ", "zipped with texture"]],
    ),
    (
        "Mesh for printing and AR",
        &[
            ["mesh.stl", "STL", "any slicer"],
            ["mesh.3mf", "3MF", "newer slicers"],
            ["mesh.usdz", "USDZ", "AR on iPhone"],
        ],
    ),
];
const SPLATS: Downloads = (
    "Gaussian splats",
    &[
        ["splat.v2.spz", "SPZ", "small"],
        ["splat.glb", "GLB", "for splat viewers"],
        ["splat.sog", "SOG", "for PlayCanvas"],
        ["splat.ply", "PLY", "for editors"],
        ["object.html", "HTML", "works offline"],
    ],
);
const UNTOUCHED: &str = "original.glb";
const PENDING: &str =
    "<p>The source mesh has not arrived yet, so these meshes are rebuilt from the splat.</p>";

/// The state of a result's source mesh.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum SourceMesh {
    Absent,
    /// It is being uploaded or checked.
    Pending,
    Ready {
        bytes: u64,
    },
}

/// A public result. Its texts may be anything.
#[derive(Clone, Copy, Debug)]
pub struct Object<'a> {
    /// What was asked for; none for a picture.
    pub prompt: Option<&'a str>,
    /// Who has made it, such as `generator meshy`.
    pub maker: &'a str,
    /// The network's name.
    pub network: &'a str,
    /// When the page is deleted, in UTC as RFC 3339 writes it.
    pub expires: Option<&'a str>,
    /// Scheme and host of its address.
    pub origin: &'a str,
    /// The rest of it.
    pub path: &'a str,
}

impl Object<'_> {
    /// `has_store` says whether large files can be downloaded from the blob store.
    #[must_use]
    pub fn page(&self, source: SourceMesh, has_store: bool) -> String {
        let url = [self.origin, self.path].concat();
        let in_query: String = form_urlencoded::byte_serialize(url.as_bytes()).collect();
        let oembed = escaped(&format!("{}/oembed?url={in_query}", self.origin));
        let [title, network, snippet, url] =
            [self.title(), self.network, &snippet(&url, self.prompt), &url].map(escaped);
        let head = format!(
            r#"<meta property="og:type" content="website">
<meta property="og:site_name" content="{network}">
<meta property="og:title" content="{title}">
<meta property="og:description" content="A 3D object to turn, zoom and download.">
<meta property="og:url" content="{url}">
<meta property="og:image" content="{url}/card.jpg">
<meta property="og:image:alt" content="{title}">
<meta name="twitter:card" content="summary_large_image">
<link rel="alternate" type="application/json+oembed" href="{oembed}&amp;format=json" title="{title}">
<link rel="alternate" type="text/xml+oembed" href="{oembed}&amp;format=xml" title="{title}">
{}"#,
            linked("shared-page.js")
        );
        let expiry = self.expires.map(|expires| {
            let day = escaped(expires.split('T').next().unwrap_or_default());
            format!(r#"<p>This page expires on <time datetime="{}">{day}</time>.</p>"#, escaped(expires))
        });
        let expiry = expiry.unwrap_or_default();
        let path = escaped(self.path);
        let store = if has_store { " data-store" } else { "" };
        let more = format!(
            r#"{expiry}
<h2>Download</h2>{}<p id="meshing" role="status" data-mesh="{path}/mesh.glb"{store}></p>
<h2>Pass it on</h2>
<div class="copy"><code>{url}</code><button hidden>Copy link</button></div>
<div class="copy"><code>{snippet}</code><button hidden>Copy HTML</button></div>"#,
            self.downloads(source)
        );
        document(self.title(), &head, &[&header(self.network), &self.stage(source), &self.about(&more)])
    }

    /// Only the object, for a frame in another page.
    #[must_use]
    pub fn embedded(&self, source: SourceMesh) -> String {
        let [title, path] = [self.title(), self.path].map(escaped);
        let caption = format!(r#"<a class="caption" dir="auto" href="{path}" target="_blank">{title}</a>"#);
        document(self.title(), &linked("shared.js"), &[&self.stage(source), &caption])
    }

    /// A page that holds the viewer and this SPZ in gzip.
    #[must_use]
    pub(crate) fn one_file(&self, spz: &[u8]) -> String {
        let head = format!(
            r#"<style>{}</style><script type="module" src="{}"></script>"#,
            content("shared.css"),
            inlined("shared.js")
        );
        let stage = r#"<figure data-splats="data:application/gzip;base64,"#;
        document(self.title(), &head, &[stage, &STANDARD.encode(spz), r#""></figure>"#, &self.about("")])
    }

    fn title(&self) -> &str {
        title(self.prompt)
    }

    fn downloads(&self, source: SourceMesh) -> String {
        let (note, meshes) = match source {
            SourceMesh::Absent => ("", REBUILT_MESHES),
            SourceMesh::Pending => (PENDING, REBUILT_MESHES),
            SourceMesh::Ready { .. } => ("", SOURCE_EXPORTS),
        };
        let meshes = meshes.map(|group| self.links(group, true)).concat();
        [note, &meshes, &self.links(SPLATS, false)].concat()
    }

    /// The script applies the page's export options to the links that have `data-export`.
    fn links(&self, (purpose, files): Downloads, are_meshes: bool) -> String {
        let path = escaped(self.path);
        let mut links = Vec::new();
        for [file, name, fits] in files {
            let export = if are_meshes && *file != UNTOUCHED { "data-export " } else { "" };
            // Safari opens a link in AR only if its first child is a picture.
            let opening = if *name == "USDZ" { r#"rel="ar"><img alt="" hidden>"# } else { "download>" };
            links.push(format!(r#"<a href="{path}/{file}" {export}{opening}<b>{name}</b> {fits}</a>"#));
        }
        format!(r#"<h3>{purpose}</h3><nav aria-label="{purpose}">{}</nav>"#, links.concat())
    }

    fn stage(&self, source: SourceMesh) -> String {
        let [title, path] = [self.title(), self.path].map(escaped);
        let source = match source {
            SourceMesh::Ready { bytes } => {
                format!(r#" data-source="{path}/{UNTOUCHED}" data-source-bytes="{bytes}""#)
            }
            SourceMesh::Absent | SourceMesh::Pending => String::new(),
        };
        let image = format!(r#"<img src="{path}/front.png" alt="{title}">"#);
        format!(r#"<figure data-splats="{path}/unpacked.spz"{source}>{image}</figure>"#)
    }

    fn about(&self, more: &str) -> String {
        let [title, network, maker] = [self.title(), self.network, self.maker].map(escaped);
        format!(
            r#"<section><h1 dir="auto">{title}</h1><p>Made on <bdi>{network}</bdi> by {maker}</p>{more}</section>"#
        )
    }
}

/// What the result of this prompt is called; none stands for a picture.
#[must_use]
pub fn title(prompt: Option<&str>) -> &str {
    prompt.unwrap_or(UNTITLED)
}

/// HTML that shows the public result at this URL in another page.
#[must_use]
pub(crate) fn snippet(url: &str, prompt: Option<&str>) -> String {
    frame(url, prompt, FRAME_PX, FRAME_PX)
}

/// The same in a size of so many pixels.
#[must_use]
pub fn frame(url: &str, prompt: Option<&str>, width: u32, height: u32) -> String {
    let [url, title] = [url, title(prompt)].map(escaped);
    let size = format!(r#"width="{width}" height="{height}" style="max-width:100%;border:0""#);
    format!(r#"<iframe src="{url}/embed" title="{title}" {size} loading="lazy" allow="fullscreen"></iframe>"#)
}

/// The page at an address without a result, on the network of this name.
#[must_use]
pub fn gone(network: &str) -> String {
    let body = [&header(network), "<section><h1>Nothing here</h1><p>", GONE, "</p></section>"];
    document("Nothing here", &linked("shared.js"), &body)
}

fn header(network: &str) -> String {
    let (folder, network) = (hash(), escaped(network));
    let logo = format!(r#"<img src="/assets/{folder}/icon.svg" alt="" width="28" height="28">"#);
    format!(
        r#"<header><a href="/">{logo}<bdi>{network}</bdi></a><a class="main" href="/">Make your own</a></header>"#
    )
}

fn document(title: &str, head: &str, body: &[&str]) -> String {
    let start = format!(
        r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<title>{}</title>
{head}
<main>"#,
        escaped(title)
    );
    [&[start.as_str()], body, &["</main>\n</html>\n"]].concat().concat()
}

fn linked(script: &str) -> String {
    let folder = hash();
    format!(
        r#"<link rel="icon" href="/assets/{folder}/icon.svg">
<link rel="stylesheet" href="/assets/{folder}/shared.css">
<script type="module" src="/assets/{folder}/{script}"></script>"#
    )
}

fn content(name: &str) -> &'static str {
    asset(hash(), name).map_or("", |asset| asset.content)
}

/// A module as a `data:` URL, with such URLs in place of the modules and workers that it names.
fn inlined(name: &str) -> String {
    let mut module = content(name).to_owned();
    for other in ASSETS.iter().map(|asset| asset.name) {
        for (before, folder) in [("from \"", "./"), ("new URL(\"", "")] {
            let named = format!("{before}{folder}{other}");
            if module.contains(&named) {
                module = module.replace(&named, &format!("{before}{}", inlined(other)));
            }
        }
    }
    format!("data:text/javascript;base64,{}", STANDARD.encode(module))
}

/// A text for HTML, also between the quotes of an attribute.
#[must_use]
pub fn escaped(text: &str) -> String {
    let marks = [("&", "&amp;"), ("<", "&lt;"), (">", "&gt;"), ("\"", "&quot;"), ("'", "&#39;")];
    marks.into_iter().fold(text.to_owned(), |text, (mark, name)| text.replace(mark, name))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::page::{ImageLimits, Kind, index};

    const ROBOT: Object<'static> =
        Object { prompt: Some("a robot"), maker: "a", network: "b", expires: None, origin: "", path: "/s/c" };

    #[test]
    fn every_mesh_link_uses_the_source_mesh_once_it_is_ready() {
        let ready = SourceMesh::Ready { bytes: 7 };
        let page = ROBOT.page(ready, false);
        assert!(!page.contains(r#"href="/s/c/mesh."#), "{page}");
        assert!(page.contains(r#"href="/s/c/original.usdz" data-export rel="ar""#), "{page}");
        assert!(page.contains(r#"href="/s/c/original.glb" download"#), "{page}");
        assert!(ROBOT.embedded(ready).contains(r#"data-source="/s/c/original.glb" data-source-bytes="7""#));
        for source in [SourceMesh::Absent, SourceMesh::Pending] {
            let page = ROBOT.page(source, false);
            assert!(page.contains(r#"href="/s/c/mesh.stl""#) && !page.contains("original."), "{page}");
            assert_eq!(page.contains(PENDING), source == SourceMesh::Pending);
        }
    }

    #[test]
    fn texts_stay_text() {
        let markup = r#""><xmp onload='x'>&lt;/../"#;
        let object = Object {
            prompt: Some(markup),
            maker: markup,
            network: markup,
            expires: Some(markup),
            origin: markup,
            path: markup,
        };
        let others = [
            snippet(markup, Some(markup)),
            gone(markup),
            index(markup, "", 4, Kind::OnDemand, ImageLimits::default()),
            index("a", markup, 4, Kind::OnDemand, ImageLimits::default()),
        ];
        let source = SourceMesh::Ready { bytes: 1 };
        for page in [object.page(source, false), object.embedded(source), object.one_file(b"")]
            .into_iter()
            .chain(others)
        {
            assert!(!page.contains("<xmp") && !page.contains("'x'"), "{page}");
            assert!(page.contains("&quot;&gt;&lt;xmp onload=&#39;x&#39;&gt;&amp;lt;"), "{page}");
        }
    }
}
