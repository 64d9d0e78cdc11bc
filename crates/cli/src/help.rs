//! The layout of the help: `-h` fits a screen, and `--help` groups commands by reader and options by topic.

mod contents;

use clap::{Arg, Command};

use contents::{EXAMPLES, MAIN_OPTIONS, READERS, TOPICS};

const COLUMNS: usize = 100;

/// Changes nothing but the help. clap has no headings for commands, so their list is a text.
pub(crate) fn arranged(program: Command) -> Command {
    let heading = *program.get_styles().get_header();
    let (mut short, mut long) = (String::new(), String::new());
    for (reader, main, others) in READERS {
        let title = format!("{heading}{reader}:{heading:#}\n");
        short += &format!("{title}{}  also: {}\n\n", listed(&program, main), others.join(", "));
        long += &format!("{title}{}{}\n", listed(&program, main), listed(&program, others));
    }
    let more =
        "Use `sn17 COMMAND -h` for main options, `--help` for all options, and `sn17 -V` for the version.";
    let examples = examples(&program, "");
    program
        .max_term_width(COLUMNS)
        .help_template("{about}\n\n{usage-heading} {usage}{after-help}")
        .after_help(format!("{short}{more}"))
        .after_long_help(format!("{long}{examples}\n{more}"))
        .mut_subcommands(|command| arranged_below("", command))
}

fn listed(program: &Command, names: &[&str]) -> String {
    let bold = program.get_styles().get_literal();
    let line = |name: &&str| {
        let about = program.find_subcommand(name)?.get_about()?;
        Some(format!("  {bold}{name:<12}{bold:#} {about}\n"))
    };
    names.iter().filter_map(line).collect()
}

fn arranged_below(parent: &str, command: Command) -> Command {
    let path = format!("{parent} {}", command.get_name()).trim_start().to_owned();
    let main = MAIN_OPTIONS.iter().find(|(name, _)| *name == path).map(|(_, options)| *options);
    let examples = examples(&command, &path);
    let command = if examples.is_empty() { command } else { command.after_help(examples) };
    command
        .mut_args(|option| under_topic(shortened(option), main))
        .mut_subcommands(|command| arranged_below(&path, command))
}

fn examples(command: &Command, path: &str) -> String {
    let Some((_, lines)) = EXAMPLES.iter().find(|(name, _)| *name == path) else { return String::new() };
    let heading = command.get_styles().get_header();
    format!("{heading}Examples:{heading:#}\n  {}\n", lines.join("\n  "))
}

/// `-h` gets an option's first sentence; the rest and its variable are left to `--help`.
fn shortened(option: Arg) -> Arg {
    let Some(help) = option.get_help().map(ToString::to_string) else { return option };
    let mut long = option.get_long_help().map_or_else(|| help.clone(), ToString::to_string);
    let option = match option.get_env() {
        Some(variable) => {
            long += &format!(" [env: {}]", variable.display());
            option.hide_env(true)
        }
        None => option,
    };
    let end = [". ", "; ", " [default"].iter().filter_map(|mark| help.find(mark)).min();
    option.help(help[..end.unwrap_or(help.len())].to_owned()).long_help(long)
}

fn under_topic(option: Arg, main: Option<&str>) -> Arg {
    let (Some(main), Some(name)) = (main, option.get_long()) else { return option };
    let is_among = |names: &str| {
        names
            .split(' ')
            .any(|known| known.strip_suffix('*').map_or(known == name, |start| name.starts_with(start)))
    };
    if is_among(main) {
        return option;
    }
    let topic = TOPICS.iter().find(|(_, names)| is_among(names)).map(|(topic, _)| *topic);
    option.hide_short_help(true).help_heading(topic)
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::Cli;

    const SCREEN_LINES: usize = 30;

    fn with_those_below(command: &Command) -> Vec<Command> {
        let shown =
            command.get_subcommands().filter(|below| !below.is_hide_set() && below.get_name() != "help");
        shown.flat_map(with_those_below).chain([command.clone()]).collect()
    }

    fn commands() -> Vec<Command> {
        let mut program = arranged(Cli::command()).term_width(COLUMNS);
        program.build();
        with_those_below(&program)
    }

    #[test]
    fn every_short_help_fits_a_screen() {
        let helps = commands().into_iter().map(|mut command| command.render_help().to_string());
        let too_long: Vec<String> = helps.filter(|help| help.lines().count() > SCREEN_LINES).collect();
        assert!(too_long.is_empty(), "name fewer in MAIN_OPTIONS:\n{}", too_long.concat());
    }

    #[test]
    fn every_command_has_a_reader() {
        let program = Cli::command();
        let mut names: Vec<&str> =
            program.get_subcommands().filter(|one| !one.is_hide_set()).map(Command::get_name).collect();
        let mut listed: Vec<&str> =
            READERS.iter().flat_map(|(_, main, others)| [*main, *others].concat()).collect();
        names.sort_unstable();
        listed.sort_unstable();
        assert_eq!(names, listed);
    }

    #[test]
    fn every_further_option_has_a_topic() {
        let commands = commands();
        let further = commands
            .iter()
            .flat_map(Command::get_arguments)
            .filter(|one| one.is_hide_short_help_set() && !one.is_hide_set());
        let without: Vec<&str> =
            further.filter(|one| one.get_help_heading().is_none()).filter_map(Arg::get_long).collect();
        assert!(without.is_empty(), "add them to TOPICS: {without:?}");
    }

    #[test]
    fn every_example_parses() {
        let parse = |line: &&str| {
            arranged(Cli::command())
                .try_get_matches_from(shlex::split(line).unwrap())
                .err()
                .map(|error| format!("{line}: {error}"))
        };
        let errors: String = EXAMPLES.iter().flat_map(|(_, lines)| *lines).filter_map(parse).collect();
        assert_eq!(errors, "");
    }
}
