//! `sn17 signer`: holds a validator's hotkey and signs its requests to gateways and prompt collectors.
//!
//! It reads nothing from its socket. Whoever may connect gets two signatures over the current time: one for gateways, and
//! one for prompt collectors. So a process that faces the network can take tasks and prompts in the
//! validator's name, but can neither read its key nor sign anything else with it.

use std::io::ErrorKind;
use std::os::unix::fs::{FileTypeExt as _, PermissionsExt as _};
use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::Duration;

use anyhow::Context as _;
use clap::Args;
use serde::{Deserialize, Serialize};
use sn17_chain::wallet::address;
use sn17_program::host::{self, SystemClock};
use sn17_program::{runtime, stop_signal};
use sn17_wire::prompts::GetPrompts;
use sn17_wire::sr25519::Keypair;
use sn17_wire::validators::Proof;
use tokio::io::{AsyncReadExt as _, AsyncWriteExt as _};
use tokio::net::{UnixListener, UnixStream};
use tokio::task::JoinHandle;

/// Time for one signature to be sent and read.
const SIGNED_WITHIN: Duration = Duration::from_secs(5);
/// Maximum size of an answer in bytes.
const ANSWER_BYTES_MAX: u64 = 1024;
/// The owner and its group may connect.
const MODE: u32 = 0o660;

#[derive(Args, Debug)]
pub struct SignerArgs {
    /// The validator's Bittensor hotkey file. If the file is encrypted, set `SN17_WALLET_PASSWORD` or enter the
    /// password when prompted.
    #[arg(long, value_name = "FILE", env = "SN17_HOTKEY_FILE")]
    hotkey: PathBuf,
    /// The path of the Unix socket to create, for the --signer option of `sn17 serve`. The
    /// socket's owner and group may request signatures.
    socket: PathBuf,
}

/// What the signer sends to each connection.
#[derive(Serialize, Deserialize)]
struct Signatures {
    #[serde(flatten)]
    proof: Proof,
    prompts: GetPrompts,
}

fn sign(keypair: &Keypair) -> Signatures {
    let now = SystemClock::default().now();
    Signatures {
        proof: Proof::sign(keypair, now, host::random_secret()),
        prompts: GetPrompts::sign(keypair, now.0 * 1_000_000, host::random_secret()),
    }
}

pub fn run(args: &SignerArgs) -> anyhow::Result<()> {
    let keypair = sn17_chain::wallet::hotkey(&args.hotkey)?;
    runtime()?.block_on(async {
        let signal = stop_signal();
        let listener = listen(&args.socket).await?;
        println!("signing for {} at {}", address(&keypair), args.socket.display());
        tokio::select! {
            told = signal => told?,
            () = serve(&listener, &keypair) => {}
        }
        std::fs::remove_file(&args.socket).with_context(|| format!("cannot remove {}", args.socket.display()))
    })
}

/// Signs at a socket in this process, for the demo.
pub async fn start(keypair: Arc<Keypair>, socket: &Path) -> anyhow::Result<JoinHandle<()>> {
    let listener = listen(socket).await?;
    Ok(tokio::spawn(async move {
        serve(&listener, &keypair).await;
    }))
}

/// Makes the socket. One that an earlier process has left behind is replaced.
async fn listen(socket: &Path) -> anyhow::Result<UnixListener> {
    if UnixStream::connect(socket).await.is_ok() {
        anyhow::bail!("{} is in use by another signer", socket.display());
    }
    match std::fs::symlink_metadata(socket) {
        Ok(file) if file.file_type().is_socket() => {
            std::fs::remove_file(socket).with_context(|| format!("cannot replace {}", socket.display()))?;
        }
        Ok(_) => anyhow::bail!("{} exists and is not a socket: choose an unused path", socket.display()),
        Err(error) if error.kind() == ErrorKind::NotFound => {}
        Err(error) => return Err(error).with_context(|| format!("cannot access {}", socket.display())),
    }
    let listener =
        UnixListener::bind(socket).with_context(|| format!("cannot listen at {}", socket.display()))?;
    std::fs::set_permissions(socket, std::fs::Permissions::from_mode(MODE))?;
    Ok(listener)
}

/// Answers every connection with a signature and closes it.
async fn serve(listener: &UnixListener, keypair: &Keypair) {
    loop {
        let answered = async {
            let (mut stream, _) = listener.accept().await?;
            let response = serde_json::to_vec(&sign(keypair))?;
            tokio::time::timeout(SIGNED_WITHIN, stream.write_all(&response)).await??;
            anyhow::Ok(())
        };
        if let Err(error) = answered.await {
            tracing::warn!(%error, "a signature could not be sent");
        }
    }
}

/// Asks a signer for a signature.
pub(crate) async fn proof(socket: &Path) -> anyhow::Result<Proof> {
    Ok(signatures(socket).await?.proof)
}

pub(crate) async fn prompts_request(socket: &Path) -> anyhow::Result<GetPrompts> {
    Ok(signatures(socket).await?.prompts)
}

async fn signatures(socket: &Path) -> anyhow::Result<Signatures> {
    let asked = async {
        let stream = UnixStream::connect(socket).await?;
        let mut answer = Vec::new();
        stream.take(ANSWER_BYTES_MAX).read_to_end(&mut answer).await?;
        anyhow::Ok(serde_json::from_slice(&answer)?)
    };
    let signed = tokio::time::timeout(SIGNED_WITHIN, asked).await.context("it does not respond");
    signed.flatten().with_context(|| {
        let socket = socket.display();
        format!("no signature from {socket}: is `sn17 signer --hotkey FILE {socket}` running?")
    })
}

#[cfg(test)]
mod tests {
    use sn17_core::policy::LendingRules;

    use super::*;

    #[tokio::test]
    async fn a_signer_signs_the_time_for_whoever_may_connect() {
        let folder = tempfile::tempdir().unwrap();
        let (file, socket) = (folder.path().join("hotkey"), folder.path().join("signer"));
        std::fs::write(&file, format!(r#"{{"secretSeed": "0x{}"}}"#, "17".repeat(32))).unwrap();
        let keypair = sn17_chain::wallet::hotkey(&file).unwrap();
        let asked = proof(&socket).await.unwrap_err();
        assert!(asked.to_string().contains("sn17 signer --hotkey"), "{asked}");

        let refused = listen(&file).await.unwrap_err();
        assert!(refused.to_string().ends_with("is not a socket: choose an unused path"), "{refused}");
        assert_eq!(
            sn17_chain::wallet::hotkey(&file).unwrap().hotkey(),
            keypair.hotkey(),
            "the key is still there"
        );
        // A socket stays behind when its process ends.
        drop(UnixListener::bind(&socket).unwrap());
        let listener = listen(&socket).await.unwrap();
        assert_eq!(std::fs::metadata(&socket).unwrap().permissions().mode() & 0o777, MODE);
        let hotkey = keypair.hotkey();
        let signing = tokio::spawn(async move {
            serve(&listener, &keypair).await;
        });
        for _ in 0..3 {
            let proof = proof(&socket).await.unwrap();
            assert_eq!(proof.verify(SystemClock::default().now(), &LendingRules::default()), Ok(hotkey));
        }
        assert!(listen(&socket).await.unwrap_err().to_string().contains("in use"));
        signing.abort();
    }
}
