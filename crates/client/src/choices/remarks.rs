//! What people and the judge have said about a task's results, in words.

use sn17_program::terminal::printable;
use sn17_wire::v1::{ChoiceBody, ChoiceVerdict, TaskReply, TaskResult};

use crate::wording::{maker, score, table};

/// The hotkey of the preferred result, if the judge would have given another.
pub(crate) fn overruling(task: &TaskReply) -> Option<&str> {
    task.preferred.as_deref().filter(|_| task.preferred != task.judges_best)
}

/// Whether the judge cannot tell the best results apart, and nobody has chosen.
pub(crate) fn needs_a_choice(task: &TaskReply) -> bool {
    task.too_close && task.choices.is_empty()
}

/// Whether the latest vote is "neither".
pub(crate) fn is_rejected(task: &TaskReply) -> bool {
    task.choices.last().is_some_and(|vote| vote.verdict == ChoiceVerdict::Neither)
}

/// The vote that rejects the task, or else the latest preference, which makes the best result; else the latest choice.
fn deciding_choice(task: &TaskReply) -> Option<&ChoiceBody> {
    if is_rejected(task) {
        return task.choices.last();
    }
    task.choices.iter().rfind(|choice| choice.hotkey == task.preferred)
}

/// A few words for a table, such as `preferred by Ann`. Empty if the judge's clear verdict is all there is.
pub(crate) fn label(task: &TaskReply) -> String {
    match deciding_choice(task) {
        Some(choice) if choice.hotkey.is_some() => format!("preferred by {}", choice.by),
        Some(choice) => statement(task, choice),
        None if task.too_close => "too close to call".to_owned(),
        None => String::new(),
    }
}

fn statement(task: &TaskReply, choice: &ChoiceBody) -> String {
    let person = &choice.by;
    match &choice.hotkey {
        Some(hotkey) => format!("{person} prefers the result of {}", maker(task, hotkey)),
        None if choice.verdict == ChoiceVerdict::Equal => format!("{person} finds the results equal"),
        None => format!("{person} finds no result good"),
    }
}

/// Whose choice the first result is, or that it is too close to call and how to choose.
pub(crate) fn about_best(task: &TaskReply, how_to_choose: &str) -> Option<String> {
    if needs_a_choice(task) {
        return Some(format!("the best results are too close to call; {how_to_choose}"));
    }
    let said = statement(task, deciding_choice(task)?);
    let Some(judges_best) = &task.judges_best else {
        return Some(format!("{said}; the scorer accepted no result"));
    };
    let judges_best = maker(task, judges_best);
    if task.preferred == task.judges_best && !is_rejected(task) {
        return Some(format!("{said}, as the judge does"));
    }
    Some(format!("{said}; the judge prefers the result of {judges_best}"))
}

/// What a user is told after choosing: the results in the given order, everybody's choices, and what follows.
pub(crate) fn receipt(task: &TaskReply, results: &[TaskResult]) -> String {
    let Some(best) = task.results.first() else { return "the task has no result\n".to_owned() };
    let judges_best = if task.choices.is_empty() { Some(&best.hotkey) } else { task.judges_best.as_ref() };
    let mark = if task.too_close { "best, but too close to call" } else { "best" };
    let row = |(number, result): (usize, &TaskResult)| {
        [
            number.to_string(),
            maker(task, &result.hotkey),
            score(result.score, result.synthetic),
            if Some(&result.hotkey) == judges_best { mark.to_owned() } else { String::new() },
        ]
    };
    let rows: Vec<_> = (1..).zip(results).map(row).collect();
    let mut parts: Vec<String> = task.choices.iter().map(|choice| statement(task, choice)).collect();
    if parts.is_empty() {
        parts.push("nobody has voted".to_owned());
    }
    let sequel =
        format!("`sn17 make --task {}` downloads the result of {}", task.id, maker(task, &best.hotkey));
    let results = table(["", "generator", "score", "judge"], &rows);
    format!("{results}{}\n{}\n", printable(&parts.join("; ")), printable(&sequel))
}
