//! Puts a folder of models where the scoring function looks for it.

use std::collections::BTreeMap;
use std::io::Read;
use std::path::Path;

use anyhow::Context;
use fs_err as fs;
use serde_json::{Value, json};
use sha2::{Digest, Sha256};

use crate::account::Account;
use crate::progress::Progress;
use crate::sdk::Refusal;
use crate::stack::Stack;

/// The version of the open set that the template names.
pub const VERSION: &str = "open-7";
pub const MANIFEST: &str = "models.json";
/// The metadata of an object that holds its SHA-256. S3's own checksum of a large one depends on its parts.
const SUM: &str = "sha256";

/// The folder of a stack's bucket for [`VERSION`], even if the stack still scores with another version.
pub(crate) fn uri(stack: &Stack) -> anyhow::Result<String> {
    Ok(format!("s3://{}/models/{VERSION}/", stack.output("BucketName")?))
}

/// Uploads to `uri` what is missing there or differs, the manifest last; the names of these files.
pub fn upload(
    account: &Account,
    folder: &Path,
    uri: &str,
    progress: Progress,
) -> anyhow::Result<Vec<String>> {
    let place = uri.strip_prefix("s3://").and_then(|place| place.split_once('/'));
    let (bucket, prefix) = place.with_context(|| format!("{uri} is not an S3 folder"))?;
    let mut uploaded = Vec::new();
    for (name, sum) in files(&fs::read(folder.join(MANIFEST))?)? {
        let (file, key) = (folder.join(&name), format!("{prefix}{name}"));
        let bytes = fs::metadata(&file)?.len();
        let there = match account.sdk.call("s3", "head_object", json!({ "Bucket": bucket, "Key": key })) {
            Err(error) if Refusal::of(&error).is_some_and(|refusal| refusal.code == "404") => Value::Null,
            there => there?,
        };
        if there["Metadata"][SUM] == sum && there["ContentLength"] == bytes {
            continue;
        }
        anyhow::ensure!(
            sha256(&file)? == sum,
            "{} is damaged: delete it, and run this command again to download it",
            file.display()
        );
        let input = json!({ "Filename": file, "Bucket": bucket, "Key": key, "ExtraArgs": { "Metadata": { SUM: sum } } });
        let megabytes = bytes.div_ceil(1_000_000);
        progress.during("models", &format!("uploading {name}, {megabytes} MB"), |state| {
            let mut sent = 0;
            account.sdk.call_with("s3", "upload_file", input, |more| {
                sent += more;
                *state.lock() = format!("uploading {name}, {} of {megabytes} MB", sent / 1_000_000);
            })
        })?;
        uploaded.push(name);
    }
    progress.say("models", &format!("complete in {uri}"));
    Ok(uploaded)
}

/// The files of a set with their SHA-256, in the order of their upload: a set counts as there once its manifest is.
fn files(manifest: &[u8]) -> anyhow::Result<Vec<(String, String)>> {
    let mut named = BTreeMap::new();
    collect(
        &serde_json::from_slice(manifest).with_context(|| format!("{MANIFEST} is not valid JSON"))?,
        &mut named,
    );
    Ok(named.into_iter().chain([(MANIFEST.to_owned(), hex::encode(Sha256::digest(manifest)))]).collect())
}

/// Finds every file that a part of the manifest names, however deep.
fn collect(part: &Value, named: &mut BTreeMap<String, String>) {
    if let Some((name, sum)) = part["name"].as_str().zip(part["sha256"].as_str()) {
        named.insert(name.to_owned(), sum.to_owned());
    }
    let members = part.as_object().into_iter().flat_map(|members| members.values());
    for inner in members.chain(part.as_array().into_iter().flatten()) {
        collect(inner, named);
    }
}

/// The SHA-256 of a file of any size.
pub fn sha256(file: &Path) -> anyhow::Result<String> {
    let (mut file, mut hasher, mut piece) = (fs::File::open(file)?, Sha256::new(), vec![0; 1 << 20]);
    loop {
        match file.read(&mut piece)? {
            0 => return Ok(hex::encode(hasher.finalize())),
            bytes => hasher.update(&piece[..bytes]),
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn the_template_names_this_version() {
        assert!(
            include_str!("../../../template.yaml")
                .contains(&format!("\"s3://${{Bucket}}/models/{VERSION}/\""))
        );
    }

    #[test]
    fn every_file_goes_once_and_the_manifest_last() {
        let weights = json!([{ "name": "weights", "sha256": "2" }]);
        let manifest = json!({
            "tokenizer": { "tokens": { "name": "words", "sha256": "3" } },
            "models": {
                "text": { "file": { "name": "text", "sha256": "1" }, "weights": weights, "inputs": [{ "name": "tokens" }] },
                "image": { "weights": weights },
            },
        });
        let files = files(manifest.to_string().as_bytes()).unwrap();
        let names: Vec<&str> = files.iter().map(|(name, _)| name.as_str()).collect();
        assert_eq!(names, ["text", "weights", "words", MANIFEST]);
    }
}
