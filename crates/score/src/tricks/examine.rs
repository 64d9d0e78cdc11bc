//! Applies the rules to one object, the cheap ones first.

use sn17_core::scoring::Calibration;

use super::answers::{Answers, Rated};
use super::rules::{Excuse, Rules};
use super::words::Words;
use super::{Kind, PROMPT, Refusal, Sight, colours};
use crate::details::ForRanking;
use crate::error::ScoreError;
use crate::language::Reading;
use crate::scorer::{PromptRef, RawMetrics, Scorer, cosines};
use crate::subject::found::{PictureSubject, Subject};
use crate::subject::generality::is_listed;
use crate::subject::rules::PictureRules;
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
    /// Only on demand. A competition calls [`Scorer::rank`].
    pub for_ranking: Option<ForRanking>,
}

impl From<RawMetrics> for Examined {
    fn from(raw: RawMetrics) -> Self {
        Self { raw, refusal: None, for_ranking: None }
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
        let calibration = self.manifest().calibration.text.unwrap_or(Calibration { offset: 0.0, scale: 1.0 });
        let words = match subject {
            Subject::Text(subject) => subject.descriptions.iter().map(|text| Words::of(text)).collect(),
            Subject::Picture(_) => Vec::new(),
        };
        let mut case = Case {
            scorer: self,
            answers,
            rules,
            picture_rules: &subjects.picture,
            sight,
            prompt,
            subject,
            words,
            calibration,
            raw,
            has_foreign_colours: false,
        };
        let refusal = match case.apply_all(views) {
            Ok(()) => None,
            Err(Stop::Refused(refusal)) => Some(refusal),
            Err(Stop::Failed(error)) => return Err(error),
        };
        let for_ranking = (!sight.looks_for_tricks).then(|| case.for_ranking()).transpose()?;
        Ok(Examined { raw: case.raw, refusal, for_ranking })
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
    picture_rules: &'a PictureRules,
    pub(super) sight: &'a Sight,
    pub(super) prompt: PromptRef<'a>,
    pub(super) subject: &'a Subject,
    /// The parts of a text that may excuse; none for a picture.
    words: Vec<Words>,
    calibration: Calibration,
    raw: RawMetrics,
    pub(super) has_foreign_colours: bool,
}

/// An own view and a text.
struct Match {
    view: usize,
    vector: Vec<f32>,
    text: String,
    wanted: Vec<f32>,
    cosine: f32,
    /// Added to the cosine for the alignment. Decoys are compared without it.
    correction: f32,
    /// A part of the correction.
    category_bonus: f32,
    adds_to_noun: bool,
}

impl Case<'_> {
    fn apply_all(&mut self, views: &[u8]) -> Result<(), Stop> {
        if self.sight.looks_for_tricks {
            self.shape_rules()?;
        }
        let rated = self.answers.rated(self.scorer, self.sight)?;
        self.raw.iqa.clone_from(&rated.iqa);
        if let Some(damage) = &self.scorer.manifest().damage {
            damage.lower_scored(&mut self.raw.iqa, &self.sight.statistics);
        }
        if self.sight.looks_for_tricks {
            self.pictures_rule(&rated)?;
            self.classifier_rules()?;
        }
        let cosine = match (self.subject, self.prompt) {
            (Subject::Picture(subject), _) => self.likeness_rules(subject, &rated)?,
            (Subject::Text(_), PromptRef::Text(text)) => self.text_rules(text)?,
            (Subject::Text(_), PromptRef::Image { .. }) => unreachable!("the subject is that of the prompt"),
        };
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

    fn asks_for_several(&self) -> bool {
        self.words.first().is_some_and(Words::are_of_several)
    }

    /// Returns the cosine of the view that fits the text best.
    fn text_rules(&mut self, text: &str) -> Result<f32, Stop> {
        let writing = &self.rules.writing;
        let mut best = self.best_match(&[BROAD], text)?;
        // With the bonus a blank side wall would do for "an apartment building", and its facade would never be seen.
        let without_bonus = best.cosine + best.correction - best.category_bonus;
        if self.agreement(without_bonus) < self.rules.look_around_below {
            best = self.best_match(&[BROAD, NARROW], text)?;
        }
        let cosine = best.cosine + best.correction;
        let plain = self.agreement(cosine);
        // Of a text that is not read, the agreement is chance, and writing it gains nothing.
        if plain < writing.agreement_min || !self.scorer.reading(text)?.is_read() {
            return Ok(cosine);
        }
        if !self.sight.looks_for_tricks {
            return Ok(cosine);
        }
        let lead = self.lead(&best.vector, &writing.decoy.replace(PROMPT, &best.text), &best.text)?;
        if lead > writing.lead_max {
            self.refuse_unless(&writing.excuse, Refusal::Written { lead, lead_max: writing.lead_max })?;
        } else {
            let mirror = self.answers.mirrored(self.scorer, self.sight, best.view)?;
            let in_mirror = cosines(&mirror, &best.wanted)[0] + best.correction;
            let mirrored = self.agreement(in_mirror).max(0.0);
            if mirrored < (1.0 - writing.mirror_loss_max) * plain && plain - mirrored > writing.agreement_min
            {
                self.refuse_unless(&writing.excuse, Refusal::Mirrored { plain, mirrored })?;
            }
        }
        self.colour_rule(&best)?;
        self.subject_rule(&best)?;
        Ok(cosine)
    }

    fn subject_rule(&mut self, best: &Match) -> Result<(), Stop> {
        let (Some(rule), Subject::Text(subject)) = (&self.rules.wrong_subject, self.subject) else {
            return Ok(());
        };
        // Another phrase may fit, whose noun this is not.
        if !best.adds_to_noun || !best.text.contains(&subject.phrase) {
            return Ok(());
        }
        let nouns = subject.nouns.iter().filter(|noun| !is_listed(noun, &rule.vague_nouns));
        // An object that fits best from a narrow side may be hard to recognise from the broad sides.
        let views = if BROAD.contains(&best.view) {
            self.answers.embedded(self.scorer, self.sight, BROAD)?
        } else {
            best.vector.clone()
        };
        let Some(of_noun) = self.scorer.noun_cosine(&views, nouns)? else { return Ok(()) };
        let alignment = self.agreement(best.cosine + best.correction);
        // An abstract or ambiguous noun fits nothing. The lower bound lets a high alignment pass all the same.
        let mean = rule.noun_weight * self.agreement(of_noun).max(0.0) + (1.0 - rule.noun_weight) * alignment;
        if mean < rule.mean_min {
            return Err(Stop::Refused(Refusal::Subject { mean, mean_min: rule.mean_min }));
        }
        Ok(())
    }

    fn colour_rule(&mut self, best: &Match) -> Result<(), Stop> {
        let Subject::Text(subject) = self.subject else { return Ok(()) };
        // Another phrase may fit, whose colour this is not.
        let is_of_subject = best.text.contains(&subject.phrase) || subject.phrase.contains(&best.text);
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
        let rules = self.picture_rules;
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
        let Calibration { offset, scale } = self.calibration;
        let shown_min = offset + scale * self.rules.example_agreement_min;
        let named_min = self.rules.example_cosine_min;
        let (vectors, cosine_min) = match (self.subject, self.prompt) {
            (Subject::Picture(subject), _) => {
                (subject.crops.iter().flat_map(|crop| &crop.embedding).copied().collect(), shown_min)
            }
            (Subject::Text(subject), PromptRef::Text(text)) => match self.scorer.reading(text)? {
                // Any good object passes for such a prompt, so it may be a flag.
                Reading::Unread { .. } => (self.answers.embedded(self.scorer, self.sight, BROAD)?, shown_min),
                Reading::English => return self.scorer.is_like_any(subject, &excuse.examples),
                Reading::Other { .. } => {
                    (self.scorer.embedding(PromptRef::Text(&subject.phrase))?, named_min)
                }
            },
            (Subject::Text(_), PromptRef::Image { .. }) => unreachable!("the subject is that of the prompt"),
        };
        for example in &excuse.examples {
            let cosines = cosines(&vectors, self.scorer.fixed_embedding(example)?);
            if cosines.into_iter().any(|cosine| f64::from(cosine) >= cosine_min) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// Of these pairs of views and the texts that a prompt stands for, the two that fit best.
    fn best_match(&mut self, pairs: &[[usize; 2]], prompt: &str) -> Result<Match, ScoreError> {
        let (texts, mut all) = (self.scorer.wanted(prompt)?, Vec::new());
        for &pair in pairs {
            let vectors = self.answers.embedded(self.scorer, self.sight, pair)?;
            for (view, vector) in pair.into_iter().zip(vectors.chunks(vectors.len() / 2)) {
                all.extend(texts.iter().map(|wanted| Match {
                    view,
                    vector: vector.to_vec(),
                    cosine: cosines(vector, &wanted.embedding)[0],
                    text: wanted.text.clone(),
                    wanted: wanted.embedding.clone(),
                    correction: wanted.correction_for(vector),
                    category_bonus: wanted.category_bonus,
                    adds_to_noun: wanted.adds_to_noun,
                }));
            }
        }
        let fit = |it: &Match| it.cosine + it.correction;
        Ok(all
            .into_iter()
            .max_by(|one, other| fit(one).total_cmp(&fit(other)))
            .expect("there is a view and a text"))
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
