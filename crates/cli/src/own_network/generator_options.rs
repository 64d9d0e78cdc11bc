//! The options of `sn17 make` for the generators that the command starts itself.

use clap::Args;
use sn17_teams::model::concurrency::CONCURRENCY_MAX;

use crate::price::Price;

// These options have no environment variables here. A variable is read when a generator starts, and is no error otherwise.
#[derive(Args, Debug)]
pub(super) struct GeneratorOptions {
    /// The maximum number of paid calls per UTC day to each hosted generator that this command starts. This is sn17's
    /// own limit, and applies to this command only [default: `SN17_CALLS_PER_DAY`, or 20].
    #[arg(long, value_name = "N")]
    pub(super) calls_per_day: Option<u32>,
    /// The price of one call in US dollars, or `none`, for a generator that this command starts. Pass one --price per
    /// generator, in the same order. The price is saved for later commands.
    #[arg(long, value_name = "USD", allow_negative_numbers = true)]
    pub(super) price: Vec<Price>,
    /// The maximum number of jobs that run at once on a hosted generator that this command starts. Pass the option once
    /// for all generators, or once per generator [default: `SN17_CONCURRENCY`, or the preset's value].
    #[arg(long, value_name = "N", value_parser = clap::value_parser!(u32).range(1..=i64::from(CONCURRENCY_MAX)))]
    pub(super) concurrency: Vec<u32>,
}

impl GeneratorOptions {
    /// Fails if any option is given, because a limit that is ignored would cost money. `network` says what the command uses.
    pub(super) fn check_none(&self, network: &str) -> anyhow::Result<()> {
        let options = [
            ("--calls-per-day", self.calls_per_day.is_some()),
            ("--price", !self.price.is_empty()),
            ("--concurrency", !self.concurrency.is_empty()),
        ];
        let Some((option, _)) = options.into_iter().find(|(_, is_given)| *is_given) else { return Ok(()) };
        anyhow::bail!(
            "{option} applies only to generators that `sn17 make` starts itself, but this command uses {network}; leave the \
             option out, and set it where the generator is started, such as in `sn17 serve`"
        )
    }
}
