//! The pairs with a known answer that people's choices give.

use std::fmt;

use sn17_client::choices::dataset::{Candidate, DecidedTask};

pub(super) struct Pair<'a> {
    pub(super) task: &'a DecidedTask,
    pub(super) preferred: &'a Candidate,
    pub(super) other: &'a Candidate,
}

/// Two results are a pair, once, if more people have preferred one than the other. "Equal" and "neither" give none.
pub(super) fn of(task: &DecidedTask) -> impl Iterator<Item = Pair<'_>> {
    let votes = |winner: &Candidate, loser: &Candidate| {
        let for_winner = task.choices.iter().filter(|choice| choice.hotkey.as_ref() == Some(&winner.hotkey));
        for_winner.filter(|choice| !choice.unseen.contains(&loser.hotkey)).count()
    };
    let against_all = move |preferred| task.results.iter().map(move |other| Pair { task, preferred, other });
    let pairs = task.results.iter().flat_map(against_all);
    pairs.filter(move |pair| votes(pair.preferred, pair.other) > votes(pair.other, pair.preferred))
}

impl Pair<'_> {
    pub(super) fn subject(&self) -> &str {
        self.task.prompt.as_deref().or(self.task.name.as_deref()).unwrap_or("(an image)")
    }
}

impl fmt::Display for Pair<'_> {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        write!(formatter, "{}: {} over {}", self.subject(), self.preferred.generator, self.other.generator)
    }
}

#[cfg(test)]
mod tests {
    use serde_json::json;

    use super::*;

    /// The pairs of the results a, b and c after a choice for each letter. `=` is "equal", and a capital was chosen before c came.
    fn pairs_after(votes: &str) -> Vec<String> {
        let choice = |vote: char| {
            let hotkey = (vote != '=').then_some(vote.to_ascii_lowercase());
            let unseen = Vec::from_iter(vote.is_uppercase().then_some("c"));
            let verdict = hotkey.map_or("equal", |_| "prefer");
            let choice = json!({
                "by": "", "mine": false, "verdict": verdict, "hotkey": hotkey, "blind": true, "at": "", "unseen": unseen,
            });
            serde_json::from_value(choice).unwrap()
        };
        let results =
            ["a", "b", "c"].map(|hotkey| Candidate { hotkey: hotkey.to_owned(), ..Candidate::default() });
        let choices = votes.chars().map(choice).collect();
        let task = DecidedTask { choices, results: results.into(), ..DecidedTask::default() };
        of(&task).map(|pair| format!("{}>{}", pair.preferred.hotkey, pair.other.hotkey)).collect()
    }

    #[test]
    fn colleagues_make_a_pair_once_and_by_majority() {
        assert_eq!(pairs_after("bb="), ["b>a", "b>c"]);
        assert_eq!(pairs_after("ab"), ["a>c", "b>c"]);
        assert_eq!(pairs_after("bba"), ["a>c", "b>a", "b>c"]);
        assert!(pairs_after("=").is_empty());
    }

    #[test]
    fn a_result_is_in_no_pair_by_those_who_have_not_seen_it() {
        assert_eq!(pairs_after("A"), ["a>b"]);
        assert_eq!(pairs_after("AAc"), ["a>b", "c>a", "c>b"]);
    }
}
