//! The page with every option of every program, made from what clap knows.

use std::fmt::Write as _;
use std::path::PathBuf;
use std::{env, fs};

use clap::{Arg, Command};

use crate::programs::is_from_clap;

/// Set to anything, it has the pages written that are made from code.
const VARIABLE: &str = "SN17_WRITE_DOCS";
const PAGE: &str = "docs/reference/options.md";

/// Fails the test that calls it unless `docs/reference/options.md` says what the program takes. The program's part of the page begins
/// with a heading of its name, and ends at the next one of that size.
///
/// # Panics
/// With the first line that differs, and the command that writes the page anew.
#[track_caller]
pub fn check_page(program: Command) {
    let path = PathBuf::from(env!("CARGO_MANIFEST_DIR")).join("../..").join(PAGE);
    let name = program.get_name().to_owned();
    let page = fs::read_to_string(&path).expect("the page can be read");
    let expected = with_part(&page, &name, &part(program));
    if env::var_os(VARIABLE).is_some() {
        fs::write(&path, &expected).expect("the page can be written");
        return;
    }
    let differs = expected.lines().zip(page.lines()).find(|(expected, found)| expected != found);
    assert!(
        expected == page,
        "{PAGE} does not say what `{name}` takes: {differs:?}\nThis writes it anew: {VARIABLE}=1 cargo test -p {} \
         options_page",
        env::var("CARGO_PKG_NAME").unwrap_or_default(),
    );
}

/// The page with another part for this program.
fn with_part(page: &str, name: &str, part: &str) -> String {
    let heading = format!("\n## {name}\n");
    let start = page.find(&heading).map_or(page.len(), |start| start + 1);
    let end = page[start..].find("\n## ").map_or(page.len(), |end| start + end + 1);
    let after = &page[end..];
    let blank = if after.is_empty() { "" } else { "\n" };
    format!("{}{part}{blank}{after}", &page[..start])
}

/// The heading of a program with its own options, a list of its commands, and the options of each.
fn part(mut program: Command) -> String {
    program.build();
    let name = program.get_name().to_owned();
    let mut sections = Vec::new();
    visit(&program, &name, &mut sections);
    let mut text = format!("## {name}\n");
    if let Some((_, own)) = sections.extract_if(.., |(called, _)| *called == name).next() {
        text += &own;
    }
    if sections.is_empty() {
        return text;
    }
    text += "\n| command | |\n| --- | --- |\n";
    for (called, section) in &sections {
        let about = section.lines().nth(1).unwrap_or_default();
        let anchor = called.replace(' ', "-");
        // Writing to a string cannot fail.
        let _ = writeln!(text, "| [`{called}`](#{anchor}) | {about} |");
    }
    for (called, section) in sections {
        let _ = write!(text, "\n### {called}\n{section}");
    }
    text
}

/// Adds the section of a command, and those of the commands below it. One that has only these needs none.
fn visit(command: &Command, called: &str, sections: &mut Vec<(String, String)>) {
    let is_shown = |argument: &&Arg| !is_from_clap(argument) && !argument.is_hide_set();
    let rows: String = command.get_arguments().filter(is_shown).map(row).collect();
    if !rows.is_empty() || !command.has_subcommands() {
        let about = command.get_about().map(|about| cell(&about.to_string())).unwrap_or_default();
        let mut section = format!("\n{about}\n");
        if !rows.is_empty() {
            section += &format!("\n| option | default | meaning |\n| --- | --- | --- |\n{rows}");
        }
        sections.push((called.to_owned(), section));
    }
    let is_shown = |below: &&Command| below.get_name() != "help" && !below.is_hide_set();
    for below in command.get_subcommands().filter(is_shown) {
        visit(below, &format!("{called} {}", below.get_name()), sections);
    }
}

fn row(argument: &Arg) -> String {
    let mut option = format!("`{}`", cell(&usage(argument)));
    if let Some(variable) = argument.get_env().filter(|_| !argument.is_hide_env_set()) {
        option += &format!("<br>`{}`", variable.display());
    }
    let takes_values = argument.get_action().takes_values();
    let shows_default = takes_values && !argument.is_hide_default_value_set();
    let defaults = argument.get_default_values().iter().filter(|_| shows_default);
    let defaults: Vec<String> = defaults.map(|value| format!("`{}`", value.display())).collect();
    let default = if argument.is_required_set() { "required".to_owned() } else { defaults.join(", ") };
    let mut meaning = argument.get_help().map(|help| cell(&help.to_string())).unwrap_or_default();
    let values = argument.get_possible_values();
    let values = values.iter().filter(|value| !value.is_hide_set() && takes_values);
    let values: Vec<String> = values.map(|value| format!("`{}`", value.get_name())).collect();
    if !values.is_empty() {
        meaning = format!("{}. Possible values: {}", meaning.trim_end_matches('.'), values.join(", "));
    }
    format!("| {option} | {default} | {meaning} |\n")
}

/// `--listen LISTEN`, `-o, --out FILE`, `FILE…`.
fn usage(argument: &Arg) -> String {
    let names = [
        argument.get_short().map(|short| format!("-{short}")),
        argument.get_long().map(|long| format!("--{long}")),
    ];
    let names: Vec<String> = names.into_iter().flatten().collect();
    let mut words = vec![names.join(", ")];
    if argument.get_action().takes_values() {
        let value = match argument.get_value_names() {
            Some(values) => values.join(" "),
            None => argument.get_id().as_str().to_uppercase(),
        };
        let several =
            argument.get_num_args().is_some_and(|values| values.max_values() > values.min_values().max(1));
        words.push(value + if several { "…" } else { "" });
    }
    words.retain(|word| !word.is_empty());
    words.join(" ")
}

/// Text as a cell of a table takes it.
fn cell(text: &str) -> String {
    text.replace('\n', " ").replace('|', "\\|")
}

#[cfg(test)]
mod tests {
    use clap::builder::PossibleValue;
    use clap::{ArgAction, value_parser};

    use super::*;

    fn program() -> Command {
        Command::new("tool")
            .subcommand(Command::new("child").hide(true))
            .subcommand(Command::new("stop").about("End it."))
            .subcommand(
                Command::new("draw")
                    .about("Draw a picture.")
                    .arg(Arg::new("file").value_name("FILE").required(true).help("What to draw."))
                    .arg(
                        Arg::new("out")
                            .long("out")
                            .short('o')
                            .env("TOOL_OUT")
                            .value_name("A|B")
                            .help("Where to."),
                    )
                    .arg(Arg::new("secret").long("secret").hide(true))
                    .arg(Arg::new("fast").long("fast").action(ArgAction::SetTrue).help("In a hurry."))
                    .arg(
                        Arg::new("way")
                            .long("way")
                            .default_value("ink")
                            .value_parser([PossibleValue::new("ink"), PossibleValue::new("old").hide(true)])
                            .help("How to draw."),
                    )
                    .arg(
                        Arg::new("size")
                            .long("size")
                            .value_parser(value_parser!(u8))
                            .num_args(1..)
                            .help("Sizes."),
                    ),
            )
    }

    #[test]
    fn every_command_that_is_not_hidden_has_its_options() {
        assert_eq!(
            part(program()),
            "## tool\n\n\
             | command | |\n| --- | --- |\n\
             | [`tool stop`](#tool-stop) | End it. |\n\
             | [`tool draw`](#tool-draw) | Draw a picture. |\n\n\
             ### tool stop\n\nEnd it.\n\n\
             ### tool draw\n\nDraw a picture.\n\n\
             | option | default | meaning |\n| --- | --- | --- |\n\
             | `FILE` | required | What to draw. |\n\
             | `-o, --out A\\|B`<br>`TOOL_OUT` |  | Where to. |\n\
             | `--fast` |  | In a hurry. |\n\
             | `--way WAY` | `ink` | How to draw. Possible values: `ink` |\n\
             | `--size SIZE…` |  | Sizes. |\n"
        );
    }

    #[test]
    fn the_options_of_the_program_itself_come_first() {
        let tool = Command::new("tool").about("Draw.").arg(Arg::new("fast").long("fast").help("In a hurry."));
        let own = "## tool\n\nDraw.\n\n| option | default | meaning |\n| --- | --- | --- |\n\
                   | `--fast FAST` |  | In a hurry. |\n";
        assert_eq!(part(tool.clone()), own);
        let commands = "\n| command | |\n| --- | --- |\n| [`tool stop`](#tool-stop) | End it. |\n\n\
                        ### tool stop\n\nEnd it.\n";
        let with_command = tool.subcommand(Command::new("stop").about("End it."));
        assert_eq!(part(with_command), format!("{own}{commands}"));
    }

    #[test]
    fn each_program_has_its_own_part_of_the_page() {
        let page = "# Options\n\n## a\n\nold\n\n## ab\n\nkept\n";
        assert_eq!(with_part(page, "a", "## a\n\nnew\n"), "# Options\n\n## a\n\nnew\n\n## ab\n\nkept\n");
        assert_eq!(with_part(page, "ab", "## ab\n\nnew\n"), "# Options\n\n## a\n\nold\n\n## ab\n\nnew\n");
        assert_eq!(with_part("# Options\n", "a", "## a\n"), "# Options\n## a\n");
    }
}
