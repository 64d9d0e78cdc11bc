//! Small stacks in accounts that refuse something, or that hold what an earlier release has made.

use std::path::Path;

use serde_json::{Value, json};
use sn17_deploy::parameters::Values;
use sn17_deploy::progress::Progress;
use sn17_deploy::sam::{self, Change};

use crate::operator::Operator;

/// Deploys a template as the stack `stack`, with the bucket of the operator of that name.
fn deploy(operator: &Operator, stack: &str, template: &Path, parameters: &Values) -> anyhow::Result<bool> {
    let bucket = format!("{stack}-code");
    sam::deploy(
        &operator.account,
        Change { stack, template, parameters, bucket: Some(&bucket) },
        Progress::hidden(),
    )
}

fn deploy_resources(operator: &Operator, stack: &str, resources: &Value) -> anyhow::Result<bool> {
    let template = operator.path("template.json");
    std::fs::write(&template, json!({ "Resources": resources }).to_string()).unwrap();
    deploy(operator, stack, &template, &Values::new())
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_region_that_a_project_may_not_use_is_explained() {
    let operator = Operator::of("denied", "sa-east-1");
    for command in ["sn17-aws deploy", "sn17-aws env"] {
        operator.fails(command, "An AWS project works only in its own region");
    }
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_name_that_another_distribution_holds_is_explained() {
    let operator = Operator::of("names", "eu-west-1");
    let config = json!({ "Enabled": true, "Aliases": ["held.example.org"] });
    let holder =
        json!({ "Type": "AWS::CloudFront::Distribution", "Properties": { "DistributionConfig": config } });
    let mut second = holder.clone();
    second["DependsOn"] = json!("Holder");
    let error =
        deploy_resources(&operator, "names", &json!({ "Holder": holder, "Second": second })).unwrap_err();
    assert!(error.to_string().contains("deploy that stack with `Domains=`"), "{error:#}");
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn edges_keep_their_keys_when_a_policy_replaces_their_group() {
    let operator = Operator::of("grouped", "eu-west-1");
    let member = json!({ "Type": "AWS::IAM::User", "Properties": { "Groups": [{ "Ref": "Edges" }] } });
    let released = json!({ "Worker": member, "Spin": member, "Edges": { "Type": "AWS::IAM::Group" } });
    deploy_resources(&operator, "grouped", &released).unwrap();
    let of_worker = |operation: &str| {
        let user = operator.stack().physical_id(&operator.account, "Worker").unwrap();
        operator.account.sdk.call("iam", operation, json!({ "UserName": user })).unwrap()
    };
    let key = of_worker("create_access_key")["AccessKey"]["AccessKeyId"].take();

    let template = Path::new(env!("CARGO_MANIFEST_DIR")).join("../../infra/edge/template.yaml");
    let parameters = Values::from(["Table", "Bucket"].map(|name| (name.to_owned(), "any".to_owned())));
    deploy(&operator, "grouped", &template, &parameters).unwrap();
    assert_eq!(of_worker("list_access_keys")["AccessKeyMetadata"][0]["AccessKeyId"], key);
    assert_eq!(of_worker("list_groups_for_user")["Groups"], json!([]));
    assert_eq!(of_worker("list_attached_user_policies")["AttachedPolicies"].as_array().unwrap().len(), 1);
}
