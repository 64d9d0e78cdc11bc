//! The rules of the policy's section `incentives` and of a scoring backlog, case by case through the use cases. The tournament measures what they achieve.

mod backlog;
mod duels;
mod network;
mod shortfalls;
mod waiting;
