//! Whether the links between the pages of the repository lead somewhere.

use std::collections::BTreeSet;
use std::path::Path;

use fs_err as fs;

use crate::workspace::Workspace;
use crate::{manual, markdown};

/// A line for each link that leads nowhere.
pub(crate) fn check(workspace: &Workspace) -> anyhow::Result<Vec<String>> {
    let mut faults = Vec::new();
    for page in manual::pages(&workspace.root)? {
        let page = workspace.root.join(page);
        let text = fs::read_to_string(&page)?;
        for link in markdown::links(&text) {
            if let Some(fault) = fault(&page, &link)? {
                faults.push(format!("{}: `{link}` {fault}", workspace.relative(&page).display()));
            }
        }
    }
    faults.sort();
    Ok(faults)
}

/// What is wrong with a link on this page. Links to other sites are not followed.
fn fault(page: &Path, link: &str) -> anyhow::Result<Option<&'static str>> {
    if link.contains(':') {
        return Ok(None);
    }
    let (file, anchor) = link.split_once('#').unwrap_or((link, ""));
    let file = if file.is_empty() { page.to_owned() } else { page.with_file_name("").join(file) };
    if !file.exists() {
        return Ok(Some("names no file"));
    }
    if anchor.is_empty() || anchors(&fs::read_to_string(&file)?).contains(anchor) {
        return Ok(None);
    }
    Ok(Some("names no heading of that page"))
}

/// The names by which links find the headings of a page, as GitHub makes them, and those that the page gives itself.
fn anchors(page: &str) -> BTreeSet<String> {
    let mut anchors = BTreeSet::new();
    for (_, heading) in markdown::lines(page).filter_map(markdown::Line::heading) {
        let name = anchor(heading);
        let others = (1..).map(|number| format!("{name}-{number}"));
        let free = [name.clone()].into_iter().chain(others).find(|name| !anchors.contains(name));
        anchors.extend(free);
    }
    let own = page.split("<a id=\"").skip(1).filter_map(|rest| Some(rest.split_once('"')?.0.to_owned()));
    anchors.extend(own);
    anchors
}

fn anchor(heading: &str) -> String {
    // Of a link in a heading, only the words count.
    let words = heading.split("](").enumerate().map(|(number, piece)| {
        if number == 0 { piece } else { piece.split_once(')').map_or(piece, |(_, rest)| rest) }
    });
    let letters = words.flat_map(str::chars).flat_map(char::to_lowercase);
    let kept = letters.filter(|letter| letter.is_alphanumeric() || matches!(letter, ' ' | '-' | '_'));
    kept.map(|letter| if letter == ' ' { '-' } else { letter }).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn headings_have_the_names_that_github_gives_them() {
        let page =
            "# What 429, and `503` mean?\n## A [link](b.md) here\n## Same\n## Same\n<a id=\"own\"></a>\n";
        let expected = ["a-link-here", "own", "same", "same-1", "what-429-and-503-mean"];
        assert_eq!(anchors(page).into_iter().collect::<Vec<_>>(), expected);
        assert_eq!(anchor("POST /simulate/verdict"), "post-simulateverdict");
    }

    #[test]
    fn a_link_leads_to_a_file_and_to_a_heading_in_it() {
        let folder = tempfile::tempdir().unwrap();
        let page = folder.path().join("a.md");
        fs::write(&page, "# One\n").unwrap();
        fs::write(folder.path().join("b.md"), "# Two\n").unwrap();
        for (link, expected) in [
            ("#one", None),
            ("b.md", None),
            ("b.md#two", None),
            ("https://example.com/c", None),
            ("#two", Some("names no heading of that page")),
            ("b.md#one", Some("names no heading of that page")),
            ("c.md", Some("names no file")),
        ] {
            assert_eq!(fault(&page, link).unwrap(), expected, "{link}");
        }
    }
}
