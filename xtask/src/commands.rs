//! The commands that have commands of their own. They stand above `aws`, `edge` and `test`, since each uses all three.

pub(crate) mod aws;
pub(crate) mod edge;
