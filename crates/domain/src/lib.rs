//! Pure rules that are not part of the released API of `sn17-core`, and are therefore free to change.

pub mod audience;
pub mod category;
pub mod failure;
pub mod giving_back;
pub mod losses;
pub mod miner;
pub mod report;
pub mod retry;
pub mod task;
pub mod waiting;
pub mod warnings;
