//! The options for a new key's quotas.

use clap::Args;

#[derive(Args, Clone, Copy, Debug)]
pub(super) struct LimitArgs {
    /// The number of tasks that the key may create per clock hour, or 0 for no limit [default: the policy setting
    /// `tasks.new_key_hourly`].
    #[arg(long)]
    pub(super) hourly: Option<u32>,
    /// The number of tasks that the key may create per UTC day, or 0 for no limit [default: the policy setting
    /// `tasks.new_key_daily`].
    #[arg(long)]
    pub(super) daily: Option<u32>,
}
