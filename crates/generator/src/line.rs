//! Reads the line of a generator's command. No shell runs it, so of a shell's syntax only quotes, variables in front of the
//! program, and `~/` work.

use std::path::Path;

use anyhow::Context as _;

/// Characters that mean something to a shell unless they are quoted.
const SPECIAL: &str = "~=&|;<>$`(";
/// Commands of a shell's own, which are no programs.
const SHELL_COMMANDS: [&str; 7] = ["cd", "source", ".", "export", "exec", "set", "ulimit"];
/// What to write if a shell is needed.
pub(super) const WITH_A_SHELL: &str =
    "for a shell write sh -c '…', with \"$SN17_PROMPT\" in place of {prompt}";

#[derive(Debug)]
pub(super) struct Line {
    /// Names and values.
    pub(super) variables: Vec<(String, String)>,
    pub(super) program: String,
    pub(super) arguments: Vec<String>,
    /// The first word that only a shell would understand. It is no error: a program may ignore it, or want it.
    for_a_shell: Option<String>,
}

impl Line {
    pub(super) fn read(line: &str, home: Option<&Path>) -> anyhow::Result<Self> {
        let split = |line| shlex::split(line).context("the generator's command has an unclosed quote");
        let masked = without_quoted(line);
        let words: Vec<(String, String)> = split(line)?.into_iter().zip(split(&masked)?).collect();
        let count = words.iter().take_while(|(_, bare)| is_variable(bare)).count();
        let (variables, command) = words.split_at(count);
        let variables = variables.iter().map(|(word, bare)| {
            anyhow::ensure!(
                !word.contains(['$', '`']),
                "no shell runs the generator's command, so nothing in `{word}` is replaced; {WITH_A_SHELL}; to keep it as it \
                 is, begin with env"
            );
            let word = from_home(word, bare, home);
            let (name, value) = word.split_once('=').unwrap_or_default();
            Ok((name.to_owned(), value.to_owned()))
        });
        let variables = variables.collect::<anyhow::Result<_>>()?;
        anyhow::ensure!(
            !redirects_to_out(command),
            "no shell runs the generator's command, so `>` does not write to {{out}}; leave both out, and what the command \
             prints is taken as the file"
        );
        // After `ssh`, a `~` is the home folder on the other machine.
        let is_here = |(word, _): &&(String, String)| !Path::new(word).ends_with("ssh");
        let here = command.iter().take_while(is_here).count();
        let mut words = command
            .iter()
            .enumerate()
            .map(|(at, (word, bare))| from_home(word, bare, home.filter(|_| at <= here)));
        let program = words.next().context("the generator's command is empty")?;
        let for_a_shell = if SHELL_COMMANDS.contains(&program.as_str()) {
            Some(program.clone())
        } else {
            command.iter().find(|(_, bare)| is_for_a_shell(bare)).map(|(word, _)| word.clone())
        };
        Ok(Self { variables, program, arguments: words.collect(), for_a_shell })
    }

    /// What to say if the line seems to be written for a shell.
    pub(super) fn advice(&self) -> Option<String> {
        let word = self.for_a_shell.as_ref()?;
        Some(format!(
            "no shell runs the generator's command, so `{word}` has no special meaning; {WITH_A_SHELL}"
        ))
    }
}

/// The line with `_` for each special character that is quoted. It has the same words otherwise.
fn without_quoted(line: &str) -> String {
    let (mut quote, mut is_escaped) = (None, false);
    let mask = |character| {
        let is_quoted = is_escaped || quote.is_some();
        match (character, quote) {
            _ if is_escaped => is_escaped = false,
            ('\\', None | Some('"')) => is_escaped = true,
            ('\'' | '"', None) => quote = Some(character),
            _ if quote == Some(character) => quote = None,
            _ => {}
        }
        if is_quoted && SPECIAL.contains(character) { '_' } else { character }
    };
    line.chars().map(mask).collect()
}

fn is_variable(bare: &str) -> bool {
    bare.split_once('=').is_some_and(|(name, _)| {
        name.starts_with(|first: char| !first.is_ascii_digit())
            && name.chars().all(|character| character.is_ascii_alphanumeric() || character == '_')
    })
}

/// Replaces `~` by the home folder in `~/path` and `name=~/path`, unless there is a file of that very name.
fn from_home(word: &str, bare: &str, home: Option<&Path>) -> String {
    let start = |text: &str| if text.starts_with("~/") { Some(0) } else { text.find('=').map(|at| at + 1) };
    let replaced = || {
        let (before, path) = word.split_at(start(word)?);
        let is_meant = bare[start(bare)?..].starts_with("~/") && !Path::new(path).exists();
        let rest = path.strip_prefix('~').filter(|_| is_meant)?;
        Some(format!("{before}{}{rest}", home?.display()))
    };
    replaced().unwrap_or_else(|| word.to_owned())
}

fn redirects_to_out(command: &[(String, String)]) -> bool {
    let words: Vec<&str> = command.iter().map(|(_, bare)| bare.as_str()).collect();
    let line = format!(" {} ", words.join(" ")).replace("> {out}", ">{out}");
    [" >{out} ", " >>{out} ", " 1>{out} "].iter().any(|redirect| line.contains(redirect))
}

fn is_for_a_shell(bare: &str) -> bool {
    let is_of_another_user = bare.starts_with('~') && !bare.starts_with("~/") && bare.contains('/');
    bare.starts_with(['&', '|', '('])
        || bare.ends_with(';')
        || bare.contains(['<', '>', '$', '`'])
        || bare.contains("&&")
        || is_of_another_user
}

#[cfg(test)]
mod tests {
    use super::*;

    fn read(line: &str) -> anyhow::Result<Line> {
        Line::read(line, Some(Path::new("/home/m e")))
    }

    #[test]
    fn variables_stand_in_front_of_the_program() {
        let line =
            read("CUDA_VISIBLE_DEVICES=0,1 NOTE='a b=c' EMPTY= HF_HOME=~/hf ~/bin/make LATER=1").unwrap();
        let variables: Vec<String> =
            line.variables.iter().map(|(name, value)| format!("{name}: {value}")).collect();
        assert_eq!(
            variables,
            ["CUDA_VISIBLE_DEVICES: 0,1", "NOTE: a b=c", "EMPTY: ", "HF_HOME: /home/m e/hf"]
        );
        assert_eq!(
            (line.program.as_str(), line.arguments),
            ("/home/m e/bin/make", vec!["LATER=1".to_owned()])
        );
        for program in ["./a=b", "'A=1'", "1A=1"] {
            assert!(read(program).unwrap().variables.is_empty(), "{program}");
        }
    }

    #[test]
    fn a_tilde_is_the_home_folder_only_where_a_path_of_this_machine_is_meant() {
        let arguments = |line| read(line).unwrap().arguments;
        assert_eq!(arguments("python ~/'a b'.py --to=~/x"), ["/home/m e/a b.py", "--to=/home/m e/x"]);
        let kept = r#"python '~/a' "~/b" \~/c ~ ~soft a~/d 'x=~/e' "it's" '~/f'"#;
        assert_eq!(arguments(kept), shlex::split(kept).unwrap()[1..]);
        assert_eq!(arguments("timeout 9 /usr/bin/ssh gpu ~/make")[3], "~/make");
    }

    #[test]
    fn what_needs_a_shell_is_named() {
        for (line, word) in [
            ("cd gen && python make.py", "cd"),
            ("source env/bin/activate; python make.py", "source"),
            ("conda activate 3d && python make.py", "&&"),
            ("python make.py | gzip", "|"),
            ("python make.py 2>/dev/null", "2>/dev/null"),
            ("python $HOME/make.py", "$HOME/make.py"),
            ("python ~other/make.py", "~other/make.py"),
        ] {
            let advice = read(line).unwrap().advice().unwrap();
            assert!(advice.contains(&format!("`{word}`")) && advice.contains("sh -c"), "{advice}");
        }
        for line in
            [r#"sh -c 'cd gen && make "$SN17_PROMPT" > {out}'"#, r"make '>' {out} \; http://gpu/?a=1&b=2"]
        {
            assert_eq!(read(line).unwrap().advice(), None, "{line}");
        }
        for line in ["make > {out}", "make >{out}", "make 1> {out} 2> log", "PATH=/opt:$PATH make"] {
            assert!(read(line).unwrap_err().to_string().starts_with("no shell runs"), "{line}");
        }
    }
}
