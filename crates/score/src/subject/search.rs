//! A scorer's subjects, and how views and other prompts compare with them.

use sn17_core::repeats::Meaning;
use sn17_render::Colours;

use super::found::{PictureSubject, Subject, TextSubject};
use super::patches::Patches;
use super::rules::PictureRules;
use super::{picture, text};
use crate::error::ScoreError;
use crate::layer::{dot, mean};
use crate::scorer::{PromptRef, Scorer, on_white};

impl Scorer {
    /// What a prompt asks for, from the cache if possible. None if the set finds no subjects.
    ///
    /// # Errors
    /// If a picture has the wrong size, or a model fails.
    pub fn subject(&mut self, prompt: PromptRef<'_>) -> Result<Option<Subject>, ScoreError> {
        let Some((rules, tricks)) = self.manifest().subjects.clone().zip(self.manifest().tricks.clone())
        else {
            return Ok(None);
        };
        let digest = prompt.digest();
        if let Some(known) = self.subjects.get(&digest) {
            return Ok(Some(known.clone()));
        }
        let subject = match prompt {
            PromptRef::Text(text) => Subject::Text(text::find(self, text, &rules.text, &tricks.colour)?),
            PromptRef::Image { rgba, width, height } => Subject::Picture(picture::find(
                self,
                &on_white(rgba, width, height)?,
                [width, height],
                &rules.picture,
            )?),
        };
        self.subjects.put(digest, subject.clone());
        Ok(Some(subject))
    }

    /// What the search for repeats keeps of a text. None if the set finds no subjects.
    ///
    /// # Errors
    /// If the text tower fails.
    pub fn meaning(&mut self, text: &str) -> Result<Option<Meaning>, ScoreError> {
        let Some(Subject::Text(subject)) = self.subject(PromptRef::Text(text))? else { return Ok(None) };
        let Some(rules) = self.manifest().subjects.clone().map(|rules| rules.text) else { return Ok(None) };
        let parts = self.directions(&subject, &rules.layers.mean_thing)?;
        Ok(Some(Meaning::new(&mean(parts.iter().map(Vec::as_slice)), rules.related_cosine_min)))
    }

    /// Whether a subject means nearly the same as one of some examples: "longsword" or "Schwert", and "a sword".
    pub(crate) fn is_like_any(
        &mut self,
        subject: &TextSubject,
        examples: &[String],
    ) -> Result<bool, ScoreError> {
        let Some(rules) = self.manifest().subjects.clone().map(|rules| rules.text) else { return Ok(false) };
        let parts = self.directions(subject, &rules.layers.mean_thing)?;
        for example in examples {
            // "A red vase" is close to "a glass vase", of which only the modifier excuses.
            let cosine_min = rules.synonym_cosine_min[usize::from(example.split(' ').count() > 2)];
            let example = direction(self.fixed_embedding(example)?, &rules.layers.mean_thing);
            if parts.iter().any(|part| dot(part, &example) >= cosine_min) {
                return Ok(true);
            }
        }
        Ok(false)
    }

    /// How a subject's nouns and its phrase differ from the mean of all things.
    fn directions(&mut self, subject: &TextSubject, mean_thing: &[f32]) -> Result<Vec<Vec<f32>>, ScoreError> {
        let parts = subject.nouns.iter().chain([&subject.phrase]);
        parts.map(|part| Ok(direction(&self.embedding(PromptRef::Text(part))?, mean_thing))).collect()
    }
}

impl PictureSubject {
    /// The numbers of the views that have these patches, that which is most like a crop first.
    pub(crate) fn closest_views(&self, patches: &[Patches], rules: &PictureRules) -> Vec<usize> {
        let mean_patch = &rules.layers.mean_patch;
        let fit_of = |view: &Patches| {
            let seen = direction(&view.mean_at(&view.subjects(rules).concat()), mean_patch);
            self.crops
                .iter()
                .map(|crop| dot(&seen, &direction(&crop.patches, mean_patch)))
                .fold(-1.0, f32::max)
        };
        let fits: Vec<f32> = patches.iter().map(fit_of).collect();
        let mut views: Vec<usize> = (0..fits.len()).collect();
        views.sort_by(|&one, &other| fits[other].total_cmp(&fits[one]));
        views
    }

    /// The cosine of the crop and the views that fit best, and that crop's colours. It takes the embeddings of some views in one
    /// list, and the patches of some.
    pub(crate) fn likeness(
        &self,
        embeddings: &[f32],
        patches: &[Patches],
        rules: &PictureRules,
    ) -> (f32, Option<Colours>) {
        let PictureRules { patches_weight, mean_view, layers, .. } = rules;
        let patches: Vec<f32> =
            patches.iter().flat_map(|view| view.mean_at(&view.subjects(rules).concat())).collect();
        let best = |own: &[f32], views: &[f32], mean: &[f32]| {
            let own = direction(own, mean);
            views.chunks(own.len().max(1)).map(|view| dot(&own, &direction(view, mean))).fold(-1.0, f32::max)
        };
        let of_crops = self.crops.iter().map(|crop| {
            let by_embedding = (1.0 - patches_weight) * best(&crop.embedding, embeddings, mean_view);
            (by_embedding + patches_weight * best(&crop.patches, &patches, &layers.mean_patch), crop.colours)
        });
        of_crops.max_by(|one, other| one.0.total_cmp(&other.0)).unwrap_or((-1.0, None))
    }
}

/// The unit vector from a mean to a vector.
fn direction(vector: &[f32], mean: &[f32]) -> Vec<f32> {
    let offset: Vec<f32> = vector.iter().zip(mean).map(|(figure, mean)| figure - mean).collect();
    let length = dot(&offset, &offset).sqrt().max(f32::MIN_POSITIVE);
    offset.into_iter().map(|figure| figure / length).collect()
}
