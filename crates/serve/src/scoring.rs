//! Which models score a network's submissions, and how they get ready while it already serves.

use std::fmt;
use std::path::{Path, PathBuf};
use std::sync::{Arc, OnceLock};
use std::time::Duration;

use anyhow::Context as _;
use futures_util::future::join_all;
use sn17_app::App;
use sn17_core::policy::Policy;
use sn17_core::state::ModelSet;
use sn17_jobs::{ChildArgs, DeviceArgs, PoolArgs, ScoringPool, ScoringProcess, Work};
use sn17_models::download::logged;
use sn17_models::sets::{self, Ready};
use sn17_models::{Choice, open};
use sn17_program::apart::real_path;
use tokio::sync::watch;

use super::config::{Config, Verdicts};
use super::data::{DataFolder, JudgeChoice};

const OPEN: Choice = Choice::Set(ModelSet::Open);
const CANNOT_START: &str = "scoring cannot start (--no-worker serves without it)";
/// Pause after the models could not be made ready.
const AGAIN_AFTER: Duration = Duration::from_secs(60);

#[derive(Clone, Debug)]
pub enum Scoring {
    /// Models, in a child process.
    Models {
        folder: PathBuf,
        version: String,
        synthetic: bool,
    },
    /// Models that are downloaded first. Submissions wait for them.
    Awaited {
        bytes: u64,
    },
    Script,
    /// Submissions are not scored here.
    Off,
}

impl fmt::Display for Scoring {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Models { folder, version, synthetic } => {
                let warning = if *synthetic { " (SYNTHETIC weights, the scores mean nothing)" } else { "" };
                write!(formatter, "{version}{warning} in {}", folder.display())
            }
            Self::Awaited { bytes } => {
                let megabytes = bytes.div_ceil(1_000_000);
                write!(
                    formatter,
                    "begins when {megabytes} MB of models are downloaded, and results wait for it"
                )
            }
            Self::Script => formatter.write_str("scripted, see POST /simulate/verdict"),
            Self::Off => formatter.write_str("off (--no-worker)"),
        }
    }
}

/// Fails if the options require a device that is missing. The scoring process would notice only after the models' download,
/// when the server is already accepting submissions.
pub(crate) async fn check_devices(config: &Config) -> anyhow::Result<()> {
    let Verdicts::Scored { program } = &config.verdicts else { return Ok(()) };
    sn17_jobs::check_required_devices(config.devices, program.as_deref()).await.context(CANNOT_START)
}

/// Chooses the models of a network: those that are named, or else those that have rated its miners so far. None leaves it to
/// [`sets::ready`]. Synthetic models score only if this start names them.
pub(crate) fn choose(named: Option<Choice>, noted: Option<Choice>, has_standings: bool) -> Option<Choice> {
    named.or_else(|| noted.filter(|noted| has_standings && !noted.is_synthetic()))
}

/// The same models, wherever the next start has its working folder.
fn with_whole_path(models: Choice) -> Choice {
    match models {
        Choice::Folder(folder) => Choice::Folder(std::path::absolute(&folder).unwrap_or(folder)),
        Choice::Set(_) => models,
    }
}

/// The models that have rated a network's miners. Fails if the note of them is lost, or names a folder that is not there.
async fn noted(folder: &DataFolder, app: &App, data: &Path) -> anyhow::Result<Option<Choice>> {
    let (noted, file) = (folder.models()?, folder.models_file());
    if let Some(Choice::Folder(models)) = noted {
        // The note may have a relative path, most likely of a folder beside the data folder.
        let places = [models.clone(), data.join("..").join(&models)];
        let place = places.into_iter().find(|place| place.is_dir());
        let place = place.with_context(|| {
            format!("{} names {}, which is not a folder", file.display(), models.display())
        })?;
        return Ok(Some(Choice::Folder(if models.is_absolute() { models } else { real_path(&place) })));
    }
    anyhow::ensure!(noted.is_some() || !app.has_real_scores().await?, "{} is missing", file.display());
    Ok(noted)
}

/// The outcome of the latest attempt to get the models and start scoring. `None` during the first attempt.
pub(crate) type Attempt = Option<Result<(), String>>;

/// What it takes to start the scoring process.
#[derive(Debug)]
pub(crate) struct Start {
    /// As [`choose`] has it.
    models: Option<Choice>,
    folder: DataFolder,
    policy: Policy,
    judge: JudgeChoice,
    devices: DeviceArgs,
    pool: PoolArgs,
    /// None for the one that runs.
    program: Option<PathBuf>,
    /// Where the API finds the models' version.
    version: Arc<OnceLock<String>>,
}

impl Start {
    pub(crate) async fn new(
        config: &Config,
        program: Option<PathBuf>,
        folder: &DataFolder,
        app: &App,
        judge: JudgeChoice,
        version: Arc<OnceLock<String>>,
    ) -> anyhow::Result<Self> {
        let (named, has_standings) = (config.models.clone().map(with_whole_path), app.has_standings().await?);
        let noted = if named.is_none() && has_standings {
            let advice = "select the models that have rated this network's miners again, with --models";
            noted(folder, app, &config.data).await.context(advice)?
        } else {
            folder.models().unwrap_or_default().map(with_whole_path)
        };
        let retired = match &noted {
            Some(Choice::Folder(models)) => sets::retired_in(models),
            Some(Choice::Set(_)) | None => folder.retired_models(),
        };
        let noted = if retired.is_some() { Some(OPEN) } else { noted };
        let models = choose(named, noted.clone(), has_standings);
        if let Some(retired) = retired.filter(|_| models.as_ref().is_none_or(|models| *models == OPEN)) {
            tracing::warn!(
                "this network has scored with {retired}, which sn17 no longer runs. {} scores from now on, and the earlier \
                 results and ratings remain",
                open::VERSION
            );
        }
        match (&models, &config.models) {
            (Some(models), None) if *models != OPEN => tracing::warn!(
                "this network's miners were rated by the models `{models}`, and it keeps them; `--models open` changes that"
            ),
            (None, _) if has_standings => tracing::warn!(
                "synthetic models have rated this network's miners so far. The default models score from now on, and the \
                 earlier scores and ratings remain; `--models synthetic` selects the test models again"
            ),
            (Some(models), Some(_))
                if has_standings && noted.as_ref().is_some_and(|noted| noted != models) =>
            {
                tracing::warn!("so far this network's miners were rated by other models than `{models}`");
            }
            _ => {}
        }
        Ok(Self {
            models,
            folder: folder.clone(),
            policy: *app.policy(),
            judge,
            devices: config.devices,
            pool: config.pool,
            program,
            version,
        })
    }

    /// Whether the models are on this machine, so that scoring can begin at once.
    pub(crate) fn is_ready(&self) -> bool {
        self.models.as_ref().unwrap_or(&OPEN).is_here()
    }

    pub(crate) fn bytes_to_download(&self) -> u64 {
        self.models.as_ref().unwrap_or(&OPEN).bytes_to_download()
    }

    /// Starts the processes, and returns the work that they do. Downloads the models before, if need be.
    pub(crate) async fn start(&self) -> anyhow::Result<(Vec<Work>, Scoring)> {
        let Ready { models, folder } = sets::ready(self.models.as_ref(), &logged()).await?;
        let process = match self.program.clone() {
            None => ScoringProcess::new(folder.clone(), &self.policy, self.devices)?,
            Some(program) => {
                let (models, splats_max) = (folder.clone(), self.policy.submissions.splats_max);
                ScoringProcess::of_program(program, ChildArgs { models, splats_max, devices: self.devices })
            }
        };
        // The child logs no more than this process does.
        let process = if tracing::enabled!(tracing::Level::INFO) { process } else { process.quiet() };
        let (pool, ready) = ScoringPool::start(&process, self.pool).await.context(CANNOT_START)?;
        // A trial with synthetic models must not make the network forget its real ones.
        let has_real_models = matches!(self.folder.models(), Ok(Some(noted)) if !noted.is_synthetic());
        if !(ready.synthetic && has_real_models) {
            self.folder.note_models(&models)?;
        }
        self.version.get_or_init(|| ready.model_version.clone());
        let scoring = Scoring::Models { folder, version: ready.model_version, synthetic: ready.synthetic };
        let mut work = pool.scoring(|process| process);
        if self.judge == JudgeChoice::BuiltIn {
            work.extend(pool.judging(&self.policy));
        }
        Ok((work, scoring))
    }

    /// Scores what waits as soon as the process has started, until `stop` says otherwise. Tries again after every error, since
    /// what was handed in waits for it. `attempts` gets the outcome of each attempt.
    pub(crate) async fn score_later(
        self,
        app: Arc<App>,
        attempts: watch::Sender<Attempt>,
        mut stop: watch::Receiver<bool>,
    ) {
        let start = async {
            app.note_scoring_obstacle(Some("results wait for the download of the scoring models".to_owned()));
            loop {
                match self.start().await {
                    Ok((work, scoring)) => {
                        if let Err(error) = self.folder.note_start() {
                            tracing::warn!("{error:#}");
                        }
                        tracing::info!("scoring begins: {scoring}");
                        app.note_scoring_obstacle(None);
                        attempts.send_replace(Some(Ok(())));
                        return work;
                    }
                    Err(error) => {
                        let warning = format!("no submission can be scored yet: {error:#}");
                        tracing::error!("{warning}");
                        app.note_scoring_obstacle(Some(warning));
                        attempts.send_replace(Some(Err(format!("{error:#}"))));
                    }
                }
                tokio::time::sleep(AGAIN_AFTER).await;
            }
        };
        let work = tokio::select! {
            work = start => work,
            _ = stop.wait_for(|is_over| *is_over) => return,
        };
        join_all(work.into_iter().map(|work| sn17_jobs::work_off(Arc::clone(&app), work, stop.clone())))
            .await;
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_network_keeps_real_models_and_never_synthetic_ones() {
        let [open, synthetic] = [ModelSet::Open, ModelSet::Synthetic].map(Choice::Set);
        let own = Choice::Folder("/srv/models".into());
        let stubs = tempfile::tempdir().unwrap();
        sets::get_synthetic(stubs.path()).unwrap();
        let copy_of_synthetic = Choice::Folder(stubs.path().to_owned());
        for (named, noted, has_standings, expected) in [
            (None, None, false, None),
            (None, Some(&synthetic), false, None),
            (None, None, true, None),
            (None, Some(&synthetic), true, None),
            (None, Some(&copy_of_synthetic), true, None),
            (Some(&synthetic), Some(&open), true, Some(&synthetic)),
            (None, Some(&own), true, Some(&own)),
            (None, Some(&own), false, None),
            (None, Some(&open), true, Some(&open)),
            (Some(&open), Some(&own), true, Some(&open)),
            (Some(&open), Some(&synthetic), true, Some(&open)),
            (Some(&own), None, false, Some(&own)),
        ] {
            let chosen = choose(named.cloned(), noted.cloned(), has_standings);
            assert_eq!(chosen.as_ref(), expected, "{named:?}, {noted:?}, {has_standings}");
        }
    }
}
