//! The registered miners as a JSON file, read again whenever it changes.

use std::path::{Path, PathBuf};
use std::sync::Arc;
use std::time::{Duration, SystemTime};

use anyhow::Context as _;
use sn17_app::App;
use sn17_core::state::Neuron;
use sn17_environment::file::{TextFile, WRITTEN_BYTES_MAX};
use sn17_wire::metagraph::MetagraphError;

/// How often to check whether the file has changed.
const LOOK_EVERY: Duration = Duration::from_secs(1);

const EXAMPLE: &str = r#"{"neurons": [{"uid": 1, "hotkey": "SS58-ADDRESS"}]}"#;

/// Reads and checks a metagraph file.
pub fn read(file: &Path) -> anyhow::Result<Vec<Neuron>> {
    let text = TextFile::read_as(file, WRITTEN_BYTES_MAX, "a metagraph")?;
    let neurons = sn17_wire::metagraph::Metagraph::read(text.as_bytes()).map_err(|error| {
        if let MetagraphError::Malformed(json) = &error { text.malformed(&json.cause) } else { error.into() }
    });
    neurons.with_context(|| format!("{} is not a metagraph; write it as {EXAMPLE}", file.display()))
}

/// The metagraph file and the version of it that was applied last.
#[derive(Debug)]
pub(crate) struct Metagraph {
    file: PathBuf,
    applied: Option<Version>,
}

/// The file's modification time and length, by which a change is noticed.
type Version = (SystemTime, u64);

impl Metagraph {
    /// A file that has not been applied yet.
    pub(crate) const fn new(file: PathBuf) -> Self {
        Self { file, applied: None }
    }

    /// Applies the file if it has changed since it was last applied. Returns the number of miners, or `None` if it has
    /// not changed. After a failure the last good roster stays in place, and the next call tries again.
    pub(crate) async fn apply(&mut self, app: &App) -> anyhow::Result<Option<usize>> {
        // Taken before the file is read, so that the next call notices a change made in between.
        let version = version(&self.file)?;
        if version == self.applied {
            return Ok(None);
        }
        anyhow::ensure!(version.is_some(), "{} is gone", self.file.display());
        let neurons = read(&self.file)?;
        let miners = neurons.len();
        app.apply_roster(neurons).await?;
        self.applied = version;
        Ok(Some(miners))
    }

    /// Applies the file again each time it changes.
    pub(crate) async fn follow(mut self, app: Arc<App>) {
        let mut last_trouble = String::new();
        loop {
            tokio::time::sleep(LOOK_EVERY).await;
            let trouble = match self.apply(&app).await {
                Ok(None) => String::new(),
                Ok(Some(miners)) => {
                    tracing::info!(miners, "metagraph applied");
                    String::new()
                }
                Err(error) => format!("{error:#}"),
            };
            // The same failure occurs again each second; it is logged only once.
            if !trouble.is_empty() && trouble != last_trouble {
                tracing::error!("metagraph not applied, the last good one stays: {trouble}");
            }
            last_trouble = trouble;
        }
    }
}

/// The file's version; `None` if the file does not exist.
fn version(file: &Path) -> anyhow::Result<Option<Version>> {
    match std::fs::metadata(file).and_then(|metadata| Ok((metadata.modified()?, metadata.len()))) {
        Ok(version) => Ok(Some(version)),
        Err(error) if error.kind() == std::io::ErrorKind::NotFound => Ok(None),
        Err(error) => Err(error).with_context(|| format!("cannot access {}", file.display())),
    }
}

#[cfg(test)]
mod tests {
    use super::*;
    use crate::app_over;
    use crate::data::DataFolder;

    const ALICE: &str = "5GrwvaEF5zXb26Fz9rcQpDWS57CtERHpNehXCPcNoHGKutQY";

    #[tokio::test]
    async fn a_file_is_applied_once_and_tried_until_it_is() {
        let root = tempfile::tempdir().unwrap();
        let folder = DataFolder::create(root.path()).unwrap();
        let app = app_over(&folder).unwrap();
        let mut metagraph = Metagraph::new(folder.metagraph());
        let write = |text: &str| std::fs::write(folder.metagraph(), text).unwrap();

        assert_eq!(metagraph.apply(&app).await.unwrap(), None, "no file, no roster");
        write("half a fi");
        for _ in 0..2 {
            let error = format!("{:#}", metagraph.apply(&app).await.unwrap_err());
            assert!(error.ends_with("line 1, column 1: expected value"), "{error}");
            assert!(error.contains(r#"write it as {"neurons""#), "{error}");
        }
        let neurons = format!(r#"{{"neurons": [{{"uid": 3, "hotkey": "{ALICE}"}}]}}"#);
        write(&format!("\u{feff}{neurons}\r\n"));
        assert_eq!(metagraph.apply(&app).await.unwrap(), Some(1));
        assert_eq!(metagraph.apply(&app).await.unwrap(), None, "it has not changed");
        std::fs::remove_file(folder.metagraph()).unwrap();
        assert!(metagraph.apply(&app).await.unwrap_err().to_string().contains("is gone"));
        assert_eq!(app.roster().await.unwrap().len(), 1, "the last good roster stays");
        write(r#"{"neurons": []}"#);
        assert_eq!(metagraph.apply(&app).await.unwrap(), Some(0));
    }
}
