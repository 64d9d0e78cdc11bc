//! A month of a competition, in which every miner submits a result once per cooldown.

use anyhow::Context;
use serde_json::Value;

use super::figures::Figures;
use crate::edges::Edge;
use crate::parameters::{Parameters, Worker};

const MINERS: [f64; 3] = [2.0, 10.0, 256.0];
const DAYS: f64 = 730.0 / 24.0;
const SECS: f64 = 730.0 * 3600.0;
const MILLION: f64 = 1e6;
/// No generator is faster, whatever the cooldown.
const TASK_SECS_MIN: f64 = 10.0;
/// The default of `JudgeModel`, which on Bedrock stands for Bedrock's default model, and the budget of a judge there.
const DEFAULT_JUDGE_MODEL: &str = "zai-org/GLM-4.1V-9B-Thinking";
const JUDGE_TOKENS_PER_DAY: f64 = 200_000_000.0;

/// What a policy says about the volume of work.
#[derive(Clone, Copy, Debug)]
pub(crate) struct Rates {
    cooldown_secs: f64,
    duels_per_minute: f64,
    /// The share of a small network's tasks that are duels.
    duels_share: f64,
    image_share: f64,
}

impl Rates {
    /// `policy` is the complete output of `sn17 policy`.
    pub(crate) fn of(policy: &Value) -> anyhow::Result<Self> {
        let number = |pointer: &str| {
            policy
                .pointer(pointer)
                .and_then(Value::as_f64)
                .with_context(|| format!("the policy has no number at {pointer}"))
        };
        Ok(Self {
            cooldown_secs: number("/miners/cooldown_secs")?.max(TASK_SECS_MIN),
            duels_per_minute: number("/duels/per_minute")?,
            duels_share: number("/duels/few_miners/tasks_percent")? / 100.0,
            image_share: 1.0 - number("/miners/text_share")?,
        })
    }
}

/// One month of one network.
struct Month<'a> {
    figures: &'a Figures,
    parameters: &'a Parameters,
    miners: f64,
    results: f64,
    duels: f64,
    /// The comparisons of duels and of clients' results.
    pairs: f64,
    image_tasks: f64,
}

/// The dry run's lines about a competition. `idle` is the stack's cost without miners.
pub(crate) fn competition_lines(
    parameters: &Parameters,
    rates: Rates,
    edge: Option<Edge>,
    idle: f64,
) -> anyhow::Result<Vec<String>> {
    let figures = &Figures::load()?;
    let months: Vec<Month<'_>> = MINERS
        .into_iter()
        .map(|miners| Month::new(figures, parameters, rates, miners))
        .collect::<anyhow::Result<_>>()?;
    let by_size = |dollars: &dyn Fn(&Month<'_>) -> anyhow::Result<f64>| {
        let sizes =
            months.iter().map(|month| Ok(format!("${:.0} with {} miners", dollars(month)?, month.miners)));
        anyhow::Ok(sizes.collect::<anyhow::Result<Vec<_>>>()?.join(", "))
    };
    let total =
        by_size(&|month| Ok(idle + month.requests(edge)? + month.scoring()? + month.default_models()?))?;
    let mut lines = vec![format!(
        "a month of this competition: about {total}, each submitting every {} s",
        rates.cooldown_secs
    )];
    let [_, _, largest] = months.as_slice() else { return Ok(lines) };
    if largest.default_models()? > 0.0 {
        lines.push(format!(
            "of that, Bedrock's default models: {}",
            by_size(&|month| month.default_models())?
        ));
    }
    if has_unpriced_models(parameters) {
        lines.push("the models that you have chosen are extra".to_owned());
    }
    if parameters.has_vision_judge()
        && !parameters.has_bedrock_judge()
        && parameters.number("JudgeTokensPerDay") == 0
    {
        lines.push("the judge has no daily budget: set JudgeTokensPerDay".to_owned());
    }
    if edge == Some(Edge::Spin) {
        lines.push("the host of the Spin component is extra".to_owned());
    }
    let executions = largest.executions()?.ceil();
    if parameters.worker() == Worker::Lambda && executions > largest.number("ScorerConcurrency") {
        lines.push(format!(
            "{} miners need ScorerConcurrency={executions}; with less, they are slowed down",
            largest.miners
        ));
    }
    Ok(lines)
}

impl<'a> Month<'a> {
    fn new(
        figures: &'a Figures,
        parameters: &'a Parameters,
        rates: Rates,
        miners: f64,
    ) -> anyhow::Result<Self> {
        let results = miners * SECS / rates.cooldown_secs;
        let mut month = Self {
            figures,
            parameters,
            miners,
            results,
            duels: 0.0,
            pairs: 0.0,
            image_tasks: results * rates.image_share,
        };
        if parameters.get("Judge") != "none" {
            month.duels = (results / 2.0 * rates.duels_share).min(rates.duels_per_minute * SECS / 60.0);
            month.pairs =
                month.duels + results / MILLION * figures.get("clients_pairs_per_million_results")?;
        }
        Ok(month)
    }

    fn requests(&self, edge: Option<Edge>) -> anyhow::Result<f64> {
        let mut per_million = self.figures.get("million_results")?;
        if edge.is_some() {
            per_million -= self.figures.get("million_results_saved_by_edge")?;
        }
        if edge == Some(Edge::Worker) {
            per_million += self.figures.get("million_results_on_worker")?;
        }
        Ok(self.figures.get("active")?
            + self.miners / 1000.0 * self.figures.get("thousand_miners")?
            + self.results / MILLION * per_million
            + self.duels / MILLION * self.figures.get("million_duels")?)
    }

    /// Without the containers that run in an idle stack.
    fn scoring(&self) -> anyhow::Result<f64> {
        let has_function = self.parameters.has_scoring_function();
        let starts_first = self.parameters.get("WorkerMin") == "0";
        let first = |name| if starts_first { self.figures.get(name) } else { Ok(0.0) };
        match self.parameters.worker() {
            Worker::None => Ok(0.0),
            Worker::Lambda => self.function(1.0),
            Worker::Gpu if !has_function => first("gpu"),
            Worker::Gpu => {
                // The function takes work as long as it has a free execution, so at worst the GPU gets only the rest.
                let share = (self.number("ScorerConcurrency") / self.executions()?).min(1.0);
                Ok(self.function(share)? + if share < 1.0 { first("gpu")? } else { 0.0 })
            }
            Worker::Cpu => {
                let needed = (self.results / self.figures.get("results_per_container")?).ceil();
                let further =
                    if self.parameters.get("Spot") == "false" { "container" } else { "container_with_spot" };
                Ok(first("container")?
                    + (needed.min(self.number("WorkerMax")).max(1.0) - 1.0) * self.figures.get(further)?)
            }
        }
    }

    /// The scoring function, if it scores this share of the results.
    fn function(&self, share: f64) -> anyhow::Result<f64> {
        let judging =
            if self.parameters.has_vision_judge() { "million_pairs_awaited" } else { "million_pairs_judged" };
        // One execution more than the results keep busy, for the pairs.
        let executions = (share * self.executions()?).ceil() + 1.0;
        Ok(share * self.results / MILLION * self.figures.get("million_results_scored")?
            + self.pairs / MILLION * self.figures.get(judging)?
            + executions * self.figures.get("execution_cold_starts")?)
    }

    fn executions(&self) -> anyhow::Result<f64> {
        Ok(self.results / self.figures.get("results_per_execution")?)
    }

    /// The only models whose prices are known.
    fn default_models(&self) -> anyhow::Result<f64> {
        let [judge, prompts, images] = default_models(self.parameters);
        let mut dollars = 0.0;
        if judge {
            let budget = Some(DAYS * self.number("JudgeTokensPerDay")).filter(|tokens| *tokens > 0.0);
            let tokens = (self.pairs * self.figures.get("judge_tokens_per_pair")?)
                .min(budget.unwrap_or(DAYS * JUDGE_TOKENS_PER_DAY));
            dollars += tokens / MILLION * self.figures.get("million_judge_tokens")?;
        }
        if prompts {
            dollars += DAYS * self.number("PromptTokensPerDay") / MILLION
                * self.figures.get("million_prompt_tokens")?;
        }
        if images {
            dollars += (DAYS * self.number("PromptImagesPerDay")).min(self.image_tasks)
                * self.figures.get("image")?;
        }
        Ok(dollars)
    }

    fn number(&self, parameter: &str) -> f64 {
        self.parameters.get(parameter).parse().unwrap_or(0.0)
    }
}

/// Whether Bedrock's default models judge, write the prompts, and generate the images.
fn default_models(parameters: &Parameters) -> [bool; 3] {
    let is_default = |name| parameters.uses_bedrock() && parameters.get(name).is_empty();
    let has_default_judge =
        parameters.has_bedrock_judge() && parameters.get("JudgeModel") == DEFAULT_JUDGE_MODEL;
    [has_default_judge, is_default("PromptModels"), is_default("PromptImageModel")]
}

fn has_unpriced_models(parameters: &Parameters) -> bool {
    let is_named = |name| !matches!(parameters.get(name).as_str(), "" | "none");
    let [has_default_judge, ..] = default_models(parameters);
    (parameters.has_vision_judge() && !has_default_judge)
        || is_named("PromptModels")
        || is_named("PromptImageModel")
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::estimate;
    use crate::parameters::tests::parameters;

    const DEFAULT: Rates =
        Rates { cooldown_secs: 300.0, duels_per_minute: 6.0, duels_share: 0.8, image_share: 0.2 };

    fn lines(named: &str, rates: Rates, edge: Option<Edge>) -> Vec<String> {
        let parameters = parameters("", named).unwrap();
        competition_lines(&parameters, rates, edge, estimate::of(&parameters, false, edge).unwrap().idle)
            .unwrap()
    }

    /// The dollars for 2, 10 and 256 miners.
    fn dollars(named: &str, rates: Rates, edge: Option<Edge>) -> Vec<f64> {
        let line = lines(named, rates, edge).remove(0);
        line.split_whitespace().filter_map(|word| word.strip_prefix('$')?.parse().ok()).collect()
    }

    #[test]
    fn the_sums_agree_with_the_whole_cost_model() {
        let figures = Figures::load().unwrap();
        for (named, total) in
            [("", "total_256_lambda"), ("Worker=CPU", "total_256_cpu"), ("Worker=GPU-only", "total_256_gpu")]
        {
            let sum = dollars(named, DEFAULT, None)[2];
            let total = figures.get(total).unwrap();
            assert!((sum / total - 1.0).abs() < 0.01, "{named}: {sum}, not {total}");
        }
    }

    #[test]
    fn the_cost_guide_quotes_the_price_of_the_readmes_command() {
        let readme = include_str!("../../../../README.md");
        let guide = include_str!("../../../../docs/operators/costs.md");
        let ten_miners = dollars("", Rates { cooldown_secs: 60.0, ..DEFAULT }, None)[1];
        assert!(readme.contains("aws deploy --region YOUR_REGION --policy small\n"));
        assert!(guide.contains(&format!("${ten_miners} with ten miners")), "{ten_miners}");
    }

    #[test]
    fn a_gpu_is_priced_whenever_it_would_run() {
        let gpu = Figures::load().unwrap().get("gpu").unwrap();
        let pays_gpu =
            |named, rates| dollars(named, rates, None).iter().map(|month| *month > gpu).collect::<Vec<_>>();
        assert_eq!(pays_gpu("Worker=GPU-only WorkerMin=0", DEFAULT), [true; 3]);
        assert_eq!(pays_gpu("Worker=GPU", DEFAULT), [true; 3]);
        assert_eq!(
            pays_gpu("Worker=GPU WorkerMin=0", Rates { cooldown_secs: 60.0, ..DEFAULT }),
            [false, false, true]
        );
    }

    #[test]
    fn the_policy_the_edge_and_the_models_change_the_price() {
        let full = |named, rates, edge| dollars(named, rates, edge)[2];
        let plain = full("", DEFAULT, None);
        let small = Rates { cooldown_secs: 60.0, ..DEFAULT };
        assert!(full("", small, None) > 4.0 * plain && full("", DEFAULT, Some(Edge::Worker)) < plain);
        let limited = full("Bedrock=true JudgeTokensPerDay=10000", DEFAULT, None);
        assert!(plain < limited && limited < full("Bedrock=true", DEFAULT, None));
        assert!(lines("", small, None)[1].starts_with("256 miners need ScorerConcurrency=8"));
        assert!(lines("PromptModels=a@https://b", DEFAULT, None)[1].contains("are extra"));
    }

    #[test]
    fn the_defaults_are_those_of_the_template() {
        let template = include_str!("../../../../template.yaml");
        assert!(template.contains(&format!("Default: {DEFAULT_JUDGE_MODEL}\n")));
        assert!(template.contains(&format!("JudgeTokensPerDay: \"{JUDGE_TOKENS_PER_DAY}\"")));
    }
}
