//! The headers in which a miner tells a network on demand more than its pull or submission. `docs/reference/protocol.md` describes the exchange.

/// The request header with the miner's report as JSON.
pub const REPORT_HEADER: &str = "x-sn17-report";
/// The response header by which a network says that it is on demand, and after how many silent seconds a miner is away.
pub const ABSENT_AFTER_HEADER: &str = "x-sn17-absent-after";
/// The response header of a pull whose task is withdrawn, but would still take an object.
pub const LATE_HEADER: &str = "x-sn17-late";
