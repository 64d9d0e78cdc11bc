//! What to do about AWS's refusals.

const NAME_IS_HELD: &str = "another CloudFront distribution uses a name in Domains, even if its stack is paused: deploy that \
     stack with `Domains=` and change DNS first (docs/operators/backup.md#on-aws), or leave Domains out for now";
const NO_CODE_DEPLOY: &str = "this account's plan lacks a service, probably CodeDeploy, which Stage=prod needs: upgrade to the \
     paid plan, or use Stage=dev";
const ALARM: &str = "an alarm has stopped the new version: if it is about the old one, add RollBack=never";

/// Words in AWS's reasons, and what to do about them. The first match counts.
const ADVICE: [(&str, &str); 14] = [
    ("KMS validation error", "AWS is still making this account's key for DynamoDB: wait a minute"),
    (
        "must be verified before you can add new CloudFront",
        "AWS has not verified this account for CloudFront yet: ask for that in a free case of the kind \"Account and \
         billing\" at AWS Support, quoting the reason above",
    ),
    (
        "'MemorySize' value failed to satisfy constraint",
        "this account's functions may have less memory than the stack needs, 3,008 MB: ask AWS Support to raise that",
    ),
    (
        "UnreservedConcurrentExecution",
        "the account's concurrency is too small for what the stack reserves: add GatewayConcurrency=0 \
         MinerConcurrency=0 ReservedConcurrency=0",
    ),
    ("4KB limit", "a function's variables exceed Lambda's 4 KB: shorten Policy or RefusedWords"),
    (
        "capacity provider is in use",
        "ECS cannot move a service from GPU instances to Fargate in one update: deploy with Worker=Lambda first",
    ),
    ("ALARM_ACTIVE", ALARM),
    ("activated alarm", ALARM),
    // This refusal has the code CNAMEAlreadyExists too.
    (
        "DNS record that points to another CloudFront",
        "the DNS record of a name in Domains points to another CloudFront distribution: deploy without Domains, and point the \
         record at the host name that is printed (docs/operators/backup.md#on-aws)",
    ),
    // CloudFormation passes on either a service's code or only its message.
    ("CNAMEAlreadyExists", NAME_IS_HELD),
    ("CNAMEs you provided are already associated", NAME_IS_HELD),
    ("SubscriptionRequiredException", NO_CODE_DEPLOY),
    ("needs a subscription for the service", NO_CODE_DEPLOY),
    (
        "not authorized to perform",
        "these credentials lack a permission: deploy with those of an administrator",
    ),
];

/// Advice for the reasons of a failed deployment.
pub(crate) fn for_deployment(reasons: &str) -> Option<&'static str> {
    let listed = ADVICE.iter().find(|(words, _)| reasons.contains(words));
    for_control_policy(reasons).or(listed.map(|(_, advice)| *advice))
}

/// Advice for a refusal by a service control policy, which any call can meet.
pub(crate) fn for_control_policy(reason: &str) -> Option<&'static str> {
    reason.contains("service control policy").then_some(
        "a service control policy forbids this, even to administrators. An AWS project works only in its own region \
         (us-east-2, eu-north-1 or ap-southeast-2) and without Spot instances: name that region with --region, and add \
         Spot=false for containers. In another account, ask whoever manages its organization",
    )
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_most_specific_advice_is_given() {
        for (reason, words) in [
            ("not authorized to perform: iam:CreateUser", "those of an administrator"),
            (
                "not authorized to perform: ec2:RunInstances with an explicit deny in a service control policy",
                "Spot=false",
            ),
            (
                "not authorized to perform: s3:CreateBucket because no service control policy allows it",
                "--region",
            ),
            ("Status Code: 409; Error Code: CNAMEAlreadyExists", "`Domains=`"),
            (
                "CNAMEAlreadyExists: a DNS record that points to another CloudFront distribution",
                "point the record",
            ),
            ("Service: AmazonCodeDeploy; Error Code: SubscriptionRequiredException", "Stage=dev"),
        ] {
            assert!(for_deployment(reason).unwrap().contains(words), "{reason}");
        }
    }
}
