//! The tables of contests, in Markdown.

use sn17_core::judging::Worst;
use sn17_core::state::Doubt;
use sn17_models::Choice;

use super::contest::{Contest, worst};
use crate::measure::share::Share;
use crate::pairs::Kind;

/// The candidates for the weight of the details.
const WEIGHTS: [f64; 8] = [0.0, 1.0, 2.0, 3.0, 4.0, 5.0, 6.0, 8.0];
/// The goal for new objects is 90 %, so the training pairs need a margin.
const WINS_PERCENT_MIN: usize = 95;

/// Whether a contest succeeds in a row, or `None` if the row does not count the contest.
type Row = fn(&Contest) -> Option<bool>;

const ROWS: [(&str, Row); 16] = [
    ("**the right result is delivered as the best**", |it| it.kind.map(|_| it.is_won())),
    ("colour", |it| (it.kind? == Kind::Colour).then(|| it.is_won())),
    ("material", |it| (it.kind? == Kind::Material).then(|| it.is_won())),
    ("part", |it| (it.kind? == Kind::Part).then(|| it.is_won())),
    ("unedited objects", |it| it.kind.and(it.is_natural.then(|| it.is_won()))),
    ("the right result wins without a tie-break", |it| {
        it.kind.map(|_| worst(&it.on_demand) == Worst::Second)
    }),
    ("the right result is accepted", |it| it.kind.map(|_| it.on_demand[0].is_accepted)),
    ("**an object beats its damaged copy**", |it| it.kind.is_none().then(|| it.is_won())),
    ("without a tie-break", |it| it.kind.is_none().then(|| worst(&it.on_demand) == Worst::Second)),
    ("**the right result wins by fixed views**", |it| {
        it.kind.and(it.in_duel.as_ref().map(|duel| worst(duel) == Worst::Second))
    }),
    ("the right result loses by fixed views", |it| {
        it.kind.and(it.in_duel.as_ref().map(|duel| worst(duel) == Worst::First))
    }),
    ("an object beats its damaged copy by fixed views", |it| {
        it.in_duel.as_ref().filter(|_| it.kind.is_none()).map(|duel| worst(duel) == Worst::Second)
    }),
    ("**a wrong colour is rejected or gets a warning**", |it| {
        let wrong = &it.on_demand[1];
        (it.kind? == Kind::Colour).then(|| !wrong.is_accepted || wrong.has_doubt(|_| true))
    }),
    ("it gets the warning `wrong_colour`", |it| {
        (it.kind? == Kind::Colour).then(|| it.on_demand[1].has_doubt(is_colour))
    }),
    ("a right colour gets the warning `wrong_colour`", |it| {
        (it.kind? == Kind::Colour).then(|| it.on_demand[0].has_doubt(is_colour))
    }),
    ("a right result gets any warning", |it| it.kind.map(|_| it.on_demand[0].has_doubt(|_| true))),
];

const fn is_colour(doubt: &Doubt) -> bool {
    matches!(doubt, Doubt::MissingColour(_))
}

pub(super) fn print(sets: &[Choice], pairs: usize, columns: &[Vec<Contest>]) {
    let names: Vec<String> = sets.iter().map(Choice::to_string).collect();
    println!("| {pairs} pairs | {} |\n| --- |{}", names.join(" | "), " --- |".repeat(sets.len()));
    for (name, row) in ROWS {
        let cells: Vec<String> = columns.iter().map(|contests| share(contests, row).to_string()).collect();
        if cells.iter().any(|cell| !cell.is_empty()) {
            println!("| {name} | {} |", cells.join(" | "));
        }
    }
}

/// Prints what each weight would achieve, and chooses the smallest weight that reaches the goal. A larger weight would let noise in
/// the details outweigh the quality of results that both follow the prompt.
pub(super) fn print_weights(contests: &[Contest], measured_weight: f64) {
    println!(
        "\n| weight | right result is best | without a tie-break | beats its damaged copy | without a tie-break |"
    );
    println!("|{}", " --- |".repeat(5));
    let mut chosen = None;
    for weight in WEIGHTS {
        let contests: Vec<Contest> =
            contests.iter().map(|it| it.reweighted(weight / measured_weight)).collect();
        let cells = [0, 5, 7, 8].map(|row| share(&contests, ROWS[row].1).to_string());
        println!("| {weight} | {} |", cells.join(" | "));
        let of_details: Vec<&Contest> = contests.iter().filter(|it| it.kind.is_some()).collect();
        let wins = of_details.iter().filter(|it| it.is_won()).count();
        if 100 * wins >= WINS_PERCENT_MIN * of_details.len() {
            chosen.get_or_insert(weight);
        }
    }
    match chosen {
        Some(weight) => println!("\nchosen weight: {weight}"),
        None => println!("\nno weight makes the right result the best in {WINS_PERCENT_MIN} % of the cases"),
    }
}

fn share(contests: &[Contest], row: Row) -> Share {
    let mut share = Share::default();
    contests.iter().filter_map(row).for_each(|succeeds| share.count(succeeds));
    share
}
