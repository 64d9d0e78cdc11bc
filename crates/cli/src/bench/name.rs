//! A generator's name in a report. Reports are passed around, so it has no secrets.

use reqwest::Url;
use sn17_outbound::address;

use super::prompt::short_hash;

/// How the names of variables, options and headers end whose values are left out of a command.
const SECRETS: [&str; 6] = ["token", "key", "secret", "password", "authorization", "bearer"];
/// Length of the mark that tells generators apart which differ only in what is left out. It is too short to find a secret by.
const MARK_DIGITS: usize = 4;

/// The name for what the user has typed. A name that this has made stays as it is.
pub(super) fn of(generator: &str) -> String {
    // The name and the argument of a preset, before its address.
    let scheme = ["@http://", "@https://", ":http://", ":https://"]
        .iter()
        .filter_map(|start| generator.find(start))
        .min();
    if let Some((preset, url)) = scheme.map(|at| generator.split_at(at + 1))
        && !preset.contains([' ', '{', '?'])
        && !preset.contains("://")
    {
        return format!("{preset}{}", of(url));
    }
    let generator = without_user(generator);
    let shown = if generator.trim().contains([' ', '{']) {
        without_secret_values(&address::shown_in(&generator))
    } else {
        address::shown(&generator)
    };
    if shown == generator {
        return shown;
    }
    format!("{shown} ({})", &short_hash(generator.as_bytes())[..MARK_DIGITS])
}

/// Another user and password make no other generator.
fn without_user(name: &str) -> String {
    let url = Url::parse(&if name.contains("://") { name.to_owned() } else { format!("http://{name}") });
    match url {
        Ok(mut url) if url.authority().contains('@') && !name.contains(' ') => {
            // Both fail only for a URL without a host.
            let _ = (url.set_password(None), url.set_username(""));
            url.into()
        }
        Ok(_) | Err(_) => name.to_owned(),
    }
}

/// Leaves out the values in `HF_TOKEN=VALUE`, `--api-key VALUE` and `Authorization: Bearer VALUE`.
fn without_secret_values(command: &str) -> String {
    let is_secret =
        |name: &str| SECRETS.iter().any(|end| name.to_lowercase().trim_end_matches(':').ends_with(end));
    let mut is_value = false;
    let show = |word: &str| {
        let is_scheme = ["bearer", "basic"].contains(&&*word.to_lowercase());
        let shown = match word.split_once(['=', ':']) {
            _ if word.is_empty() => return String::new(),
            _ if is_value && !is_scheme => "…".to_owned(),
            Some((name, value)) if is_secret(name) && !value.is_empty() => {
                format!("{}…", &word[..=name.len()])
            }
            _ => word.to_owned(),
        };
        is_value = is_scheme && is_value
            || shown == word && is_secret(word) && (word.starts_with('-') || word.ends_with(':'));
        shown
    };
    command.split(' ').map(show).collect::<Vec<_>>().join(" ")
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn a_name_has_no_secret() {
        for (typed, start) in [
            ("me:hidden@gpu:10006", "http://gpu:10006/"),
            ("https://hidden@gpu/?token=hidden", "https://gpu/ ("),
            ("cog:http://me:hidden@gpu:5000", "cog:http://gpu:5000/"),
            ("fal:a/b@https://me:hidden@proxy/?hidden", "fal:a/b@https://proxy/ ("),
            ("gpu:10006/generate?hidden", "gpu:10006/generate ("),
            ("ask.sh http://gpu/?key=hidden {prompt}", "ask.sh http://gpu/ {prompt} ("),
            ("HF_TOKEN=hidden make --api-key  hidden {prompt}", "HF_TOKEN=… make --api-key  … {prompt} ("),
            (
                "curl -H 'Authorization: Bearer hidden' -d {prompt}",
                "curl -H 'Authorization: Bearer … -d {prompt} (",
            ),
            ("curl -H x-api-key:hidden -d {prompt}", "curl -H x-api-key:… -d {prompt} ("),
        ] {
            let name = of(typed);
            assert!(name.starts_with(start) && !name.contains("hidden"), "{name}");
            assert_eq!(of(&name), name);
        }
        for plain in ["gpu:10006", "builtin:noise=0.3", "make.py --style basic --max-tokens 9 {prompt} {out}"]
        {
            assert_eq!(of(plain), plain);
        }
    }

    #[test]
    fn generators_that_differ_in_their_query_have_different_names() {
        assert_ne!(of("gpu/?model=large"), of("gpu/?model=small"));
        assert_eq!(of("me:old@gpu"), of("me:new@gpu"));
    }
}
