//! What a value of `--generator` is called in public, and which values mean the same generator.

use std::net::Ipv4Addr;
use std::path::Path;

use reqwest::Url;

use crate::built_in::{BUILT_IN, Composer};
use crate::catalogue::Spec;
use crate::command::Command;
use crate::line::Line;

const SERVER: &str = "server";
const COMMAND: &str = "command";
const SCRIPT_EXTENSIONS: [&str; 6] = ["py", "sh", "js", "mjs", "ts", "rb"];
/// With the longest kind, it fits into a miner's name.
const DETAIL_CHARS_MAX: usize = 24;

/// The parts of a generator's name that anybody may see. They have no key, password or option, and no address that can be reached
/// from outside: that of a rented GPU is often its only protection.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct PublicName {
    /// The name of a preset or a built-in generator, `server` or `command`.
    pub kind: String,
    /// What tells it from others of its kind: a model, a file, a script, or a local machine and its port.
    pub detail: Option<String>,
}

impl PublicName {
    pub fn of(generator: &str) -> Self {
        if let Some(built_in) = generator.strip_prefix(BUILT_IN) {
            let (kind, amount) = built_in.split_once('=').unwrap_or((built_in, ""));
            return Self::new(kind, Some(amount.to_owned()));
        }
        match Spec::parse(generator) {
            Some(spec) => {
                let detail = spec.argument.and_then(model_or_file).or_else(|| place(spec.url?));
                Self::new(spec.name, detail)
            }
            None if Command::is_meant(generator) => Self::new(COMMAND, script(generator)),
            None => Self::new(SERVER, place(generator.trim())),
        }
    }

    fn new(kind: &str, detail: Option<String>) -> Self {
        let detail = detail.as_deref().map(as_name).filter(|detail| !detail.is_empty());
        Self { kind: as_name(kind), detail }
    }

    /// Whether the kind alone says which generator this is.
    pub fn has_telling_kind(&self) -> bool {
        ![SERVER, COMMAND].contains(&self.kind.as_str())
    }

    /// Whether some generator is of this kind.
    pub fn is_kind(name: &str) -> bool {
        let is_preset = Spec::parse(&format!("{name}:")).is_some_and(|spec| spec.name == name);
        [SERVER, COMMAND].contains(&name) || is_preset || Composer::named(name).is_ok()
    }
}

/// The same text for all ways to write one generator's address: with or without `http://`, a last slash, or a server's `/generate`.
pub fn plain_spelling(generator: &str) -> String {
    let generator = generator.trim();
    match Spec::parse(generator) {
        Some(Spec { name, argument: None, url: None }) => name.to_owned(),
        Some(Spec { name, argument, url }) => {
            format!("{name}:{}@{}", argument.unwrap_or_default(), plain_address(url.unwrap_or_default()))
        }
        None if Command::is_meant(generator) => generator.to_owned(),
        None => {
            let address = plain_address(generator);
            address.strip_suffix("/generate").unwrap_or(address).to_owned()
        }
    }
}

fn plain_address(url: &str) -> &str {
    url.strip_prefix("http://").unwrap_or(url).trim_end_matches('/')
}

/// `trellis` of `fal-ai/trellis`, of `firtoz/trellis:VERSION` and of `flows/trellis.json`.
fn model_or_file(argument: &str) -> Option<String> {
    let last = argument.rsplit('/').next()?;
    let without_version = last.split(':').next()?;
    Some(without_version.trim_end_matches(".json").to_owned())
}

/// A server's port, after its machine if that is a local one. None without a port: a key that was given by mistake reads as a host.
fn place(address: &str) -> Option<String> {
    let whole = if address.contains("://") { address.to_owned() } else { format!("http://{address}") };
    let url = Url::parse(&whole).ok()?;
    let port = url.port()?;
    let host = url.host_str()?;
    let is_local_name = host != "localhost" && !host.contains(['.', ':']);
    Some(match host.parse::<Ipv4Addr>() {
        Ok(ip) if ip.is_private() => format!("{}-{port}", ip.octets()[3]),
        _ if is_local_name => format!("{host}-{port}"),
        _ => port.to_string(),
    })
}

/// The name of the script that a command runs, or else that of its program.
fn script(command: &str) -> Option<String> {
    let line = Line::read(command, None).ok()?;
    let is_script = |word: &&String| {
        let extension = Path::new(word).extension().unwrap_or_default();
        let is_path = !word.starts_with('-') && !word.contains([' ', '=', ':']);
        is_path && SCRIPT_EXTENSIONS.iter().any(|known| extension == *known)
    };
    let file = std::iter::once(&line.program).chain(&line.arguments).find(is_script).unwrap_or(&line.program);
    Some(Path::new(file).file_stem()?.to_string_lossy().into_owned())
}

/// The text's words, joined by hyphens.
fn as_name(text: &str) -> String {
    let is_kept = |letter: char| letter.is_alphanumeric() || letter == '.';
    let words: Vec<&str> = text.split(|letter| !is_kept(letter)).filter(|word| !word.is_empty()).collect();
    let cut: String = words.join("-").chars().take(DETAIL_CHARS_MAX).collect();
    cut.trim_end_matches(['-', '.']).to_owned()
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_public_name_tells_generators_apart_without_their_secrets() {
        for (generator, kind, detail) in [
            ("builtin:known-only", "known-only", None),
            ("builtin:noise=0.3", "noise", Some("0.3")),
            ("meshy", "meshy", None),
            ("triposplat:http://me:secret@gpu1:7860/?key=secret", "triposplat", Some("gpu1-7860")),
            ("replicate:firtoz/trellis:12ef", "replicate", Some("trellis")),
            ("comfyui:my flow.json", "comfyui", Some("my-flow")),
            ("http://127.0.0.1:10006/secret", "server", Some("10006")),
            ("192.168.1.20:8000", "server", Some("20-8000")),
            ("http://203.0.113.7:8000", "server", Some("8000")),
            ("https://secret.gradio.example", "server", None),
            ("sk-secret", "server", None),
            ("TOKEN=secret python --key=secret.py tools/make.py {prompt}", "command", Some("make")),
            ("/opt/trellis --key secret {image}", "command", Some("trellis")),
        ] {
            let name = PublicName::of(generator);
            assert_eq!((name.kind.as_str(), name.detail.as_deref()), (kind, detail), "{generator}");
            assert!(PublicName::is_kind(kind), "{kind}");
        }
        assert!(!PublicName::is_kind("ann"));
    }

    #[test]
    fn spellings_of_one_address_are_one_generator() {
        let groups: [&[&str]; 5] = [
            &["http://gpu:1", "gpu:1", "http://gpu:1/", "http://gpu:1/generate/"],
            &["https://gpu:1"],
            &["cog:http://gpu:1", "cog:gpu:1", "cog@http://gpu:1/"],
            &["ls {prompt} a/"],
            &["ls {prompt} a"],
        ];
        let mut seen = Vec::new();
        for group in groups {
            let plain = plain_spelling(group[0]);
            assert!(group.iter().all(|other| plain_spelling(other) == plain), "{group:?}");
            assert!(!seen.contains(&plain), "{group:?}");
            seen.push(plain);
        }
    }
}
