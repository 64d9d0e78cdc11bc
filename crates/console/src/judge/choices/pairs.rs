//! The pairs with a known answer that people's choices give.

use std::collections::BTreeMap;
use std::fmt;

use sn17_client::choices::dataset::{Candidate, DecidedTask};

pub(super) struct Pair<'a> {
    pub(super) task: &'a DecidedTask,
    pub(super) preferred: &'a Candidate,
    pub(super) other: &'a Candidate,
}

/// Two results are a pair, once, if more people have preferred one than the other. "Equal" and "neither" give none.
pub(super) fn of(task: &DecidedTask) -> impl Iterator<Item = Pair<'_>> {
    let mut votes: BTreeMap<&String, usize> = BTreeMap::new();
    for hotkey in task.choices.iter().filter_map(|choice| choice.hotkey.as_ref()) {
        *votes.entry(hotkey).or_default() += 1;
    }
    let against_all = move |preferred| task.results.iter().map(move |other| Pair { task, preferred, other });
    let pairs = task.results.iter().flat_map(against_all);
    pairs.filter(move |pair| votes.get(&pair.preferred.hotkey) > votes.get(&pair.other.hotkey))
}

impl Pair<'_> {
    pub(super) fn subject(&self) -> &str {
        self.task.prompt.as_deref().or(self.task.name.as_deref()).unwrap_or("(a picture)")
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

    /// The pairs of the results a, b and c after a choice for each letter. `=` is "equal".
    fn pairs_after(votes: &str) -> Vec<String> {
        let choice = |vote: char| {
            let hotkey = (vote != '=').then_some(vote);
            let verdict = hotkey.map_or("equal", |_| "prefer");
            let choice = json!({ "by": "", "mine": false, "verdict": verdict, "hotkey": hotkey, "blind": true, "at": "" });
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
}
