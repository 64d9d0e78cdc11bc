//! The contact sheet: one HTML file with its pictures inside. A browser has fonts for names in any script, and can search and
//! print them.

use askama::Template;
use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_wire::v1::Warning;

use super::folder::Folder;
use super::item::{Item, State};

/// Width and height of an object's picture.
pub(super) const THUMBNAIL_PX: u32 = 320;
const STYLE: &str = include_str!("sheet.css");

#[derive(Template)]
#[template(path = "contact-sheet.html")]
struct Sheet<'a> {
    name: &'a str,
    summary: &'a str,
    warnings: &'a [Warning],
    items: &'a [Item],
    folder: &'a Folder,
}

pub(super) fn page(
    name: &str,
    summary: &str,
    warnings: &[Warning],
    items: &[Item],
    folder: &Folder,
) -> String {
    Sheet { name, summary, warnings, items, folder }.to_string()
}

impl Sheet<'_> {
    /// The item's JPEG in base64.
    fn thumbnail(&self, item: &Item) -> Option<String> {
        let jpeg = read_within(&self.folder.own().join(item.job.thumbnail()), PICTURE_BYTES_MAX).ok()?;
        (!jpeg.is_empty()).then(|| BASE64_STANDARD.encode(jpeg))
    }
}

fn relative_url(file: &str) -> String {
    // These are the only characters in a file name that change the meaning of a relative URL.
    file.replace('%', "%25").replace('#', "%23")
}

/// Whether the item has a note that does not repeat one of its warnings.
fn has_own_note(item: &Item) -> bool {
    let note = item.note();
    !note.is_empty() && item.warnings().iter().all(|warning| note != crate::warnings::line(&warning.message))
}
