//! The options that name a stack.

use clap::Args;

use crate::account::{Account, Variables};

pub const STACK: &str = "sn17";
/// CloudFront's limit for the name of a function. No other name that the templates derive from the stack's has less room.
const FUNCTION_NAME_CHARS_MAX: usize = 64;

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

/// Refuses a name for a new stack if a resource that is named after the stack could not be created.
pub fn check_new_stack_name(stack: &str, region: &str) -> anyhow::Result<()> {
    let chars_max = FUNCTION_NAME_CHARS_MAX.saturating_sub(format!("-body-limit-{region}").len());
    anyhow::ensure!(
        stack.len() <= chars_max,
        "the stack name has {} characters, and the limit in {region} is {chars_max}, because other resources are named \
         after the stack: choose a shorter --stack",
        stack.len()
    );
    Ok(())
}

/// A name that CloudFormation takes, and that therefore is that of a folder, too.
fn stack_name(text: &str) -> Result<String, &'static str> {
    let is_valid = text.starts_with(|first: char| first.is_ascii_alphabetic())
        && text.chars().all(|any| any.is_ascii_alphanumeric() || any == '-');
    is_valid
        .then(|| text.to_owned())
        .ok_or("a stack name must start with a letter, and contain only letters, digits and hyphens")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_longest_stack_name_depends_on_the_region() {
        for (region, chars_max) in [("us-east-1", 43), ("ap-southeast-2", 38)] {
            check_new_stack_name(&"a".repeat(chars_max), region).unwrap();
            assert!(check_new_stack_name(&"a".repeat(chars_max + 1), region).is_err(), "{region}");
        }
    }
}
