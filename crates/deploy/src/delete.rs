//! Deletes a network's stacks.

use serde_json::json;

use crate::account::Account;
use crate::progress::Progress;
use crate::stack::Stack;
use crate::{budget, edges, front, generators, sdk, worker_image};

/// Deletes the network's own stack last, so that a run that was interrupted can be repeated. Prints what remains.
pub fn run(account: &Account, network: &Stack, progress: Progress) -> anyhow::Result<()> {
    let [table, bucket, secret] =
        ["Table", "Bucket", "ApiKeySecret"].map(|id| network.physical_id(account, id));
    let (table, bucket, secret) = (table?, bucket?, secret?);
    // A stack that only has the name belongs to somebody else.
    let belonging = |name: String, parameter: &str, value: &str| {
        anyhow::Ok(
            Stack::find(account, &name)?
                .filter(|stack| stack.parameters.get(parameter).is_some_and(|own| own == value)),
        )
    };
    if let Some(users) = belonging(edges::stack_name(network), "Table", &table)? {
        // IAM deletes no user that has a key.
        ["Worker", "Spin"]
            .into_iter()
            .try_for_each(|user| delete_keys(account, &users.physical_id(account, user)?))?;
        remove(account, &users, progress)?;
        println!(
            "remains  any edge, now without access: stop Spin, or run `npx wrangler delete` with its --config and --env"
        );
    }
    if let Some(front) =
        belonging(front::stack_name(&network.name), "AlarmTopic", &network.physical_id(account, "Alarms")?)?
    {
        let (a, b) = (front.physical_id(account, "AddressA")?, front.physical_id(account, "AddressB")?);
        let attributes = json!([{ "Key": "deletion_protection.enabled", "Value": "false" }]);
        let input = json!({ "LoadBalancerArn": front.physical_id(account, "LoadBalancer")?, "Attributes": attributes });
        account.sdk.call_unless("LoadBalancerNotFound", "elbv2", "modify_load_balancer_attributes", input)?;
        remove(account, &front, progress)?;
        println!(
            "remains  the Elastic IPs {a} and {b}, which are billed until you release them in EC2's console"
        );
        println!("remains  the ECR repository {}", front::repository(&network.name));
    }
    if worker_image::is_built_for(network.parameter(worker_image::WORKER_IMAGE), &network.name) {
        println!("remains  the ECR repository {}", worker_image::repository(&network.name));
    }
    if network.parameter(budget::IN_STACK) == "false" {
        budget::delete(account, &network.name)?;
    }
    let described = account.sdk.call_unless(
        "ResourceNotFoundException",
        "dynamodb",
        "describe_table",
        json!({ "TableName": table }),
    )?;
    if described["Table"]["DeletionProtectionEnabled"] == true {
        account.sdk.call(
            "dynamodb",
            "update_table",
            json!({ "TableName": table, "DeletionProtectionEnabled": false }),
        )?;
    }
    println!(
        "remains  the bucket {bucket}: the teams' objects in objects/ never expire, nor do own/, library/, \
         models/, generators/ and generator-presets/; they are billed until you empty the bucket"
    );
    println!("remains  the secret {secret}, without which API keys cannot be restored");
    println!("remains  for 35 days, DynamoDB's backup {table}$DeletedTableBackup");
    if let Some(line) = generators::delete_own_secret(account, &network.name)? {
        println!("{line}");
    }
    let is_outside = |name: &str, value: &str| {
        (name.ends_with("Arn") || name.ends_with("Image"))
            && !value.is_empty()
            && !generators::is_own_secret(&network.name, value)
    };
    for (name, value) in network.parameters.iter().filter(|(name, value)| is_outside(name, value)) {
        println!("remains  {value} ({name})");
    }
    println!(
        "remains  the code in SAM's bucket, and any secrets in {}",
        account.secrets_folder(&network.name)?.display()
    );
    remove(account, network, progress)
}

fn delete_keys(account: &Account, user: &str) -> anyhow::Result<()> {
    let listed =
        account.sdk.call_unless("NoSuchEntity", "iam", "list_access_keys", json!({ "UserName": user }))?;
    sdk::rows(&listed["AccessKeyMetadata"]).try_for_each(|key| {
        account
            .sdk
            .call("iam", "delete_access_key", json!({ "UserName": user, "AccessKeyId": key["AccessKeyId"] }))
            .map(drop)
    })
}

fn remove(account: &Account, stack: &Stack, progress: Progress) -> anyhow::Result<()> {
    let name = &stack.name;
    stack.protect(account, false)?;
    account.sdk.call("cloudformation", "delete_stack", json!({ "StackName": name }))?;
    while let Some(left) = Stack::find(account, name)?.filter(|left| left.status != "DELETE_COMPLETE") {
        anyhow::ensure!(
            left.status != "DELETE_FAILED",
            "the stack {name} was not deleted: fix the errors that its events show in the CloudFormation console, and run this \
             again with --no-backup"
        );
        left.wait(account, progress)?;
    }
    progress.say("stack", &format!("{name}: deleted"));
    Ok(())
}
