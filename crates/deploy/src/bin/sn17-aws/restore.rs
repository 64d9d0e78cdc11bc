//! `sn17-aws restore`. The stack refuses all writes until it is complete, and a record says how far that is.

use std::collections::BTreeSet;
use std::path::{Path, PathBuf};

use anyhow::Context;
use clap::Args;
use fs_err as fs;
use serde::{Deserialize, Serialize};
use sn17_app::records::Record;
use sn17_app::{KeySecret, LastRestore, Mode, PolicyKind, PolicyTraces};
use sn17_aws::ledger::LedgerOptions;
use sn17_aws::native;
use sn17_aws::queue::{QueueUrls, SqsQueue};
use sn17_aws::settings::key_secret_text;
use sn17_core::bans::Bans;
use sn17_core::state::{Item, Key, Retention};
use sn17_deploy::deploy::DeployArgs;
use sn17_deploy::parameters::Values;
use sn17_deploy::progress::Progress;
use sn17_deploy::release::Release;
use sn17_deploy::sn17::{FIRST_OWNER, SMOKE_OWNER};
use sn17_deploy::source::Source;
use sn17_deploy::stack::Stack;
use sn17_deploy::{models, plan, policy, table_format};
use sn17_store::transfer::Entry;
use sn17_teams::model::team::{Membership, Team};

use crate::bucket::Bucket;
use crate::cloud::Cloud;
use crate::folder::{
    self, ADMIN_KEY, BLOBS, HOTKEY, POLICY, POLICY_KIND, SAVED_PAID_JOBS, SAVED_POLICY, SCORED_BY, SECRET,
    SUMS, WRITTEN_BY, entries,
};
use crate::revocations::Withdrawn;
use crate::table::Table;
use crate::{generators, pause, revocations};

/// Entries between two checkpoints.
const PAGE_ENTRIES: usize = 400;
/// The functions take no shorter admin key.
const ADMIN_KEY_CHARS_MIN: usize = 32;

#[derive(Args, Debug)]
pub(crate) struct RestoreArgs {
    /// A backup folder created by `sn17 backup` or `sn17-aws backup`.
    backup: PathBuf,
    #[command(flatten)]
    deploy: DeployArgs,
}

#[derive(Clone, Serialize, Deserialize)]
struct Checkpoint {
    /// The SHA-256 of the backup's checksums.
    backup: String,
    /// So many entries of its dump are in the table.
    entries: usize,
    /// What their index entries were derived with.
    shards: u16,
}

impl Record for Checkpoint {
    const KIND: &'static str = "restore";
}

pub(crate) fn run(release: &Release, RestoreArgs { backup, mut deploy }: RestoreArgs) -> anyhow::Result<()> {
    // The miners are still at the old address.
    deploy.no_smoke = true;
    let cloud = &Cloud::open(&deploy.target)?;
    let (account, progress, name, shown) =
        (&*cloud.account, cloud.progress, &deploy.target.stack.clone(), backup.display());
    let sn17 = release.sn17(progress)?;
    let checked = folder::check(&sn17, &backup, progress).context("nothing is restored")?;
    eprint!("{}", checked.faults);
    let shorten = |file: &Path| sn17.saved_policy(file);
    let (id, preset) = (models::sha256(&backup.join(SUMS))?, parameters(&backup, shorten, progress)?);
    if !preset.contains_key(policy::POLICY) && !deploy.names_policy() {
        progress
            .say("policy", "the backup has no policy, so the stack keeps its own; use --policy to change it");
    }
    let stack = match Stack::settle(account, name, Some(plan::HOTKEY), progress)? {
        Some(stack) => stack,
        None => {
            deploy.defers_generators = true;
            deploy.apply(release, account, preset.clone(), progress)?.stack
        }
    };
    deploy.defers_generators = false;
    let table = &Table::new(cloud, stack.output("TableName")?);
    let (mode, earlier) = (table.mode()?, table.record::<Checkpoint>()?);
    if mode != Mode::Restoring && earlier.as_ref().is_some_and(|earlier| earlier.backup == id) {
        println!("{name} is restored from {shown} already, at {}", stack.output("Url")?);
        return Ok(());
    }
    let admin_key = small_file(&backup, ADMIN_KEY)?;
    let Withdrawn { revocations, is_admin_key_replaced } =
        revocations::find(cloud, &backup, &secret_of(&backup)?, admin_key.as_deref())?;
    if mode != Mode::Restoring {
        claim(cloud, &stack, table)?;
    }
    let finish = || {
        set_secrets(cloud, &stack, &backup, admin_key.as_deref(), is_admin_key_replaced)?;
        // Functions read secrets only when a new version starts.
        let deployed = deploy.apply(release, account, preset, progress)?;
        let start =
            Checkpoint { backup: id, entries: 0, shards: deployed.stack.parameter("Shards").parse()? };
        let earlier =
            earlier.filter(|earlier| (&earlier.backup, earlier.shards) == (&start.backup, start.shards));
        let options = LedgerOptions { shards: start.shards, ..LedgerOptions::new(&table.name) };
        Bucket::new(cloud, stack.output("BucketName")?).upload(&backup.join(BLOBS), &blobs(&backup)?)?;
        note_writer(cloud, table, &backup)?;
        fill(table, &backup, earlier.unwrap_or(start), progress)?;
        table.update(|_| LastRestore { at: (native::host().now)() })?;
        revocations::carry_over(cloud, options, queue(cloud, &stack)?, secret_of(&backup)?, &revocations)?;
        progress
            .during("queues", "sending the pending messages", |_| send_messages(cloud, &stack, &backup))?;
        pause::end(cloud, &deployed.stack, table)?;
        anyhow::Ok(deployed)
    };
    let deployed =
        finish().with_context(|| format!("{name} is not restored yet; the same command continues"))?;
    println!(
        "{name} is restored from {shown}{}: {}",
        if checked.is_whole { "" } else { ", without its lost files" },
        checked.size
    );
    revocations.report().iter().for_each(|line| eprintln!("{line}"));
    if backup.join(SAVED_PAID_JOBS).exists() {
        println!(
            "the stack continues the open paid jobs, but not the day's count of calls or the meshes that `serve` had yet to upload"
        );
    }
    generators::advise_after_restore(&backup, &deployed.stack)?;
    deployed.conclude(account, progress)
}

/// Carries the backup's version into the table, so that the warning about newer data outlasts the restore.
fn note_writer(cloud: &Cloud, table: &Table<'_>, backup: &Path) -> anyhow::Result<()> {
    // A backup may name no version.
    let Ok(version) = fs::read_to_string(backup.join(WRITTEN_BY)) else { return Ok(()) };
    table_format::note_writer(&cloud.account, &table.name, version.trim())
}

/// Stops all writes to a stack that is empty.
fn claim(cloud: &Cloud, stack: &Stack, table: &Table<'_>) -> anyhow::Result<()> {
    let check = || {
        ensure_empty(table).with_context(|| {
            format!("{} is not changed; restore into a new stack, with another --stack", stack.name)
        })
    };
    check()?;
    pause::check_release(stack)?;
    cloud.progress.say("stack", "it is empty; the backup's API keys replace an unused first one");
    let before = table.mode()?;
    table.set_mode(Mode::Paused)?;
    // A client may have come in between.
    check().or_else(|error| table.set_mode(before).and(Err(error)))?;
    table.set_mode(Mode::Restoring)
}

/// What a deployment leaves does not count: an unused first key, the smoke test's task and departed miner, and the chain's miners without results.
fn ensure_empty(table: &Table<'_>) -> anyhow::Result<()> {
    let (mut first_keys, mut used_keys) = (BTreeSet::new(), BTreeSet::new());
    table.read(|entries| {
        for entry in entries {
            let found = match entry {
                Entry::Item(key, stored) => match (key, stored.item) {
                    (Key::ApiKey(hash), Item::ApiKey(api_key)) if api_key.owner == FIRST_OWNER => {
                        first_keys.insert(hash);
                        None
                    }
                    (_, Item::ApiKey(api_key)) if api_key.owner != SMOKE_OWNER => Some("API keys"),
                    (_, Item::Task(task)) => {
                        used_keys.insert(task.owner);
                        (task.retention != Retention::Expires).then_some("kept tasks")
                    }
                    (_, Item::Roster(roster)) if roster.block.is_none() && !roster.neurons.is_empty() => {
                        Some("miners")
                    }
                    (_, Item::Record(record)) => {
                        let is_registered = stored.expires.is_none();
                        let has_results = record.duels > 0 || !record.accepted.accepted_secs().is_empty();
                        (is_registered && has_results).then_some("standings")
                    }
                    (Key::Duel(_), _) => Some("duels"),
                    (Key::Share(_), _) => Some("shared pages"),
                    _ => None,
                },
                Entry::Record { kind, .. } if kind == Team::KIND => Some("teams"),
                Entry::Record { kind, .. } if kind == Bans::KIND => Some("bans"),
                // The tasks of a replaced key are under the hash of the one before it.
                Entry::Record { kind, json, .. } if kind == Membership::KIND => {
                    let membership: Membership = serde_json::from_str(&json.value)?;
                    first_keys.extend(membership.revoked.is_none().then_some(membership.account));
                    None
                }
                Entry::Record { kind, .. } => (kind == "member").then_some("invitations"),
                Entry::Message(_) => None,
            };
            found.map_or(Ok(()), |found| Err(anyhow::anyhow!("it has {found}")))?;
        }
        Ok(())
    })?;
    anyhow::ensure!(first_keys.is_disjoint(&used_keys), "it has tasks");
    Ok(())
}

/// The parameters that belong to the network, and not to its host.
fn parameters(
    backup: &Path,
    shorten: impl FnOnce(&Path) -> anyhow::Result<String>,
    progress: Progress,
) -> anyhow::Result<Values> {
    if !small_file(backup, SCORED_BY)?.is_some_and(|name| name == "open" || name.starts_with("open-")) {
        progress.say(
            "models",
            "the backup names no open models, so the stack's own will score; synthetic scores set no weights",
        );
    }
    let all = [(policy::POLICY, policy_of(backup, shorten)?), (plan::HOTKEY, small_file(backup, HOTKEY)?)];
    Ok(all.into_iter().filter_map(|(name, value)| Some((name.to_owned(), value?))).collect())
}

/// The policy of the backup's network. `shorten` reduces a policy file to its changes, which fit into a parameter.
fn policy_of(
    backup: &Path,
    shorten: impl FnOnce(&Path) -> anyhow::Result<String>,
) -> anyhow::Result<Option<String>> {
    if let Some(of_stack) = small_file(backup, POLICY)? {
        return Ok(Some(of_stack));
    }
    match small_file(backup, SAVED_POLICY)? {
        Some(name) if name == "default" => return Ok(None),
        Some(settings) if settings.starts_with('{') => return shorten(&backup.join(SAVED_POLICY)).map(Some),
        Some(name) => return Ok(Some(name)),
        None => {}
    }
    // A backup may have only the policy's kind. The check of the backup has named a damaged note already.
    let noted = small_file(backup, POLICY_KIND)?.as_deref().and_then(PolicyKind::named);
    let kind = noted.map_or_else(|| recognise(backup), Ok)?;
    Ok((kind == PolicyKind::OnDemand).then(|| policy::ON_DEMAND.to_owned()))
}

fn recognise(backup: &Path) -> anyhow::Result<PolicyKind> {
    let mut traces = PolicyTraces::default();
    for entry in entries(backup)? {
        match entry? {
            Entry::Item(_, stored) => traces.add_item(&stored.item),
            Entry::Record { kind, json, .. } => traces.add_record(&kind, &json.value),
            Entry::Message(_) => {}
        }
    }
    Ok(traces.latest_kind())
}

fn secret_of(backup: &Path) -> anyhow::Result<KeySecret> {
    let secret = small_file(backup, SECRET)?.and_then(|digits| hex::decode(digits).ok()?.try_into().ok());
    Ok(KeySecret::new(secret.with_context(|| format!("{SECRET} is not 64 hex digits"))?))
}

fn set_secrets(
    cloud: &Cloud,
    stack: &Stack,
    backup: &Path,
    admin_key: Option<&str>,
    is_replaced: bool,
) -> anyhow::Result<()> {
    let set = |id, text: &str| cloud.account.set_secret(&stack.physical_id(&cloud.account, id)?, text);
    set("ApiKeySecret", &key_secret_text(&secret_of(backup)?))?;
    let say = |note| cloud.progress.say("secrets", note);
    match admin_key.filter(|key| key.chars().count() >= ADMIN_KEY_CHARS_MIN) {
        // The stack's own key may be the backup's, if an earlier attempt was interrupted.
        Some(_) if is_replaced => {
            say(
                "the stack gets a new admin key, because another stack of this network may have replaced the backup's key",
            );
            set("AdminKeySecret", &format!("{:032x}", (native::host().random)()))
        }
        Some(admin_key) => set("AdminKeySecret", admin_key),
        None => {
            say("the stack keeps its admin key: the backup has none that is long enough");
            Ok(())
        }
    }
}

fn fill(table: &Table<'_>, backup: &Path, mut done: Checkpoint, progress: Progress) -> anyhow::Result<()> {
    if done.entries == 0 {
        table.update(|_| done.clone())?;
        table.clear()?;
    }
    let all = entries(backup)?.try_fold(0, |count, entry| entry.map(|_| count + 1))?;
    let mut left = entries(backup)?.skip(done.entries);
    progress.during("table", &format!("writing {} of {all} entries", all - done.entries), |state| {
        while let Some(page) = next_page(&mut left)? {
            table.write(&page, done.shards)?;
            done.entries += page.len();
            table.update(|_| done.clone())?;
            *state.lock() = format!("{} of {all} entries are written", done.entries);
        }
        Ok(())
    })
}

fn queue(cloud: &Cloud, stack: &Stack) -> anyhow::Result<SqsQueue> {
    let [scoring, timers, judging] =
        ["Scoring", "Timers", "Judging"].map(|queue| stack.output(&format!("{queue}QueueUrl")));
    let urls = QueueUrls {
        scoring: scoring?,
        timers: Some(timers?),
        judging: Some(judging?),
        ..QueueUrls::default()
    };
    Ok(SqsQueue::new(cloud.clients().sqs(), urls, native::host()))
}

fn send_messages(cloud: &Cloud, stack: &Stack, backup: &Path) -> anyhow::Result<()> {
    let (queue, mut left) = (queue(cloud, stack)?, entries(backup)?);
    while let Some(page) = next_page(&mut left)? {
        let effects: Vec<_> = page
            .into_iter()
            .filter_map(|entry| if let Entry::Message(effect) = entry { Some(effect) } else { None })
            .collect();
        cloud.runtime.block_on(queue.send_all(&effects)).into_iter().collect::<Result<(), _>>()?;
    }
    Ok(())
}

fn next_page(entries: impl Iterator<Item = anyhow::Result<Entry>>) -> anyhow::Result<Option<Vec<Entry>>> {
    let page: Vec<Entry> = entries.take(PAGE_ENTRIES).collect::<anyhow::Result<_>>()?;
    Ok(Some(page).filter(|page| !page.is_empty()))
}

/// The blobs that have a checksum.
fn blobs(backup: &Path) -> anyhow::Result<Vec<String>> {
    let name = |line: &str| Some(line.split_once("  ")?.1.strip_prefix(BLOBS)?.strip_prefix('/')?.to_owned());
    Ok(fs::read_to_string(backup.join(SUMS))?.lines().filter_map(name).collect())
}

fn small_file(backup: &Path, name: &str) -> anyhow::Result<Option<String>> {
    let file = backup.join(name);
    let text = file.exists().then(|| fs::read_to_string(file)).transpose()?;
    Ok(text.map(|text| text.trim_start_matches('\u{feff}').trim().to_owned()))
}

#[cfg(test)]
mod tests {
    use sn17_test_support::fixtures::unpack_released;

    use super::*;

    /// The policy that a stack is preset with by the backup of a release, after these files were added to that.
    fn preset(release: &str, files: &[(&str, &str)]) -> Option<String> {
        let folder = tempfile::tempdir().unwrap();
        unpack_released(release, folder.path());
        let backup = folder.path().join("backup");
        for (name, text) in files {
            fs::write(backup.join(name), format!("{text}\n")).unwrap();
        }
        parameters(
            &backup,
            |file| Ok(format!("changes of {}", fs::read_to_string(file)?.trim())),
            Progress::hidden(),
        )
        .unwrap()
        .remove(policy::POLICY)
    }

    #[test]
    fn a_backup_without_a_note_is_recognised() {
        assert_eq!(preset("d47f061b", &[]).as_deref(), Some(policy::ON_DEMAND));
        assert_eq!(preset("201e722", &[]), None);
    }

    #[test]
    fn the_saved_policy_of_serve_becomes_the_stack_s() {
        let strict = r#"{"on_demand": {}, "submissions": {"threshold": 0.8}}"#;
        assert_eq!(preset("201e722", &[(SAVED_POLICY, strict)]), Some(format!("changes of {strict}")));
        assert_eq!(preset("d47f061b", &[(SAVED_POLICY, "small")]).as_deref(), Some("small"));
        assert_eq!(preset("d47f061b", &[(SAVED_POLICY, "default")]), None);
    }

    #[test]
    fn a_note_or_a_stack_s_policy_outweighs_what_the_store_shows() {
        assert_eq!(preset("201e722", &[(POLICY_KIND, "on-demand")]).as_deref(), Some(policy::ON_DEMAND));
        assert_eq!(preset("d47f061b", &[(POLICY_KIND, "competition")]), None);
        assert_eq!(preset("d47f061b", &[(POLICY, "{}")]).as_deref(), Some("{}"));
    }
}
