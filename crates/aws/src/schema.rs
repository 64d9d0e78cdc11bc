//! The one DynamoDB table: names, keys, indexes, and what its operations cost.
//!
//! # Items
//! | item | `pk` | `sk` | `exp` |
//! | --- | --- | --- | --- |
//! | task | `T#<uuid>` | `T` | its lifetime after its end |
//! | submission | `T#<uuid>` | `S#<ss58>` | its lifetime |
//! | miner's session | `M#<ss58>` | `S` | none |
//! | miner's record | `M#<ss58>` | `R` | none |
//! | API key | `K#<hex>` | `K` | none |
//! | part of a quota window of an API key | `W#<hex>#<part>` | `W#<period>#<number>` | two periods after its own |
//! | nonce of a signed request | `N#<ss58>#<uuid>` | `N#<nonce>` | when the request is too old to be repeated |
//! | metagraph as last applied | `X#roster` | `X` | none |
//! | duel | `D#<nonce>` | `D` | its lifetime after its end |
//! | miner's last duels | `M#<ss58>` | `H` | none |
//! | miner's latest verdicts · a full page of them | `M#<ss58>` | `V` · `V#<first number>` | the history's lifetime after the last |
//! | thumbnail of a miner's result | `M#<ss58>` | `P#<place>` | the history's lifetime |
//! | when the next duel may be made | `X#matchmaker` | `X` | none |
//! | standings as last noted | `X#leaderboard` | `X` | none |
//! | which batches of prompts there are | `X#prompts` | `X` | none |
//! | tasks of other gateways that are to be returned | `X#borrowed` | `X` | none |
//! | gateways on this table | `X#cluster` | `X` | none |
//! | client's request that can be repeated | `R#<uuid>` | `R` | when its task can have expired |
//! | public result | `P#<name>` | `P` | with its task |
//! | bytes that an API key keeps | `K#<hex>` | `S` | with the last of them |
//! | record of `sn17_app::records` | `Z#<kind>` | `<id>` | by its kind |
//! | hints about the queues · lease for refreshing them · unfinished counts | `X#hints` | `X` · `L` · `C` | none |
//! | backlog of the scoring queue, for hosts that cannot ask it | `X#backlog` | `X` | none |
//! | workers that read the clients' queues | `X#backlog-consumers` | their kind | none |
//! | the stack's release and settings, for edges and workers | `X#settings` | `X` | none |
//! | store format · newest version that wrote the table · unfinished upgrade; only for `sn17-aws` | `X#format` | `X` · `written-by` · `upgrade` | none |
//!
//! Attributes: `i` an item as JSON, `v` any other value as JSON, `rev` the revision, `did` the decision that wrote the
//! row, `exp` when it counts as absent (milliseconds), `ttl` when DynamoDB may delete it (seconds, rounded up), `fx` the
//! effects of that write (only if there are any; the table's stream delivers them to the queues), `n` the count of a part
//! of a quota window (a limit of at most 1,000 has one part, a larger one 16) or of the backlog, `at` when hints or the
//! backlog were read.
//!
//! # Indexes
//! All are sparse and derived from the item by `sn17_core::index`. They project `exp` besides the keys.
//!
//! | index | hash | range | entries |
//! | --- | --- | --- | --- |
//! | `open` | `qp` = `o#<shard>` | `qs` = `<created ms>#<uuid>` | tasks that any miner may take |
//! | `open` | `qp` = `s#<shard>` | the same | tasks that wait for a strong miner |
//! | `open` | `qp` = `u#<shard>` | the same | tasks that any miner may take when no other task waits |
//! | `open` | `qp` = `K` | `qs` = `<hex>` | API keys |
//! | `open` | `qp` = `D` | `qs` = `<nonce>` | judged duels, by time |
//! | `due` | `dp` = `d#<shard>` | `ds` = `<due ms>#<pk>#<sk>` | tasks, submissions and duels that need attention |
//! | `owned` | `op` = `<hex>` | `os` = `<created ms>#<uuid>` | the tasks of an API key |
//!
//! All judged duels are in one partition, so that one query lists the latest. The six duels a minute of the policy are
//! a ten-thousandth of the 1,000 writes a second that DynamoDB allows a partition. It also allows 3,000 read units a
//! second; caches serve more readers than that.
//!
//! Milliseconds and nonces are written with 20 digits, so that their text order is their numeric order. Uuids are in
//! lower case, so that entries of the same instant are in the order of their ids. The shard is a hash of the task's id
//! ([`index::shard_of`]). So a task and its submissions are in the same shard of the due calendar, and a duel is in
//! the shard of its task. The number of shards may grow at any time. It may shrink only after everything in the
//! removed shards has ended.
//!
//! # Access patterns
//! Calls and request units of each operation, for items of usual size and without conflicts. Tests count most of them
//! against a local engine. WRU: write request units, table + indexes; RRU: read request units. [`units`] computes
//! other sizes.
//!
//! | operation | calls | WRU | RRU |
//! | --- | --- | --- | --- |
//! | read one item · `n` items | `GetItem` · `BatchGetItem` | 0 | 1 · `n` |
//! | claim a nonce | `PutItem` | 1 | 0 |
//! | count a task against a quota of at most 1,000 | `UpdateItem` | 1 | 0 |
//! | count a task against a larger quota | `UpdateItem` of one of 16 parts about once a second in each process, none within a leased block; `BatchGetItem` of all parts when one is full | 0 or 1 | 0 (8) |
//! | accept a task | `GetItem`, `PutItem` | 1 + 3 | 1 |
//! | accept a task whose request can be repeated · repeat it | 2 `BatchGetItem`, `TransactWriteItems` · `BatchGetItem`, `GetItem` | 4 + 3 · 0 | 4 · 3 |
//! | pull, too early or again | `GetItem` (`PutItem` at most once a second) | 0 (1) | 1 |
//! | pull, nothing waits | `GetItem`, `PutItem` | 1 | 1 |
//! | pull, a client's task | `GetItem`, 1 to 4 `Query`, `BatchGetItem`, `TransactWriteItems` | 4, + 1 when the last place goes, + 2 when only a strong miner's is left | 2.5 to 11 |
//! | submit | `BatchGetItem`, `TransactWriteItems` | 4 + 1 | 2 |
//! | settle, a client's task | `BatchGetItem`, `GetItem`, `TransactWriteItems` | 8 + 3 | 4 |
//! | settle, a synthetic task | `BatchGetItem`, `TransactWriteItems` | 6 + 1 | 3 |
//! | keep the verdict, in the commit that settles | one more `GetItem` or `BatchGetItem` for a full page or a thumbnail | + 2 to 8, + 8 to 10 for every eighth, + up to 8 for a thumbnail | + 1 to 4 |
//! | list `n` verdicts of a miner | `GetItem`, up to 2 `BatchGetItem` | 0 | 2 + `n` / 8, + 1 for each duel of the last hours |
//! | make a duel, of `p` pairs | 2 `BatchGetItem`, `TransactWriteItems` | 8 + 1 | 2 + 4 `p`, + 1 for every 4 KB of the roster |
//! | look for a duel to make, and none is due | `BatchGetItem` | 0 | 2, and the same |
//! | pull, a duel | 2 `GetItem`, `TransactWriteItems` | 4 | 2 |
//! | settle, a duel's first side · its second side | `BatchGetItem`, `GetItem`, `TransactWriteItems` | 6 + 1 · 6 + 3 | 4 |
//! | rule a duel | `GetItem`, `BatchGetItem`, `TransactWriteItems` | 12 + 2, + 2 for every KB of the two histories, up to 60 | 5, up to 11 |
//! | list `n` tasks of an API key | `Query`, `BatchGetItem` | 0 | 0.5 + `n` |
//! | list `n` duels | `Query`, `BatchGetItem` | 0 | 0.5 + `n` |
//! | list duels where only expired ones are left | at most 3 `Query` | 0 | at most 20 |
//! | note the standings of 256 miners, every 5 minutes | 3 `GetItem`, 3 `BatchGetItem`, `PutItem` | 80 | 290 |
//! | wait for a verdict | `GetItem` at 0.8 of the median wait, then at growing intervals | 0 | 0.5 each |
//! | status, result | `GetItem` | 0 | 1 |
//! | refresh the hints, `s` shards | `GetItem`, 2 `PutItem`, 2 `s` `Query` | 2 | 0.5 + `s` |
//! | count the open tasks | 2 `s` `Query`, one page of at most 1 MB each | 0 | `s`, or 0.5 for every 4 KB of entries |
//! | what is due | `s` `Query` | 0 | 0.5 `s` |
//! | store the backlog, once a minute | `PutItem` | 1 | 0 |
//! | backlog, at most once in 5 s in each process at the edge | `GetItem` | 0 | 0.5 |
//! | the bans, at most once in 5 s in each process | `GetItem` | 0 | 1 for every 4 KB |
//! | list the API keys | `Query`, `BatchGetItem` | 0 | 0.5 + 1 a key |
//!
//! A condition that fails costs as much as the write would have.
//!
//! # Largest items
//! With every field at its limit (prompts of 384 characters of 4 bytes, explanations of 1,000, 16 copies, all of them
//! with results) and the policy's defaults. A test checks these figures. DynamoDB's limit is 400 KB.
//!
//! | item | bytes at most |
//! | --- | --- |
//! | task | 22 KiB; 97 KiB with all its files to deliver |
//! | submission | 5 KiB |
//! | session | 4 KiB |
//! | record (1,024 results in the window, 64 excuses) | 16 KiB |
//! | roster of 256 neurons | 60 KiB |
//! | duel | 8 KiB |
//! | history of 48 duels | 16 KiB |
//! | page of 8 verdicts | 14 KiB |
//! | thumbnail | 4 KiB |
//! | standings of 256 miners | 80 KiB |
//! | shelf with 256 submissions of prompts | 17 KiB |
//! | list of 50 borrowed tasks | 24 KiB |
//! | list of 32 gateways | 32 KiB |

pub mod index;
mod migrate;
pub mod names;
pub mod row;
#[cfg(test)]
mod sizes;
pub mod units;

/// Partition key of the table.
pub const PARTITION_KEY: &str = "pk";
/// Sort key of the table.
pub const SORT_KEY: &str = "sk";
/// An item as JSON. A program that knows only an earlier store format fails on a row with this attribute, instead of misreading it.
pub const ITEM: &str = "i";
/// The value of a row that is no item, such as a record, as JSON.
pub const VALUE: &str = "v";
pub const REVISION: &str = "rev";
/// The decision that wrote the item, 32 hexadecimal digits.
pub const DECISION: &str = "did";
/// When the item counts as absent, milliseconds since the Unix epoch.
pub const EXPIRES: &str = "exp";
/// When DynamoDB may delete the item, seconds since the Unix epoch; the table's TTL attribute.
pub const TTL: &str = "ttl";
/// The effects of the write as a JSON list. The stream's filter selects the items that have it.
pub const EFFECTS: &str = "fx";
/// The count of a part of a quota window, or of the backlog.
pub const COUNT: &str = "n";
/// When the hints or the backlog were taken, or a refresh of the hints was begun, milliseconds since the Unix epoch.
pub const TAKEN_AT: &str = "at";

/// The index of open tasks, of API keys and of judged duels.
pub const OPEN_INDEX: &str = "open";
/// Hash key of [`OPEN_INDEX`].
pub const OPEN_PARTITION: &str = "qp";
/// Range key of [`OPEN_INDEX`].
pub const OPEN_SORT: &str = "qs";
/// The due calendar: the index of items by the time at which they fall due.
pub const DUE_INDEX: &str = "due";
/// Hash key of [`DUE_INDEX`].
pub const DUE_PARTITION: &str = "dp";
/// Range key of [`DUE_INDEX`].
pub const DUE_SORT: &str = "ds";

/// The lists of each API key's tasks.
pub const OWNED_INDEX: &str = "owned";
/// Hash key of [`OWNED_INDEX`].
pub const OWNED_PARTITION: &str = "op";
/// Range key of [`OWNED_INDEX`].
pub const OWNED_SORT: &str = "os";

/// The attributes that all indexes project besides the keys.
pub const INDEX_CARRIES: &[&str] = &[EXPIRES];
/// The partition of [`OPEN_INDEX`] that lists the API keys.
pub const API_KEYS: &str = "K";
/// The partition of [`OPEN_INDEX`] that lists the judged duels.
pub const JUDGED_DUELS: &str = "D";

/// Maximum number of shards of an index.
pub const SHARDS_MAX: u16 = 1024;
