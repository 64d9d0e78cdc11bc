//! Which version of the open set a stack scores by: a new one gets the newest, and none changes it by itself.

use anyhow::Context;
use fs_err as fs;
use serde_json::json;

use crate::account::Account;
use crate::parameters::{Parameters, Worker};
use crate::sdk::Refusal;
use crate::stack::Stack;

const MODELS: &str = "Models";
/// The value that leaves it to the scorers, which write their choice to a record.
const UNNAMED: &str = "open";
/// The partition of that record in the table.
const RECORDS: &str = "Z#scored-by";
/// The blob in which releases up to 0.4 noted it.
const NOTE: &str = "models/scored-by";
const FIRST: &str = "open-1";
const NEWEST: &str = "open-6";
/// The versions in which `SigLIP` has only integer graphs. CUDA has no kernel for their products.
const WITHOUT_FLOAT_GRAPHS: [&str; 3] = ["open-2", "open-3", "open-4"];

/// Names the version in the parameters where it is known. `noted` is asked only of a stack whose scorers have chosen.
pub(crate) fn choose(
    parameters: &mut Parameters,
    noted: impl FnOnce() -> anyhow::Result<Option<String>>,
) -> anyhow::Result<()> {
    if parameters.get(MODELS) != UNNAMED {
        return Ok(());
    }
    let version = match parameters.before() {
        None => Some(NEWEST.to_owned()),
        // Its template had no such parameter.
        Some(before) if before.is_open(MODELS) => Some(FIRST.to_owned()),
        Some(before) if before.get(MODELS) != UNNAMED => Some(before.get(MODELS)),
        Some(_) => noted()?,
    };
    version.map_or(Ok(()), |version| parameters.name(MODELS, version))
}

/// What the scorers of a stack have noted, if anything.
pub fn noted(account: &Account, stack: &str) -> anyhow::Result<Option<String>> {
    let stack = Stack::get(account, stack)?;
    let key = json!({ "pk": { "S": RECORDS }, "sk": { "S": "only" } });
    let read = json!({ "TableName": stack.output("TableName")?, "Key": key, "ConsistentRead": true });
    if let Some(name) = account.sdk.call("dynamodb", "get_item", read)?["Item"]["v"]["S"].as_str() {
        return serde_json::from_str(name).context("the record `scored-by` is not a valid name");
    }
    let bucket = stack.output("BucketName")?;
    let folder = tempfile::tempdir().context("cannot create a temporary folder")?;
    let file = folder.path().join("note");
    match account.sdk.call("s3", "download_file", json!({ "Bucket": bucket, "Key": NOTE, "Filename": file }))
    {
        Err(error) if Refusal::of(&error).is_some_and(|refusal| refusal.code == "404") => Ok(None),
        Err(error) => Err(error),
        Ok(_) => Ok(Some(fs::read_to_string(file)?.trim().to_owned())),
    }
}

/// The version that the scoring function needs in the bucket.
pub(crate) fn needed(parameters: &Parameters) -> String {
    Some(parameters.get(MODELS)).filter(|version| version != UNNAMED).unwrap_or_else(|| NEWEST.to_owned())
}

/// The folder of S3 from which the scoring function loads its models. With [`UNNAMED`], the stack's output names the
/// newest version, although the scorers may have chosen an earlier one.
pub(crate) fn models_uri(account: &Account, stack: &Stack) -> anyhow::Result<String> {
    let uri = stack.output("ModelsUri")?;
    let chosen = if stack.parameter(MODELS) == UNNAMED { noted(account, &stack.name)? } else { None };
    Ok(with_version(&uri, chosen.as_deref().unwrap_or_else(|| of_uri(&uri))))
}

fn with_version(uri: &str, version: &str) -> String {
    let parent = uri.trim_end_matches('/').rsplit_once('/').map_or(uri, |(parent, _)| parent);
    format!("{parent}/{version}/")
}

/// The version that belongs into the folder of the output `ModelsUri`.
pub(crate) fn of_uri(uri: &str) -> &str {
    uri.trim_end_matches('/').rsplit('/').next().unwrap_or_default()
}

/// What the operator of a stack that keeps an earlier version should know.
pub(crate) fn warning(parameters: &Parameters) -> Option<String> {
    let version = parameters.get(MODELS);
    if parameters.worker() == Worker::Gpu && WITHOUT_FLOAT_GRAPHS.contains(&version.as_str()) {
        return Some(format!(
            "with {version}, most of SigLIP runs on the CPU, even on a GPU worker; {MODELS}={NEWEST} and an image of \
             this release use the GPU (docs/operators/gpu-workers.md)"
        ));
    }
    (version == FIRST && parameters.worker() != Worker::None).then(|| {
        format!(
            "the stack keeps {FIRST}, which accepts cards, crosses and boxes with images on them, painted words, ghosts, piles \
             and wrong colours; {MODELS}={NEWEST} rejects them (docs/operators/scoring.md)"
        )
    })
}

#[cfg(test)]
mod tests {
    use super::super::parameters::tests::parameters;
    use super::*;

    #[test]
    fn a_new_stack_gets_the_newest_version_and_any_other_keeps_its_own() {
        for (present, named, noted, expected) in [
            ("", "", None, "open-6"),
            ("Models=open-5", "", None, "open-5"),
            ("Models=open", "", Some("open-5"), "open-5"),
            ("Models=open-4", "", None, "open-4"),
            ("Models=open", "", Some("open-4"), "open-4"),
            ("Models=open", "", Some("open-2"), "open-2"),
            ("", "Models=open-1", None, "open-1"),
            ("Worker=Lambda", "", None, "open-1"),
            ("Worker=GPU WorkerImage=x", "", None, "open-1"),
            ("Worker=Lambda", "Models=open", None, "open-1"),
            ("Worker=Lambda", "Models=open-2", None, "open-2"),
            ("Models=open-1", "", None, "open-1"),
            ("Models=open-1", "Models=open", None, "open-1"),
            ("Models=open-1", "Models=open-2", Some("open-1"), "open-2"),
            ("Models=open-2", "", None, "open-2"),
            ("Models=open-3", "", None, "open-3"),
            ("Models=open", "", Some("open-1"), "open-1"),
            ("Models=open", "", None, "open"),
        ] {
            let mut parameters = parameters(present, named).unwrap();
            choose(&mut parameters, || Ok(noted.map(str::to_owned))).unwrap();
            assert_eq!(parameters.get(MODELS), expected, "{present}; {named}");
            assert_eq!(warning(&parameters).is_some(), expected == FIRST);
            assert_eq!(needed(&parameters), if expected == UNNAMED { NEWEST } else { expected });
        }
    }

    #[test]
    fn a_gpu_stack_is_warned_of_versions_that_leave_the_gpu_idle() {
        let warned = |named: &str| warning(&parameters("WorkerImage=x", named).unwrap());
        for version in WITHOUT_FLOAT_GRAPHS {
            assert!(warned(&format!("Worker=GPU Models={version}")).unwrap().contains("runs on the CPU"));
        }
        assert_eq!([warned("Worker=GPU Models=open-5"), warned("Worker=CPU Models=open-4")], [None, None]);
    }

    #[test]
    fn the_template_has_these_names() {
        let template = include_str!("../../../template.yaml");
        assert!(template.contains(&format!(
            "AllowedValues: [{UNNAMED}, {FIRST}, open-2, open-3, open-4, open-5, {NEWEST}]"
        )));
        assert!(template.contains(&format!("\"{RECORDS}\"")));
        assert_eq!(of_uri("s3://bucket/models/open-6/"), NEWEST);
        assert_eq!(with_version("s3://bucket/models/open-6/", "open-4"), "s3://bucket/models/open-4/");
    }
}
