//! The pages of a public result. The server renders them from `templates/shared`, because chats run no scripts.

use askama::Template;
use base64::Engine as _;
use base64::display::Base64Display;
use base64::engine::GeneralPurpose;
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
/// Enough for the markup and the texts of the offline page, so that its buffer of megabytes does not have to grow.
const MARKUP_BYTES: usize = 16 << 10;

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

#[derive(Template)]
#[template(path = "shared/page.html")]
struct Page<'a> {
    object: &'a Object<'a>,
    source: SourceMesh,
    has_store: bool,
    url: &'a str,
    oembed: String,
    snippet: String,
    downloads: [Downloads; 3],
}

#[derive(Template)]
#[template(path = "shared/embedded.html")]
struct Embedded<'a> {
    object: &'a Object<'a>,
    source: SourceMesh,
}

#[derive(Template)]
#[template(path = "shared/one-file.html")]
struct OneFile<'a> {
    object: &'a Object<'a>,
    style: &'static str,
    script: &'a str,
    spz: Base64Display<'a, 'a, GeneralPurpose>,
}

#[derive(Template)]
#[template(path = "shared/frame.html")]
struct Frame<'a> {
    url: &'a str,
    title: &'a str,
    width: u32,
    height: u32,
}

#[derive(Template)]
#[template(path = "shared/gone.html")]
struct Gone<'a> {
    network: &'a str,
}

impl Object<'_> {
    /// `has_store` says whether large files can be downloaded from the blob store.
    #[must_use]
    pub fn page(&self, source: SourceMesh, has_store: bool) -> String {
        let url = &[self.origin, self.path].concat();
        let in_query: String = form_urlencoded::byte_serialize(url.as_bytes()).collect();
        let [for_games, for_printing] = match source {
            SourceMesh::Absent | SourceMesh::Pending => REBUILT_MESHES,
            SourceMesh::Ready { .. } => SOURCE_EXPORTS,
        };
        let page = Page {
            object: self,
            source,
            has_store,
            url,
            oembed: format!("{}/oembed?url={in_query}", self.origin),
            snippet: snippet(url, self.prompt),
            downloads: [for_games, for_printing, SPLATS],
        };
        page.to_string()
    }

    /// Only the object, for a frame in another page.
    #[must_use]
    pub fn embedded(&self, source: SourceMesh) -> String {
        Embedded { object: self, source }.to_string()
    }

    /// A page that holds the viewer and this SPZ in gzip.
    #[must_use]
    pub(crate) fn one_file(&self, spz: &[u8]) -> String {
        let (style, script) = (content("shared.css"), &inlined("shared.js"));
        let mut page =
            String::with_capacity(spz.len().div_ceil(3) * 4 + style.len() + script.len() + MARKUP_BYTES);
        let template = OneFile { object: self, style, script, spz: Base64Display::new(spz, &STANDARD) };
        // Writing to a string cannot fail.
        let _ = template.render_into(&mut page);
        page
    }

    fn title(&self) -> &str {
        title(self.prompt)
    }
}

/// Whether the script applies the page's export options to this download.
fn takes_export_options(file: &str) -> bool {
    file != UNTOUCHED && (file.starts_with("original.") || file.starts_with("mesh."))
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
    Frame { url, title: title(prompt), width, height }.to_string()
}

/// The page at an address without a result, on the network of this name.
#[must_use]
pub fn gone(network: &str) -> String {
    Gone { network }.to_string()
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
        assert!(page.contains(r#"href="/s/c/splat.glb" download"#), "{page}");
        assert!(ROBOT.embedded(ready).contains(r#"data-source="/s/c/original.glb" data-source-bytes="7""#));
        for source in [SourceMesh::Absent, SourceMesh::Pending] {
            let page = ROBOT.page(source, false);
            assert!(page.contains(r#"href="/s/c/mesh.stl""#) && !page.contains("original."), "{page}");
            assert_eq!(page.contains("has not arrived yet"), source == SourceMesh::Pending);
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
            assert!(page.contains("&#34;&#62;&#60;xmp onload=&#39;x&#39;&#62;&#38;lt;"), "{page}");
        }
    }
}
