//! Finds the network of `sn17 make` when the working folder has no `data`.

use std::path::PathBuf;

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, Command, FromArgMatches};
use sn17_client::login;

/// Whether `--data` has its default value. Flatten this before that field, because parsing a field removes its source.
#[derive(Debug)]
pub(super) struct DataSource {
    pub(super) is_default: bool,
}

impl FromArgMatches for DataSource {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        Ok(Self { is_default: matches.value_source("data") == Some(ValueSource::DefaultValue) })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for DataSource {
    fn augment_args(command: Command) -> Command {
        command
    }

    fn augment_args_for_update(command: Command) -> Command {
        command
    }
}

/// Returns `default`, unless it is missing and `sn17 make` has a local network.
pub(super) fn or_local_network(default: PathBuf) -> PathBuf {
    if default.exists() {
        return default;
    }
    let local = login::own_logins().pop().and_then(|own| own.local);
    let Some(local) = local.filter(|local| local.data.exists()) else { return default };
    eprintln!("Using your local network in {}.", local.data.display());
    local.data
}
