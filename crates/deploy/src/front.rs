//! Deploys `infra/front`, the fixed address for unmodified miners.

use anyhow::Context;
use serde_json::{Value, json};

use crate::account::Account;
use crate::parameters::Values;
use crate::progress::Progress;
use crate::sam::{self, Change};
use crate::source::Source;
use crate::stack::Stack;
use crate::{image, sdk};

/// Fargate has no ARM processors in this availability zone.
const ZONE_WITHOUT_ARM: &str = "use1-az3";

pub(crate) fn stack_name(network: &str) -> String {
    format!("{network}-front")
}

pub(crate) fn repository(network: &str) -> String {
    let name = stack_name(network).to_lowercase();
    format!("sn17/{}", name.split('-').filter(|word| !word.is_empty()).collect::<Vec<_>>().join("-"))
}

/// The parameters that place a new front: in `subnets`, or else in the default VPC. An existing one stays where it is.
pub(crate) fn place(
    account: &Account,
    network: &str,
    subnets: &[String],
    progress: Progress,
) -> anyhow::Result<Option<Values>> {
    if Stack::settle(account, &stack_name(network), Some("SubnetA"), progress)?.is_some() {
        return Ok(None);
    }
    let filter = match subnets {
        [] => json!({ "Filters": [{ "Name": "default-for-az", "Values": ["true"] }] }),
        named => json!({ "SubnetIds": named }),
    };
    let found = account.sdk.call("ec2", "describe_subnets", filter)?;
    let usable: Vec<&Value> = sdk::rows(&found["Subnets"])
        .filter(|subnet| subnet["AvailabilityZoneId"] != ZONE_WITHOUT_ARM)
        .collect();
    let pair = usable.first().and_then(|a| {
        Some((
            a,
            usable
                .iter()
                .find(|b| a["VpcId"] == b["VpcId"] && a["AvailabilityZone"] != b["AvailabilityZone"])?,
        ))
    });
    let (a, b) = pair.with_context(|| {
        format!("the front needs two public subnets of one VPC in different zones, other than {ZONE_WITHOUT_ARM}: pass them with --subnets A,B")
    })?;
    let value =
        |(name, subnet, pointer): (&str, &&Value, _)| Ok((name.to_owned(), sdk::text(subnet, pointer)?));
    [("Network", a, "/VpcId"), ("SubnetA", a, "/SubnetId"), ("SubnetB", b, "/SubnetId")]
        .into_iter()
        .map(value)
        .collect::<anyhow::Result<_>>()
        .map(Some)
}

/// Returns the address to publish.
pub(crate) fn deploy(
    source: &dyn Source,
    account: &Account,
    network: &Stack,
    place: Option<Values>,
    bucket: Option<&str>,
    progress: Progress,
) -> anyhow::Result<String> {
    let program = source.redirector(progress)?;
    let image = progress.during("front", "pushing the redirector's image", |_| {
        image::push(account, &repository(&network.name), &program)
    })?;
    account.provide_role_of_ecs(progress);
    let edge = network.parameters.get("EdgeUrl").filter(|url| url.starts_with("https://"));
    let target = edge.map_or_else(|| network.output("Url"), |url| Ok(url.clone()))?;
    // A protected load balancer would block the rollback of a first deployment.
    let protections = place.is_some().then_some("false").into_iter().chain(["true"]);
    let mut parameters = place.unwrap_or_default();
    parameters.extend(
        [("Image", image), ("EdgeUrl", target), ("AlarmTopic", network.output("AlarmTopicArn")?)]
            .map(|(name, value)| (name.to_owned(), value)),
    );
    let (stack, template) = (&stack_name(&network.name), &source.root().join("infra/front/template.yaml"));
    for protection in protections {
        parameters.insert("DeletionProtection".to_owned(), protection.to_owned());
        sam::deploy(account, Change { stack, template, parameters: &parameters, bucket }, progress)?;
    }
    Stack::get(account, stack)?.output("AddressToPublish")
}
