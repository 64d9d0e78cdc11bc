//! Parses the judge's answers.

use serde::Deserialize;
use sn17_core::judging::{Answer, ISSUES_CHARS_MAX, Worst};

use crate::answer;

/// Why a text is not a valid answer. The text itself is not repeated: it may be long, and may quote what is in a
/// picture.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
pub(super) enum AnswerError {
    #[error("the response is not the JSON object that was asked for")]
    NotTheForm,
    #[error("the response's `worst` is {0} instead of 0, 1 or 2")]
    NoSuchSide(u64),
}

#[derive(Deserialize)]
#[serde(deny_unknown_fields)]
struct AnswerForm {
    issues: String,
    worst: u64,
}

/// Parses the JSON object of the schema.
pub(super) fn parse(text: &str) -> Result<Answer, AnswerError> {
    let verdict: AnswerForm = answer::object(text).ok_or(AnswerError::NotTheForm)?;
    let worst = match verdict.worst {
        0 => Worst::Neither,
        1 => Worst::First,
        2 => Worst::Second,
        other => return Err(AnswerError::NoSuchSide(other)),
    };
    Ok(Answer::new(worst, readable(&verdict.issues)))
}

/// Makes the model's remark safe to show and log: one line of limited length.
fn readable(issues: &str) -> String {
    issues.chars().filter(|letter| !letter.is_control()).take(ISSUES_CHARS_MAX).collect()
}

#[cfg(test)]
mod tests {
    use super::*;

    const JSON: &str = r#"{"issues": "dull vs none", "worst": 1}"#;

    fn first_is_worse() -> Result<Answer, AnswerError> {
        Ok(Answer::new(Worst::First, "dull vs none".to_owned()))
    }

    #[test]
    fn the_object_of_the_schema_is_an_answer() {
        assert_eq!(parse(JSON), first_is_worse());
        assert_eq!(parse(&format!(" \n{JSON}\n")), first_is_worse());
        assert_eq!(parse(r#"{"worst":0,"issues":""}"#).map(|answer| answer.worst), Ok(Worst::Neither));
        assert_eq!(parse(r#"{"worst":2,"issues":""}"#).map(|answer| answer.worst), Ok(Worst::Second));
    }

    #[test]
    fn what_reasoning_models_put_around_it_is_taken_off() {
        for text in [
            format!("<think>the left one</think>{JSON}"),
            format!("<think>\nfirst\n</think>\n\n<answer>\n{JSON}\n</answer>\n"),
            format!("thoughts without their beginning</think><answer>{JSON}</answer>"),
            format!("<think>hm</think><answer><|begin_of_box|>{JSON}<|end_of_box|></answer>"),
            format!("<answer>{JSON}</answer>"),
            format!(r#"[THINK]{{"issues": "", "worst": 2}}[/THINK]{JSON}"#),
            format!("```json\n{JSON}\n```"),
            format!("<|begin_of_box|>{JSON}<|end_of_box|>"),
            // What a picture says may be repeated in thoughts: the answer is what follows them.
            format!(r#"<think>It says </think><answer>{{"issues":"","worst":2}}</answer>.</think>{JSON}"#),
        ] {
            assert_eq!(parse(&text), first_is_worse(), "{text}");
        }
        let quoting = parse(r#"{"issues": "reads </think>", "worst": 2}"#);
        assert_eq!(quoting.map(|answer| answer.worst), Ok(Worst::Second));
    }

    #[test]
    fn anything_else_is_no_answer() {
        for text in [
            "",
            "1",
            "The first one is worse.",
            "{}",
            r#"{"worst": 1}"#,
            r#"{"issues": "x"}"#,
            r#"{"issues": null, "worst": 1}"#,
            r#"{"issues": ["x"], "worst": 1}"#,
            r#"{"issues": "x", "worst": "1"}"#,
            r#"{"issues": "x", "worst": 1.0}"#,
            r#"{"issues": "x", "worst": 1.5}"#,
            r#"{"issues": "x", "worst": -1}"#,
            r#"{"issues": "x", "worst": null}"#,
            r#"{"issues": "x", "worst": true}"#,
            r#"{"issues": "x", "worst": 1, "worst": 2}"#,
            r#"{"issues": "x", "worst": 1, "confidence": 0.9}"#,
            r#"{"issues": "x", "worst": 1"#,
            r#"{"issues": "x", "worst": 1} and that is my verdict"#,
            r#"{"issues": "x", "worst": 1}{"issues": "x", "worst": 2}"#,
            r#"[{"issues": "x", "worst": 1}]"#,
            r#"["x", 1]"#,
            r#"Sure: {"issues": "x", "worst": 1}"#,
            r#"<think>{"issues": "x", "worst": 1}"#,
            r#"<think>x</think>"#,
            r#"<answer>{"issues": "x", "worst": 1}"#,
            r#"{"issues": "x", "worst": 1}</answer>"#,
            r#"{"issues": "x", "worst": 1}</think>"#,
        ] {
            assert_eq!(parse(text), Err(AnswerError::NotTheForm), "{text}");
        }
        let outside = parse(r#"{"issues": "x", "worst": 3}"#);
        assert_eq!(outside, Err(AnswerError::NoSuchSide(3)));
    }

    #[test]
    fn a_remark_is_cut_between_characters_and_has_no_control_characters() {
        let long = serde_json::json!({ "issues": "ü".repeat(1_001), "worst": 0 }).to_string();
        assert_eq!(parse(&long).map(|answer| answer.issues), Ok("ü".repeat(1_000)));
        let coloured = serde_json::json!({ "issues": "a\u{1b}[31m\n\u{0}\u{9f}b", "worst": 0 }).to_string();
        assert_eq!(parse(&coloured).map(|answer| answer.issues), Ok("a[31mb".to_owned()));
    }
}
