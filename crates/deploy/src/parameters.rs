//! The parameters of a deployment: what the operator names, what the stack has, and what the template says.

use std::collections::BTreeMap;

use anyhow::Context;
use serde_json::Value;

use crate::sdk::rows;

/// The parameter with which a stack sets weights.
pub(crate) const HOTKEY_SECRET: &str = "WeightsHotkeySecretArn";
pub(crate) const SUBTENSOR: &str = "Subtensor";
pub(crate) const ROLL_BACK: &str = "RollBack";
pub const GENERATORS: &str = "Generators";
pub const GENERATOR_KEYS: &str = "GeneratorKeysSecretArn";

/// Values by their names.
pub type Values = BTreeMap<String, String>;

#[derive(Clone, Debug)]
pub struct Parameters {
    /// The template's section `Parameters`.
    declared: Value,
    /// Those of the stack as it is; none for a new one.
    present: Values,
    /// What this deployment sets.
    pub set: Values,
}

/// What scores submissions.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Worker {
    Lambda,
    Cpu,
    Gpu,
    None,
}

/// Reads `NAME=VALUE`; the value is all that follows the first `=`.
pub fn pair(text: &str) -> Result<(String, String), String> {
    let (name, value) = text.split_once('=').ok_or("expected NAME=VALUE")?;
    Ok((name.to_owned(), value.to_owned()))
}

impl Parameters {
    /// Holds the named ones against the template. SAM would pass over one that it does not know.
    pub fn new(template: &Value, present: Values, named: Values) -> anyhow::Result<Self> {
        let mut parameters = Self { declared: template["Parameters"].clone(), present, set: Values::new() };
        for (name, value) in named {
            parameters.name(&name, value)?;
        }
        let certificate = parameters.get("CertificateArn");
        let is_needed = !(parameters.get("Domains").is_empty() && certificate.is_empty());
        anyhow::ensure!(
            !is_needed || certificate.split(':').nth(3) == Some("us-east-1"),
            "Domains need a CertificateArn of us-east-1, whatever the stack's region: request one with `aws acm \
             request-certificate --region us-east-1`"
        );
        anyhow::ensure!(
            parameters.get(HOTKEY_SECRET).is_empty() || parameters.has_chain(),
            "weights need a node of the chain: add Subtensor=URL, or stop setting them with {HOTKEY_SECRET}="
        );
        Ok(parameters)
    }

    /// The template's condition `HasChain`. The hidden value of a stack with a chain counts as a node.
    pub(crate) fn has_chain(&self) -> bool {
        !matches!(self.get(SUBTENSOR).as_str(), "" | "none")
    }

    /// The template's condition `HasWorker`.
    pub(crate) fn has_containers(&self) -> bool {
        matches!(self.worker(), Worker::Cpu | Worker::Gpu)
    }

    /// The template's condition `HasGenerators`.
    pub(crate) fn has_generator_function(&self) -> bool {
        !self.get(GENERATORS).is_empty() || !self.get(GENERATOR_KEYS).is_empty()
    }

    /// The template's condition `HasScorer`.
    pub(crate) fn has_scoring_function(&self) -> bool {
        self.worker() == Worker::Lambda || self.get("Worker") == "GPU"
    }

    /// Whether anything in the stack scores submissions.
    pub(crate) fn has_scorers(&self) -> bool {
        self.worker() != Worker::None
    }

    /// The template's condition `HasPrompts`.
    pub(crate) fn has_prompts_function(&self) -> bool {
        self.uses_bedrock()
            || !self.get("PromptModels").is_empty()
            || !self.get("PromptImageModel").is_empty()
    }

    pub(crate) fn uses_bedrock(&self) -> bool {
        self.get("Bedrock") == "true"
    }

    /// The template's condition `HasBedrockJudge`.
    pub(crate) fn has_bedrock_judge(&self) -> bool {
        self.uses_bedrock() && self.get("Judge") == "auto" && self.get("JudgeUrl").is_empty()
    }

    /// The template's condition `HasJudgeModel`.
    pub(crate) fn has_vision_judge(&self) -> bool {
        let has_judge_url = self.get("Judge") == "auto" && !self.get("JudgeUrl").is_empty();
        has_judge_url || self.has_bedrock_judge()
    }

    /// The number of queues that feed the scoring function, each with `ScorerConcurrency` executions.
    pub(crate) fn scorer_queues(&self) -> u64 {
        if self.has_vision_judge() || self.has_containers() { 4 } else { 3 }
    }

    /// Sets one that the operator has named, if the template takes it.
    pub fn name(&mut self, name: &str, value: String) -> anyhow::Result<()> {
        self.check(name, &value)?;
        self.set.insert(name.to_owned(), value);
        Ok(())
    }

    fn check(&self, name: &str, value: &str) -> anyhow::Result<()> {
        let Some(declared) = self.declared.get(name) else {
            let mut names = self.declared.as_object().into_iter().flat_map(|declared| declared.keys());
            let like = names.find(|known| known.eq_ignore_ascii_case(name));
            let advice =
                like.map_or_else(|| "infra/README.md lists them".to_owned(), |like| format!("write {like}"));
            anyhow::bail!("template.yaml has no parameter {name}: {advice}");
        };
        let allowed: Vec<String> = rows(&declared["AllowedValues"]).map(plain).collect();
        anyhow::ensure!(
            allowed.is_empty() || allowed.iter().any(|allowed| allowed == value),
            "{name} cannot be `{value}`: choose one of {}",
            allowed.join(", ")
        );
        if let Some(most) = declared["MaxLength"].as_u64() {
            let length = value.chars().count() as u64;
            anyhow::ensure!(length <= most, "{name} has {length} characters: shorten it to {most}");
        }
        if declared["Type"] == "Number" {
            let number: u64 = value
                .parse()
                .ok()
                .with_context(|| format!("{name} must be a whole number, not `{value}`"))?;
            let (least, most) = (declared["MinValue"].as_u64(), declared["MaxValue"].as_u64());
            if let Some(least) = least.filter(|least| number < *least) {
                anyhow::bail!("{name} must be at least {least}, not {number}");
            }
            if let Some(most) = most.filter(|most| number > *most) {
                anyhow::bail!("{name} must be at most {most}, not {number}");
            }
        }
        Ok(())
    }

    /// The value that the stack will have.
    pub fn get(&self, name: &str) -> String {
        let chosen = self.set.get(name).or_else(|| self.present.get(name)).cloned();
        chosen.unwrap_or_else(|| plain(&self.declared[name]["Default"]))
    }

    /// All values that the stack will have.
    pub fn all(&self) -> Values {
        let names = self.declared.as_object().into_iter().flat_map(|declared| declared.keys());
        names.map(|name| (name.clone(), self.get(name))).collect()
    }

    pub fn number(&self, name: &str) -> u64 {
        self.get(name).parse().unwrap_or(0)
    }

    /// Whether neither the operator nor the stack has a value for it.
    pub fn is_open(&self, name: &str) -> bool {
        !self.set.contains_key(name) && !self.present.contains_key(name)
    }

    /// Whether the value is the template's default, and this deployment does not set it.
    pub(crate) fn has_default(&self, name: &str) -> bool {
        !self.set.contains_key(name) && self.get(name) == plain(&self.declared[name]["Default"])
    }

    /// Sets it if it is open.
    pub fn propose(&mut self, name: &str, value: impl ToString) {
        if self.is_open(name) {
            self.set.insert(name.to_owned(), value.to_string());
        }
    }

    /// Goes on as if the stack had no values for these.
    pub fn forget(&mut self, names: &[&str]) {
        self.present.retain(|name, _| !names.contains(&name.as_str()));
    }

    /// Those of the stack before this deployment, if it is there.
    pub fn before(&self) -> Option<Self> {
        (!self.present.is_empty()).then(|| Self { set: Values::new(), ..self.clone() })
    }

    /// As the template's conditions decide it.
    pub fn worker(&self) -> Worker {
        match self.get("Worker").as_str() {
            "none" => Worker::None,
            "GPU" | "GPU-only" => Worker::Gpu,
            "CPU" => Worker::Cpu,
            "auto" if !self.get("WorkerImage").is_empty() => Worker::Cpu,
            _ => Worker::Lambda,
        }
    }
}

/// A value of a template as a parameter has it.
fn plain(value: &Value) -> String {
    if value.is_null() {
        String::new()
    } else {
        value.as_str().map_or_else(|| value.to_string(), str::to_owned)
    }
}

#[cfg(test)]
pub mod tests {
    use serde_json::json;

    use super::*;

    /// Those of a stack that has `present`, and of an operator who names `named`; both are pairs between spaces.
    pub(crate) fn parameters(present: &str, named: &str) -> anyhow::Result<Parameters> {
        let template = json!({ "Parameters": {
            "Worker": { "Type": "String", "Default": "auto", "AllowedValues": ["auto", "Lambda", "CPU", "GPU", "GPU-only", "none"] },
            "Stage": { "Type": "String", "Default": "dev" },
            "RollBack": { "Type": "String", "Default": "on-alarms" },
            "WorkerImage": { "Type": "String", "Default": "", "MaxLength": 5 },
            "Domains": { "Type": "String", "Default": "" },
            "CertificateArn": { "Type": "String", "Default": "" },
            "WorkerInstanceTypes": { "Type": "String", "Default": "g6.xlarge,g5.xlarge" },
            "Judge": { "Type": "String", "Default": "auto" },
            "JudgeUrl": { "Type": "String", "Default": "" },
            "JudgeImage": { "Type": "String", "Default": "" },
            "JudgeModel": { "Type": "String", "Default": "zai-org/GLM-4.1V-9B-Thinking" },
            "JudgeTokensPerDay": { "Type": "Number", "Default": 0 },
            "Bedrock": { "Type": "String", "Default": "false" },
            "PromptModels": { "Type": "String", "Default": "" },
            "PromptImageModel": { "Type": "String", "Default": "" },
            "PromptTokensPerDay": { "Type": "Number", "Default": 500_000 },
            "PromptImagesPerDay": { "Type": "Number", "Default": 100 },
            "WorkerMin": { "Type": "Number", "Default": 1 },
            "WorkerMax": { "Type": "Number", "Default": 10 },
            "Revision": { "Type": "String", "Default": "" },
            "GatewayConcurrency": { "Type": "Number", "Default": 100 },
            "MinerConcurrency": { "Type": "Number", "Default": 300 },
            "ReservedConcurrency": { "Type": "Number", "Default": 0, "MaxValue": 500 },
            "ScorerConcurrency": { "Type": "Number", "Default": 2, "MinValue": 2 },
            "TimerConcurrency": { "Type": "Number", "Default": 20, "MinValue": 2 },
            "DispatchConcurrency": { "Type": "Number", "Default": 10, "MinValue": 1 },
            "GeneratorConcurrency": { "Type": "Number", "Default": 4, "MinValue": 2 },
            "WaitingMiners": { "Type": "Number", "Default": 0 },
        } });
        let values = |text: &str| text.split_whitespace().map(|text| pair(text).unwrap()).collect();
        Parameters::new(&template, values(present), values(named))
    }

    #[test]
    fn a_stack_keeps_its_worker() {
        let worker = |present, named| parameters(present, named).unwrap().worker();
        assert_eq!(worker("", ""), Worker::Lambda);
        assert_eq!(worker("", "WorkerImage=x"), Worker::Cpu);
        assert_eq!(worker("Worker=GPU WorkerImage=x", ""), Worker::Gpu);
        assert_eq!(worker("Worker=none", ""), Worker::None);
        assert_eq!(worker("Worker=CPU WorkerImage=x", "Worker=Lambda"), Worker::Lambda);
    }

    #[test]
    fn what_the_template_would_not_take_is_refused() {
        let error = |named| parameters("", named).unwrap_err().to_string();
        assert_eq!(error("worker=CPU"), "template.yaml has no parameter worker: write Worker");
        assert_eq!(error("Colour=red"), "template.yaml has no parameter Colour: infra/README.md lists them");
        assert_eq!(
            error("Worker=cpu"),
            "Worker cannot be `cpu`: choose one of auto, Lambda, CPU, GPU, GPU-only, none"
        );
        assert_eq!(error("WorkerImage=123456"), "WorkerImage has 6 characters: shorten it to 5");
        assert_eq!(error("WaitingMiners=-1"), "WaitingMiners must be a whole number, not `-1`");
        assert_eq!(error("ScorerConcurrency=1"), "ScorerConcurrency must be at least 2, not 1");
        assert_eq!(error("ReservedConcurrency=501"), "ReservedConcurrency must be at most 500, not 501");
        assert!(
            parameters("", "WorkerImage=1=345 ScorerConcurrency=2 ReservedConcurrency=500 JudgeUrl=").is_ok()
        );
    }

    #[test]
    fn domains_need_a_certificate_of_the_region_that_cloudfront_reads() {
        let certificate = |region| format!("CertificateArn=arn:aws:acm:{region}:123456789012:certificate/1");
        for present in [String::new(), certificate("eu-central-1")] {
            assert!(
                parameters(&present, "Domains=a.example")
                    .unwrap_err()
                    .to_string()
                    .contains("--region us-east-1")
            );
        }
        parameters(&certificate("us-east-1"), "Domains=a.example").unwrap();
    }
}
