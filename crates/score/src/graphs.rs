//! Chooses between a model's integer graph, which is faster on a CPU, and its float graph, which CUDA can run.

use crate::manifest::{Manifest, Models, Role};
use crate::provider::Provider;

/// Which graph a model runs, if it has two.
#[derive(Clone, Copy, Debug, Default, PartialEq, Eq)]
pub enum GraphChoice {
    /// Float graphs on CUDA, and integer graphs on a CPU.
    #[default]
    Auto,
    Integer,
    Float,
}

impl GraphChoice {
    const fn wants_floats(self, provider: Provider) -> bool {
        matches!((self, provider), (Self::Float, _) | (Self::Auto, Provider::Cuda))
    }
}

impl Manifest {
    /// Returns the manifest in which each model's `file` is the chosen graph.
    #[must_use]
    pub fn with_graphs(mut self, choice: GraphChoice, provider: Provider) -> Self {
        if choice.wants_floats(provider) {
            let Models { clip_image, clip_text, image_image, iqa, lpips } = &mut self.models;
            for model in [clip_image, clip_text, image_image, iqa, lpips] {
                if let Some(graph) = &model.float_graph {
                    model.file = graph.clone();
                }
            }
        }
        self
    }

    /// Whether any model's `file` is a graph that multiplies integers.
    pub fn runs_integer_graphs(&self) -> bool {
        let mut models = Role::ALL.into_iter().map(|role| self.models.get(role));
        models.any(|model| model.float_graph.as_ref().is_some_and(|graph| *graph != model.file))
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn float_graphs_are_the_default_on_cuda_only() {
        let on_both = |choice: GraphChoice| {
            [Provider::Cpu, Provider::Cuda].map(|provider| choice.wants_floats(provider))
        };
        assert_eq!(on_both(GraphChoice::Auto), [false, true]);
        assert_eq!(on_both(GraphChoice::Integer), [false, false]);
        assert_eq!(on_both(GraphChoice::Float), [true, true]);
    }
}
