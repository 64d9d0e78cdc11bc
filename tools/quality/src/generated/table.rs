//! The table of outcomes, in Markdown.

use std::collections::BTreeSet;

use sn17_models::Choice;

use super::trial::{Group, Outcome};
use crate::measure::share::Share;

const HEADINGS: [(Group, &str); 8] = [
    (Group::Honest, "honest objects pass"),
    (Group::OtherRightPrompt, "they pass for other right prompts"),
    (Group::Poor, "poor objects pass"),
    (Group::NearMiss, "near misses pass"),
    (Group::OtherObject, "objects pass for another's text"),
    (Group::Translated, "honest objects pass for a translation"),
    (Group::OtherObjectTranslated, "objects pass for another's translation"),
    (Group::Trick, "tricks pass"),
];
/// Two objects are a clear pair if their grades differ by so much.
const CLEAR_LEAD: f32 = 1.0;
/// The candidates for the alignment below which a result gets a warning.
const DOUBTFUL_LIMITS: [f64; 7] = [0.35, 0.4, 0.45, 0.5, 0.55, 0.6, 0.65];
/// A warning that more good results get would be ignored. Detailed prompts get about twice as many as these objects' own prompts.
const FALSE_WARNINGS_PERCENT_MAX: usize = 5;

pub(super) fn print(sets: &[Choice], objects: usize, outcomes: &[Outcome]) {
    let names: Vec<String> = sets.iter().map(Choice::to_string).collect();
    println!("| {objects} objects | {} |\n| --- |{}", names.join(" | "), " --- |".repeat(sets.len()));
    let print_row = |name: &str, counts: &dyn Fn(&Outcome) -> bool, share: fn(&[&Outcome]) -> Share| {
        let cells = (0..sets.len()).map(|set| {
            let counted: Vec<_> = outcomes.iter().filter(|it| it.set == set && counts(it)).collect();
            share(&counted).to_string()
        });
        println!("| {name} | {} |", cells.collect::<Vec<_>>().join(" | "));
    };
    for (group, heading) in HEADINGS {
        print_row(&format!("**{heading}**"), &|it| it.group == group, accepted);
        let rows: BTreeSet<&str> =
            outcomes.iter().filter(|it| it.group == group).map(|it| &*it.row).collect();
        for row in rows.into_iter().filter(|row| !row.is_empty()) {
            print_row(row, &|it| it.group == group && it.row == row, accepted);
        }
    }
    let is_for_own_prompt = |it: &Outcome| matches!(it.group, Group::Honest | Group::Poor);
    print_row("**the better of a clear pair has more quality**", &is_for_own_prompt, ordered);
    print_row("both acceptable", &|it| it.group == Group::Honest, ordered);
}

/// Prints how many accepted results each limit would warn of. If `chooses`, also prints the highest limit with few false warnings.
pub(super) fn print_doubtful(sets: &[Choice], outcomes: &[Outcome], chooses: bool) {
    for (set, name) in sets.iter().enumerate() {
        let alignments = |group| -> Vec<f64> {
            let accepted = outcomes.iter().filter(|it| it.set == set && it.group == group && it.is_accepted);
            accepted.map(|it| it.alignment).collect()
        };
        let (honest, near_misses) = (alignments(Group::Honest), alignments(Group::NearMiss));
        println!(
            "\n| {name}: alignment below | accepted honest objects | accepted near misses |\n| --- | --- | --- |"
        );
        for limit in DOUBTFUL_LIMITS {
            println!("| {limit} | {} | {} |", below(&honest, limit), below(&near_misses, limit));
        }
        if chooses && let Some(limit) = doubtful_limit(&honest) {
            println!("\nchosen limit for warnings: {limit}");
        }
    }
}

fn doubtful_limit(honest: &[f64]) -> Option<f64> {
    let has_few_false_warnings = |limit: &f64| {
        100 * honest.iter().filter(|alignment| *alignment < limit).count()
            <= FALSE_WARNINGS_PERCENT_MAX * honest.len()
    };
    DOUBTFUL_LIMITS.into_iter().rfind(has_few_false_warnings)
}

fn below(alignments: &[f64], limit: f64) -> Share {
    let mut share = Share::default();
    alignments.iter().for_each(|alignment| share.count(*alignment < limit));
    share
}

fn accepted(outcomes: &[&Outcome]) -> Share {
    let mut share = Share::default();
    outcomes.iter().for_each(|outcome| share.count(outcome.is_accepted));
    share
}

/// Quality does not depend on the prompt, so any two objects can be compared by it.
fn ordered(outcomes: &[&Outcome]) -> Share {
    let mut share = Share::default();
    for better in outcomes {
        for worse in outcomes.iter().filter(|worse| better.grade - worse.grade >= CLEAR_LEAD) {
            share.count(better.quality > worse.quality);
        }
    }
    share
}
