//! The contact sheet: one HTML file with its pictures inside. A browser has fonts for names in any script, and can search and
//! print them.

use base64::Engine as _;
use base64::prelude::BASE64_STANDARD;
use quick_xml::escape::escape;
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_wire::v1::Warning;

use super::folder::Folder;
use super::item::{Item, State};

/// Width and height of an object's picture.
pub(super) const THUMBNAIL_PX: u32 = 320;
const STYLE: &str = include_str!("sheet.css");

pub(super) fn page(
    name: &str,
    summary: &str,
    warnings: &[Warning],
    items: &[Item],
    folder: &Folder,
) -> String {
    let name = escape(name);
    let summary = escape(summary);
    let warnings: String = warnings.iter().map(paragraph).collect();
    let cards: String = items.iter().map(|item| card(item, folder)).collect();
    format!(
        r#"<!doctype html>
<html lang="en">
<meta charset="utf-8">
<meta name="viewport" content="width=device-width, initial-scale=1">
<meta http-equiv="content-security-policy" content="default-src 'none'; img-src data:; style-src 'unsafe-inline'">
<title>{name}</title>
<style>{STYLE}</style>
<header><h1>{name}</h1><p>{summary}</p>{warnings}</header>
<main>
{cards}</main>
</html>
"#
    )
}

fn card(item: &Item, folder: &Folder) -> String {
    let subject = escape(&item.subject);
    let picture = match read_within(&folder.own().join(item.job.thumbnail()), PICTURE_BYTES_MAX) {
        Ok(jpeg) if !jpeg.is_empty() => {
            format!(r#"<img alt="{subject}" src="data:image/jpeg;base64,{}">"#, BASE64_STANDARD.encode(jpeg))
        }
        Ok(_) | Err(_) => format!(r#"<p class="blank">{}</p>"#, item.state.word()),
    };
    let mut caption = format!(r#"<h2 dir="auto">{}</h2>"#, escape(&item.title));
    if item.state == State::Saved {
        // These are the only characters in a file name that change the meaning of a relative URL.
        let path = item.file.replace('%', "%25").replace('#', "%23");
        caption += &format!(r#"<a href="./{}">{}</a>"#, escape(&path), escape(&item.file));
    }
    if item.subject != item.title {
        caption += &format!(r#"<p dir="auto">{subject}</p>"#);
    }
    if let Some(object) = item.object() {
        let score = item.score().map(|score| format!(" · {score}")).unwrap_or_default();
        caption += &format!("<p>{}{score}</p>", escape(&object.maker));
    }
    if !item.choice().is_empty() {
        caption += &format!("<p>{}</p>", escape(item.choice()));
    }
    let warnings = item.warnings();
    let repeats_warning =
        warnings.iter().any(|warning| item.note() == crate::warnings::line(&warning.message));
    if !item.note().is_empty() && !repeats_warning {
        caption += &format!(r#"<p class="note">{}</p>"#, escape(item.note()));
    }
    caption.extend(warnings.iter().map(paragraph));
    format!("<figure>{picture}<figcaption>{caption}</figcaption></figure>\n")
}

fn paragraph(warning: &Warning) -> String {
    format!(r#"<p class="warning">Warning: {}</p>"#, escape(&warning.message))
}
