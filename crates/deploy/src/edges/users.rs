//! The stack with the edges' IAM users.

use std::path::Path;

use crate::account::Account;
use crate::progress::Progress;
use crate::sam::{self, Change};
use crate::stack::Stack;

/// The name of the stack of a network's edges.
pub fn stack_name(network: &Stack) -> String {
    format!("{}-edge", network.name)
}

/// Deploys `infra/edge` for a network.
pub fn deploy_users(
    root: &Path,
    account: &Account,
    network: &Stack,
    bucket: Option<&str>,
    progress: Progress,
) -> anyhow::Result<Stack> {
    let (name, table) = (stack_name(network), network.output("TableName")?);
    if let Some(users) = Stack::settle(account, &name, Some("Table"), progress)? {
        anyhow::ensure!(
            users.parameters.get("Table") == Some(&table),
            "the stack {name} has the edges' users of another network: delete it if that is gone, or give this one \
             another name with --stack"
        );
    }
    let parameters =
        [("Table".to_owned(), table), ("Bucket".to_owned(), network.output("BucketName")?)].into();
    let template = &root.join("infra/edge/template.yaml");
    sam::deploy(account, Change { stack: &name, template, parameters: &parameters, bucket }, progress)?;
    Stack::get(account, &name)
}
