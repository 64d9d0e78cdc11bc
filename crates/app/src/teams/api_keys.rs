//! Creates and authenticates API keys, and enforces their quotas.

use std::collections::{BTreeMap, BTreeSet};
use std::sync::Arc;

use base64::Engine as _;
use base64::engine::general_purpose::STANDARD;
use parking_lot::Mutex;
use secrecy::{ExposeSecret, SecretBox};
use sn17_core::ledger::LoadSpec;
use sn17_core::state::{ApiKey, Item, Key, KeyHash, RequestName};
use sn17_core::typed::is_control;
use sn17_core::{TaskId, UnixMs};
use sn17_teams::decisions::teams::{self, KeyIdentity};
use sn17_teams::model::access::{Caller, KeyLimits};
use sn17_teams::model::keys;
use sn17_teams::model::team::{Membership, Team};
use sn17_wire::v1::{Limit, Usage, UsedKey};

use crate::App;
use crate::ports::{PortError, PortErrorKind, PortResult, QuotaWindow};
use crate::process::freshness::is_fresh;
use crate::transaction::transact;

/// How long a valid key is cached. For this long, other processes may accept a revoked key, or use a moved key's former team.
pub(crate) const CACHE_MS: u64 = 5_000;
/// Maximum number of entries in each cache of [`KeyCache`].
const CACHE_MAX: usize = 10_000;
/// Number of leading characters of a key that are stored in plain text to identify the key.
pub(crate) const PREFIX_CHARS: usize = 8;
/// Maximum length of the name of a key's owner, in characters.
pub const OWNER_CHARS_MAX: usize = 128;

/// The secret that API keys are hashed with: 32 bytes, never a default.
#[derive(Clone, Debug)]
pub struct KeySecret(Arc<SecretBox<[u8; 32]>>);

impl KeySecret {
    pub fn new(bytes: [u8; 32]) -> Self {
        Self(Arc::new(SecretBox::new(Box::new(bytes))))
    }
}

impl ExposeSecret<[u8; 32]> for KeySecret {
    fn expose_secret(&self) -> &[u8; 32] {
        self.0.expose_secret()
    }
}

/// An authenticated caller, and the time at which its key must be checked again.
#[derive(Clone, Debug)]
pub struct CheckedCaller {
    pub caller: Caller,
    pub until: UnixMs,
}

/// A newly created key. Its text exists only here: the store gets its hash and first characters.
#[derive(Clone, PartialEq, Eq)]
pub struct NewKey {
    /// The key, a UUID.
    pub text: String,
    pub hash: KeyHash,
}

impl NewKey {
    pub(crate) fn identity(&self) -> KeyIdentity {
        KeyIdentity { hash: self.hash, prefix: self.prefix() }
    }

    pub(crate) fn prefix(&self) -> String {
        self.text.chars().take(PREFIX_CHARS).collect()
    }
}

impl std::fmt::Debug for NewKey {
    fn fmt(&self, formatter: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        formatter.debug_struct("NewKey").field("hash", &self.hash).finish_non_exhaustive()
    }
}

/// Why a key was not created.
#[derive(Clone, Debug, thiserror::Error)]
pub enum AddKeyError {
    /// The owner's name has a character that could forge a line in a list or alter a terminal's output.
    #[error(
        "owner has U+{:04X} as its character {place}: remove line breaks, control characters and text direction marks",
        u32::from(*character)
    )]
    Owner {
        /// The first such character.
        character: char,
        /// The character's position in the name, from 1.
        place: usize,
    },
    #[error(transparent)]
    Port(#[from] PortError),
}

#[derive(Clone, Debug, PartialEq, Eq)]
pub struct KeyRow {
    pub hash: KeyHash,
    pub key: ApiKey,
}

#[derive(Debug)]
pub(crate) struct KeyCache {
    secret: KeySecret,
    known: Mutex<BTreeMap<KeyHash, CheckedCaller>>,
    /// The quota periods that are known to be exhausted. A period stays exhausted until it ends.
    used_up: Mutex<BTreeSet<QuotaWindow>>,
}

impl KeyCache {
    pub(crate) const fn new(secret: KeySecret) -> Self {
        Self { secret, known: Mutex::new(BTreeMap::new()), used_up: Mutex::new(BTreeSet::new()) }
    }

    pub(crate) fn hash(&self, text: &str) -> KeyHash {
        KeyHash(*blake3::keyed_hash(self.secret.expose_secret(), text.as_bytes()).as_bytes())
    }

    /// Derives a request's id from its account and idempotency key. The id contains no time, so it is a version 8 UUID.
    pub(crate) fn request_name(&self, owner: &KeyHash, name: &str) -> RequestName {
        let mut hasher = blake3::Hasher::new_keyed(self.secret.expose_secret());
        hasher.update(b"task").update(&owner.0).update(name.as_bytes());
        let mut bits = [0; 16];
        hasher.finalize_xof().fill(&mut bits);
        RequestName(uuid(u128::from_be_bytes(bits), 8))
    }

    /// The signing secret of an API key's webhooks, in the Standard Webhooks format.
    pub(crate) fn webhook_secret(&self, owner: &KeyHash) -> String {
        let mut hasher = blake3::Hasher::new_keyed(self.secret.expose_secret());
        hasher.update(b"webhook").update(&owner.0);
        format!("whsec_{}", STANDARD.encode(hasher.finalize().as_bytes()))
    }

    /// Authenticates the parts of a signed URL. Only the last part may vary in length. The result compares in constant time.
    pub(crate) fn url_mac(&self, parts: &[&[u8]]) -> blake3::Hash {
        let mut hasher = blake3::Hasher::new_derive_key("sn17 signed file URL");
        hasher.update(self.secret.expose_secret());
        for part in parts {
            hasher.update(part);
        }
        hasher.finalize()
    }

    /// A UUID whose first 32 bits are the stored prefix. The other bits are derived from the prefix and the secret.
    fn recoverable_text(&self, prefix: u32) -> String {
        let mut hasher = blake3::Hasher::new_derive_key("sn17 recoverable API key");
        hasher.update(self.secret.expose_secret()).update(&prefix.to_be_bytes());
        let mut bits = [0; 16];
        hasher.finalize_xof().fill(&mut bits);
        bits[..4].copy_from_slice(&prefix.to_be_bytes());
        uuid(u128::from_be_bytes(bits), 4).to_string()
    }

    fn get(&self, hash: &KeyHash, now: UnixMs) -> Option<CheckedCaller> {
        self.known.lock().get(hash).filter(|checked| is_fresh(checked.until, CACHE_MS, now)).cloned()
    }

    fn put(&self, checked: CheckedCaller) {
        let mut known = self.known.lock();
        if known.len() >= CACHE_MAX {
            known.clear();
        }
        known.insert(checked.caller.hash, checked);
    }

    fn is_used_up(&self, window: &QuotaWindow) -> bool {
        self.used_up.lock().contains(window)
    }

    fn note_used_up(&self, window: QuotaWindow) {
        let mut used_up = self.used_up.lock();
        if used_up.len() >= CACHE_MAX {
            used_up.clear();
        }
        used_up.insert(window);
    }

    pub(crate) fn forget(&self, hash: &KeyHash) {
        self.known.lock().remove(hash);
    }
}

impl App {
    /// Finds the caller that an API key belongs to. `None` if the key is unknown or revoked.
    pub async fn authenticate(&self, text: &str) -> PortResult<Option<Caller>> {
        let now = self.now();
        let is_lowercase = !text.bytes().any(|byte| byte.is_ascii_uppercase());
        let hash =
            if is_lowercase { self.keys.hash(text) } else { self.keys.hash(&text.to_ascii_lowercase()) };
        Ok(valid_key(self, hash, now).await?.map(|checked| checked.caller))
    }

    /// Authenticates the caller again during a long request. Returns the caller with its current team, or `None` if its
    /// key is revoked.
    pub async fn check_again(&self, caller: &Caller) -> PortResult<Option<CheckedCaller>> {
        valid_key(self, caller.hash, self.now()).await
    }

    /// Creates a key for `owner`.
    ///
    /// # Errors
    ///
    /// See [`AddKeyError`]. The owner's name is checked only here, so a stored key is valid with any name.
    pub async fn add_key(&self, owner: &str, limits: KeyLimits) -> Result<NewKey, AddKeyError> {
        check_owner(owner)?;
        Ok(store_key(self, random_key(self), owner, limits, None).await?)
    }

    /// Creates a key that [`App::recover_key`] can reconstruct from the store and the secret. The prefix is random, so a
    /// later call does not recreate a revoked key.
    pub async fn add_recoverable_key(&self, owner: &str, limits: KeyLimits) -> Result<NewKey, AddKeyError> {
        check_owner(owner)?;
        Ok(store_key(self, recoverable_key(self), owner, limits, None).await?)
    }

    /// The text of a key that [`App::add_recoverable_key`] created. `None` for any other key.
    pub fn recover_key(&self, row: &KeyRow) -> Option<String> {
        let prefix = u32::from_str_radix(&row.key.prefix, 16).ok()?;
        let text = self.keys.recoverable_text(prefix);
        (self.keys.hash(&text) == row.hash).then_some(text)
    }

    /// All valid keys.
    pub async fn keys(&self) -> PortResult<Vec<KeyRow>> {
        let rows = self.ports.ledger.api_keys().await?;
        let mut keys = Vec::with_capacity(rows.len());
        for (hash, stored) in rows {
            if let Item::ApiKey(key) = stored.item {
                keys.push(KeyRow { hash, key });
            }
        }
        Ok(keys)
    }

    /// The quotas of the caller's key, and their current usage.
    pub async fn usage(&self, caller: &Caller) -> PortResult<Usage> {
        let now = self.now();
        let mut limits = Vec::new();
        for (name, period_secs, limit) in
            [("hour", 3600, caller.key.hourly), ("day", 86_400, caller.key.daily)]
        {
            let window =
                QuotaWindow { key: caller.hash, period_secs, number: now.secs() / u64::from(period_secs) };
            let used = match limit {
                Some(limit) => Some(self.ports.ledger.counted(&window, limit).await?.min(limit)),
                None => None,
            };
            limits.push(Limit {
                name: name.to_owned(),
                limit,
                used,
                resets_in_secs: secs_left(&window, now),
            });
        }
        let key = UsedKey { owner: caller.key.owner.clone(), prefix: caller.key.prefix.clone() };
        Ok(Usage {
            key,
            limits,
            storage: None,
            webhook_secret: self.keys.webhook_secret(&caller.hash),
            team: None,
            library: None,
            cost: None,
            image_pixels_max: None,
            image_bytes_max: None,
        })
    }
}

/// Fails if the key has changed its team, as can happen during a slow upload or a batch. The task would go to the former owner.
pub(crate) async fn check_not_moved(app: &App, caller: &Caller) -> PortResult<()> {
    if app.check_again(caller).await?.is_some_and(|checked| checked.caller.task_owner != caller.task_owner) {
        return Err(PortError::new(PortErrorKind::Conflict, "a key has changed its team during a request"));
    }
    Ok(())
}

pub(crate) async fn valid_key(app: &App, hash: KeyHash, now: UnixMs) -> PortResult<Option<CheckedCaller>> {
    if let Some(known) = app.keys.get(&hash, now) {
        return Ok(Some(known));
    }
    let Some(key) = stored_key(app, hash, now).await? else { return Ok(None) };
    let membership = app.record(&keys::membership(hash).id).await?.unwrap_or(Membership::alone(hash));
    // The key may have been revoked between the two reads.
    if membership.revoked.is_some() {
        return Ok(None);
    }
    let checked = CheckedCaller { caller: Caller::new(hash, key, membership), until: now.plus_ms(CACHE_MS) };
    app.keys.put(checked.clone());
    Ok(Some(checked))
}

pub(crate) async fn stored_key(app: &App, hash: KeyHash, now: UnixMs) -> PortResult<Option<ApiKey>> {
    let item_key = Key::ApiKey(hash);
    let view = app.ports.ledger.read(now, LoadSpec::keys([item_key])).await?;
    match view.get(&item_key).map(|stored| &stored.item) {
        Some(Item::ApiKey(key)) => Ok(Some(key.clone())),
        _ => Ok(None),
    }
}

pub(crate) fn random_key(app: &App) -> NewKey {
    let text = uuid(app.random(), 4).to_string();
    NewKey { hash: app.keys.hash(&text), text }
}

pub(crate) fn recoverable_key(app: &App) -> NewKey {
    let text = app.keys.recoverable_text((app.random() >> 96) as u32);
    NewKey { hash: app.keys.hash(&text), text }
}

pub(crate) async fn store_key(
    app: &App,
    new: NewKey,
    owner: &str,
    limits: KeyLimits,
    team: Option<Team>,
) -> PortResult<NewKey> {
    let identity = new.identity();
    let owner = owner.to_owned();
    transact(app, move |tx| teams::create_key(tx, &identity, &owner, limits, team.as_ref())).await?;
    Ok(new)
}

/// The seconds to wait if one of the caller's quotas is known to be used up. Counts nothing.
pub(crate) fn quota_wait(app: &App, caller: &Caller, now: UnixMs) -> Option<u64> {
    let windows = quotas(caller, now).into_iter().flatten();
    let used_up = windows.filter(|(window, _)| app.keys.is_used_up(window));
    used_up.map(|(window, _)| secs_left(&window, now)).max()
}

/// Counts a task towards its key's turn (TK-2). Returns false if the key has requested too many tasks recently. The task
/// then has low priority, and is assigned only when no other task waits.
pub(crate) async fn take_turn(app: &App, caller: &Caller, now: UnixMs) -> PortResult<bool> {
    let rules = app.policy.tasks;
    if rules.turn_tasks == 0 {
        return Ok(true);
    }
    let number = now.secs() / u64::from(rules.turn_secs);
    let window = QuotaWindow { key: caller.hash, period_secs: rules.turn_secs, number };
    app.ports.ledger.bump(&window, now, rules.turn_tasks).await
}

/// Counts one task against the caller's quotas. Returns the seconds to wait if a quota is exhausted.
///
/// The hourly quota is charged first. If the daily quota is exhausted, one hourly unit is wasted, but the hour ends no
/// later than the day, so the caller loses nothing. In the opposite order, requests that the hourly quota rejects would
/// exhaust the daily quota.
pub(crate) async fn charge_quota(app: &App, caller: &Caller, now: UnixMs) -> PortResult<Option<u64>> {
    if let Some(secs) = quota_wait(app, caller, now) {
        return Ok(Some(secs));
    }
    for (window, limit) in quotas(caller, now).into_iter().flatten() {
        if !app.ports.ledger.bump(&window, now, limit).await? {
            app.keys.note_used_up(window);
            return Ok(Some(secs_left(&window, now)));
        }
    }
    Ok(None)
}

pub(crate) fn check_owner(name: &str) -> Result<(), AddKeyError> {
    match (1..).zip(name.chars()).find(|(_, character)| is_control(*character)) {
        Some((place, character)) => Err(AddKeyError::Owner { character, place }),
        None => Ok(()),
    }
}

/// The caller's current hourly and daily quota periods, with their limits. `None` for an unlimited period.
fn quotas(caller: &Caller, now: UnixMs) -> [Option<(QuotaWindow, u32)>; 2] {
    [(3600_u32, caller.key.hourly), (86_400, caller.key.daily)].map(|(period_secs, limit)| {
        let number = now.secs() / u64::from(period_secs);
        Some((QuotaWindow { key: caller.hash, period_secs, number }, limit?))
    })
}

fn secs_left(window: &QuotaWindow, now: UnixMs) -> u64 {
    let ends = (window.number + 1) * u64::from(window.period_secs);
    ends.saturating_sub(now.secs()).max(1)
}

/// Sets the version and variant bits of a UUID (RFC 9562).
fn uuid(bits: u128, version: u8) -> TaskId {
    let variant = 0b10 << 62;
    let keep = !(0xf << 76 | 0b11 << 62);
    TaskId(bits & keep | u128::from(version) << 76 | variant)
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn names_of_owners_stay_on_their_line() {
        for name in ["studio", "Ателье №1, «Дракон»", "استوديو", "סטודיו", "工作室 👩‍🎨", "a  b", ""]
        {
            assert!(check_owner(name).is_ok(), "{name}");
        }
        for (name, place, code) in [
            ("a\nb", 2, "U+000A"),
            ("a\r", 2, "U+000D"),
            ("\tb", 1, "U+0009"),
            ("\u{1b}[2J", 1, "U+001B"),
            ("é\u{9b}31m", 2, "U+009B"),
            ("a\u{7f}", 2, "U+007F"),
            ("ab\u{202e}c", 3, "U+202E"),
            ("\u{2066}a", 1, "U+2066"),
            ("a\u{200f}", 2, "U+200F"),
            ("a\u{2028}b", 2, "U+2028"),
        ] {
            let error = check_owner(name).unwrap_err().to_string();
            assert!(error.starts_with(&format!("owner has {code} as its character {place}:")), "{error}");
        }
    }
}
