//! Reads the file of weights.

use std::io::Read as _;
use std::path::Path;

use anyhow::Context as _;
use serde::Deserialize;
use sn17_environment::file::json_error;
use sn17_wire::text;

/// Maximum size of a file in bytes, several times what is needed for all miners of a subnet.
const FILE_BYTES_MAX: u64 = 16 << 20;

/// Other members, such as those of a leaderboard's rows, are ignored.
#[derive(Deserialize)]
struct WeightEntry {
    uid: u16,
    weight: f64,
}

/// Reads a text as editors and shells write it: UTF-8 or UTF-16, with or without a byte-order mark.
pub(crate) fn read_text(file: &Path) -> anyhow::Result<String> {
    let cannot_read = || format!("cannot read {}", file.display());
    let mut bytes = Vec::new();
    let opened = std::fs::File::open(file).with_context(cannot_read)?;
    opened.take(FILE_BYTES_MAX + 1).read_to_end(&mut bytes).with_context(cannot_read)?;
    anyhow::ensure!(
        bytes.len() as u64 <= FILE_BYTES_MAX,
        "{} has more than {FILE_BYTES_MAX} bytes",
        file.display()
    );
    Ok(text::decode(&bytes).with_context(cannot_read)?.into_owned())
}

/// Reads a list of uids and weights, in the order of the file.
pub(crate) fn weights(file: &Path) -> anyhow::Result<Vec<(u16, f64)>> {
    let text = read_text(file)?;
    parse_weights(&text).with_context(|| format!("{} is not a list of weights", file.display()))
}

fn parse_weights(text: &str) -> anyhow::Result<Vec<(u16, f64)>> {
    let entries: Vec<WeightEntry> =
        serde_json::from_str(text).map_err(|error| json_error(text, &error, "a list of weights"))?;
    Ok(entries.into_iter().map(|entry| (entry.uid, entry.weight)).collect())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn every_encoding_with_a_mark_is_read() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("weights.json");
        let text = "\u{feff}[{\"uid\": 3, \"weight\": 0.5}]\r\n";
        for bytes in [text.as_bytes().to_vec(), text.encode_utf16().flat_map(u16::to_le_bytes).collect()] {
            std::fs::write(&file, bytes).unwrap();
            assert_eq!(weights(&file).unwrap(), [(3, 0.5)]);
        }
        for (bytes, is_too_large) in [(FILE_BYTES_MAX, false), (FILE_BYTES_MAX + 1, true), (1 << 36, true)] {
            std::fs::File::create(&file).unwrap().set_len(bytes).unwrap();
            let error = weights(&file).unwrap_err().to_string();
            let says_so = error.ends_with("weights.json has more than 16777216 bytes");
            assert_eq!(says_so, is_too_large, "{bytes} bytes: {error}");
        }
    }

    #[test]
    fn a_key_file_is_not_quoted() {
        let phrase = "\"bottom drive obey lake curtain smoke basket hold race lonely fit walk\"";
        for (text, fragment) in [(phrase, "bottom"), (&"8146302957318264c0ffee5b7d19a4e2".repeat(2), "8146")]
        {
            let error = format!("{:#}", parse_weights(text).unwrap_err());
            assert!(error.contains("it is a key file") && !error.contains(fragment), "{error}");
        }
    }

    #[test]
    fn weights_are_a_list() {
        let weights =
            parse_weights(r#"[{"uid": 3, "weight": 0.5}, {"rank": 2, "uid": 1, "weight": 2}]"#).unwrap();
        assert_eq!(weights, [(3, 0.5), (1, 2.0)]);
        for bad in
            ["{}", r#"[{"uid": 70000, "weight": 1}]"#, r#"[{"uid": 1}]"#, r#"[{"uid": 1, "wieght": 1}]"#]
        {
            assert!(parse_weights(bad).is_err(), "{bad}");
        }
    }
}
