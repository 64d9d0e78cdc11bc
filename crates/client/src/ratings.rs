//! The judge's ratings beside people's, in the words that `sn17 generators` and `sn17 miners list` share.

use std::cmp::Reverse;

use serde::Deserialize;
use sn17_program::terminal::printable;
use sn17_wire::v1::{HeadToHead, PeoplesChoices, PeoplesRating};

use crate::wording::{counted, table};

/// Maximum number of pairs in a sentence or a table: those of six generators.
const PAIRS_MAX: usize = 15;

/// What a leaderboard on demand says of the ratings. That of a competition has only names.
#[derive(Debug, Default, Deserialize)]
pub struct Ratings {
    pub rows: Vec<Rated>,
    pub people: Option<PeoplesChoices>,
    #[serde(default)]
    pub synthetic: bool,
}

#[derive(Debug, Deserialize)]
pub struct Rated {
    pub hotkey: String,
    pub name: Option<String>,
    /// That of the judge's rating.
    pub margin: Option<f64>,
    /// The hotkeys that the judge cannot yet tell from it.
    #[serde(default)]
    pub level_with: Vec<String>,
    pub people: Option<PeoplesRating>,
}

/// Such as `1520 ± 80`.
pub fn with_margin(rating: f64, margin: Option<f64>) -> String {
    let margin = margin.map(|margin| format!(" ± {margin:.0}")).unwrap_or_default();
    format!("{rating:.0}{margin}")
}

impl Ratings {
    pub fn of(&self, hotkey: &str) -> Option<&Rated> {
        self.rows.iter().find(|row| row.hotkey == hotkey)
    }

    /// People's rating of a miner, for a table.
    pub fn by_people(&self, hotkey: &str) -> Option<String> {
        let people = self.of(hotkey)?.people.as_ref()?;
        Some(with_margin(people.rating, Some(people.margin)))
    }

    /// What stands below a table of the miners, after an empty line. Nothing unless there are two to compare.
    pub fn explanation(&self) -> Vec<String> {
        let Some(people) = self.people.as_ref().filter(|_| self.rows.len() > 1) else { return Vec::new() };
        let mut lines = vec![String::new()];
        lines.extend(self.level_pairs("The judge", |row| &row.level_with));
        lines
            .extend(self.level_pairs("People", |row| row.people.as_ref().map_or(&[], |own| &own.level_with)));
        lines.push(agreement(people));
        let decider = if people.decides {
            "The vote ratings decide which generator gets a task, unless a generator's failures outweigh them."
        } else {
            "The judge's ratings decide which generator gets a task."
        };
        lines.push(decider.to_owned());
        lines.extend(self.head_to_head(people));
        lines
    }

    fn name_of(&self, hotkey: &str) -> String {
        let name = self.of(hotkey).and_then(|row| row.name.clone());
        name.unwrap_or_else(|| hotkey.chars().take(8).collect())
    }

    fn level_pairs(&self, rater: &str, level_with: fn(&Rated) -> &[String]) -> Option<String> {
        let mut pairs = Vec::new();
        for (place, row) in self.rows.iter().enumerate() {
            let level = self.rows[place + 1..].iter().filter(|other| level_with(row).contains(&other.hotkey));
            pairs.extend(level.map(|other| [&row.hotkey, &other.hotkey]));
        }
        if pairs.is_empty() {
            return None;
        }
        let all_pairs = self.rows.len() * (self.rows.len() - 1) / 2;
        if pairs.len() == all_pairs {
            return Some(format!("{rater} cannot yet tell them apart."));
        }
        let named = |pair: &[&String; 2]| pair.map(|hotkey| self.name_of(hotkey)).join(" from ");
        let mut parts: Vec<String> = pairs.iter().take(PAIRS_MAX).map(named).collect();
        parts.extend(left_out(pairs.len()));
        Some(format!("{rater} cannot yet tell {}.", printable(&parts.join(", "))))
    }

    /// The pairs that people have compared most often.
    fn head_to_head(&self, people: &PeoplesChoices) -> Vec<String> {
        if people.pairs.is_empty() {
            return Vec::new();
        }
        let mut pairs: Vec<&HeadToHead> = people.pairs.iter().collect();
        pairs.sort_by_key(|pair| {
            Reverse(pair.first_wins.saturating_add(pair.second_wins).saturating_add(pair.ties))
        });
        let row = |pair: &&HeadToHead| {
            let mut names = [&pair.first, &pair.second].map(|hotkey| self.name_of(hotkey));
            if pair.second_wins > pair.first_wins {
                names.reverse();
            }
            let wins = pair.first_wins.max(pair.second_wins);
            let losses = pair.first_wins.min(pair.second_wins);
            [names.join(" against "), wins.to_string(), losses.to_string(), pair.ties.to_string()]
        };
        let rows: Vec<_> = pairs.iter().take(PAIRS_MAX).map(row).collect();
        let mut lines = vec![String::new()];
        lines.extend(table(["people's votes", "won", "lost", "tied"], &rows).lines().map(str::to_owned));
        lines.extend(left_out(pairs.len()));
        lines
    }
}

fn agreement(people: &PeoplesChoices) -> String {
    if people.choices == 0 {
        return "Nobody has voted yet: try `sn17 votes blind`.".to_owned();
    }
    let choices = counted(people.choices, "vote");
    if people.preferences == 0 {
        return format!("People have cast {choices}, and preferred no result.");
    }
    let preferences = counted(people.preferences, "preference");
    format!("People have cast {choices}; the judge agrees with {} of {preferences}.", people.agreed)
}

fn left_out(pairs: usize) -> Option<String> {
    (pairs > PAIRS_MAX).then(|| format!("and {} (--json has all)", counted(pairs - PAIRS_MAX, "more pair")))
}

#[cfg(test)]
mod tests {
    use serde_json::{Value, json};

    use super::*;

    fn explanation(rows: Value, pairs: usize) -> Vec<String> {
        let pair = json!({ "first": "b", "second": "a", "first_wins": 2, "second_wins": 7, "ties": 1 });
        let people = json!({ "choices": 10, "preferences": 9, "agreed": 4, "decides": true, "pairs": vec![pair; pairs] });
        serde_json::from_value::<Ratings>(json!({ "rows": rows, "people": people })).unwrap().explanation()
    }

    #[test]
    fn ratings_name_each_level_pair_once_and_a_winner_first() {
        let people =
            json!({ "rating": 1400, "margin": 90, "level_with": ["c"], "wins": 2, "losses": 7, "ties": 1 });
        let rows = json!([
            { "hotkey": "a", "name": "meshy", "level_with": ["b"] },
            { "hotkey": "b", "level_with": ["a"], "people": people },
            { "hotkey": "c", "name": "\u{1b}" },
        ]);
        let expected = [
            "",
            "The judge cannot yet tell meshy from b.",
            "People cannot yet tell b from \\u{1b}.",
            "People have cast 10 votes; the judge agrees with 4 of 9 preferences.",
            "The vote ratings decide which generator gets a task, unless a generator's failures outweigh them.",
            "",
            "people's votes   won  lost  tied",
            "meshy against b  7    2     1",
        ];
        assert_eq!(explanation(rows, 1), expected);
    }

    #[test]
    fn ratings_show_a_limited_number_of_pairs() {
        let last_line =
            |pairs| explanation(json!([{ "hotkey": "a" }, { "hotkey": "b" }]), pairs).pop().unwrap();
        assert!(last_line(PAIRS_MAX).starts_with("a against b"));
        assert!(last_line(PAIRS_MAX + 1).starts_with("and 1 more pair "));
    }
}
