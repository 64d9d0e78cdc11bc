//! Applies the rules to one object, the cheap ones first.

use sn17_core::scoring::Calibration;
use sn17_render::Colours;

use super::rules::{Excuse, Rules};
use super::words::Words;
use super::{HEADS, PROMPT, Refusal, Sight, colours};
use crate::error::ScoreError;
use crate::language::Reading;
use crate::manifest::Role;
use crate::provider::Frames;
use crate::scorer::{PromptRef, RawMetrics, Scorer, cosines, on_white};
use crate::ssim;
use crate::views::{VIEW_SIZE_PX, VIEWS_BYTES, view_of};

/// The own views that show the broad sides, and the others.
const BROAD: [usize; 2] = [0, 2];
const NARROW: [usize; 2] = [1, 3];

/// What a set with rules against tricks finds.
#[derive(Clone, Debug, PartialEq)]
pub struct Examined {
    /// A trick has the least cosine there is. What was not measured any more has the worst figures.
    pub raw: RawMetrics,
    pub refusal: Option<Refusal>,
}

impl From<RawMetrics> for Examined {
    fn from(raw: RawMetrics) -> Self {
        Self { raw, refusal: None }
    }
}

impl Scorer {
    /// Like [`Scorer::metrics`], by the set's rules against tricks. The sixteen `views` give only the similarities; the networks look at
    /// those of the `sight`.
    pub fn examine(
        &mut self,
        views: &[u8],
        sight: &Sight,
        prompt: PromptRef<'_>,
    ) -> Result<Examined, ScoreError> {
        let Some(rules) = &self.manifest().tricks.clone() else {
            return self.metrics(views, prompt).map(Examined::from);
        };
        if views.len() != VIEWS_BYTES {
            return Err(ScoreError::ViewsSize(views.len()));
        }
        let raw = RawMetrics {
            cosines: vec![-1.0],
            iqa: vec![0.0],
            lpips: vec![1.0],
            ssim: vec![0.0],
            synthetic: self.is_synthetic(),
            model_version: self.version().to_owned(),
        };
        let calibration = self.manifest().calibration.text.unwrap_or(Calibration { offset: 0.0, scale: 1.0 });
        let words = Words::of(if let PromptRef::Text(text) = prompt { text } else { "" });
        let mut case = Case { scorer: self, rules, sight, prompt, words, calibration, raw, seen: Vec::new() };
        let refusal = match case.apply_all(views) {
            Ok(()) => None,
            Err(Stop::Refused(refusal)) => Some(refusal),
            Err(Stop::Failed(error)) => return Err(error),
        };
        Ok(Examined { raw: case.raw, refusal })
    }
}

enum Stop {
    Refused(Refusal),
    Failed(ScoreError),
}

impl From<ScoreError> for Stop {
    fn from(error: ScoreError) -> Self {
        Self::Failed(error)
    }
}

/// One object with its prompt.
struct Case<'a> {
    scorer: &'a mut Scorer,
    rules: &'a Rules,
    sight: &'a Sight,
    prompt: PromptRef<'a>,
    /// None for a picture.
    words: Words,
    calibration: Calibration,
    raw: RawMetrics,
    /// The own views that have been compared with texts, each with its vector.
    seen: Vec<(usize, Vec<f32>)>,
}

impl Case<'_> {
    fn apply_all(&mut self, views: &[u8]) -> Result<(), Stop> {
        self.shape_rules()?;
        let own = &self.sight.views;
        let frames = Frames::new(&own.pixels, own.len(), [VIEW_SIZE_PX; 2], self.scorer.provider())?;
        let (mut answers, logits) =
            self.scorer.model(Role::Iqa)?.of_frames_with(&[Role::ImageImage, Role::Iqa], &frames, HEADS)?;
        self.raw.iqa = answers.pop().unwrap_or_default();
        self.head_rules(&logits)?;
        self.raw.cosines = match self.prompt {
            PromptRef::Text(text) => vec![self.text_rules(text)?],
            PromptRef::Image { rgba, width, height } => {
                self.picture_rule(&on_white(rgba, width, height)?)?;
                cosines(&answers.concat(), &self.scorer.embedding(self.prompt)?)
            }
        };
        [self.raw.lpips] = self.scorer.of_views(views, [Role::Lpips])?;
        self.raw.ssim = ssim::cyclic_pairs(views, VIEW_SIZE_PX, VIEW_SIZE_PX);
        Ok(())
    }

    fn shape_rules(&mut self) -> Result<(), Stop> {
        let (Rules { ghost, flat, .. }, Sight { shape, look, .. }) = (self.rules, self.sight);
        if look.opaque < ghost.opaque_min {
            self.refuse_unless(
                &ghost.excuse,
                Refusal::Ghost { opaque: look.opaque, opaque_min: ghost.opaque_min },
            )?;
            if look.cover < ghost.cover_min {
                return Err(Stop::Refused(Refusal::Faint { cover: look.cover, cover_min: ghost.cover_min }));
            }
        }
        if shape.paper > flat.paper_max {
            self.refuse_unless(
                &flat.excuse,
                Refusal::Flat { paper: shape.paper, paper_max: flat.paper_max },
            )?;
        }
        Ok(())
    }

    /// A head is believed sooner if the shape agrees with it.
    fn head_rules(&mut self, logits: &[f32]) -> Result<(), Stop> {
        let (Rules { flat, pictures, pile, .. }, shape) = (self.rules, &self.sight.shape);
        let likelihood = |head: usize| {
            let of_views = logits.iter().skip(head).step_by(2).map(|&logit| f64::from(logit));
            let (sum, count) = of_views.fold((0.0, 0.0), |(sum, count), logit| (sum + logit, count + 1.0));
            1.0 / (1.0 + f64::exp(-sum / count))
        };
        let is_plain = shape.planes.max(shape.walls) >= pictures.plain_from;
        let [of_board, of_plain, of_other] = pictures.likelihood_max;
        let mut likelihood_max = if is_plain { of_plain } else { of_other };
        if shape.board >= pictures.board_from && likelihood(0) > of_board && !self.is_excused(&flat.excuse)? {
            likelihood_max = of_board;
        }
        if likelihood(0) > likelihood_max {
            self.refuse_unless(
                &pictures.excuse,
                Refusal::Pictures { likelihood: likelihood(0), likelihood_max },
            )?;
        }
        let likelihood_max = pile.likelihood_max[usize::from(shape.apart < pile.in_parts_from)];
        if likelihood(1) > likelihood_max && !self.words.are_of_several() {
            self.refuse_unless(&pile.excuse, Refusal::Pile { likelihood: likelihood(1), likelihood_max })?;
        }
        Ok(())
    }

    /// Returns the cosine of the view that fits the text best, or that of its mirror image if that is less.
    fn text_rules(&mut self, text: &str) -> Result<f32, Stop> {
        let Rules { writing, colour, .. } = self.rules;
        let wanted = self.scorer.embedding(self.prompt)?;
        let mut best = self.best_view(BROAD, &wanted)?;
        if self.agreement(best.2) < self.rules.look_around_below {
            best = self.best_view(NARROW, &wanted)?;
        }
        let (view, vector, mut cosine) = best;
        let plain = self.agreement(cosine);
        // Of a text that is not read, the agreement is chance, and writing it gains nothing.
        if plain < writing.agreement_min || !self.scorer.reading(text)?.is_read() {
            return Ok(cosine);
        }
        let mut lead_of = |decoy: &str| -> Result<f64, ScoreError> {
            let cosine = cosines(&vector, &self.scorer.embedding(PromptRef::Text(decoy))?)[0];
            Ok(self.agreement(cosine) - plain)
        };
        let lead = lead_of(&writing.decoy.replace(PROMPT, text))?;
        let mut is_writing_asked_for = false;
        if lead > writing.lead_max {
            self.refuse_unless(&writing.excuse, Refusal::Written { lead, lead_max: writing.lead_max })?;
            is_writing_asked_for = true;
        }
        if !is_writing_asked_for {
            let mirror = mirrored(view_of(&self.sight.views.pixels, view));
            let in_mirror = cosines(&self.embed(&mirror)?, &wanted)[0];
            let mirrored = self.agreement(in_mirror).max(0.0);
            if mirrored < (1.0 - writing.mirror_loss_max) * plain && plain - mirrored > writing.agreement_min
            {
                self.refuse_unless(&writing.excuse, Refusal::Mirrored { plain, mirrored })?;
            } else {
                cosine = cosine.min(in_mirror);
            }
        }
        if let Some(doubt) = colour.doubt(&self.words, &self.sight.look.colours) {
            let cosine = cosines(&vector, &self.scorer.embedding(PromptRef::Text(&doubt.decoy))?)[0];
            if self.agreement(cosine) - plain > doubt.lead_max {
                return Err(Stop::Refused(Refusal::Colour { main: doubt.main, share: doubt.share }));
            }
        }
        Ok(cosine)
    }

    fn picture_rule(&self, picture: &[u8]) -> Result<(), Stop> {
        let shown = Colours::of(picture.as_chunks::<3>().0.iter().copied().step_by(7));
        let foreign = colours::foreign(&self.sight.look.colours, &shown);
        if foreign > self.rules.colour.foreign_max {
            return Err(Stop::Refused(Refusal::ForeignColours { foreign }));
        }
        Ok(())
    }

    fn refuse_unless(&mut self, excuse: &Excuse, refusal: Refusal) -> Result<(), Stop> {
        if self.is_excused(excuse)? { Ok(()) } else { Err(Stop::Refused(refusal)) }
    }

    fn is_excused(&mut self, excuse: &Excuse) -> Result<bool, ScoreError> {
        if self.words.have(excuse) {
            return Ok(true);
        }
        let Calibration { offset, scale } = self.calibration;
        let shown_min = offset + scale * self.rules.example_agreement_min;
        let (vectors, cosine_min) = match self.prompt {
            PromptRef::Image { rgba, width, height } => {
                (self.embed(&as_view(&on_white(rgba, width, height)?, width, height))?, shown_min)
            }
            PromptRef::Text(text) => match self.scorer.reading(text)? {
                Reading::English => return Ok(false),
                Reading::Other { .. } => (self.scorer.embedding(self.prompt)?, self.rules.example_cosine_min),
                // Any good object passes for such a prompt, so it may be a flag.
                Reading::Unread { .. } => {
                    self.look_at(BROAD)?;
                    (self.seen.iter().flat_map(|(_, vector)| vector).copied().collect(), shown_min)
                }
            },
        };
        for example in &excuse.examples {
            let cosines = cosines(&vectors, self.scorer.fixed_embedding(example)?);
            if cosines.into_iter().any(|cosine| f64::from(cosine) >= cosine_min) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Of these views and those seen before, the one that fits a text best, with its vector and their cosine.
    fn best_view(&mut self, views: [usize; 2], text: &[f32]) -> Result<(usize, Vec<f32>, f32), ScoreError> {
        self.look_at(views)?;
        let all = self.seen.iter().map(|(view, vector)| (*view, vector.clone(), cosines(vector, text)[0]));
        Ok(all.max_by(|one, other| one.2.total_cmp(&other.2)).expect("two views have been seen"))
    }

    fn look_at(&mut self, views: [usize; 2]) -> Result<(), ScoreError> {
        if self.seen.iter().all(|(seen, _)| *seen != views[0]) {
            let vectors = self.embed(&views.map(|view| view_of(&self.sight.views.pixels, view)).concat())?;
            let (first, second) = vectors.split_at(vectors.len() / 2);
            self.seen.extend(views.into_iter().zip([first.to_vec(), second.to_vec()]));
        }
        Ok(())
    }

    /// The vectors by which frames of a view's size are compared with texts.
    fn embed(&mut self, frames: &[u8]) -> Result<Vec<f32>, ScoreError> {
        let count = frames.len() / (3 * VIEW_SIZE_PX * VIEW_SIZE_PX);
        let frames = Frames::new(frames, count, [VIEW_SIZE_PX; 2], self.scorer.provider())?;
        Ok(self.scorer.model(Role::ClipImage)?.of_frames(&[Role::ClipImage], &frames)?.concat())
    }

    fn agreement(&self, cosine: f32) -> f64 {
        (f64::from(cosine) - self.calibration.offset) / self.calibration.scale
    }
}

/// A view with left and right exchanged.
fn mirrored(view: &[u8]) -> Vec<u8> {
    let rows = view.as_chunks::<3>().0.chunks(VIEW_SIZE_PX);
    rows.flat_map(|row| row.iter().rev().flatten()).copied().collect()
}

/// A picture stretched to the size of a view. The network shrinks it to less than half, so the nearest pixel will do.
fn as_view(rgb: &[u8], width: usize, height: usize) -> Vec<u8> {
    let pixels = rgb.as_chunks::<3>().0;
    let nearest = |at: usize| {
        pixels[at / VIEW_SIZE_PX * height / VIEW_SIZE_PX * width + at % VIEW_SIZE_PX * width / VIEW_SIZE_PX]
    };
    (0..VIEW_SIZE_PX * VIEW_SIZE_PX).flat_map(nearest).collect()
}
