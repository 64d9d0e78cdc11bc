//! The sources of splats, for the miner and the bench. It knows nothing of validators.
//!
//! ```text
//! text ─▶ picture server ─┐
//! text or picture ────────┴▶ adapter and preset ─▶ file ─▶ upright splats
//! ```
//!
//! A task's id and seed name its paid job: asking again with the same ones resumes it, until [`Generator::release`].
//!
//! [`prompt_writer`] generates a network's own prompts, with the same image servers.

mod adapter;
mod answer;
mod archive;
mod args;
mod backoff;
mod bare_spz;
mod built_in;
mod cancel;
mod catalogue;
mod comfyui;
mod command;
mod consent;
mod download;
mod earlier;
mod endpoint;
mod external;
mod failure;
mod folder;
mod formats;
mod gradio;
mod hold;
pub mod hosted;
mod job;
mod kept;
mod key;
mod line;
mod migrate;
mod naming;
mod nearest;
mod order;
mod output;
mod paid_jobs;
mod parameters;
mod pictures;
mod placeholders;
mod pool;
mod preset;
mod prompt;
pub mod prompt_writer;
mod redaction;
mod retirement;
mod secrets;
mod service;
mod storage;
mod workflow;
mod written;

use std::path::{Path, PathBuf};
use std::time::{Duration, Instant};

use anyhow::Context as _;
use sn17_core::Hotkey;
use sn17_import::{Turn, UpAxes, encode_for_network};
use sn17_splat::procedural::Quality;
use sn17_splat::{Damage, Splats};
use sn17_teams::model::miner::capabilities::Capabilities;
use sn17_teams::model::pause::Pause;
use sn17_wire::synapse::{PromptKind, ProtocolTask};

use answer::Answer;
use built_in::{BUILT_IN, Composer};
use earlier::Current;
use external::{External, Limits};
use job::Job;
use pool::Pool;

pub use answer::{Made, network_splat};
pub use archive::{is_to_unpack, unpack};
pub use args::GeneratorArgs;
pub use catalogue::{Listed, list_presets, preset_text};
pub use consent::ConsentArgs;
pub use external::GENERATED_WITHIN;
pub use failure::{Diagnosis, OtherKindOnly, StillRunning, invalid_task, not_started};
pub use job::{JobOwner, Probe, SentCalls};
pub use kept::KEPT_FOLDER;
pub use key::{Environment, KeyUse};
pub use naming::{PublicName, plain_spelling};
pub use order::{Ask, Inputs, Order, request_hash};
pub use pictures::image_prompt;
pub use preset::Checked;
pub use prompt::random_seed;
pub use secrets::{without_public_addresses, words_for_clients};
pub use storage::{StateFolder, Storage};

#[derive(Debug)]
pub enum Generator {
    /// A server, a command or a rented service.
    External(Box<External>),
    Several(Pool),
    Folder(Vec<PathBuf>, UpAxes),
    /// Objects composed from simple shapes.
    Procedural(Composer),
    /// Whatever a function makes of a text, for the maker of this number. `None` passes on the task.
    Own(fn(usize, &str) -> Option<Splats>, usize),
}

impl Generator {
    /// The generator that `--generator` names: a preset, a URL, a command or a built-in one.
    pub fn named(name: &str, args: &GeneratorArgs) -> anyhow::Result<Self> {
        Self::named_in(name, args, &|variable| std::env::var(variable).ok())
    }

    /// The same with keys and folders from another environment than this process's.
    pub fn named_in(name: &str, args: &GeneratorArgs, environment: Environment<'_>) -> anyhow::Result<Self> {
        Ok(match name.strip_prefix(BUILT_IN) {
            Some(name) => Self::Procedural(Composer::named(name)?),
            None => Self::External(Box::new(External::new(name, args, environment)?)),
        })
    }

    /// The generators of a miner, which share its tasks.
    pub fn all_of(names: &[String], args: &GeneratorArgs) -> anyhow::Result<Self> {
        let all = names.iter().zip(args.for_each(names.len())?).map(|(name, args)| Self::named(name, &args));
        let mut all = all.collect::<anyhow::Result<Vec<_>>>()?;
        Ok(if all.len() == 1 { all.remove(0) } else { Self::Several(Pool::new(all)) })
    }

    /// Lets a miner's generator finish the paid jobs that were started with another model, URL or image server. Tools that give
    /// the same task to several generators must not call this.
    #[must_use]
    pub fn with_earlier_jobs(self) -> Self {
        self.with_earlier_jobs_in(&|variable| std::env::var(variable).ok())
    }

    /// The same with keys from another environment than this process's.
    #[must_use]
    pub fn with_earlier_jobs_in(mut self, environment: Environment<'_>) -> Self {
        let current = Current {
            folders: self.jobs().into_iter().filter_map(Job::folder).cloned().collect(),
            services: self.externals().into_iter().flat_map(External::current_services).cloned().collect(),
        };
        self.adopt_earlier_jobs(&current, environment);
        self
    }

    fn adopt_earlier_jobs(&mut self, current: &Current, environment: Environment<'_>) {
        match self {
            Self::External(external) => external.adopt_earlier_jobs(current, environment),
            Self::Several(pool) => {
                for generator in pool.generators_mut() {
                    generator.adopt_earlier_jobs(current, environment);
                }
            }
            Self::Folder(..) | Self::Procedural(_) | Self::Own(..) => {}
        }
    }

    /// The keys that it sends, each with its host.
    pub fn key_uses(&self) -> Vec<KeyUse> {
        let services = self.externals().into_iter().flat_map(External::current_services);
        services.flat_map(|service| service.key_uses.clone()).collect()
    }

    /// Composes objects from simple shapes for a miner of a demo or a test. It passes on other things, and on pictures unless
    /// `picture_of` says what all of them show.
    pub fn procedural(quality: Quality, miner: Hotkey, picture_of: Option<&'static str>) -> Self {
        Self::Procedural(Composer {
            quality,
            seed: seed_of(miner),
            picture_of,
            damage: None,
            is_squashed: false,
            is_known_only: true,
        })
    }

    /// The generator of `sn17 miner --procedural`. Flawed objects are squashed and blurred: enough to lose a duel, and still be accepted.
    pub fn for_trying(miner: Hotkey, is_flawed: bool, is_known_only: bool) -> Self {
        let (seed, damage) = if is_flawed { (1, Some((Damage::Blur, 0.3))) } else { (seed_of(miner), None) };
        Self::Procedural(Composer {
            quality: Quality::Intact,
            seed,
            picture_of: None,
            damage,
            is_squashed: is_flawed,
            is_known_only,
        })
    }

    pub fn folder(folder: &Path, up: impl Into<UpAxes>) -> anyhow::Result<Self> {
        Ok(Self::Folder(folder::splats_in(folder)?, up.into()))
    }

    fn externals(&self) -> Vec<&External> {
        match self {
            Self::External(external) => vec![external],
            Self::Several(pool) => pool.generators().flat_map(Self::externals).collect(),
            Self::Folder(..) | Self::Procedural(_) | Self::Own(..) => Vec::new(),
        }
    }

    fn jobs(&self) -> Vec<&Job> {
        self.externals().into_iter().flat_map(External::jobs).collect()
    }

    fn current_jobs(&self) -> Vec<&Job> {
        self.externals().into_iter().flat_map(External::current_jobs).collect()
    }

    fn has_job(&self, prefix: &str) -> bool {
        self.externals().iter().any(|external| external.has_job(prefix))
    }

    /// What its user should know before relying on it, each with what to change.
    pub fn advice(&self) -> Vec<String> {
        self.externals().into_iter().flat_map(|external| external.remarks.clone()).collect()
    }

    /// How its objects are turned. `None` for a folder and the built-in generators.
    pub fn turn(&self) -> Option<Turn> {
        self.externals().first().map(|external| external.up.turn)
    }

    /// The longest that one object may take.
    pub fn timeout(&self) -> Duration {
        self.externals().iter().map(|external| external.timeout).max().unwrap_or(GENERATED_WITHIN)
    }

    /// Whether it is not known to refuse prompts of this kind.
    pub fn may_take(&self, kind: PromptKind) -> bool {
        match self {
            Self::External(external) => external.may_take(kind),
            Self::Several(pool) => pool.generators().any(|generator| generator.may_take(kind)),
            Self::Folder(..) | Self::Procedural(_) | Self::Own(..) => true,
        }
    }

    /// The views and options that a task may have. Any member of a pool may get a task, so a pool has only those of all members.
    pub fn capabilities(&self) -> Capabilities {
        match self {
            Self::External(external) => external.capabilities(),
            Self::Several(pool) => {
                let members = pool.generators().map(Self::capabilities);
                members.reduce(|shared, member| shared.shared_with(&member)).unwrap_or_default()
            }
            Self::Folder(..) | Self::Procedural(_) | Self::Own(..) => Capabilities::default(),
        }
    }

    /// Whether a task of this kind is worth giving to it.
    pub fn wants(&self, kind: PromptKind) -> bool {
        let passes =
            kind == PromptKind::Image && matches!(self, Self::Procedural(Composer { picture_of: None, .. }));
        !passes && self.may_take(kind)
    }

    /// Whether the 3D generator itself costs money, as opposed to only its picture server.
    pub fn is_hosted(&self) -> bool {
        self.externals().into_iter().any(External::is_hosted)
    }

    /// The kind of prompt that tests, free of charge, the stage at which this task has failed.
    pub fn control_kind(&self, task: &ProtocolTask) -> Option<PromptKind> {
        let has_image = !self.tasks_with_paid_image(&task.id).is_empty();
        let kind = if has_image { PromptKind::Image } else { task.kind };
        (self.paid_calls(kind) == 0).then_some(kind)
    }

    /// Stores a file that the network does not get. Returns the part of a message that says where the file is.
    pub fn keep_file(&self, task_id: &str, file: &[u8]) -> String {
        kept::location(&kept::store(self.state_folder(), task_id, file))
    }

    /// Number of objects that it makes at the same time.
    pub const fn at_once(&self) -> usize {
        if let Self::Several(pool) = self { pool.len() } else { 1 }
    }

    /// Whether it is a part of this program. Such a generator is for trying a network out, with bad objects too.
    pub const fn is_built_in(&self) -> bool {
        matches!(self, Self::Procedural(_) | Self::Own(..))
    }

    /// Whether another attempt at the same task may end otherwise.
    pub const fn may_differ(&self) -> bool {
        matches!(self, Self::External(_) | Self::Several(_))
    }

    /// Why [`Self::make`] has had nothing to offer for a prompt of this kind.
    pub const fn why_nothing(&self, kind: PromptKind) -> &'static str {
        match (self.is_built_in(), kind) {
            (true, PromptKind::Image) => "the built-in generator does not support image prompts",
            (true, PromptKind::Text) => {
                "the built-in generator is limited to known objects, and does not know this object"
            }
            (false, _) => "the generator's response is empty",
        }
    }

    /// Fails if this source cannot make every object now. Asks for nothing.
    pub async fn check(&self) -> anyhow::Result<()> {
        self.check_with(Limits::Heeded).await
    }

    /// The same, but passes if a task whose id begins with `prefix` has a job to resume: it may have been the day's last.
    pub async fn check_for(&self, prefix: &str) -> anyhow::Result<()> {
        let checked = self.check().await;
        if checked.is_err() && self.jobs().iter().any(|job| job.has_open_task(prefix)) {
            Ok(())
        } else {
            checked
        }
    }

    /// Fails if it does not run, whatever the day's limit says. [`Self::shortage`] tells of that.
    pub async fn check_running(&self) -> anyhow::Result<()> {
        self.check_with(Limits::Ignored).await
    }

    async fn check_with(&self, limits: Limits) -> anyhow::Result<()> {
        match self {
            Self::External(external) => external.check(limits).await,
            Self::Several(pool) => pool.check(limits).await,
            Self::Folder(..) | Self::Procedural(_) | Self::Own(..) => Ok(()),
        }
    }

    /// Why the day's limit, a quota or repeated timeouts allow no object for a prompt of this kind, if it does not. Asks no server.
    pub fn shortage(&self, kind: PromptKind) -> Option<Pause> {
        match self {
            Self::External(external) => external.shortage(kind),
            Self::Several(pool) => {
                let takers = pool.generators().filter(|generator| generator.may_take(kind));
                takers.map(|generator| generator.shortage(kind)).collect::<Option<Vec<_>>>()?.pop()
            }
            Self::Folder(..) | Self::Procedural(_) | Self::Own(..) => None,
        }
    }

    /// Where its miner keeps what must outlast a restart. None for a folder and the built-in generators.
    pub fn state_folder(&self) -> Option<&StateFolder> {
        self.externals().into_iter().find_map(|external| external.state_folder.as_ref())
    }

    /// Makes an object for a task that stays wanted. `None` if it has nothing to offer.
    pub async fn make(&self, task: &ProtocolTask) -> anyhow::Result<Option<Made>> {
        self.make_for(task, &Order::default()).await
    }

    /// The same for a task that may be withdrawn. It then ends by itself, once no paid request is under way. [`Diagnosis::of`] sorts
    /// its errors.
    pub async fn make_for(&self, task: &ProtocolTask, order: &Order<'_>) -> anyhow::Result<Option<Made>> {
        match self {
            Self::External(external) => Box::pin(external.make(task, order)).await,
            Self::Several(pool) => pool.make(task, order).await,
            Self::Folder(files, up) => {
                let (file, started) = (folder::best_match(files, &task.prompt), Instant::now());
                let answer = Answer::read(file.to_owned(), None).await?;
                let took = started.elapsed();
                let converted = answer.convert(*up).await;
                let converted =
                    converted.with_context(|| format!("{} cannot be used as a splat", file.display()))?;
                Ok(Some(converted.into_made(took, order, || kept::location(&Ok(file.to_owned())))))
            }
            &Self::Procedural(composer) => composed(task, move |task| composer.make(task)).await,
            &Self::Own(make, number) => {
                let make = move |task: &ProtocolTask| match task.kind {
                    PromptKind::Text => make(number, &task.prompt),
                    PromptKind::Image => None,
                };
                composed(task, make).await
            }
        }
    }
}

fn seed_of(miner: Hotkey) -> u64 {
    miner.0.iter().fold(0, |seed: u64, byte| seed.rotate_left(8) ^ u64::from(*byte))
}

async fn composed(
    task: &ProtocolTask,
    make: impl FnOnce(&ProtocolTask) -> Option<Splats> + Send + 'static,
) -> anyhow::Result<Option<Made>> {
    let (task, started) = (task.clone(), Instant::now());
    let encoded = move || make(&task).map(|splats| encode_for_network(&splats)).transpose();
    let spz = tokio::task::spawn_blocking(encoded).await??;
    Ok(spz.map(|spz| Made { spz, original: None, took: started.elapsed() }))
}

#[cfg(test)]
mod tests {
    use sn17_splat::procedural;

    use super::*;

    async fn made(generator: &Generator, kind: PromptKind, prompt: &str) -> Option<Vec<u8>> {
        let task = ProtocolTask { seed: None, kind, id: "1".to_owned(), prompt: prompt.to_owned() };
        generator.make(&task).await.unwrap().map(|made| made.spz)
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
    async fn a_miner_and_a_bench_answer_every_text_unless_told_otherwise() {
        let miner =
            |is_flawed, is_known_only| Generator::for_trying(Hotkey([1; 32]), is_flawed, is_known_only);
        let bench = |name| Generator::named(name, &GeneratorArgs::default()).unwrap();
        for (generator, is_answered) in [
            (miner(false, false), true),
            (miner(true, false), true),
            (bench("builtin:procedural"), true),
            (bench("builtin:noise"), true),
            (miner(false, true), false),
            (miner(true, true), false),
            (bench("builtin:known-only"), false),
        ] {
            assert_eq!(
                made(&generator, PromptKind::Text, "синяя фея").await.is_some(),
                is_answered,
                "{generator:?}"
            );
        }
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
}
