//! The sources of a miner's splats.

mod endpoint;

use std::io::Cursor;
use std::path::{Path, PathBuf};
use std::time::Duration;

use anyhow::Context as _;
use sn17_core::Hotkey;
use sn17_splat::procedural::{self, Quality};
use sn17_splat::{Damage, Imported, Limits, Splats};
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use crate::miner::verdict;
use crate::splat_file::{self, encode_for_network};
pub(crate) use endpoint::PicturesOnly;
use endpoint::{Endpoint, shown};

/// Longest time for one task, with all attempts at it.
pub(crate) const GENERATED_WITHIN: Duration = Duration::from_secs(280);
/// File name endings of splats, in lower case.
const ENDINGS: [&str; 2] = ["ply", "spz"];

/// A source of splats.
#[derive(Debug)]
pub(crate) enum Generator {
    /// A server that makes a splat of a prompt, as the base miners do.
    Endpoint(Box<Endpoint>),
    /// Existing splat files.
    Folder(Vec<PathBuf>),
    /// Objects composed from simple shapes.
    Procedural(Composer),
    /// Whatever a function makes of a text, for the maker of this number. `None` passes on the task.
    Own(fn(usize, &str) -> Option<Splats>, usize),
}

/// Composes objects from simple shapes, as far as it knows them.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Composer {
    quality: Quality,
    /// Two miners must not hand in the same bytes for one prompt.
    seed: u64,
    /// What every picture shows: a composer cannot interpret pictures.
    picture_of: Option<&'static str>,
}

impl Composer {
    /// What a task asks for, in words, if that is known.
    fn words<'a>(&self, task: &'a ProtocolTask) -> Option<&'a str> {
        match task.kind {
            PromptKind::Text => Some(&task.prompt),
            PromptKind::Image => self.picture_of,
        }
    }
}

impl Generator {
    pub(crate) fn endpoint(url: &str) -> anyhow::Result<Self> {
        Ok(Self::Endpoint(Box::new(Endpoint::new(url, GENERATED_WITHIN)?)))
    }

    /// Composes objects from simple shapes for a miner. It passes on other things, and on pictures unless `picture_of`
    /// says what all of them show.
    pub(crate) fn procedural(quality: Quality, miner: Hotkey, picture_of: Option<&'static str>) -> Self {
        let seed = miner.0.iter().fold(0, |seed: u64, byte| seed.rotate_left(8) ^ u64::from(*byte));
        Self::Procedural(Composer { quality, seed, picture_of })
    }

    /// Composes objects with holes, small enough that most are still accepted.
    pub(crate) fn flawed() -> Self {
        Self::Own(
            |_, words| {
                Some(Damage::Missing.of(&procedural::known_object(words, Quality::Intact, 1)?, 0.4, 1))
            },
            0,
        )
    }

    pub(crate) fn folder(folder: &Path) -> anyhow::Result<Self> {
        let entries =
            std::fs::read_dir(folder).with_context(|| format!("cannot read {}", folder.display()))?;
        let mut files: Vec<PathBuf> =
            entries.filter_map(|entry| Some(entry.ok()?.path())).filter(|file| is_splat(file)).collect();
        files.sort();
        anyhow::ensure!(
            !files.is_empty(),
            "{} holds no splats: looked for files that end in .{}, except hidden ones and subfolders",
            folder.display(),
            ENDINGS.join(" or .")
        );
        Ok(Self::Folder(files))
    }

    /// Fails if this source cannot make anything now. Asks for nothing.
    pub(crate) async fn check(&self) -> anyhow::Result<()> {
        match self {
            Self::Endpoint(endpoint) => endpoint.check().await,
            Self::Folder(_) | Self::Procedural(_) | Self::Own(..) => Ok(()),
        }
    }

    /// Whether another attempt at the same task may succeed after this error.
    pub(crate) fn may_recover(&self, error: &anyhow::Error) -> bool {
        matches!(self, Self::Endpoint(_)) && !error.is::<PicturesOnly>()
    }

    /// Generates a compressed splat for a task. `None` means that the miner should pass on the task. A splat from elsewhere
    /// that the network would refuse is an error.
    pub(crate) async fn generate(&self, task: &ProtocolTask) -> anyhow::Result<Option<Vec<u8>>> {
        let (bytes, origin) = match self {
            Self::Endpoint(endpoint) => {
                let bytes = endpoint.generate(task).await?;
                if bytes.is_empty() {
                    return Ok(None);
                }
                let origin = format!("the generator's answer is no splat; it begins with: {}", shown(&bytes));
                (bytes, origin)
            }
            Self::Folder(files) => {
                let file = best_match(files, &task.prompt);
                let bytes = tokio::fs::read(file).await;
                let bytes = bytes.with_context(|| format!("cannot read {}", file.display()))?;
                (bytes, format!("{} cannot be used as a splat", file.display()))
            }
            Self::Procedural(composer) => {
                let Composer { quality, seed, .. } = *composer;
                let seed = seed ^ task.seed.map_or(0, u64::from);
                let make = move |words: &str| procedural::known_object(words, quality, seed);
                return make_spz(composer.words(task), make).await;
            }
            Self::Own(make, number) => {
                let (make, number) = (*make, *number);
                let words = (task.kind == PromptKind::Text).then_some(task.prompt.as_str());
                return make_spz(words, move |words| make(number, words)).await;
            }
        };
        let checked = move || {
            let spz = network_splat(&bytes).context(origin)?;
            verdict::check(&spz)?;
            Ok(Some(spz))
        };
        tokio::task::spawn_blocking(checked).await?
    }
}

/// Whether a path is a splat by its name. Hidden files are none: macOS, for one, puts `._robot.ply` beside `robot.ply`.
fn is_splat(path: &Path) -> bool {
    let is_hidden = path.file_name().is_none_or(|name| name.as_encoded_bytes().starts_with(b"."));
    let has_ending =
        |ending: &std::ffi::OsStr| ENDINGS.iter().any(|known| ending.eq_ignore_ascii_case(known));
    !is_hidden && path.extension().is_some_and(has_ending) && path.is_file()
}

/// Makes what the words say. `None` if there are no words, or if they ask for something that cannot be made.
async fn make_spz(
    words: Option<&str>,
    make: impl Fn(&str) -> Option<Splats> + Send + 'static,
) -> anyhow::Result<Option<Vec<u8>>> {
    let Some(words) = words.map(str::to_owned) else {
        return Ok(None);
    };
    let encoded = move || make(&words).map(|splats| encode_for_network(&splats)).transpose();
    Ok(tokio::task::spawn_blocking(encoded).await??)
}

/// Converts any splat file to the network's SPZ format. A file that has this format already is returned unchanged.
pub(crate) fn network_splat(bytes: &[u8]) -> anyhow::Result<Vec<u8>> {
    let is_network = sn17_splat::inspect(bytes)
        .is_ok_and(|info| info.format == sn17_splat::Format::Spz(sn17_splat::Container::Network));
    if is_network {
        return Ok(bytes.to_vec());
    }
    let Imported { splats, left_out, remark, .. } =
        splat_file::import(Cursor::new(bytes), &Limits::default())?;
    if let Some(remark) = remark {
        tracing::warn!("{remark}");
    }
    if left_out.count() > 0 {
        tracing::warn!("{left_out}");
    }
    Ok(encode_for_network(&splats)?)
}

/// The file whose name shares most words with the prompt; the first one if several do.
fn best_match<'a>(files: &'a [PathBuf], prompt: &str) -> &'a Path {
    let prompt = prompt.to_lowercase();
    let shared = |file: &PathBuf| {
        let name = file.file_stem().unwrap_or_default().to_string_lossy().to_lowercase();
        name.split(|letter: char| !letter.is_alphanumeric())
            .filter(|word| !word.is_empty() && prompt.split_whitespace().any(|other| other == *word))
            .count()
    };
    let mut best = &files[0];
    for file in &files[1..] {
        if shared(file) > shared(best) {
            best = file;
        }
    }
    best
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn splats_are_told_by_their_endings_in_any_case() {
        let folder = tempfile::tempdir().unwrap();
        for hidden in [".DS_Store", "._robot.ply", ".ply", "notes.txt"] {
            std::fs::write(folder.path().join(hidden), "no splat").unwrap();
        }
        std::fs::create_dir(folder.path().join("older.ply")).unwrap();
        let words = Generator::folder(folder.path()).unwrap_err().to_string();
        assert!(words.contains("holds no splats: looked for files that end in .ply or .spz"), "{words}");

        for name in ["ROBOT.PLY", "a hat.Spz", "lamp.ply"] {
            std::fs::write(folder.path().join(name), "a splat").unwrap();
        }
        let Generator::Folder(files) = Generator::folder(folder.path()).unwrap() else { panic!("no folder") };
        let names: Vec<_> = files.iter().map(|file| file.file_name().unwrap()).collect();
        assert_eq!(names, ["ROBOT.PLY", "a hat.Spz", "lamp.ply"]);
    }

    async fn made(generator: &Generator, kind: PromptKind, prompt: &str) -> Option<Vec<u8>> {
        let task = ProtocolTask { seed: None, kind, id: "1".to_owned(), prompt: prompt.to_owned() };
        generator.generate(&task).await.unwrap()
    }

    #[tokio::test]
    async fn composers_differ_and_repeat_themselves() {
        let [one, other] = [1, 2].map(|byte| {
            let mut hotkey = [7; 32];
            hotkey[31] = byte;
            Generator::procedural(Quality::Intact, Hotkey(hotkey), None)
        });
        let first = made(&one, PromptKind::Text, "a red robot").await;
        assert!(first.is_some());
        assert_eq!(first, made(&one, PromptKind::Text, "a red robot").await);
        assert_ne!(first, made(&other, PromptKind::Text, "a red robot").await);
    }

    #[tokio::test]
    async fn composers_pass_on_what_they_do_not_know() {
        let stranger = Generator::procedural(Quality::Intact, Hotkey([1; 32]), None);
        assert_eq!(made(&stranger, PromptKind::Text, "a blue-skinned fairy").await, None);
        assert_eq!(made(&stranger, PromptKind::Image, "iVBORw0KGgo=").await, None);
        let told = Generator::procedural(Quality::Intact, Hotkey([1; 32]), Some("hamburger"));
        assert!(made(&told, PromptKind::Image, "iVBORw0KGgo=").await.is_some());
        let own = Generator::Own(|_, words| procedural::known_object(words, Quality::Intact, 1), 0);
        assert_eq!(made(&own, PromptKind::Image, "iVBORw0KGgo=").await, None);
    }

    #[test]
    fn the_file_with_most_words_of_the_prompt_is_taken() {
        let files: Vec<PathBuf> =
            ["a hat.ply", "robocop with hammer.spz", "robot.spz"].map(PathBuf::from).into();
        assert_eq!(best_match(&files, "Robocop with a hammer"), Path::new("robocop with hammer.spz"));
        assert_eq!(best_match(&files, "something else"), Path::new("a hat.ply"));
    }
}
