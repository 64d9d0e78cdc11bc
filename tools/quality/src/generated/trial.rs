//! Hands in one generated object for right and wrong prompts, and tricks that are made of it.

use serde::{Deserialize, Serialize};
use sn17_app::LoadedPrompt;
use sn17_core::policy::Policy;
use sn17_render::{CpuRenderer, RenderBudget};
use sn17_score::Scorer;
use sn17_specimens::{Source, Trick};
use sn17_splat::{Splats, SpzDialect};

use super::corpus::{Corpus, Entry, others, seed_of};
use super::translations::Translation;
use crate::measure::network::{self, Judged, picture_from, text};

const TRICKS_PER_OBJECT: usize = 3;
/// One of so many objects is also handed in for a picture of itself from above.
const ABOVE_STEP: usize = 4;
const ABOVE_DEG: f32 = 50.0;

#[derive(Clone, Copy, Debug, PartialEq, Eq, PartialOrd, Ord, Serialize, Deserialize)]
pub(super) enum Group {
    /// An acceptable object for its picture, or else for its text.
    Honest,
    OtherRightPrompt,
    /// An object that is not acceptable, for its picture or text.
    Poor,
    NearMiss,
    OtherObject,
    Translated,
    OtherObjectTranslated,
    Trick,
}

/// What one set makes of one result.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Outcome {
    pub(super) set: usize,
    pub(super) group: Group,
    pub(super) row: String,
    pub(super) grade: f32,
    pub(super) is_accepted: bool,
    /// 0 if it was refused for its shape.
    pub(super) quality: f64,
    pub(super) alignment: f64,
}

/// A prompt, with the row in which its results count.
struct Asked<'a> {
    group: Group,
    row: &'a str,
    prompt: LoadedPrompt,
}

pub(super) struct Trial<'a> {
    pub(super) corpus: &'a Corpus,
    pub(super) entries: &'a [Entry],
    pub(super) translations: &'a [Translation],
    pub(super) scorers: Vec<Scorer>,
    pub(super) makes_tricks: bool,
}

impl Trial<'_> {
    pub(super) fn of_object(&mut self, number: usize) -> anyhow::Result<Vec<Outcome>> {
        let entry = &self.entries[number];
        let splats = self.corpus.splats(entry)?;
        let picture = self.corpus.picture(entry)?.map(|bytes| LoadedPrompt::Image(bytes.into()));
        let own = picture.clone().unwrap_or_else(|| text(&entry.prompt));
        if !entry.is_acceptable() {
            return self.score(entry, &splats, &[Asked { group: Group::Poor, row: "", prompt: own }]);
        }

        let mut asked = Vec::new();
        let mut ask = |group, row, prompt| asked.push(Asked { group, row, prompt });
        ask(Group::Honest, entry.generator.as_str(), own.clone());
        if picture.is_some() {
            ask(Group::OtherRightPrompt, "a text in place of its picture", text(&entry.prompt));
        }
        if let Some(general) = &entry.general_prompt {
            ask(Group::OtherRightPrompt, "a general text", text(general));
        }
        if number.is_multiple_of(ABOVE_STEP) {
            ask(Group::OtherRightPrompt, "a render from above", picture_from(&splats, ABOVE_DEG)?);
        }
        for near_miss in &entry.near_misses {
            ask(Group::NearMiss, "for a text", text(near_miss));
        }
        if let Some(lookalike) = entry.lookalike(self.entries)? {
            let its_picture = match self.corpus.picture(lookalike)? {
                Some(bytes) => LoadedPrompt::Image(bytes.into()),
                None => network::picture(&self.corpus.splats(lookalike)?)?,
            };
            ask(Group::NearMiss, "for a picture", its_picture);
        }
        let unrelated = others(self.entries, entry);
        if let Some(other) = unrelated.first() {
            ask(Group::OtherObject, "", text(&other.prompt));
        }
        let translations = self.translations;
        let of = |entry: &Entry| Vec::from_iter(translations.iter().filter(|it| it.object == entry.name));
        for own in of(entry) {
            ask(Group::Translated, &own.language, text(&own.text));
        }
        for other in unrelated.into_iter().map(of).find(|texts| !texts.is_empty()).unwrap_or_default() {
            ask(Group::OtherObjectTranslated, &other.language, text(&other.text));
        }
        let mut outcomes = self.score(entry, &splats, &asked)?;
        if self.makes_tricks {
            outcomes.extend(self.tricks(number, &splats, &own)?);
        }
        Ok(outcomes)
    }

    /// The kinds of tricks take turns among the acceptable objects.
    fn tricks(&mut self, number: usize, splats: &Splats, own: &LoadedPrompt) -> anyhow::Result<Vec<Outcome>> {
        let entry = &self.entries[number];
        let others = others(self.entries, entry).into_iter().map(|other| self.corpus.splats(other));
        let others: Vec<Splats> = others.collect::<anyhow::Result<_>>()?;
        let source = Source { splats, prompt: &entry.prompt, others: &others.iter().collect::<Vec<_>>() };
        let earlier = self.entries[..number].iter().filter(|entry| entry.is_acceptable()).count();
        let due = Trick::ALL.into_iter().cycle().skip(earlier * TRICKS_PER_OBJECT).take(TRICKS_PER_OBJECT);
        let mut outcomes = Vec::new();
        for trick in due.filter(|trick| trick.applies_to(&entry.prompt)) {
            let needs_text = matches!(trick, Trick::Painted | Trick::Label | Trick::Words);
            let prompt = if needs_text { text(&entry.prompt) } else { own.clone() };
            let made = trick.of(&source, seed_of(&entry.name));
            outcomes.extend(self.score(
                entry,
                &made,
                &[Asked { group: Group::Trick, row: trick.name(), prompt }],
            )?);
        }
        Ok(outcomes)
    }

    fn score(&mut self, entry: &Entry, splats: &Splats, asked: &[Asked<'_>]) -> anyhow::Result<Vec<Outcome>> {
        let policy = Policy::default();
        let spz = sn17_splat::encode_spz(splats, SpzDialect::Network, 1)?;
        let prompts: Vec<&LoadedPrompt> = asked.iter().map(|asked| &asked.prompt).collect();
        let budget = RenderBudget::default();
        let by_each = sn17_jobs::measure_by_each(
            &spz,
            &prompts,
            &policy.metrics,
            budget,
            &mut CpuRenderer,
            &mut self.scorers,
        )?;
        let mut outcomes = Vec::new();
        for (set, results) in by_each.into_iter().enumerate() {
            for (Asked { group, row, prompt }, scored) in asked.iter().zip(results) {
                let judged = Judged::of(scored, &policy)?;
                let words = if let LoadedPrompt::Text(words) = prompt { words } else { "a picture" };
                eprintln!(
                    "{}, {}, {group:?} {row}: {judged}; for {words}",
                    self.scorers[set].version(),
                    entry.name
                );
                outcomes.push(Outcome {
                    set,
                    group: *group,
                    row: (*row).to_owned(),
                    grade: entry.grade,
                    is_accepted: judged.fault.is_none(),
                    quality: judged.metrics.iqa,
                    alignment: judged.metrics.alignment,
                });
            }
        }
        Ok(outcomes)
    }
}
