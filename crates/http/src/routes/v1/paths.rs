//! The paths of `/v1`, for its routes, its description and the hints at a wrong one.

pub(super) const TASKS: &str = "/v1/tasks";
pub(super) const BATCH: &str = "/v1/tasks/batch";
pub(super) const TASK: &str = "/v1/tasks/{id}";
pub(super) const CANCEL: &str = "/v1/tasks/{id}/cancel";
pub(super) const AGAIN: &str = "/v1/tasks/{id}/again";
pub(super) const EVENTS: &str = "/v1/tasks/{id}/events";
pub(super) const IMAGE: &str = "/v1/tasks/{id}/image";
pub(super) const FILE: &str = "/v1/tasks/{id}/results/{number}/{file}";
pub(super) const REFUSED: &str = "/v1/tasks/{id}/refused/{number}/{file}";
pub(super) const CHOICE: &str = "/v1/tasks/{id}/choice";
pub(super) const SHARE: &str = "/v1/tasks/{id}/share";
pub(super) const KEEP: &str = "/v1/tasks/{id}/keep";
pub(super) const WEBHOOK: &str = "/v1/tasks/{id}/webhook";
pub(super) const USAGE: &str = "/v1/usage";
pub(super) const LOGIN: &str = "/v1/login";
pub(super) const GENERATORS: &str = "/v1/generators";
pub(super) const RULES: &str = "/v1/rules";
pub(super) const MINER: &str = "/v1/miners/{hotkey}";
pub(super) const VERDICTS: &str = "/v1/miners/{hotkey}/verdicts.csv";
pub(super) const THUMBNAIL: &str = "/v1/miners/{hotkey}/pictures/{number}";
pub(super) const FEED: &str = "/v1/miners/{hotkey}/feed";
