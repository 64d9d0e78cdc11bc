//! The `--help` of a program and of all its subcommands, as one text.

use clap::Command;

/// A fixed width keeps the text independent of the terminal.
const WIDTH: usize = 120;

/// Compares the program's help with its golden file.
///
/// # Panics
/// With the difference.
pub fn check_help(program: Command) {
    let mut program = without_variable_values(program.term_width(WIDTH));
    program.build();
    let name = program.get_name().to_owned();
    crate::check(&name, &help_texts(&mut program, &name));
}

/// Keeps the text independent of the test's environment.
fn without_variable_values(command: Command) -> Command {
    command
        .mut_args(|argument| {
            let has_value = argument.get_env().is_some() && argument.get_action().takes_values();
            if has_value { argument.hide_env_values(true) } else { argument }
        })
        .mut_subcommands(without_variable_values)
}

fn help_texts(command: &mut Command, name: &str) -> String {
    let help = format!("$ {name} --help\n{}\n", command.render_long_help());
    let mut text: String = help.lines().flat_map(|line| [line.trim_end(), "\n"]).collect();
    for subcommand in command.get_subcommands_mut() {
        if subcommand.get_name() != "help" && !subcommand.is_hide_set() {
            let name = format!("{name} {}", subcommand.get_name());
            text += &help_texts(subcommand, &name);
        }
    }
    text
}
