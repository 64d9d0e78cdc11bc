//! The copy of the manual that mdBook reads. Pages keep their places, so most links between them stay as they are.

use std::fmt::Write as _;
use std::path::{Component, Path, PathBuf};

use anyhow::Context;
use fs_err as fs;

use crate::{manual, markdown};

const SUMMARY: &str = "docs/SUMMARY.md";
/// Markdown that is no chapter: the table of contents, and the README of `cargo xtask dist`, which has placeholders.
const NO_CHAPTERS: [&str; 2] = [SUMMARY, "infra/host/archive.md"];
const PICTURES: [&str; 4] = ["jpg", "png", "svg", "webp"];

/// Copies the chapters below `root` to `copy`, with their table of contents and the files that they link to.
pub(super) fn write(root: &Path, copy: &Path) -> anyhow::Result<()> {
    let mut chapters = manual::pages(root)?;
    chapters.retain(|page| !NO_CHAPTERS.iter().any(|other| page == Path::new(other)));
    put(&copy.join("SUMMARY.md"), summary(root, &chapters)?)?;
    for chapter in &chapters {
        let mut text = fs::read_to_string(root.join(chapter))?;
        for link in markdown::links(&text).iter().filter(|link| !link.contains(':') && !link.starts_with('#'))
        {
            let name = link.split('#').next().unwrap_or_default();
            let file = resolve(chapter, name);
            if !chapters.contains(&file) {
                let content = fs::read(root.join(&file))
                    .with_context(|| format!("{}: `{link}` must name a file", chapter.display()))?;
                put(&copy.join(name_in_book(&file, &chapters)), content)?;
            }
            let renamed = name_in_book(&file, &chapters);
            let renamed = Path::new(name).with_file_name(renamed.file_name().unwrap_or_default());
            for end in [')', '#', ' '] {
                text = text.replace(&format!("]({name}{end}"), &format!("]({}{end}", renamed.display()));
            }
        }
        put(&copy.join(name_in_book(chapter, &chapters)), text)?;
    }
    Ok(())
}

/// The table of contents as seen from the root.
fn summary(root: &Path, chapters: &[PathBuf]) -> anyhow::Result<String> {
    let mut unlisted = chapters.to_vec();
    let mut summary = String::new();
    for line in fs::read_to_string(root.join(SUMMARY))?.lines() {
        let mut line = line.to_owned();
        for link in markdown::links(&line) {
            let chapter = resolve(Path::new(SUMMARY), &link);
            anyhow::ensure!(chapters.contains(&chapter), "{SUMMARY}: `{link}` names no page");
            line = line.replace(
                &format!("]({link})"),
                &format!("]({})", name_in_book(&chapter, chapters).display()),
            );
            unlisted.retain(|other| *other != chapter);
        }
        writeln!(summary, "{line}")?;
    }
    if let Some(chapter) = unlisted.first() {
        anyhow::bail!("{} is not in the book: list it in {SUMMARY}", chapter.display());
    }
    Ok(summary)
}

/// A README is its folder's index. A source file gets an ending with which browsers show it instead of saving it.
fn name_in_book(file: &Path, chapters: &[PathBuf]) -> PathBuf {
    if chapters.iter().any(|chapter| chapter == file) {
        return if file.ends_with("README.md") { file.with_file_name("index.md") } else { file.to_owned() };
    }
    // mdBook would take even `a.md.txt` for a chapter.
    if file.extension().is_some_and(|ending| ending == "md" || ending == "txt") {
        return file.with_extension("txt");
    }
    let is_picture = file.extension().is_some_and(|ending| PICTURES.iter().any(|other| ending == *other));
    if is_picture { file.to_owned() } else { file.with_added_extension("txt") }
}

/// The file that a link on this page names, as seen from the root.
fn resolve(page: &Path, link: &str) -> PathBuf {
    let mut file = page.with_file_name("");
    for part in Path::new(link).components() {
        match part {
            Component::Normal(name) => file.push(name),
            Component::ParentDir => _ = file.pop(),
            Component::CurDir | Component::RootDir | Component::Prefix(_) => {}
        }
    }
    file
}

fn put(file: &Path, content: impl AsRef<[u8]>) -> anyhow::Result<()> {
    fs::create_dir_all(file.with_file_name(""))?;
    Ok(fs::write(file, content)?)
}

#[cfg(test)]
mod tests {
    use tempfile::TempDir;

    use super::*;

    const FILES: [(&str, &str); 7] = [
        ("README.md", "![a](docs/a.jpg) [b](docs/b.md#c) [d](#d)"),
        ("template.yaml", "source"),
        ("docs/a.jpg", "picture"),
        ("docs/b.md", "[a](../README.md#d) [t](../template.yaml) [e](https://example.com/README.md)"),
        ("infra/host/archive.md", "no chapter"),
        ("docs/design/README.md", "[a](../../infra/host/archive.md)"),
        (SUMMARY, "[A](../README.md)\n- [B](b.md)\n- [Design](design/README.md)\n"),
    ];

    fn copied(more: &[(&str, &str)]) -> anyhow::Result<TempDir> {
        let (root, copy) = (manual::folder_with(&[&FILES, more].concat()), tempfile::tempdir()?);
        write(root.path(), copy.path()).map(|()| copy)
    }

    #[test]
    fn links_follow_the_files_that_are_renamed() {
        let copy = copied(&[]).unwrap();
        let text = |name: &str| fs::read_to_string(copy.path().join(name)).unwrap();
        assert_eq!(text("index.md"), FILES[0].1);
        assert_eq!(
            text("docs/b.md"),
            "[a](../index.md#d) [t](../template.yaml.txt) [e](https://example.com/README.md)"
        );
        assert_eq!(text("docs/design/index.md"), "[a](../../infra/host/archive.txt)");
        assert_eq!([text("template.yaml.txt"), text("docs/a.jpg")], ["source", "picture"]);
        assert_eq!(text("SUMMARY.md"), "[A](index.md)\n- [B](docs/b.md)\n- [Design](docs/design/index.md)\n");
    }

    #[test]
    fn the_table_of_contents_lists_every_page_and_nothing_else() {
        let error = |name, text| copied(&[(name, text)]).unwrap_err().to_string();
        assert_eq!(error("infra/new.md", ""), "infra/new.md is not in the book: list it in docs/SUMMARY.md");
        assert_eq!(error(SUMMARY, "- [Gone](gone.md)"), "docs/SUMMARY.md: `gone.md` names no page");
    }
}
