//! The options that name a stack.

use clap::Args;

use crate::account::{Account, Variables};

pub const STACK: &str = "sn17";

/// Which stack is meant. Credentials are found as by AWS's own tools: in the variables, or in the profile `AWS_PROFILE`.
#[derive(Args, Debug)]
pub struct Target {
    /// The name of the CloudFormation stack.
    #[arg(long, default_value = STACK, value_name = "NAME", value_parser = stack_name)]
    pub stack: String,
    /// The stack's AWS region [default: `AWS_REGION`, or the region of your AWS profile].
    #[arg(long)]
    region: Option<String>,
}

impl Target {
    pub fn open(&self) -> anyhow::Result<Account> {
        let region: Variables =
            self.region.iter().map(|region| ("AWS_REGION".to_owned(), Some(region.clone()))).collect();
        Account::open(region)
    }
}

/// A name that CloudFormation takes, and that therefore is that of a folder, too.
fn stack_name(text: &str) -> Result<String, &'static str> {
    let is_valid = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|any| any.is_ascii_alphanumeric() || any == '-');
    is_valid
        .then(|| text.to_owned())
        .ok_or("a stack's name is a letter, and then letters, digits and hyphens")
}
