//! Measures the views that a judge sees against a prompt's subject.

use super::found::Subject;
use super::patches::{FEATURES, PATCHES, Patches};
use crate::details::ForRanking;
use crate::error::ScoreError;
use crate::manifest::Role;
use crate::provider::Frames;
use crate::scorer::{PromptRef, Scorer};
use crate::tricks::Examined;
use crate::views::{VIEW_BYTES, VIEW_SIZE_PX};

impl Scorer {
    /// Like [`Scorer::metrics_of_some`]. If the set finds subjects, the view that fits the subject best gives the only cosine.
    ///
    /// # Errors
    /// If the views or a picture have the wrong size, or a model fails.
    pub fn metrics_for_judge(&mut self, views: &[u8], prompt: PromptRef<'_>) -> Result<Examined, ScoreError> {
        let Some((subject, rules)) = self.subject(prompt)?.zip(self.manifest().subjects.clone()) else {
            return self.metrics_of_some(views, prompt).map(Examined::from);
        };
        let (count, embeddings) = (views.len() / VIEW_BYTES, self.embed_views(views)?);
        let frames = Frames::new(views, count, [VIEW_SIZE_PX; 2], self.provider())?;
        let answers = self.model(Role::Iqa)?.of_frames_with(
            &[Role::Iqa, Role::ImageImage],
            &frames,
            &[PATCHES, FEATURES],
        )?;
        let mut best = -1.0;
        if let Subject::Picture(subject) = subject {
            (best, _) = subject.likeness(
                &embeddings,
                &Patches::of_each(count, &answers[1], &answers[2]),
                &rules.picture,
            );
        } else if let PromptRef::Text(text) = prompt {
            for wanted in self.wanted(text)? {
                let views = embeddings.chunks_exact(embeddings.len() / count);
                best = views.map(|view| wanted.excess(view)).fold(best, f32::max);
            }
        }
        let qualities = self.judged_qualities(&answers[0], &answers[3]);
        let details = self.details_in(&embeddings, prompt)?;
        let for_ranking = Some(ForRanking { details, qualities: qualities.clone(), ..ForRanking::default() });
        Ok(Examined { for_ranking, ..self.of_unrelated_views(vec![best], qualities).into() })
    }

    /// The qualities of some views after the penalties for the judged flaws. `features` has those of all views in one list.
    pub(crate) fn judged_qualities(&self, qualities: &[f32], features: &[f32]) -> Vec<f32> {
        let mut qualities = qualities.to_vec();
        for flaw in &self.manifest().judged_flaws {
            flaw.mark_down(&mut qualities, features);
        }
        qualities
    }
}
