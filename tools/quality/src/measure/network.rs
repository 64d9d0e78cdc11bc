//! The scoring process and the built-in judge, as a network with the default policy uses them.

use std::fmt;
use std::path::PathBuf;
use std::sync::Arc;

use anyhow::bail;
use sn17_app::{Judge as _, LoadedPrompt, Previews, Question, Scored, Scorer as _, ScoringJob};
use sn17_core::UnixMs;
use sn17_core::acceptance::{Assessment, UNCHECKED};
use sn17_core::glicko::Outcome;
use sn17_core::judging::ranking;
use sn17_core::policy::Policy;
use sn17_core::scoring::Metrics;
use sn17_core::settle::Finding;
use sn17_core::state::{Measurement, Verdict};
use sn17_jobs::{BuiltInJudge, DeviceArgs, ScoringProcess};
use sn17_render::{BBOX_DEFAULT, Camera, Framed, RenderBudget, SCORING_SIZE_PX, WHITE};
use sn17_splat::{Splats, SpzDialect};
use sn17_store::conformance::samples;

/// The threshold of the default policy.
pub(super) const THRESHOLD: f64 = 0.6;

pub(super) struct Network {
    process: Arc<ScoringProcess>,
    policy: Policy,
    /// The version of the models.
    pub(super) version: String,
}

/// What the network makes of a result.
pub(crate) struct Judged {
    pub(crate) score: f64,
    pub(crate) metrics: Metrics,
    pub(super) accepted: Option<Verdict>,
    /// Why it is refused, if it is.
    pub(crate) fault: Option<String>,
    previews: Option<Previews>,
    for_judge: Option<Measurement>,
}

impl Judged {
    pub(crate) fn of(
        Scored { finding, remarks, previews, for_judge, .. }: Scored,
        policy: &Policy,
    ) -> anyhow::Result<Self> {
        match finding {
            Finding::Measured { metrics, synthetic, models, .. } => {
                let Assessment { score, fault, .. } =
                    Assessment::new(&metrics, &remarks, &policy.metrics, THRESHOLD);
                // A competition does not score such a result.
                let fault = if remarks.is_unchecked { Some(UNCHECKED.to_owned()) } else { fault };
                let accepted = fault.is_none().then_some(Verdict { score, metrics, synthetic, models });
                Ok(Self { score, metrics, accepted, fault, previews, for_judge })
            }
            Finding::Invalid { reason } => {
                let fault = Some(format!("invalid: {reason}"));
                Ok(Self {
                    score: 0.0,
                    metrics: Metrics::default(),
                    accepted: None,
                    fault,
                    previews,
                    for_judge,
                })
            }
            Finding::Failed { reason } => bail!("scoring failed: {reason}"),
        }
    }
}

impl fmt::Display for Judged {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        let (Metrics { alignment, iqa, .. }, fault) =
            (self.metrics, self.fault.as_deref().unwrap_or("accepted"));
        write!(formatter, "{:.2}, alignment {alignment:.2}, quality {iqa:.2}; {fault}", self.score)
    }
}

impl Network {
    pub(super) async fn start(models: PathBuf) -> anyhow::Result<Self> {
        let policy = Policy::default();
        let process = Arc::new(ScoringProcess::new(models, &policy, DeviceArgs::default())?);
        let version = process.start().await?.model_version;
        Ok(Self { process, policy, version })
    }

    /// Scores a result. Only one with pictures can be in a [`Network::duel`].
    pub(super) async fn score(
        &self,
        splats: &Splats,
        prompt: &LoadedPrompt,
        wants_pictures: bool,
    ) -> anyhow::Result<Judged> {
        let job = ScoringJob {
            task: samples::task_id(UnixMs(0), 0),
            hotkey: samples::hotkey(0),
            splat: sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?.into(),
            prompt: prompt.clone(),
            rules: self.policy.metrics,
            wants_pictures,
            wants_likeness: wants_pictures,
            wants_neutral: false,
            looks_for_tricks: true,
        };
        Judged::of(self.process.score(job).await, &self.policy)
    }

    /// What the judge says of two results; a refused one loses. The rule on flatness is left out.
    pub(super) async fn duel(&self, prompt: &LoadedPrompt, sides: [&Judged; 2]) -> anyhow::Result<Outcome> {
        if let [Some((first, left)), Some((second, right))] =
            sides.map(|side| side.accepted.as_ref().zip(side.for_judge.as_ref()))
        {
            let rankings = [Some(&left.ranking), Some(&right.ranking)];
            return Ok(ranking::judge([first, second], rankings, &self.policy).worst.outcome());
        }
        let grids = sides
            .map(|side| side.previews.as_ref().filter(|_| side.fault.is_none()).map(|it| it.grid.clone()));
        let (first, second) = match grids {
            [Some(first), Some(second)] => (first, second),
            [Some(_), None] => return Ok(Outcome::Left),
            [None, Some(_)] => return Ok(Outcome::Right),
            [None, None] => return Ok(Outcome::Draw),
        };
        let judge = BuiltInJudge::new(Arc::clone(&self.process), self.policy);
        Ok(judge.ask(&Question { prompt: prompt.clone(), first, second, seed: 0 }).await?.worst.outcome())
    }
}

pub(crate) fn text(prompt: &str) -> LoadedPrompt {
    LoadedPrompt::Text(prompt.to_owned())
}

/// A picture of an object as a client might send it, from where none of the scored views is taken.
pub(crate) fn picture(splats: &Splats) -> anyhow::Result<LoadedPrompt> {
    picture_from(splats, 22.0)
}

/// The same from so many degrees above.
pub(crate) fn picture_from(splats: &Splats, above_deg: f32) -> anyhow::Result<LoadedPrompt> {
    let camera = Camera::orbit(32.0, -above_deg, 1.8 * BBOX_DEFAULT, SCORING_SIZE_PX);
    let frame = sn17_render::render(&Framed::new(splats)?.scene, &camera, WHITE, &RenderBudget::default())?;
    Ok(LoadedPrompt::Image(frame.to_png()?.into()))
}
