//! Evaluates CloudWatch's metric math for one period, as far as the templates use it.
//!
//! As CloudWatch documents it, arithmetic takes a missing value for zero, and a division by zero has no value.

use std::collections::BTreeMap;

/// The values of metrics and expressions by their ids. `None` is a missing data point.
pub(super) type Values = BTreeMap<String, Option<f64>>;

/// Operators of equal precedence, the weakest first.
const OPERATORS: [&[char]; 3] = [&['<', '>'], &['+', '-'], &['*', '/']];

pub(super) fn evaluate(expression: &str, values: &Values) -> Option<f64> {
    let expression = expression.trim();
    for operators in OPERATORS {
        if let Some(&at) = outside_parentheses(expression, operators).last() {
            let (left, right) =
                (evaluate(&expression[..at], values), evaluate(&expression[at + 1..], values));
            return apply(&expression[at..=at], left, right);
        }
    }
    if let Some((function, arguments)) = expression.strip_suffix(')').and_then(|call| call.split_once('(')) {
        let arguments: Vec<_> = split(arguments).into_iter().map(|part| evaluate(part, values)).collect();
        return call(function, &arguments);
    }
    expression
        .parse()
        .ok()
        .or_else(|| *values.get(expression).unwrap_or_else(|| panic!("no id `{expression}`")))
}

fn apply(operator: &str, left: Option<f64>, right: Option<f64>) -> Option<f64> {
    left.or(right)?;
    let (left, right) = (left.unwrap_or(0.0), right.unwrap_or(0.0));
    let result = match operator {
        "<" => f64::from(u8::from(left < right)),
        ">" => f64::from(u8::from(left > right)),
        "+" => left + right,
        "-" => left - right,
        "*" => left * right,
        _ => left / right,
    };
    result.is_finite().then_some(result)
}

fn call(function: &str, arguments: &[Option<f64>]) -> Option<f64> {
    match (function, arguments) {
        ("FILL", &[value, filler]) => value.or(filler),
        ("IF", &[condition, then, otherwise]) => {
            if condition?.abs() > 0.0 {
                then.or(Some(0.0))
            } else {
                otherwise
            }
        }
        _ => panic!("{function} with {} arguments is not known here", arguments.len()),
    }
}

fn split(arguments: &str) -> Vec<&str> {
    let (mut parts, mut start) = (Vec::new(), 0);
    for end in outside_parentheses(arguments, &[',']).into_iter().chain([arguments.len()]) {
        parts.push(&arguments[start..end]);
        start = end + 1;
    }
    parts
}

/// The positions of these characters.
fn outside_parentheses(text: &str, wanted: &[char]) -> Vec<usize> {
    let (mut depth, mut positions) = (0, Vec::new());
    for (at, character) in text.char_indices() {
        depth += i32::from(character == '(') - i32::from(character == ')');
        if depth == 0 && wanted.contains(&character) {
            positions.push(at);
        }
    }
    positions
}

#[test]
fn precedence_and_missing_values_follow_cloudwatch() {
    let values = Values::from([("two".to_owned(), Some(2.0)), ("missing".to_owned(), None)]);
    for (expression, expected) in [
        ("1 + two * 3 - 4 - 1", Some(2.0)),
        ("IF(two + 1 > 2, IF(two < 1, 5, 6), 7)", Some(6.0)),
        ("two + missing", Some(2.0)),
        ("missing + missing", None),
        ("two / missing", None),
        ("FILL(missing, 3)", Some(3.0)),
    ] {
        assert_eq!(evaluate(expression, &values), expected, "{expression}");
    }
}
