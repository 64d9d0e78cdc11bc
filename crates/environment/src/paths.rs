//! Paths as people write them where no shell reads them first: after `=`, in a unit's file, in an assistant's settings.

use std::any::TypeId;
use std::ffi::OsString;
use std::path::{Path, PathBuf};

use clap::Arg;
use clap::builder::{PathBufValueParser, TypedValueParser as _};

/// What stands for the home folder at the beginning of a path.
const HOME: [&str; 3] = ["~", "$HOME", "${HOME}"];
const SEED_DIGITS: usize = 64;
const MNEMONIC_WORDS_MIN: usize = 12;

/// Replaces a leading `~` or `$HOME` by the home folder.
///
/// # Errors
/// If there is no home folder, or if the path begins with somebody else's, as in `~bob/objects`.
pub fn from_home(path: &Path) -> Result<PathBuf, String> {
    below(std::env::home_dir().as_deref(), path)
}

/// The rest of a path that begins with `~` or `$HOME`.
pub(crate) fn after_home(path: &Path) -> Option<&Path> {
    HOME.iter().find_map(|name| path.strip_prefix(name).ok())
}

/// Whether an argument's value is a file's content instead of its path: PEM, JSON such as a wallet, or a hotkey's seed or mnemonic.
pub(crate) fn is_content(argument: &Arg, value: &str) -> bool {
    let is_json = value.strip_prefix('{').is_some_and(|rest| rest.trim_start().starts_with('"'));
    let digits = value.trim_start_matches("0x");
    let is_seed = digits.len() >= SEED_DIGITS && digits.bytes().all(|digit| digit.is_ascii_hexdigit());
    let is_mnemonic = value.split_whitespace().count() >= MNEMONIC_WORDS_MIN;
    value.contains("-----BEGIN ")
        || is_json
        || (argument.get_id().as_str().contains("key") && (is_seed || is_mnemonic))
}

fn below(home: Option<&Path>, path: &Path) -> Result<PathBuf, String> {
    if let Some(rest) = after_home(path) {
        let home = home.filter(|home| home.is_absolute());
        let home = home.ok_or("there is no home folder: set HOME, or write the whole path")?;
        // A last slash says that a folder is meant.
        let end = path.as_os_str().as_encoded_bytes().ends_with(b"/").then_some("".as_ref());
        return Ok(home.iter().chain(rest).chain(end).collect());
    }
    let mut parts = path.iter();
    match (parts.next(), parts.next()) {
        (Some(first), Some(_))
            if first.as_encoded_bytes().starts_with(b"~") && !Path::new(first).exists() =>
        {
            Err(format!("write the whole path in place of `{}`; only `~` is understood", first.display()))
        }
        _ => Ok(path.to_owned()),
    }
}

/// Lets an argument of the type `T`, which is or may be a path, be taken as it was meant. Any other stays as it is.
pub(crate) fn as_path<T: From<OsString> + Clone + Send + Sync + 'static>(argument: Arg) -> Arg {
    if argument.get_value_parser().type_id() != TypeId::of::<T>() {
        return argument;
    }
    let described = argument.clone();
    let parser = PathBufValueParser::new().try_map(move |typed| meant(&described, typed));
    argument.value_parser(parser.map(|path| T::from(path.into_os_string())))
}

fn meant(argument: &Arg, typed: PathBuf) -> Result<PathBuf, String> {
    let meant = if typed.as_os_str() == "-" {
        Err("standard input and output cannot be used here: name a file or folder".to_owned())
    } else if typed.to_str().is_some_and(|value| is_content(argument, value)) {
        Err("this is a file's content, or a key: give the path of its file instead".to_owned())
    } else {
        from_home(&typed)
    };
    // A folder may really be named `~`. A network whose data are there must not start empty elsewhere.
    if meant.as_ref() != Ok(&typed) && typed.exists() {
        let name = typed.display();
        crate::warn(&format!(
            "`{name}` is read as `./{name}`, because that path exists; move it, or write `./{name}`"
        ));
        return Ok(typed);
    }
    meant
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_home_folder_is_understood_at_the_beginning_alone() {
        let read = |home: Option<&str>, path: &str| {
            below(home.map(Path::new), Path::new(path)).map(|path| path.display().to_string())
        };
        for (typed, meant) in [
            ("~", "/home/me"),
            ("~/a.glb", "/home/me/a.glb"),
            ("~//objects/", "/home/me/objects/"),
            ("$HOME/a", "/home/me/a"),
            ("${HOME}/a", "/home/me/a"),
            ("./~/a", "./~/a"),
            ("a/~", "a/~"),
            ("~draft.glb", "~draft.glb"),
            ("$HOMES/a", "$HOMES/a"),
        ] {
            assert_eq!(read(Some("/home/me"), typed).unwrap(), meant);
        }
        assert!(read(Some("/home/me"), "~bob/a").unwrap_err().contains("`~bob`"));
        for home in [None, Some("~")] {
            assert!(read(home, "~/a").unwrap_err().contains("set HOME"));
        }
    }
}
