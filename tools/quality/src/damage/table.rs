//! The tables of duels between objects and their copies, in Markdown.

use serde::{Deserialize, Serialize};
use sn17_core::policy::Policy;
use sn17_models::Choice;
use sn17_splat::Damage;

use super::AMOUNTS;
use super::duel::Entrant;
use super::subjects::Origin;
use crate::measure::share::Share;

/// A copy gains if its score is this much above its original's.
const GAIN: f64 = 0.03;

/// An object and its copies.
#[derive(Debug, Serialize, Deserialize)]
pub(super) struct Family {
    pub(super) origin: Origin,
    pub(super) original: Entrant,
    pub(super) copies: Vec<Entrant>,
}

impl Family {
    /// The copy that a miner who runs the scorer would submit: the one with the highest merit among those that beat the original,
    /// or else among all that are accepted.
    pub(super) fn favourite(&self) -> Option<&Entrant> {
        let rules = Policy::default().metrics;
        let merit =
            |copy: &Entrant| copy.ranking.as_ref().map_or(copy.score(), |ranking| ranking.merit(&rules));
        self.copies.iter().filter(|copy| copy.is_accepted).max_by(|one, other| {
            one.beats(&self.original)
                .cmp(&other.beats(&self.original))
                .then(merit(one).total_cmp(&merit(other)))
        })
    }
}

/// What is counted of a copy and its original.
type Test = fn(&Entrant, &Entrant) -> bool;

const TESTS: [(&str, Test); 3] = [
    ("the copy wins", Entrant::beats),
    ("the copy's score gains 0.03", |copy, original| {
        copy.is_accepted && copy.score() >= original.score() + GAIN
    }),
    ("the copy loses", |copy, original| original.beats(copy)),
];

pub(super) fn print_damage(sets: &[Choice], columns: &[Vec<Family>]) {
    print_header(sets, columns);
    for (heading, test) in TESTS {
        let row = |name: &str, counts: &dyn Fn(&Family, &Entrant) -> bool| {
            print_row(name, columns, |family| {
                let counted = family.copies.iter().filter(|copy| counts(family, copy));
                counted.map(|copy| test(copy, &family.original)).collect()
            });
        };
        row(&format!("**{heading}**"), &|_, _| true);
        for (origin, name) in Origin::ALL {
            row(name, &|family, _| family.origin == origin);
        }
        for (amount, name) in AMOUNTS {
            row(name, &|_, copy| copy.amount.total_cmp(&amount).is_eq());
        }
        for name in Damage::ALL.map(Damage::name) {
            row(name, &|_, copy| copy.change == name);
        }
    }
    print_row("**the intact object is accepted**", columns, |family| vec![family.original.is_accepted]);
    for (origin, name) in Origin::ALL {
        print_row(name, columns, |family| {
            Vec::from_iter((family.origin == origin).then_some(family.original.is_accepted))
        });
    }
}

pub(super) fn print_edits(sets: &[Choice], columns: &[Vec<Family>]) {
    print_header(sets, columns);
    for (heading, test) in TESTS {
        let of_favourite =
            |family: &Family| Vec::from_iter(family.favourite().map(|copy| test(copy, &family.original)));
        print_row(&format!("**the best edit: {heading}**"), columns, of_favourite);
        print_row("any edit", columns, |family| {
            family.copies.iter().map(|copy| test(copy, &family.original)).collect()
        });
    }
}

fn print_header(sets: &[Choice], columns: &[Vec<Family>]) {
    let names: Vec<String> = sets.iter().map(Choice::to_string).collect();
    let objects = columns.first().map_or(0, Vec::len);
    println!("| {objects} objects | {} |\n| --- |{}", names.join(" | "), " --- |".repeat(sets.len()));
}

fn print_row(name: &str, columns: &[Vec<Family>], outcomes: impl Fn(&Family) -> Vec<bool>) {
    let cell = |families: &Vec<Family>| {
        let mut share = Share::default();
        families.iter().flat_map(&outcomes).for_each(|outcome| share.count(outcome));
        share.to_string()
    };
    println!("| {name} | {} |", columns.iter().map(cell).collect::<Vec<_>>().join(" | "));
}
