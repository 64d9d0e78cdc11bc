//! What the network's operations cost, measured, and that the cost model's page says so.

#[path = "../../../crates/aws/tests/it/calls.rs"]
mod calls;
mod costs;
mod documents;
mod duels;
#[path = "../../../crates/aws/tests/it/dynamo.rs"]
#[expect(dead_code, reason = "what only the adapters' own tests ask of it")]
mod dynamo;
#[path = "../../../crates/aws/tests/it/intermediary.rs"]
mod intermediary;
mod library;
mod network;
#[path = "../../../tests/it/template/parse.rs"]
#[expect(dead_code, clippy::unwrap_used, reason = "it is written for the tests of the templates")]
mod parse;
mod templates;
mod waiting;
