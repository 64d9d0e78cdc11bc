//! Everything that the store knows about earlier formats.

mod format_7;
mod scores;
pub(crate) mod steps;
#[cfg(test)]
mod tests;
pub(crate) mod upgrade;
pub(crate) mod values;
