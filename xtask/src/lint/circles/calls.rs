//! Finds the dependencies that need no `use` line: calls of `App`'s methods, and paths within expressions.
//!
//! This module relies on rustfmt's layout, and on the convention that an `App` is called `app` outside its own methods.

/// The methods that a file adds to `App`.
pub(super) fn defined_methods(source: &str) -> Vec<&str> {
    app_impls(source)
        .flat_map(code_lines)
        .filter_map(|line| Some(identifier(line.split_once("fn ")?.1)))
        .collect()
}

/// The methods of `App` that a file calls.
pub(super) fn called_methods(source: &str) -> Vec<String> {
    let mut methods = methods_called_on(source, "app.", "App::");
    for block in app_impls(source) {
        methods.extend(methods_called_on(block, "self.", "Self::"));
    }
    methods
}

/// The start of each path that begins with `crate::`, such as `crate::queue`.
pub(super) fn inline_paths(source: &str) -> Vec<String> {
    let tails = code_lines(source).flat_map(|line| line.split("crate::").skip(1));
    tails.map(|tail| format!("crate::{}", identifier(tail))).collect()
}

fn methods_called_on(source: &str, receiver: &str, type_path: &str) -> Vec<String> {
    // rustfmt may break a line between the receiver and the dot.
    let code: String = code_lines(source).collect();
    let calls =
        code.split(receiver).skip(1).filter(|tail| tail[identifier(tail).len()..].starts_with(['(', ':']));
    calls.chain(code.split(type_path).skip(1)).map(|tail| identifier(tail).to_owned()).collect()
}

fn app_impls(source: &str) -> impl Iterator<Item = &str> {
    source.split("\nimpl App {").skip(1).filter_map(|tail| tail.split("\n}").next())
}

fn code_lines(source: &str) -> impl Iterator<Item = &str> {
    source
        .lines()
        .take_while(|line| *line != "#[cfg(test)]")
        .map(str::trim)
        .filter(|line| !line.starts_with("//"))
}

fn identifier(text: &str) -> &str {
    text.split(|letter: char| !letter.is_alphanumeric() && letter != '_').next().unwrap_or_default()
}
