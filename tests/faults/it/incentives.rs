//! The rules of the policy's section `incentives`, case by case through the use cases. The tournament measures what they achieve.

mod duels;
mod network;
mod shortfalls;
mod waiting;
