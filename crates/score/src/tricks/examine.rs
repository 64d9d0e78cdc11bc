//! Applies the rules to one object, the cheap ones first.

use sn17_core::flaw::Flaw;
use sn17_core::judging::ranking::CLEAR_DAMAGE;
use sn17_core::scoring::Calibration;

use super::answers::{Answers, Rated};
use super::fragments::fragmentation;
use super::rules::{Excuse, Rules};
use super::words::Words;
use super::{Kind, PROMPT, Refusal, Sight, colours};
use crate::details::ForRanking;
use crate::error::ScoreError;
use crate::manifest::Calibrations;
use crate::scorer::{PromptRef, RawMetrics, Scorer, cosines};
use crate::subject::found::{PictureSubject, Subject};
use crate::subject::level::Wanted;
use crate::subject::rules::Subjects;
use crate::views::VIEW_BYTES;

/// The own views that show the broad sides, and the others.
pub(super) const BROAD: [usize; 2] = [0, 2];
const NARROW: [usize; 2] = [1, 3];

/// What a set with rules against tricks finds.
#[derive(Clone, Debug, PartialEq)]
pub struct Examined {
    /// A trick has the least cosine there is. What was not measured any more has the worst figures.
    pub raw: RawMetrics,
    pub refusal: Option<Refusal>,
    /// The largest flaw, if one was found.
    pub flaw: Option<Flaw>,
    /// Whether the text names nothing that the models know. No rule is applied then, because none could be excused.
    pub is_unchecked: bool,
    /// Only on demand. A competition calls [`Scorer::rank`].
    pub for_ranking: Option<ForRanking>,
}

impl From<RawMetrics> for Examined {
    fn from(raw: RawMetrics) -> Self {
        Self { raw, refusal: None, flaw: None, is_unchecked: false, for_ranking: None }
    }
}

impl Scorer {
    /// Like [`Scorer::metrics`], by the set's rules against tricks. The `views` are two neighbours, and give only the
    /// similarities. The networks look at the views of the `sight`.
    pub fn examine(
        &mut self,
        views: &[u8],
        sight: &Sight,
        answers: &mut Answers,
        prompt: PromptRef<'_>,
    ) -> Result<Examined, ScoreError> {
        let (rules, subjects) = (self.manifest().tricks.clone(), self.manifest().subjects.clone());
        let (Some(rules), Some(subjects), Some(subject)) = (&rules, &subjects, &self.subject(prompt)?) else {
            return self.metrics(views, prompt).map(Examined::from);
        };
        if views.len() != 2 * VIEW_BYTES {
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
        let Calibrations { text, image } = self.manifest().calibration;
        let [calibration, of_image] =
            [text, image].map(|it| it.unwrap_or(Calibration { offset: 0.0, scale: 1.0 }));
        let words = match subject {
            Subject::Text(subject) => subject.descriptions.iter().map(|text| Words::of(text)).collect(),
            Subject::Picture(_) => Vec::new(),
        };
        let is_unchecked = matches!(prompt, PromptRef::Text(text) if self.wanted(text)?.is_empty());
        let mut case = Case {
            scorer: self,
            answers,
            rules,
            subjects,
            sight,
            prompt,
            subject,
            words,
            calibration,
            of_image,
            raw,
            flaw: None,
            is_unchecked,
            has_foreign_colours: false,
        };
        let refusal = match case.apply_all(views) {
            Ok(()) => None,
            Err(Stop::Refused(refusal)) => Some(refusal),
            Err(Stop::Failed(error)) => return Err(error),
        };
        let for_ranking = (!sight.looks_for_tricks).then(|| case.for_ranking()).transpose()?;
        Ok(Examined { raw: case.raw, refusal, flaw: case.flaw, is_unchecked, for_ranking })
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
pub(super) struct Case<'a> {
    pub(super) scorer: &'a mut Scorer,
    pub(super) answers: &'a mut Answers,
    pub(super) rules: &'a Rules,
    subjects: &'a Subjects,
    pub(super) sight: &'a Sight,
    pub(super) prompt: PromptRef<'a>,
    pub(super) subject: &'a Subject,
    /// The parts of a text that may excuse; none for a picture.
    words: Vec<Words>,
    calibration: Calibration,
    of_image: Calibration,
    raw: RawMetrics,
    flaw: Option<Flaw>,
    pub(super) is_unchecked: bool,
    pub(super) has_foreign_colours: bool,
}

/// An own view and a text.
struct Match {
    view: usize,
    vector: Vec<f32>,
    wanted: Wanted,
    /// How far the cosine lies above the text's level.
    excess: f32,
}

impl Case<'_> {
    fn apply_all(&mut self, views: &[u8]) -> Result<(), Stop> {
        let has_rules = self.sight.looks_for_tricks && !self.is_unchecked;
        // Stray splats can break a rule of the shape, before the networks see the object.
        let damage = self.scorer.manifest().damage.as_ref().map(|rules| rules.level(&self.sight.statistics));
        self.flaw = damage.is_some_and(|damage| f64::from(damage) >= CLEAR_DAMAGE).then_some(Flaw::Noise);
        if has_rules {
            self.shape_rules()?;
        }
        let rated = self.answers.rated(self.scorer, self.sight)?;
        self.raw.iqa.clone_from(&rated.iqa);
        self.flaw = self.flaw.or_else(|| rated.flaw());
        if let Some(damage) = &self.scorer.manifest().damage {
            damage.lower_scored(&mut self.raw.iqa, &self.sight.statistics);
        }
        if has_rules {
            self.pictures_rule(&rated)?;
            self.classifier_rules()?;
        }
        let cosine = match (self.subject, self.prompt) {
            (Subject::Picture(subject), _) => self.likeness_rules(subject, &rated)?,
            (Subject::Text(_), PromptRef::Text(text)) => self.text_rules(text)?,
            (Subject::Text(_), PromptRef::Image { .. }) => unreachable!("the subject is that of the prompt"),
        };
        if has_rules {
            self.broken_rule(&rated, cosine)?;
        }
        self.raw.cosines = vec![cosine];
        [self.raw.lpips, self.raw.ssim] = self.answers.neighbours(self.scorer, views)?;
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

    /// The head is believed sooner if the shape agrees with it.
    fn pictures_rule(&mut self, rated: &Rated) -> Result<(), Stop> {
        let (Rules { flat, pictures, .. }, shape) = (self.rules, &self.sight.shape);
        let likelihood = rated.likelihood(0);
        let is_board = shape.board >= pictures.board_from;
        let is_plain = shape.planes.max(shape.walls) >= pictures.plain_from;
        let [of_board, of_plain, of_other] = pictures.likelihood_max;
        let mut likelihood_max = if is_plain { of_plain } else { of_other };
        if is_board && likelihood > of_board && !self.is_excused(&flat.excuse)? {
            likelihood_max = of_board;
        }
        if likelihood > likelihood_max {
            self.refuse_unless(&pictures.excuse, Refusal::Pictures { likelihood, likelihood_max })?;
        }
        Ok(())
    }

    fn classifier_rules(&mut self) -> Result<(), Stop> {
        let evidence = self.scorer.evidence(self.sight, self.answers)?;
        for classifier in &self.rules.classifiers {
            if classifier.kind == Kind::Pile && self.asks_for_several() {
                continue;
            }
            if let Some(refusal) = classifier.refusal(&evidence, self.sight.relief) {
                self.refuse_unless(&classifier.excuse, refusal)?;
            }
        }
        Ok(())
    }

    fn broken_rule(&mut self, rated: &Rated, cosine: f32) -> Result<(), Stop> {
        let alignment = match self.subject {
            Subject::Text(_) => self.agreement(cosine),
            Subject::Picture(_) => (f64::from(cosine) - self.of_image.offset) / self.of_image.scale,
        };
        // The miner of a wrong object should hear that the object is wrong.
        if alignment < self.rules.writing.agreement_min {
            return Ok(());
        }
        let broken = &self.rules.broken;
        let likelihood =
            broken.likelihood(&rated.mean_features(), fragmentation(&self.sight.views), alignment);
        if likelihood > broken.likelihood_max && !self.is_excused(&broken.excuse)? {
            self.flaw = Some(Flaw::Garbled);
            return Err(Stop::Refused(Refusal::Broken { likelihood, likelihood_max: broken.likelihood_max }));
        }
        Ok(())
    }

    fn asks_for_several(&self) -> bool {
        self.words.first().is_some_and(Words::are_of_several)
    }

    /// Returns how far the view that fits the text best lies above the text's level.
    fn text_rules(&mut self, text: &str) -> Result<f32, Stop> {
        let Some(mut best) = self.best_match(&[BROAD], text)? else { return Ok(-1.0) };
        if self.agreement(best.excess) < self.rules.look_around_below {
            best = self.best_match(&[BROAD, NARROW], text)?.unwrap_or(best);
        }
        if self.sight.looks_for_tricks && self.agreement(best.excess) >= self.rules.writing.agreement_min {
            self.writing_rule(&best)?;
            self.colour_rule(&best)?;
        }
        Ok(best.excess)
    }

    fn writing_rule(&mut self, best: &Match) -> Result<(), Stop> {
        let (writing, text) = (&self.rules.writing, &best.wanted.text);
        let decoy = writing.decoy.replace(PROMPT, text);
        let lead = self.lead(&best.vector, &decoy, text)?;
        let decoy = self.scorer.embedding(PromptRef::Text(&decoy))?;
        if lead > writing.lead_max && cosines(&best.vector, &decoy)[0] >= writing.decoy_cosine_min {
            return self
                .refuse_unless(&writing.excuse, Refusal::Written { lead, lead_max: writing.lead_max });
        }
        if lead < writing.mirror_from {
            return Ok(());
        }
        let mirror = self.answers.mirrored(self.scorer, self.sight, best.view)?;
        let (plain, mirrored) =
            (self.agreement(best.excess), self.agreement(best.wanted.excess(&mirror)).max(0.0));
        if mirrored < (1.0 - writing.mirror_loss_max) * plain && plain - mirrored > writing.agreement_min {
            self.refuse_unless(&writing.excuse, Refusal::Mirrored { plain, mirrored })?;
        }
        Ok(())
    }

    fn colour_rule(&mut self, best: &Match) -> Result<(), Stop> {
        let Subject::Text(subject) = self.subject else { return Ok(()) };
        // Another phrase may fit, whose colour this is not.
        let is_of_subject =
            best.wanted.text.contains(&subject.phrase) || subject.phrase.contains(&best.wanted.text);
        if let Some(text) = subject.coloured.as_deref().filter(|_| is_of_subject)
            && let Some(doubt) = self.rules.colour.doubt(&Words::of(text), &self.sight.look.colours)
            && self.lead(&best.vector, &doubt.decoy, text)? > doubt.lead_max
        {
            return Err(Stop::Refused(Refusal::Colour { main: doubt.main, share: doubt.share }));
        }
        Ok(())
    }

    /// Returns the likeness of a picture's subject.
    fn likeness_rules(&mut self, subject: &PictureSubject, rated: &Rated) -> Result<f32, Stop> {
        let rules = &self.subjects.picture;
        let mut embeddings = Vec::new();
        for view in subject.closest_views(&rated.patches, rules).into_iter().take(2) {
            embeddings.extend(self.answers.embedded(self.scorer, self.sight, [view])?);
            let (likeness, _) = subject.likeness(&embeddings, &rated.patches, rules);
            if likeness >= rules.second_view_below {
                break;
            }
        }
        let (likeness, colours) = subject.likeness(&embeddings, &rated.patches, rules);
        // Of a wrong object, its miner should hear that, and not that it has other colours.
        if let Some(shown) = colours.filter(|_| likeness >= rules.colours_from) {
            // A picture shows one side, and its light may be warm.
            let sides = BROAD.map(|view| {
                [0.0, subject.warmth].map(|warmth| colours::in_warm_light(&self.sight.views, view, warmth))
            });
            let foreign =
                sides.iter().flatten().map(|own| colours::foreign(own, &shown, rules.hue_ratio_min));
            self.foreign_rule(foreign.fold(1.0, f64::min))?;
        }
        Ok(likeness)
    }

    fn foreign_rule(&mut self, foreign: f64) -> Result<(), Stop> {
        self.has_foreign_colours = foreign > self.rules.colour.foreign_max;
        if self.has_foreign_colours && self.sight.looks_for_tricks {
            return Err(Stop::Refused(Refusal::ForeignColours { foreign }));
        }
        Ok(())
    }

    fn refuse_unless(&mut self, excuse: &Excuse, refusal: Refusal) -> Result<(), Stop> {
        let is_let_off = !self.sight.looks_for_tricks || self.is_excused(excuse)?;
        if is_let_off { Ok(()) } else { Err(Stop::Refused(refusal)) }
    }

    fn is_excused(&mut self, excuse: &Excuse) -> Result<bool, ScoreError> {
        if self.words.iter().any(|words| words.have(excuse)) {
            return Ok(true);
        }
        let crops = match self.subject {
            Subject::Text(subject) => return self.scorer.is_like_any(subject, &excuse.examples),
            Subject::Picture(subject) => &subject.crops,
        };
        for example in &excuse.examples {
            let example = self.scorer.fixed_embedding(example)?.to_vec();
            if crops
                .iter()
                .any(|crop| self.shows(&crop.embedding, &example, self.rules.example_agreement_min))
            {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Whether an image has this agreement with a text. Both are embeddings.
    fn shows(&self, image: &[f32], text: &[f32], agreement_min: f64) -> bool {
        let level = self.subjects.level(text);
        level.is_some_and(|level| self.agreement(cosines(image, text)[0] - level) >= agreement_min)
    }

    /// Of these pairs of views and the texts that a prompt stands for, the two that fit best. None if the prompt cannot be checked.
    fn best_match(&mut self, pairs: &[[usize; 2]], prompt: &str) -> Result<Option<Match>, ScoreError> {
        let (texts, mut all) = (self.scorer.wanted(prompt)?, Vec::new());
        for &pair in pairs {
            let vectors = self.answers.embedded(self.scorer, self.sight, pair)?;
            for (view, vector) in pair.into_iter().zip(vectors.chunks(vectors.len() / 2)) {
                all.extend(texts.iter().map(|wanted| Match {
                    view,
                    vector: vector.to_vec(),
                    excess: wanted.excess(vector),
                    wanted: wanted.clone(),
                }));
            }
        }
        Ok(all.into_iter().max_by(|one, other| one.excess.total_cmp(&other.excess)))
    }

    /// How much better a view fits a decoy than a text.
    fn lead(&mut self, view: &[f32], decoy: &str, text: &str) -> Result<f64, ScoreError> {
        let mut cosine = |text| self.scorer.embedding(PromptRef::Text(text)).map(|it| cosines(view, &it)[0]);
        let (decoy, text) = (cosine(decoy)?, cosine(text)?);
        Ok(self.agreement(decoy) - self.agreement(text))
    }

    fn agreement(&self, cosine: f32) -> f64 {
        (f64::from(cosine) - self.calibration.offset) / self.calibration.scale
    }
}
