//! The validator's hotkey of a deployment. The stack gets only its address, unless it sets weights.

use std::path::Path;

use anyhow::Context;
use fs_err as fs;
use serde_json::{Value, json};

use crate::account::Account;
use crate::sdk;
use crate::sn17::Sn17;

/// The address that `--hotkey` means: itself, or that of a hotkey's file.
pub(crate) fn address(given: &str) -> anyhow::Result<String> {
    let is_address =
        given.len() == 48 && given.starts_with('5') && given.bytes().all(|byte| byte.is_ascii_alphanumeric());
    if is_address {
        return Ok(given.to_owned());
    }
    anyhow::ensure!(
        Path::new(given).is_file(),
        "--hotkey is neither an SS58 address nor a file: give the address, or a file such as \
         ~/.bittensor/wallets/NAME/hotkeys/NAME"
    );
    in_file(Path::new(given))
}

/// The address of the hotkey in a file, which is made if it is not there; whether it was made.
pub(crate) fn own(sn17: &Sn17, file: &Path) -> anyhow::Result<(String, bool)> {
    let is_new = !file.exists();
    if is_new {
        fs::create_dir_all(file.parent().context("a file lies in a folder")?)?;
        sn17.new_hotkey(file)?;
    }
    Ok((in_file(file)?, is_new))
}

/// Puts the file of the hotkey `address` into Secrets Manager; the secret's ARN.
pub(crate) fn upload(account: &Account, stack: &str, file: &Path, address: &str) -> anyhow::Result<String> {
    let content: Value =
        fs::read(file).ok().and_then(|bytes| serde_json::from_slice(&bytes).ok()).unwrap_or_default();
    let has_secret =
        ["secretSeed", "secretPhrase", "privateKey"].iter().any(|name| content[name].is_string());
    anyhow::ensure!(
        has_secret && content["ss58Address"] == address,
        "--weights needs the unencrypted file of the hotkey {address}, which {} is not: name it with --hotkey FILE",
        file.display()
    );
    let secret = json!({ "Name": secret_name(stack, address), "SecretString": content.to_string() });
    account.sdk.call_unless("ResourceExistsException", "secretsmanager", "create_secret", secret)?;
    secret_arn(account, stack, address)
}

/// Returns a placeholder if the hotkey has not been uploaded.
pub(crate) fn secret_arn(account: &Account, stack: &str, address: &str) -> anyhow::Result<String> {
    let name = secret_name(stack, address);
    let input = json!({ "SecretId": name });
    let secret =
        account.sdk.call_unless("ResourceNotFoundException", "secretsmanager", "describe_secret", input)?;
    if secret.is_null() { Ok(account.placeholder_secret_arn(&name)) } else { sdk::text(&secret, "/ARN") }
}

/// With the address in its name, no other hotkey replaces it.
fn secret_name(stack: &str, address: &str) -> String {
    format!("sn17/{stack}/hotkey/{address}")
}

fn in_file(file: &Path) -> anyhow::Result<String> {
    // Beside an encrypted one, btcli keeps the public part.
    let mut public = file.as_os_str().to_owned();
    public.push("pub.txt");
    let named = |bytes: Vec<u8>| {
        Some(serde_json::from_slice::<Value>(&bytes).ok()?["ss58Address"].as_str()?.to_owned())
    };
    named(fs::read(file)?).or_else(|| named(fs::read(public).ok()?)).with_context(|| {
        format!(
            "{} is encrypted, or is not a hotkey file: give the hotkey's SS58 address with --hotkey",
            file.display()
        )
    })
}

#[cfg(test)]
mod tests {
    use super::*;

    const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";

    #[test]
    fn a_hotkey_is_an_address_or_a_file() {
        let folder = tempfile::tempdir().unwrap();
        let file = folder.path().join("default");
        let of_file = || address(file.to_str().unwrap()).map_err(|error| error.to_string());
        let content = format!(r#"{{"ss58Address":"{ALICE}"}}"#);
        assert_eq!(address(ALICE).unwrap(), ALICE);
        assert!(of_file().unwrap_err().starts_with("--hotkey is neither"));
        fs::write(&file, &content).unwrap();
        assert_eq!(of_file().unwrap(), ALICE);
        fs::write(&file, b"$NACL\xff").unwrap();
        assert!(of_file().unwrap_err().contains("is encrypted"));
        fs::write(folder.path().join("defaultpub.txt"), &content).unwrap();
        assert_eq!(of_file().unwrap(), ALICE);
    }
}
