//! Checks and completes the parameters of a stack that scores in containers.

mod migrate;

use std::collections::BTreeSet;

use serde_json::json;

use crate::account::Account;
use crate::parameters::{Parameters, Worker};
use crate::sdk;
use crate::table_format::OWN_VERSION;
use crate::worker_image::WORKER_IMAGE;

const INSTANCE_TYPES: &str = "WorkerInstanceTypes";
/// The number of types that `infra/gpu/template.yaml` has slots for.
const INSTANCE_TYPES_MAX: usize = 6;
/// The x86-64 families for whose GPUs the image's ONNX Runtime has kernels.
const FAMILIES: [&str; 4] = ["g4dn", "g5", "g6", "g6e"];
/// For regions that offer none of the default types.
const FALLBACK_TYPES: [&str; 2] = ["g4dn.xlarge", "g4dn.2xlarge"];
const JUDGE: &str = "Judge";
const JUDGE_IMAGE: &str = "JudgeImage";

/// Returns notes for the operator.
pub(crate) fn prepare(account: &Account, parameters: &mut Parameters) -> anyhow::Result<Vec<String>> {
    if let Some(list) = parameters.set.get(INSTANCE_TYPES) {
        check_instance_types(list)?;
    }
    check_switch(parameters)?;
    let mut notes = Vec::from_iter(migrate::keep_function_off(parameters)?.map(str::to_owned));
    if parameters.worker() == Worker::Gpu {
        notes.push(fit_instance_types(account, parameters)?);
    }
    notes.extend(judge_stays_off(parameters).map(str::to_owned));
    Ok(notes)
}

/// Fails if an upgrade would keep an image that the operator has built. Its containers would exit, and CloudFormation would
/// roll the whole update back.
pub(crate) fn check_upgrade(parameters: &Parameters, builds_image: bool) -> anyhow::Result<()> {
    let has_duelists = !parameters.get("JudgeUrl").is_empty()
        && parameters.get(JUDGE) == "auto"
        && !parameters.get(JUDGE_IMAGE).is_empty();
    let kept: Vec<&str> = [(WORKER_IMAGE, !builds_image), (JUDGE_IMAGE, has_duelists)]
        .into_iter()
        .filter(|(name, is_own)| *is_own && !parameters.set.contains_key(*name))
        .map(|(name, _)| name)
        .collect();
    anyhow::ensure!(
        kept.is_empty() || !parameters.has_containers(),
        "this deployment upgrades the stack to sn17 {OWN_VERSION}, and its containers must run the same release: build their \
         images again (docs/operators/gpu-workers.md), and add {}=IMAGE",
        kept.join("=IMAGE ")
    );
    Ok(())
}

/// ECS cannot remove the GPU capacity while the service uses it. An update to the CPU would fail, and so would the rollback of
/// an update to GPUs.
fn check_switch(parameters: &Parameters) -> anyhow::Result<()> {
    let Some(before) = parameters.before().filter(Parameters::has_containers) else { return Ok(()) };
    anyhow::ensure!(
        !parameters.has_containers() || parameters.worker() == before.worker(),
        "ECS cannot safely switch between Worker=CPU and Worker=GPU in one update: deploy with Worker=Lambda first"
    );
    Ok(())
}

/// An operator who names a judge may have forgotten the stack's `Judge=none`.
fn judge_stays_off(parameters: &Parameters) -> Option<&'static str> {
    let is_kept = parameters.get(JUDGE) == "none" && !parameters.set.contains_key(JUDGE);
    (is_kept && parameters.set.get("JudgeUrl").is_some_and(|url| !url.is_empty()))
        .then_some("the stack keeps Judge=none, and ignores JudgeUrl; Judge=auto turns the judge on")
}

fn check_instance_types(list: &str) -> anyhow::Result<()> {
    let mut seen = BTreeSet::new();
    for name in list.split(',') {
        anyhow::ensure!(
            is_gpu_type(name),
            "{INSTANCE_TYPES} cannot contain `{name}`: list instance types of the families {}, separated by commas, \
             such as g6.xlarge,g4dn.xlarge",
            FAMILIES.join(", ")
        );
        anyhow::ensure!(seen.insert(name), "{INSTANCE_TYPES} contains {name} twice: remove one");
    }
    anyhow::ensure!(
        seen.len() <= INSTANCE_TYPES_MAX,
        "{INSTANCE_TYPES} has {} types: list at most {INSTANCE_TYPES_MAX}",
        seen.len()
    );
    Ok(())
}

fn is_gpu_type(name: &str) -> bool {
    name.split_once('.').is_some_and(|(family, size)| {
        FAMILIES.contains(&family) && size.trim_start_matches(|c: char| c.is_ascii_digit()) == "xlarge"
    })
}

/// Fits the default instance types to the region, and rejects other types that the region lacks. Returns a note for the
/// operator.
fn fit_instance_types(account: &Account, parameters: &mut Parameters) -> anyhow::Result<String> {
    let patterns = FAMILIES.map(|family| format!("{family}.*"));
    let input = json!({ "Filters": [{ "Name": "instance-type", "Values": patterns }] });
    let listed = match account.sdk.call("ec2", "describe_instance_type_offerings", input) {
        Ok(listed) => listed,
        Err(error) => return Ok(format!("cannot check that the region offers {INSTANCE_TYPES}: {error:#}")),
    };
    let offerings = sdk::rows(&listed["InstanceTypeOfferings"]);
    let offered: BTreeSet<&str> = offerings.filter_map(|row| row["InstanceType"].as_str()).collect();
    fit_to_offered(parameters, &offered, &account.region)?;
    let (most, types) = (parameters.get("WorkerMax"), parameters.get(INSTANCE_TYPES));
    Ok(format!("WorkerMax={most} {INSTANCE_TYPES}={types}"))
}

fn fit_to_offered(parameters: &mut Parameters, offered: &BTreeSet<&str>, region: &str) -> anyhow::Result<()> {
    let list = parameters.get(INSTANCE_TYPES);
    let (mut usable, lacking): (Vec<&str>, Vec<&str>) =
        list.split(',').partition(|name| offered.contains(name));
    if lacking.is_empty() {
        return Ok(());
    }
    if usable.is_empty() {
        usable.extend(FALLBACK_TYPES.into_iter().filter(|name| offered.contains(name)));
    }
    if parameters.has_default(INSTANCE_TYPES) && !usable.is_empty() {
        return parameters.name(INSTANCE_TYPES, usable.join(","));
    }
    let smallest: Vec<&str> = offered.iter().copied().filter(|name| name.ends_with(".xlarge")).collect();
    let advice = if smallest.is_empty() {
        "choose another region, or score with Worker=Lambda".to_owned()
    } else {
        format!("set {INSTANCE_TYPES} to types that it offers, such as {}", smallest.join(","))
    };
    anyhow::bail!("{region} does not offer {}: {advice}", lacking.join(", "))
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::parameters::tests::parameters;

    #[test]
    fn malformed_instance_types_are_rejected() {
        let error = |list: &str| check_instance_types(list).unwrap_err().to_string();
        for list in ["", "g6", "g6.large", "g5g.xlarge", "m5.xlarge", "g6.xlarge,", "g6.xlarge;g5.xlarge"] {
            assert!(error(list).contains("of the families g4dn, g5, g6, g6e"), "{list}");
        }
        assert!(error("g5.xlarge,g6.xlarge,g5.xlarge").contains("g5.xlarge twice"));
        let six = "g4dn.xlarge,g5.xlarge,g6.xlarge,g6e.xlarge,g6.2xlarge,g6.16xlarge";
        check_instance_types(six).unwrap();
        assert!(error(&format!("{six},g5.2xlarge")).contains("has 7 types: list at most 6"));
    }

    #[test]
    fn the_templates_take_the_same_types() {
        let one = format!(r"({})\.[0-9]*xlarge", FAMILIES.join("|"));
        let pattern = format!("AllowedPattern: ^{one}(,{one}){{0,{}}}$", INSTANCE_TYPES_MAX - 1);
        assert!(include_str!("../../../template.yaml").contains(&pattern));
        assert!(include_str!("../../../infra/gpu/template.yaml").contains(&pattern));
    }

    /// The types that the stack will have, or the error.
    fn fitted(present: &str, named: &str, offered: &str) -> String {
        let mut parameters = parameters(present, named).unwrap();
        let result = fit_to_offered(&mut parameters, &offered.split_whitespace().collect(), "here");
        result.map_or_else(|error| error.to_string(), |()| parameters.get(INSTANCE_TYPES))
    }

    #[test]
    fn the_default_types_are_fitted_to_the_region() {
        assert_eq!(fitted("", "", "g4dn.xlarge g5.xlarge g6.xlarge"), "g6.xlarge,g5.xlarge");
        assert_eq!(fitted("", "", "g4dn.xlarge g5.xlarge"), "g5.xlarge");
        assert_eq!(fitted("", "", "g4dn.xlarge g4dn.2xlarge"), "g4dn.xlarge,g4dn.2xlarge");
        assert_eq!(fitted("WorkerInstanceTypes=g6.xlarge,g5.xlarge", "", "g4dn.xlarge"), "g4dn.xlarge");
        assert!(fitted("", "", "").ends_with("choose another region, or score with Worker=Lambda"));
    }

    #[test]
    fn chosen_types_are_never_replaced() {
        let error = "here does not offer g6.xlarge: set WorkerInstanceTypes to types that it offers, such as g5.xlarge";
        assert_eq!(fitted("", "WorkerInstanceTypes=g6.xlarge,g5.xlarge", "g5.xlarge g5.2xlarge"), error);
        assert_eq!(fitted("WorkerInstanceTypes=g6.xlarge", "", "g5.xlarge"), error);
    }

    #[test]
    fn only_a_direct_switch_between_cpu_and_gpu_is_rejected() {
        let is_allowed =
            |present: &str, named: &str| check_switch(&parameters(present, named).unwrap()).is_ok();
        let (cpu, gpu) = ("Worker=CPU WorkerImage=x", "Worker=GPU WorkerImage=x");
        assert!(!is_allowed(cpu, gpu) && !is_allowed(gpu, cpu));
        assert!(
            is_allowed(gpu, "Worker=Lambda")
                && is_allowed("Worker=Lambda", gpu)
                && is_allowed(gpu, "WorkerImage=y")
        );
    }

    #[test]
    fn a_stored_judge_none_is_pointed_out_when_a_judge_is_named() {
        let has_note = |named| judge_stays_off(&parameters("Judge=none", named).unwrap()).is_some();
        assert!(has_note("JudgeUrl=url"));
        assert_eq!(["", "JudgeUrl=", "JudgeUrl=url Judge=auto"].map(has_note), [false; 3]);
    }

    #[test]
    fn an_upgrade_needs_new_versions_of_the_operators_images() {
        let missing = |present: &str, named: &str, builds_image| {
            let checked = check_upgrade(&parameters(present, named).unwrap(), builds_image);
            checked.err().map(|error| error.to_string().split_once(", and add ").unwrap().1.to_owned())
        };
        let (scorer, both) = ("WorkerImage=x", "WorkerImage=x JudgeImage=x JudgeUrl=url");
        assert_eq!(missing(scorer, "", false).unwrap(), "WorkerImage=IMAGE");
        assert_eq!(missing(both, "", false).unwrap(), "WorkerImage=IMAGE JudgeImage=IMAGE");
        assert_eq!(missing(both, "", true).unwrap(), "JudgeImage=IMAGE");
        assert_eq!(missing(scorer, "", true), None);
        for named in ["WorkerImage=y JudgeImage=y", "WorkerImage=y Judge=none", "Worker=Lambda"] {
            assert_eq!(missing(both, named, false), None, "{named}");
        }
    }
}
