//! Runs the five models on the views of a splat.

use std::collections::BTreeMap;
use std::num::NonZero;
use std::path::{Path, PathBuf};
use std::thread;

use lru::LruCache;
use sha2::{Digest as _, Sha256};
use sn17_core::scoring::{PromptKind, RawViews};

use crate::error::ScoreError;
use crate::graphs::GraphChoice;
use crate::manifest::{File, Manifest, Role};
use crate::provider::{Frames, Provider, ProviderChoice};
use crate::session::LoadedModel;
use crate::ssim;
use crate::subject::found::Subject;
use crate::tokenizer::Tokenizer;
use crate::views::{PROMPT_SIZE_PX_MAX, VIEW_BYTES, VIEW_SIZE_PX, VIEWS_BYTES, view_of};

/// Number of prompts whose embeddings are cached. All miners of a task, and both sides of a duel, have the same prompt.
const PROMPTS_KEPT: NonZero<usize> = NonZero::new(256).expect("it is not 0");

/// Embeddings for each of them, if the set finds subjects.
const PHRASES_KEPT: NonZero<usize> = NonZero::new(8).expect("it is not 0");

/// The prompt that the splat was made from.
#[derive(Clone, Copy, Debug)]
pub enum PromptRef<'a> {
    Text(&'a str),
    /// A picture in 8-bit RGBA, row by row, with alpha not premultiplied.
    Image {
        /// `4 * width * height` bytes.
        rgba: &'a [u8],
        /// Width in pixels, at most [`PROMPT_SIZE_PX_MAX`].
        width: usize,
        /// Height in pixels, at most [`PROMPT_SIZE_PX_MAX`].
        height: usize,
    },
}

impl PromptRef<'_> {
    /// The model that makes views comparable with this prompt.
    const fn tower(&self) -> Role {
        match self {
            Self::Text(_) => Role::ClipImage,
            Self::Image { .. } => Role::ImageImage,
        }
    }

    /// The SHA-256 of the text or the picture.
    pub(crate) fn digest(&self) -> [u8; 32] {
        let mut hash = Sha256::new();
        match self {
            Self::Text(text) => hash.update(text),
            Self::Image { rgba, width, height } => {
                // 0xff occurs in no UTF-8 text, so a picture never has the digest of a text.
                hash.update([0xff]);
                hash.update(width.to_le_bytes());
                hash.update(height.to_le_bytes());
                hash.update(rgba);
            }
        }
        hash.finalize().into()
    }
}

/// The raw metrics. A model that looks at some of the views only gives figures for these.
#[derive(Clone, Debug, PartialEq)]
pub struct RawMetrics {
    /// Per view: cosine with the prompt, -1 to 1.
    pub cosines: Vec<f32>,
    /// Per view: image quality, 0 to 1.
    pub iqa: Vec<f32>,
    /// Per pair of neighbouring views (i, i + 1 mod 16): perceptual distance, 0 for equal views.
    pub lpips: Vec<f32>,
    /// Per pair of neighbouring views: structural similarity, 1 for equal views.
    pub ssim: Vec<f32>,
    /// Whether the weights are synthetic.
    pub synthetic: bool,
    /// The version of the weights, from the manifest.
    pub model_version: String,
}

impl RawMetrics {
    /// Whether every figure is a finite number. If one is not, the models have failed.
    pub fn is_finite(&self) -> bool {
        let lists = [&self.cosines, &self.iqa, &self.lpips, &self.ssim];
        lists.into_iter().flatten().all(|figure| figure.is_finite())
    }

    /// The metrics in the form that the score formula takes.
    pub fn to_views(&self) -> RawViews {
        let list = |values: &[f32]| values.iter().copied().map(f64::from).collect();
        RawViews {
            cosines: list(&self.cosines),
            iqa: list(&self.iqa),
            lpips: list(&self.lpips),
            ssim: list(&self.ssim),
        }
    }
}

#[derive(Clone, Copy, Debug)]
pub struct ScorerOptions {
    /// Number of threads that one operator may use on the processor.
    pub intra_threads: NonZero<usize>,
    pub provider: ProviderChoice,
    pub graphs: GraphChoice,
}

impl Default for ScorerOptions {
    /// Uses all of the machine's threads, and a GPU if there is one.
    fn default() -> Self {
        let intra_threads = thread::available_parallelism().unwrap_or(NonZero::<usize>::MIN);
        Self { intra_threads, provider: ProviderChoice::Auto, graphs: GraphChoice::Auto }
    }
}

/// The models of a folder. Each one is loaded when it is first needed, and models with the same graph share a session.
#[derive(Debug)]
pub struct Scorer {
    folder: PathBuf,
    manifest: Manifest,
    pub(crate) tokenizer: Tokenizer,
    provider: Provider,
    intra_threads: usize,
    loaded: Vec<LoadedModel>,
    /// The files whose checksums were found right.
    checked: Vec<File>,
    /// Embeddings of the most recently used prompts, by [`PromptRef::digest`].
    prompts: LruCache<[u8; 32], Vec<f32>>,
    /// Their subjects, if the set finds any.
    pub(crate) subjects: LruCache<[u8; 32], Subject>,
    /// Embeddings of the manifest's own texts, as far as they have been needed.
    fixed: BTreeMap<String, Vec<f32>>,
}

impl Scorer {
    /// Opens a folder of models, and loads those that every splat needs. [`Scorer::prepare`] loads the others in advance.
    ///
    /// The first call in a process finds or downloads ONNX Runtime.
    ///
    /// # Errors
    /// If ONNX Runtime, the folder or a graph is missing or invalid; the message names it.
    pub fn load(folder: &Path, options: &ScorerOptions) -> Result<Self, ScoreError> {
        let manifest = Manifest::read(folder)?;
        let tokenizer = manifest.tokenizer(folder)?;
        let provider = Provider::choose(options.provider)?;
        let manifest = manifest.with_graphs(options.graphs, provider);
        if manifest.synthetic {
            tracing::warn!(
                models.version = %manifest.version,
                "the models are synthetic: scores say nothing about real quality"
            );
        }
        let kept = if manifest.subjects.is_some() {
            PROMPTS_KEPT.saturating_mul(PHRASES_KEPT)
        } else {
            PROMPTS_KEPT
        };
        let mut scorer = Self {
            folder: folder.to_owned(),
            manifest,
            tokenizer,
            provider,
            intra_threads: options.intra_threads.get(),
            loaded: Vec::new(),
            checked: Vec::new(),
            prompts: LruCache::new(kept),
            subjects: LruCache::new(PROMPTS_KEPT),
            fixed: BTreeMap::new(),
        };
        scorer.need(&[Role::Iqa, Role::Lpips])?;
        Ok(scorer)
    }

    /// Loads the models for a kind of prompt, so that its first splat does not wait for them.
    ///
    /// # Errors
    /// If a graph is missing or invalid; the message names it.
    pub fn prepare(&mut self, prompt: PromptKind) -> Result<(), ScoreError> {
        match prompt {
            PromptKind::Text => self.need(&[Role::ClipImage, Role::ClipText]),
            PromptKind::Image if self.manifest.subjects.is_some() => {
                self.need(&[Role::ImageImage, Role::ClipImage])
            }
            PromptKind::Image => self.need(&[Role::ImageImage]),
        }
    }

    /// The description of the models.
    pub const fn manifest(&self) -> &Manifest {
        &self.manifest
    }

    /// Whether the weights are synthetic.
    pub const fn is_synthetic(&self) -> bool {
        self.manifest.synthetic
    }

    /// The version of the weights, from the manifest.
    pub fn version(&self) -> &str {
        &self.manifest.version
    }

    /// The execution provider in use.
    pub const fn provider(&self) -> Provider {
        self.provider
    }

    /// Computes the metrics for the views of a splat: 16 frames of 518×518 RGB pixels in one buffer, each row by row.
    ///
    /// # Errors
    /// If the views or the prompt picture have the wrong size, or a model fails. After a model's failure,
    /// [`Scorer::check`] tells whether the scorer is still usable.
    pub fn metrics(&mut self, views: &[u8], prompt: PromptRef<'_>) -> Result<RawMetrics, ScoreError> {
        if views.len() != VIEWS_BYTES {
            return Err(ScoreError::ViewsSize(views.len()));
        }
        thread::scope(|scope| {
            // Runs on the processor while the models run, which costs no extra time when they use a GPU.
            let ssim = scope.spawn(move || ssim::of_scoring_views(views));
            let wanted = self.embedding(prompt)?;
            let [embeddings, iqa, lpips] = self.of_views(views, [prompt.tower(), Role::Iqa, Role::Lpips])?;
            Ok(RawMetrics {
                cosines: cosines(&embeddings, &wanted),
                iqa,
                lpips,
                ssim: ssim.join().expect("it panics on wrong sizes alone, and these are right"),
                synthetic: self.manifest.synthetic,
                model_version: self.manifest.version.clone(),
            })
        })
    }

    /// The cosine with the prompt and the quality of each of a few views, whichever of the sixteen the set scores by. They
    /// are no neighbours, so the similarities are those of equal views.
    pub fn metrics_of_some(&mut self, views: &[u8], prompt: PromptRef<'_>) -> Result<RawMetrics, ScoreError> {
        if !(VIEW_BYTES..VIEWS_BYTES).contains(&views.len()) || !views.len().is_multiple_of(VIEW_BYTES) {
            return Err(ScoreError::ViewsSize(views.len()));
        }
        let wanted = self.embedding(prompt)?;
        let [embeddings, iqa] = self.of_views(views, [prompt.tower(), Role::Iqa])?;
        Ok(self.of_unrelated_views(cosines(&embeddings, &wanted), iqa))
    }

    pub(crate) fn of_unrelated_views(&self, cosines: Vec<f32>, iqa: Vec<f32>) -> RawMetrics {
        RawMetrics {
            cosines,
            iqa,
            lpips: vec![0.0],
            ssim: vec![1.0],
            synthetic: self.manifest.synthetic,
            model_version: self.manifest.version.clone(),
        }
    }

    /// Checks that all loaded models still give the same answers as when they were loaded.
    ///
    /// # Errors
    /// If a model fails or answers differently. The process should then exit, since a broken GPU context cannot be
    /// repaired within it.
    pub fn check(&mut self) -> Result<(), ScoreError> {
        self.loaded.iter_mut().try_for_each(LoadedModel::check)
    }

    /// Loads all models, and compares their answers to a sample with the CPU's. A GPU's kernels can be wrong without failing.
    ///
    /// # Errors
    /// [`ScoreError::WrongAnswer`] if an answer differs, and another error if a model cannot be loaded or run.
    pub fn compare_with_cpu(&mut self) -> Result<(), ScoreError> {
        self.need(&Role::ALL)?;
        for model in &self.loaded {
            model.compare_with_cpu(&self.folder, &self.manifest, self.intra_threads, &mut self.checked)?;
        }
        Ok(())
    }

    /// Loads the graphs of these roles, unless they are loaded.
    fn need(&mut self, roles: &[Role]) -> Result<(), ScoreError> {
        let Self { folder, manifest, provider, intra_threads, checked, loaded, .. } = self;
        let is_missing = |role: &Role| !loaded.iter().any(|model| model.serves(*role));
        let missing: Vec<Role> = roles.iter().copied().filter(is_missing).collect();
        loaded.extend(LoadedModel::load_all(folder, manifest, &missing, *provider, *intra_threads, checked)?);
        Ok(())
    }

    /// Whether a prompt's embedding is still kept from an earlier job.
    pub fn remembers(&self, prompt: PromptRef<'_>) -> bool {
        self.prompts.contains(&prompt.digest())
    }

    /// Empties the caches of prompts, so that a benchmark can time the same prompt as a new one.
    pub fn forget_prompts(&mut self) {
        self.prompts.clear();
        self.subjects.clear();
    }

    /// The vectors by which frames of a view's size are compared with texts.
    pub fn embed_views(&mut self, frames: &[u8]) -> Result<Vec<f32>, ScoreError> {
        let frames = Frames::new(frames, frames.len() / VIEW_BYTES, [VIEW_SIZE_PX; 2], self.provider)?;
        Ok(self.model(Role::ClipImage)?.of_frames(&[Role::ClipImage], &frames)?.concat())
    }

    /// The loaded model of a role.
    pub fn model(&mut self, role: Role) -> Result<&mut LoadedModel, ScoreError> {
        self.need(&[role])?;
        Ok(self.loaded.iter_mut().find(|model| model.serves(role)).expect("it was loaded just now"))
    }

    /// Runs the models of these roles, each on those of the sixteen views that it looks at, or on all of fewer.
    /// A graph that serves two of them runs once.
    pub(crate) fn of_views<const N: usize>(
        &mut self,
        views: &[u8],
        roles: [Role; N],
    ) -> Result<[Vec<f32>; N], ScoreError> {
        // Frames are uploaded to a GPU when they are made, so all views are made only for a model that looks at all.
        let mut all = None;
        let mut answers = roles.map(|_| None);
        for (index, role) in roles.into_iter().enumerate() {
            if answers[index].is_some() {
                continue;
            }
            let model = self.manifest.models.get(role).clone();
            let has_same_input = |other: &Role| {
                let other = self.manifest.models.get(*other);
                other.file == model.file && other.views == model.views
            };
            let together: Vec<Role> = roles.into_iter().filter(has_same_input).collect();
            let chosen: Vec<u8>;
            let some;
            let frames = if model.views.is_empty() || views.len() < VIEWS_BYTES {
                if all.is_none() {
                    all =
                        Some(Frames::new(views, views.len() / VIEW_BYTES, [VIEW_SIZE_PX; 2], self.provider)?);
                }
                all.as_ref().expect("they were made just now")
            } else {
                chosen = model.views.iter().flat_map(|&view| view_of(views, view)).copied().collect();
                some = Frames::new(&chosen, model.views.len(), [VIEW_SIZE_PX; 2], self.provider)?;
                &some
            };
            let given = self.model(role)?.of_frames(&together, frames)?;
            for (role, answer) in together.iter().zip(given) {
                let place = roles.iter().position(|other| other == role).expect("it is one of these roles");
                answers[place] = Some(answer);
            }
        }
        Ok(answers.map(|answer| answer.expect("every role was run")))
    }

    /// Returns the embedding of one of the manifest's texts, which is computed once.
    pub(crate) fn fixed_embedding(&mut self, text: &str) -> Result<&[f32], ScoreError> {
        if !self.fixed.contains_key(text) {
            let embedding = self.embedding(PromptRef::Text(text))?;
            self.fixed.insert(text.to_owned(), embedding);
        }
        Ok(&self.fixed[text])
    }

    /// Returns a prompt's embedding, from the cache if possible.
    pub fn embedding(&mut self, prompt: PromptRef<'_>) -> Result<Vec<f32>, ScoreError> {
        let digest = prompt.digest();
        if let Some(known) = self.prompts.get(&digest) {
            return Ok(known.clone());
        }
        let embedding = match prompt {
            PromptRef::Text(text) => {
                let context = self.manifest.models.clip_text.context();
                let tokens = self.tokenizer.encode(text, context);
                self.model(Role::ClipText)?.of_tokens(&tokens)?
            }
            PromptRef::Image { rgba, width, height } => {
                let picture = on_white(rgba, width, height)?;
                let picture = Frames::new(&picture, 1, [width, height], self.provider)?;
                self.model(Role::ImageImage)?.of_frames(&[Role::ImageImage], &picture)?.concat()
            }
        };
        self.prompts.put(digest, embedding.clone());
        Ok(embedding)
    }
}

/// Blends a picture with a white background and returns RGB.
pub(crate) fn on_white(rgba: &[u8], width: usize, height: usize) -> Result<Vec<u8>, ScoreError> {
    let is_size_allowed = |side: usize| (1..=PROMPT_SIZE_PX_MAX).contains(&side);
    if !is_size_allowed(width) || !is_size_allowed(height) || rgba.len() != 4 * width * height {
        return Err(ScoreError::PromptSize { width, height, bytes: rgba.len() });
    }
    let mut rgb = Vec::with_capacity(3 * width * height);
    for pixel in rgba.as_chunks::<4>().0 {
        let alpha = u32::from(pixel[3]);
        for &color in &pixel[..3] {
            let blended = (u32::from(color) * alpha + 255 * (255 - alpha) + 127) / 255;
            rgb.push(u8::try_from(blended).expect("a mean of two bytes is a byte"));
        }
    }
    Ok(rgb)
}

/// The cosine of each row with a vector. The models return vectors of length 1 except for rounding in half precision;
/// dividing by both lengths removes that error.
pub(crate) fn cosines(rows: &[f32], vector: &[f32]) -> Vec<f32> {
    let dot = |a: &[f32], b: &[f32]| -> f32 { a.iter().zip(b).map(|(a, b)| a * b).sum() };
    let length = dot(vector, vector).sqrt();
    let cosine = |row: &[f32]| dot(row, vector) / (length * dot(row, row).sqrt());
    rows.chunks_exact(vector.len()).map(cosine).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn figures_that_are_no_numbers_are_found_and_score_0() {
        use sn17_core::scoring::{MetricRules, Metrics, PromptKind, score};

        let good = RawMetrics {
            cosines: vec![0.3; 16],
            iqa: vec![0.9; 16],
            lpips: vec![0.1; 16],
            ssim: vec![0.9; 16],
            synthetic: true,
            model_version: "test".to_owned(),
        };
        let rules = MetricRules::default();
        let scored =
            |raw: &RawMetrics| score(&Metrics::from_views(&raw.to_views(), PromptKind::Text, &rules), &rules);
        assert!(good.is_finite() && scored(&good) > 0.6);
        for bad in [
            RawMetrics { iqa: vec![f32::NAN; 16], ..good.clone() },
            RawMetrics { lpips: vec![f32::INFINITY; 16], ..good },
        ] {
            assert!(!bad.is_finite() && scored(&bad).abs() < f64::EPSILON, "{bad:?}");
        }
    }

    #[test]
    fn a_text_is_no_picture_whatever_its_bytes_and_the_shape_of_a_picture_counts() {
        let picture = |width, height| PromptRef::Image { rgba: b"abcdefgh", width, height }.digest();
        assert_ne!(picture(1, 2), picture(2, 1));
        assert_ne!(picture(1, 2), PromptRef::Text("abcdefgh").digest());
    }
}
