//! Whether the links of the built book lead somewhere. mdBook does not name all headings as GitHub does, so the check of the
//! Markdown is not enough.

use std::path::Path;

use fs_err as fs;
use walkdir::WalkDir;

/// A line for each link or picture below `folder` that leads nowhere. Links to other sites are not followed.
pub(super) fn broken_links(folder: &Path) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for entry in WalkDir::new(folder).sort_by_file_name() {
        let page = entry?.into_path();
        if page.extension().is_none_or(|extension| extension != "html") {
            continue;
        }
        let html = fs::read_to_string(&page)?;
        for link in values(&html, "href").chain(values(&html, "src")).filter(|link| !link.contains(':')) {
            if let Some(fault) = fault(&page, link)? {
                faults.push(format!("{}: `{link}` {fault}", page.strip_prefix(folder)?.display()));
            }
        }
    }
    Ok(faults)
}

fn fault(page: &Path, link: &str) -> anyhow::Result<Option<&'static str>> {
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let file = if file.is_empty() { page.to_owned() } else { page.with_file_name(file) };
    if !file.is_file() {
        return Ok(Some("names no file"));
    }
    let is_found = anchor.is_empty() || values(&fs::read_to_string(&file)?, "id").any(|id| id == anchor);
    Ok((!is_found).then_some("names no heading of that page"))
}

/// The values of an attribute in all tags. In text, and so in examples of HTML, `<` is escaped.
fn values<'a>(html: &'a str, attribute: &str) -> impl Iterator<Item = &'a str> {
    let start = format!(" {attribute}=\"");
    let tags = html.split('<').skip(1).filter_map(|rest| Some(rest.split_once('>')?.0));
    tags.filter_map(move |tag| Some(tag.split_once(&start)?.1.split_once('"')?.0))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::manual;

    #[test]
    fn missing_files_headings_and_pictures_are_found() {
        let page = r##"<h1 id="own"><a href="#own"></a></h1> <a href="../index.html#top"> <a href="https://example.com">
            <code>&lt;a href="example"&gt;</code> <a href="../README.html"> <a href="../index.html#own"> <img src="b.jpg">"##;
        let folder = manual::folder_with(&[("index.html", r#"<h1 id="top">"#), ("docs/a.html", page)]);
        let expected = [
            "docs/a.html: `../README.html` names no file",
            "docs/a.html: `../index.html#own` names no heading of that page",
            "docs/a.html: `b.jpg` names no file",
        ];
        assert_eq!(broken_links(folder.path()).unwrap(), expected);
    }
}
