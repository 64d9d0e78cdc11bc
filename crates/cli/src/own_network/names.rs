//! Registers the own miners under their names. A miner keeps the name that it has, until `--name` gives it another.

use std::collections::BTreeMap;

use sn17_app::App;
use sn17_core::Hotkey;
use sn17_generator::PublicName;
use sn17_wire::members::NAME_CHARS_MAX;

use super::identities::{OwnMiner, OwnMiners, Wanted};

/// The names of all registered miners.
type Names = BTreeMap<Hotkey, String>;

/// Returns the names, in the order of `all`.
pub(super) async fn register(app: &App, all: &[Wanted], own: &OwnMiners) -> anyhow::Result<Vec<String>> {
    let mut chosen = Vec::new();
    for (wanted, miner) in all.iter().zip(&own.started) {
        let hotkey = miner.identity;
        if let Some(given) = &wanted.name {
            vacate(app, given, all, own).await?;
        }
        let mut others = app.miner_names().await?;
        let present = others.remove(&hotkey);
        let name = match (&wanted.name, &present) {
            (Some(given), _) => first_free(given, &others),
            (None, Some(present)) => present.clone(),
            (None, None) => default_name(wanted, hotkey, all, &others),
        };
        if let Some(given) = wanted.name.as_ref().filter(|given| **given != name) {
            tracing::warn!(
                "another miner is called {given}, so this miner is called {name}: choose another --name"
            );
        }
        if let Some(present) = present.as_ref().filter(|present| **present != name) {
            app.rename_member(present, &name).await?;
        }
        if present.is_some() {
            reclaim(app, &name, miner).await?;
        }
        app.add_member(&name, miner.keypair.hotkey()).await?;
        chosen.push(name);
    }
    Ok(chosen)
}

/// Makes this folder's key sign for a miner that a stack's function or another machine has run.
async fn reclaim(app: &App, name: &str, miner: &OwnMiner) -> anyhow::Result<()> {
    let key = miner.keypair.hotkey();
    let current = app.signing_key(name).await?;
    if current == Some(key) {
        return Ok(());
    }
    let paid_jobs = app.replace_member_key(name, key).await?;
    if current.is_some() {
        tracing::warn!("{name} runs here again, so its key on the other machine no longer works");
    } else {
        tracing::info!("{name} ran in a stack's function, and now runs here with the same ratings and price");
    }
    if let Some(jobs) = paid_jobs {
        let condition = if jobs.in_stack {
            "its --generator and --name are the same as in the stack"
        } else {
            "its paid-jobs folder has moved here"
        };
        tracing::warn!(
            "{name} has open paid jobs for {} tasks, which are paid for again unless {condition}",
            jobs.tasks.len()
        );
    }
    Ok(())
}

/// Takes a name from an own miner that is not to have it now. A guest keeps its name.
async fn vacate(app: &App, name: &str, all: &[Wanted], own: &OwnMiners) -> anyhow::Result<()> {
    let names = app.miner_names().await?;
    let Some((holder, _)) = names.iter().find(|(_, other)| *other == name) else { return Ok(()) };
    let started_as = own.started.iter().position(|miner| miner.identity == *holder).map(|at| &all[at]);
    let gets_another = started_as.is_some_and(|wanted| wanted.name.as_deref() != Some(name));
    if gets_another || own.idle.contains(holder) {
        app.rename_member(name, &first_free(name, &names)).await?;
    }
    Ok(())
}

/// The shortest name that tells a generator from the others.
fn default_name(wanted: &Wanted, hotkey: Hotkey, all: &[Wanted], taken: &Names) -> String {
    let own = PublicName::of(&wanted.generator);
    let others = all.iter().filter(|other| other.generator != wanted.generator);
    let mut same_kind =
        others.map(|other| PublicName::of(&other.generator)).filter(|other| other.kind == own.kind);

    let is_only_one = same_kind.clone().next().is_none();
    if own.has_telling_kind() && (is_only_one || own.detail.is_none()) {
        return first_free(&own.kind, taken);
    }
    let is_detail_shared = same_kind.any(|other| other == own);
    let detail = own.detail.as_ref().filter(|_| !is_detail_shared);
    let detailed = detail.map(|detail| format!("{}-{detail}", own.kind)).filter(|name| is_free(name, taken));
    // The hotkey is public, and follows from all of `--generator` without showing any of it.
    let tagged = format!("{}-{:02x}{:02x}", own.kind, hotkey.0[0], hotkey.0[1]);
    first_free(&detailed.unwrap_or(tagged), taken)
}

/// The first of `name`, `name-2` and so on that no miner has.
fn first_free(name: &str, taken: &Names) -> String {
    let mut candidate = name.to_owned();
    let mut number = 1;
    while !is_free(&candidate, taken) {
        number += 1;
        let ending = format!("-{number}");
        candidate = name.chars().take(NAME_CHARS_MAX - ending.len()).chain(ending.chars()).collect();
    }
    candidate
}

fn is_free(name: &str, taken: &Names) -> bool {
    taken.values().all(|other| other != name)
}

#[cfg(test)]
mod tests {
    use super::*;

    fn default_names(generators: &[&str]) -> Vec<String> {
        let unnamed = |generator: &&str| Wanted { generator: (*generator).to_owned(), name: None };
        let all: Vec<Wanted> = generators.iter().map(unnamed).collect();
        let mut taken = Names::new();
        for (byte, wanted) in (0xa0..).zip(&all) {
            let hotkey = Hotkey([byte; 32]);
            taken.insert(hotkey, default_name(wanted, hotkey, &all, &taken));
        }
        taken.into_values().collect()
    }

    #[test]
    fn a_default_name_says_as_much_as_tells_generators_apart() {
        assert_eq!(default_names(&["cog:gpu:1", "meshy", "meshy"]), ["cog", "meshy", "meshy-2"]);
        assert_eq!(default_names(&["cog:a:1", "cog:b:1", "gpu:1"]), ["cog-a-1", "cog-b-1", "server-gpu-1"]);
        assert_eq!(
            default_names(&["https://a.example", "https://b.example"]),
            ["server-a0a0", "server-a1a1"]
        );
        assert_eq!(default_names(&["a.py 1 {prompt}", "a.py 2 {prompt}"]), ["command-a0a0", "command-a1a1"]);
    }

    #[test]
    fn a_numbered_name_is_not_too_long() {
        let longest = "a".repeat(NAME_CHARS_MAX);
        let taken = Names::from([(Hotkey([0; 32]), longest.clone())]);
        assert_eq!(first_free(&longest, &taken), format!("{}-2", &longest[2..]));
    }
}
