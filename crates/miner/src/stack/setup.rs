//! Builds a stack's generator from its definition, its keys and its preset.

use std::collections::BTreeMap;

use anyhow::Context as _;
use secrecy::{ExposeSecret as _, SecretString};
use sn17_app::ports::BlobKey;
use sn17_app::{App, sha256};
use sn17_generator::{Generator, StateFolder, hosted};
use sn17_teams::model::category::Category;
use sn17_teams::model::pause::Pause;
use sn17_teams::model::stack_generator::{Definition, PRESETS_FOLDER};
use tempfile::NamedTempFile;

use super::Keys;
use super::files::read_blob;
use crate::setbacks::pause_of;

const OWN_PRESET: &str = "preset:";

/// The error says why the generator cannot work.
pub(super) async fn build(
    app: &App,
    definition: &Definition,
    keys: &Keys,
    folder: &StateFolder,
) -> Result<Generator, Pause> {
    let misconfigured = |error: anyhow::Error| pause_of(Category::GeneratorError, format!("{error:#}"));
    let keys = keys.as_ref().map_err(|cause| pause_of(Category::AccessDenied, cause.clone()))?;
    let environment = |variable: &str| keys.get(variable).map(|key| key.expose_secret().to_owned());
    let (definition, _preset) = with_local_preset(app, definition).await.map_err(misconfigured)?;
    for variable in hosted::key_variables(&definition, &environment).map_err(misconfigured)? {
        if keys.get(&variable).is_none_or(|key| key.expose_secret().trim().is_empty()) {
            let cause = format!(
                "the stack's secret has no key {variable}; set that variable and run `sn17-aws deploy`, or add the key to the \
                 secret GeneratorKeysSecretArn"
            );
            return Err(pause_of(Category::AccessDenied, cause));
        }
    }
    hosted::generator(&definition, folder.clone(), &environment).map_err(misconfigured)
}

/// Replaces `preset:HASH` with the path of a downloaded copy, which lasts as long as the returned file.
async fn with_local_preset(
    app: &App,
    definition: &Definition,
) -> anyhow::Result<(Definition, Option<NamedTempFile>)> {
    let Some(rest) = definition.generator.trim().strip_prefix(OWN_PRESET) else {
        return Ok((definition.clone(), None));
    };
    let (name, url) = rest.split_at(rest.find('@').unwrap_or(rest.len()));
    let key = BlobKey(format!("{PRESETS_FOLDER}/{name}.json"));
    let text = read_blob(app, &key).await.with_context(|| {
        format!("cannot read the preset {} in the stack's bucket; `sn17-aws deploy --generator preset:FILE` uploads it", key.0)
    })?;
    let file = NamedTempFile::with_suffix(".json")?;
    std::fs::write(&file, text)?;
    let generator = format!("{OWN_PRESET}{}{url}", file.path().display());
    Ok((Definition { generator, ..definition.clone() }, Some(file)))
}

/// Changes with the deployment, the definition and the keys. Too short to confirm a guess of a key.
pub(super) fn fingerprint(
    deployment: &str,
    definition: &Definition,
    keys: &BTreeMap<String, SecretString>,
) -> String {
    let keys: BTreeMap<_, _> = keys.iter().map(|(variable, key)| (variable, key.expose_secret())).collect();
    let all = serde_json::json!([deployment, definition, keys]);
    hex::encode(&sha256(all.to_string().as_bytes())[..4])
}
