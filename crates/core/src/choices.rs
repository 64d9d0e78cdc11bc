//! What people think of a task's results, and the ratings that follow from it.
//!
//! The [`Choices`] of a task are facts beside the judge's verdict. The [`Tally`] sums those of all tasks, and [`Ratings`] are fitted
//! to that sum. So the order of choices does not matter, and one that is withdrawn leaves no trace.

mod choice;
mod closeness;
mod ratings;
mod tally;

pub use choice::{
    CHOOSERS_MAX, Choice, Choices, NotChosen, Opinion, can_be_chosen, candidates, without_choice,
};
pub use closeness::{Estimate, is_too_close};
pub use ratings::Ratings;
pub use tally::{MINERS_MAX, PAIRS_MAX, Pair, Side, Tally};
