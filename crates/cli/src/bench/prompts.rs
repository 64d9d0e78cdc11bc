//! The prompts of a bench.

use std::collections::BTreeSet;
use std::path::Path;

use anyhow::Context as _;
use sn17_core::policy::TaskRules;
use sn17_core::prompts::grammar;
use sn17_environment::file::{PICTURE_BYTES_MAX, read_within};
use sn17_lists::prompt_set::PromptList;
use sn17_lists::prompt_set::pictures::{files_in, fitted};
use sn17_splat::procedural;
use sn17_wire::prompt::RefusedWords;

use super::folder::{Folder, Part};
use super::prompt::Prompt;
use super::report::Report;
use crate::prompts::pictures::picture;

pub(super) const NETWORK: &str = "network";
pub(super) const SIMPLE: &str = "simple";
const PICTURES: &str = "pictures";
/// With so many prompts a comparison has an error of 1.6 %, and a page with all their pictures still opens.
pub(super) const COUNT_MAX: u16 = 1_000;
/// Number of built-in prompts unless `--count` says otherwise.
const COUNT: u16 = 50;
/// Width and height of the built-in pictures.
const PICTURE_PX: u32 = 512;

/// The prompts that `--prompts` names, none of them twice.
pub(super) fn named(source: &Path, count: Option<u16>, rules: &TaskRules) -> anyhow::Result<Vec<Prompt>> {
    let (built_in, own) = (count.unwrap_or(COUNT), count.unwrap_or(COUNT_MAX));
    let mut prompts: Vec<Prompt> = match source.to_str() {
        // Consecutive prompts of the grammar take the categories in turn. Even steps would hit the same few categories.
        Some(NETWORK) => (0..usize::from(built_in)).map(grammar::nth).map(Prompt::text).collect(),
        Some(SIMPLE) => spread(procedural::prompts(), built_in).map(Prompt::text).collect(),
        Some(PICTURES) => {
            let drawn = |(text, place): (String, u64)| {
                Ok(Prompt::picture(format!("picture of {text}"), picture(&text, place, PICTURE_PX)?))
            };
            spread(procedural::prompts(), built_in).zip(0..).map(drawn).collect::<anyhow::Result<_>>()?
        }
        _ if source.is_dir() => spread(files_in(source)?, own)
            .map(|file| read_picture(&file, rules))
            .collect::<anyhow::Result<_>>()?,
        _ if !source.exists() => anyhow::bail!(
            "--prompts {} is not a file, a folder, or one of {NETWORK}, {SIMPLE} and {PICTURES}",
            source.display()
        ),
        _ if image::ImageFormat::from_path(source).is_ok() => vec![read_picture(source, rules)?],
        _ => spread(PromptList::load(source, rules, &RefusedWords::default())?.prompts, own)
            .map(Prompt::text)
            .collect(),
    };
    let mut seen = BTreeSet::new();
    prompts.retain(|prompt| seen.insert(prompt.key.clone()));
    anyhow::ensure!(!prompts.is_empty(), "{} contains no prompts", source.display());
    Ok(prompts)
}

/// The prompts of an earlier report.
pub(super) fn of_report(folder: &Folder, report: &Report, count: Option<u16>) -> anyhow::Result<Vec<Prompt>> {
    let rows = spread(report.rows.iter().collect(), count.unwrap_or(COUNT_MAX));
    rows.map(|row| {
        let label = row.prompt.clone();
        Ok(if row.is_picture {
            Prompt::picture(label, folder.read(row.number, Part::Prompt)?)
        } else {
            Prompt::text(label)
        })
    })
    .collect()
}

fn read_picture(file: &Path, rules: &TaskRules) -> anyhow::Result<Prompt> {
    let bytes = read_within(file, PICTURE_BYTES_MAX)?;
    let bytes =
        fitted(&bytes, rules).with_context(|| format!("{} cannot be used as a prompt", file.display()))?;
    Ok(Prompt::picture(
        file.file_name().unwrap_or_default().to_string_lossy().into_owned(),
        bytes.into_owned(),
    ))
}

/// At most `count` items from all over a list, since neighbours in it are often alike.
fn spread<T>(all: Vec<T>, count: u16) -> impl Iterator<Item = T> {
    let (length, count) = (all.len(), usize::from(count));
    all.into_iter().enumerate().filter(move |(at, _)| at * count % length < count).map(|(_, item)| item)
}

#[cfg(test)]
mod tests {
    use std::collections::BTreeMap;

    use sn17_app::LoadedPrompt;

    use super::*;

    fn labels(source: impl AsRef<Path>, count: Option<u16>) -> anyhow::Result<Vec<String>> {
        Ok(named(source.as_ref(), count, &TaskRules::default())?
            .into_iter()
            .map(|prompt| prompt.label)
            .collect())
    }

    #[test]
    fn as_many_prompts_as_asked_for_come_from_all_over_the_list() {
        assert_eq!(spread((0..10).collect(), 3).collect::<Vec<_>>(), [0, 4, 7]);
        assert_eq!(spread(vec![1, 2], 5).collect::<Vec<_>>(), [1, 2]);
        assert_eq!(labels(NETWORK, Some(COUNT_MAX)).unwrap().len(), 1_000);
        assert_eq!(labels(SIMPLE, None).unwrap().len(), 50);
        assert!(
            labels("netwrok", None).unwrap_err().to_string().contains("one of network, simple and pictures")
        );
    }

    #[test]
    fn the_networks_prompts_come_evenly_from_every_category() {
        let category_of: BTreeMap<String, &str> =
            (0..grammar::COUNT).map(|n| (grammar::nth(n), grammar::category(n))).collect();
        for count in [30, 40, COUNT, 300] {
            let mut counts: BTreeMap<&str, u16> = BTreeMap::new();
            for label in labels(NETWORK, Some(count)).unwrap() {
                *counts.entry(category_of[&label]).or_default() += 1;
            }
            assert_eq!(counts.len(), 30, "{counts:?}");
            assert!(counts.values().all(|prompts| *prompts <= count.div_ceil(30)), "{counts:?}");
        }
    }

    #[test]
    fn a_folder_gives_its_pictures_once_each_and_as_miners_get_them() {
        let folder = tempfile::tempdir().unwrap();
        assert!(labels(folder.path(), None).unwrap_err().to_string().contains("contains no prompts"));
        for (name, side) in [("a.png", 1500), ("copy of a.png", 1500), ("b.jpg", 64)] {
            image::DynamicImage::new_rgb8(side, 32).save(folder.path().join(name)).unwrap();
        }
        std::fs::write(folder.path().join(".DS_Store"), "").unwrap();
        std::fs::write(folder.path().join("b.txt"), "a caption").unwrap();
        assert_eq!(labels(folder.path(), None).unwrap(), ["a.png", "b.jpg"]);
        let one = named(&folder.path().join("a.png"), None, &TaskRules::default()).unwrap();
        let LoadedPrompt::Image(bytes) = &one[0].content else { panic!("a text") };
        assert_eq!(image::load_from_memory(bytes).unwrap().width(), 1024);
    }
}
