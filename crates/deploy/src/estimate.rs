//! The estimated monthly cost of a stack. The cost model in `tools/scaling` writes the figures, and `docs/reference/cost-model.md`.

mod competition;
mod figures;

use crate::edges::Edge;
use crate::parameters::{HOTKEY_SECRET, Parameters, Worker};

pub(crate) use competition::{Rates, competition_lines};
use figures::Figures;

#[derive(Clone, Copy, Debug)]
pub(crate) struct Estimate {
    /// US dollars for a month without tasks.
    pub(crate) idle: f64,
    /// US dollars to create 1,000 objects on demand and to store them for a month, without the services' prices.
    pub(crate) thousand_objects: f64,
}

pub(crate) fn of(parameters: &Parameters, has_front: bool, edge: Option<Edge>) -> anyhow::Result<Estimate> {
    let figures = Figures::load()?;
    let sum = |components: &[(bool, &str)]| {
        let present = components.iter().filter(|(is_present, _)| *is_present);
        present.map(|(_, name)| figures.get(name)).sum::<anyhow::Result<f64>>()
    };
    let (worker, has_generators) = (parameters.worker(), parameters.has_generator_function());
    let stack = match (worker, parameters.get("WorkerMin") == "0") {
        (Worker::Lambda, _) => "idle_lambda",
        (Worker::None, _) => "idle_none",
        (Worker::Cpu, false) => "idle_cpu",
        (Worker::Cpu, true) => "idle_cpu_stopped",
        (Worker::Gpu, false) => "idle_gpu",
        (Worker::Gpu, true) => "idle_gpu_stopped",
    };
    let has_duelists = parameters.has_containers()
        && parameters.has_vision_judge()
        && !parameters.has_bedrock_judge()
        && !parameters.get("JudgeImage").is_empty();
    let idle = sum(&[
        (true, stack),
        (has_generators, "idle_generators"),
        (parameters.has_chain(), "idle_chain"),
        (!parameters.get(HOTKEY_SECRET).is_empty(), "idle_weights"),
        (has_duelists, "idle_duelist"),
        (worker == Worker::Gpu && parameters.has_scoring_function(), "idle_gpu_function"),
        (parameters.has_prompts_function(), "idle_prompts"),
        (edge == Some(Edge::Worker), "idle_worker"),
        (has_front, "idle_front"),
    ])?;
    let thousand_objects = sum(&[
        (true, "objects_archived"),
        (parameters.has_scoring_function(), "objects_scored"),
        (has_generators, "objects_from_generators"),
        (!has_generators, "objects_from_miners"),
    ])?;
    Ok(Estimate { idle, thousand_objects })
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn every_component_adds_to_the_estimate() {
        let idle =
            |present: &str, has_front| of(&parameters(present, "").unwrap(), has_front, None).unwrap().idle;
        let containers = "Worker=CPU WorkerImage=x";
        let ascending = [
            idle("Worker=none", false),
            idle("", false),
            idle("Generators=meshy", false),
            idle("Generators=meshy Subtensor=node", false),
            idle("Generators=meshy Subtensor=node WeightsHotkeySecretArn=arn", false),
            idle("", true),
            idle(containers, false),
            idle(&format!("{containers} Judge=auto JudgeUrl=url JudgeImage=x"), false),
            idle("Worker=GPU WorkerImage=x", false),
        ];
        assert!(ascending.is_sorted_by(|less, more| less < more), "{ascending:?}");
        for worker in ["CPU", "GPU"] {
            assert!(
                idle(&format!("Worker={worker} WorkerImage=x WorkerMin=0"), false) < idle(containers, false)
            );
        }
    }
}
