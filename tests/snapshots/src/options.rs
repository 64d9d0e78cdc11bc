//! A program's page in the book: its commands and their options, generated from what clap knows.

use std::collections::BTreeMap;
use std::fmt::Write as _;
use std::path::Path;
use std::{env, fs};

use clap::{Arg, ArgAction, Command};

/// `cargo xtask book` sets this variable to the folder that receives the pages.
const FOLDER_VARIABLE: &str = "SN17_REFERENCE_DIR";

/// Checks that the program's page can describe every command and option. Writes the page if the book is being built.
///
/// # Panics
/// With the commands and options that have no help text.
#[track_caller]
pub fn check_page(mut program: Command) {
    program.build();
    let sections = sections(&program, program.get_name());
    assert_eq!(without_help(&sections), [""; 0], "add a doc comment to each of these");
    if let Some(folder) = env::var_os(FOLDER_VARIABLE) {
        let file = Path::new(&folder).join(format!("{}.md", program.get_name()));
        fs::write(file, page(program.get_name(), &sections)).expect("the page can be written");
    }
}

struct Section<'a> {
    /// The command as it is typed, such as `sn17 keys add`.
    name: String,
    about: String,
    options: Vec<&'a Arg>,
}

impl Section<'_> {
    fn link(&self) -> String {
        format!("[`{}`](#{})", self.name, self.name.replace(' ', "-"))
    }
}

/// The sections of a command and of its subcommands. A command that only groups subcommands has no section.
fn sections<'a>(command: &'a Command, name: &str) -> Vec<Section<'a>> {
    let options: Vec<&Arg> = command.get_arguments().filter(|argument| is_shown(argument)).collect();
    let mut found = Vec::new();
    if !options.is_empty() || !command.has_subcommands() {
        let about = command.get_about().map(|about| cell(&about.to_string())).unwrap_or_default();
        found.push(Section { name: name.to_owned(), about, options });
    }
    for below in command.get_subcommands().filter(|below| below.get_name() != "help" && !below.is_hide_set())
    {
        found.extend(sections(below, &format!("{name} {}", below.get_name())));
    }
    found
}

fn is_shown(argument: &Arg) -> bool {
    use ArgAction::{Help, HelpLong, HelpShort, Version};
    !matches!(argument.get_action(), Help | HelpLong | HelpShort | Version) && !argument.is_hide_set()
}

fn without_help(sections: &[Section<'_>]) -> Vec<String> {
    let mut names = Vec::new();
    for section in sections {
        if section.about.is_empty() {
            names.push(section.name.clone());
        }
        let options = section.options.iter().filter(|option| option.get_help().is_none());
        names.extend(options.map(|option| format!("{} {}", section.name, usage(option))));
    }
    names
}

fn page(program: &str, sections: &[Section<'_>]) -> String {
    let mut text = format!(
        "# {program}\n\n`--help` describes some options in more detail. An environment variable that sets an option is listed below \
         the option. The command line takes precedence.\n"
    );
    let commands: Vec<_> = sections.iter().filter(|section| section.name != program).collect();
    if !commands.is_empty() {
        text += "\n| command | |\n| --- | --- |\n";
    }
    for section in commands {
        // Writing to a string cannot fail.
        let _ = writeln!(text, "| {} | {} |", section.link(), section.about);
    }
    let mut printed = BTreeMap::new();
    for section in sections {
        if section.name != program {
            let _ = write!(text, "\n## {}\n", section.name);
        }
        let _ = write!(text, "\n{}\n{}", section.about, options(section, &mut printed));
    }
    text
}

/// A table of the section's options. An option that an earlier section has described gets only a link to that section.
/// `printed` holds that link for each row that is already on the page.
fn options(section: &Section<'_>, printed: &mut BTreeMap<String, String>) -> String {
    let mut rows = String::new();
    let mut shared: BTreeMap<String, Vec<String>> = BTreeMap::new();
    for option in &section.options {
        let row = row(option);
        if let (Some(link), Some(long)) = (printed.get(&row), option.get_long()) {
            shared.entry(link.clone()).or_default().push(format!("`--{long}`"));
        } else {
            rows += &row;
            printed.insert(row, section.link());
        }
    }
    let mut text = String::new();
    if !rows.is_empty() {
        text = format!("\n| option | default | meaning |\n| --- | --- | --- |\n{rows}");
    }
    for (link, flags) in shared {
        let _ = writeln!(text, "\nOptions shared with {link}: {}.", flags.join(", "));
    }
    text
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
    use clap::value_parser;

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

    /// The page without its title and introduction.
    fn body(mut program: Command) -> String {
        program.build();
        let page = page("tool", &sections(&program, "tool"));
        page.split_once("precedence.\n").unwrap().1.to_owned()
    }

    #[test]
    fn every_command_that_is_not_hidden_has_its_options() {
        assert_eq!(
            body(program()),
            "\n| command | |\n| --- | --- |\n\
             | [`tool stop`](#tool-stop) | End it. |\n\
             | [`tool draw`](#tool-draw) | Draw a picture. |\n\n\
             ## tool stop\n\nEnd it.\n\n\
             ## tool draw\n\nDraw a picture.\n\n\
             | option | default | meaning |\n| --- | --- | --- |\n\
             | `FILE` | required | What to draw. |\n\
             | `-o, --out A\\|B`<br>`TOOL_OUT` |  | Where to. |\n\
             | `--fast` |  | In a hurry. |\n\
             | `--way WAY` | `ink` | How to draw. Possible values: `ink` |\n\
             | `--size SIZE…` |  | Sizes. |\n"
        );
    }

    #[test]
    fn a_shared_option_is_described_once() {
        let with_url =
            |name, help| Command::new(name).about("Run.").arg(Arg::new("url").long("url").help(help));
        let commands =
            [with_url("a", "The server."), with_url("b", "The server."), with_url("c", "The image.")];
        let body = body(Command::new("tool").subcommands(commands));
        assert_eq!(body.matches("The server.").count(), 1);
        assert!(
            body.contains("## tool b\n\nRun.\n\nOptions shared with [`tool a`](#tool-a): `--url`.\n"),
            "{body}"
        );
        assert!(body.ends_with("| `--url URL` |  | The image. |\n"), "{body}");
    }

    #[test]
    fn a_command_or_option_without_help_is_reported() {
        let mut tool = program().subcommand(Command::new("run").arg(Arg::new("url").long("url")));
        tool.build();
        assert_eq!(without_help(&sections(&tool, "tool")), ["tool run", "tool run --url URL"]);
    }
}
