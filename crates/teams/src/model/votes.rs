//! What people think of a task's results, and the ratings that follow from it.
//!
//! The [`Choices`](choice::Choices) of a task are facts beside the judge's verdict. The [`Tally`](tally::Tally) sums those of all tasks, and [`Ratings`](ratings::Ratings) are fitted
//! to that sum. So the order of choices does not matter, and one that is withdrawn leaves no trace.

pub mod choice;
pub mod closeness;
pub mod ratings;
pub mod tally;
#[cfg(test)]
mod tests;
