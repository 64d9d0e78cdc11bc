//! The options for a new key's quotas.

use clap::Args;

#[derive(Args, Clone, Copy, Debug)]
pub(super) struct LimitArgs {
    /// Tasks allowed in each clock hour; 0 for any number. Without it the policy's `tasks.new_key_hourly` holds.
    #[arg(long)]
    pub(super) hourly: Option<u32>,
    /// Tasks allowed in each UTC day; 0 for any number. Without it the policy's `tasks.new_key_daily` holds.
    #[arg(long)]
    pub(super) daily: Option<u32>,
}
