//! A network in the tests' own process.

use std::ffi::OsString;
use std::fs::File;
use std::thread::{self, JoinHandle};

use clap::Parser;
use sn17_serve::{ServeArgs, Server, Verdicts};
use tokio::sync::oneshot;
use tracing::dispatcher::{self, Dispatch};

use crate::binary;

/// It has a runtime of its own, so that it answers while its test waits for a command. It ends when it is dropped.
#[derive(Debug)]
pub(crate) struct InProcess {
    /// The thread runs until the sender is dropped.
    running: Option<(oneshot::Sender<()>, JoinHandle<()>)>,
}

#[derive(Parser)]
struct Serve {
    #[command(flatten)]
    args: ServeArgs,
}

impl InProcess {
    /// Starts what `sn17` would for these words, and does not wait for it.
    pub(crate) fn start(words: &[OsString], log: File, log_filter: &str) -> Self {
        let mut config = Serve::try_parse_from(words).unwrap().args.into_config().unwrap();
        config.models.get_or_insert_with(|| sn17_models::Choice::named(binary::MODELS.1).unwrap());
        if let Verdicts::Scored { program } = &mut config.verdicts {
            *program = Some(binary::path().to_owned());
        }
        let log = tracing_subscriber::fmt().with_env_filter(log_filter).with_ansi(false).with_writer(log);
        let log = Dispatch::new(log.finish());
        let log_here = move || std::mem::forget(dispatcher::set_default(&log));
        let (end, ended) = oneshot::channel();
        let thread = thread::spawn(move || {
            log_here();
            let mut runtime = tokio::runtime::Builder::new_multi_thread();
            runtime.enable_all().on_thread_start(log_here).build().unwrap().block_on(async {
                match Server::start(&config).await {
                    Ok(_server) => drop(ended.await),
                    Err(error) => tracing::error!("{error:#}"),
                }
            });
        });
        Self { running: Some((end, thread)) }
    }

    pub(crate) fn has_ended(&self) -> bool {
        self.running.as_ref().is_none_or(|(_, thread)| thread.is_finished())
    }
}

impl Drop for InProcess {
    fn drop(&mut self) {
        if let Some((end, thread)) = self.running.take() {
            drop(end);
            // A panic has been printed, and has failed the test that waited for the network.
            let _ = thread.join();
        }
    }
}
