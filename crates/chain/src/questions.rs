//! A batch of JSON-RPC questions for a node, and its answers.

use std::iter::Zip;
use std::vec::IntoIter;

use jsonrpsee::core::params::{ArrayParams, BatchRequestBuilder};
use jsonrpsee::rpc_params;
use jsonrpsee::types::ErrorObjectOwned;
use serde::de::DeserializeOwned;
use serde_json::Value;

use crate::call_error::{CallError, CallReason, refused, shortened};
use crate::hex_text::{BlockHash, Hex};

/// Stands for the method in errors that concern the whole batch.
pub(crate) const BATCH: &str = "a batch of questions";

/// The questions, in the order in which the answers are read.
#[derive(Debug, Default)]
pub(crate) struct Questions(Vec<(&'static str, ArrayParams)>);

/// A node's answers to [`Questions`], in the same order.
#[derive(Debug)]
pub(crate) struct Answers(Zip<IntoIter<&'static str>, IntoIter<Result<Value, ErrorObjectOwned>>>);

impl Questions {
    /// Asks for the header of a block; the answer is null if the node does not know the block.
    pub(crate) fn header(self, block: BlockHash) -> Self {
        self.and("chain_getHeader", rpc_params![block])
    }

    /// Asks for the hash of the block with this number; the answer is null if the node does not know the block.
    pub(crate) fn block_hash(self, number: u64) -> Self {
        self.and("chain_getBlockHash", rpc_params![number])
    }

    /// Asks for the runtime version in the state after a block: the one that executes the next block.
    pub(crate) fn runtime_version(self, block: BlockHash) -> Self {
        self.and("state_getRuntimeVersion", rpc_params![block])
    }

    /// Calls a runtime function on the state after a block; the arguments and the result are SCALE.
    pub(crate) fn runtime_call(self, function: &str, arguments: Vec<u8>, block: BlockHash) -> Self {
        self.and("state_call", rpc_params![function, Hex(arguments), block])
    }

    /// Asks for a storage value in the state after a block, in SCALE; the answer is null if there is none.
    pub(crate) fn storage(self, key: Vec<u8>, block: BlockHash) -> Self {
        self.and("state_getStorage", rpc_params![Hex(key), block])
    }

    fn and(mut self, method: &'static str, arguments: ArrayParams) -> Self {
        self.0.push((method, arguments));
        self
    }

    /// Returns the batch request, and the method of each question.
    pub(crate) fn into_batch(self) -> Result<(BatchRequestBuilder<'static>, Vec<&'static str>), CallError> {
        let mut batch = BatchRequestBuilder::new();
        let mut methods = Vec::with_capacity(self.0.len());
        for (method, arguments) in self.0 {
            let failed = |error: serde_json::Error| failed(method, &error.to_string());
            batch.insert(method, arguments).map_err(failed)?;
            methods.push(method);
        }
        Ok((batch, methods))
    }
}

impl Answers {
    pub(crate) fn new(methods: Vec<&'static str>, answers: Vec<Result<Value, ErrorObjectOwned>>) -> Self {
        Self(methods.into_iter().zip(answers))
    }

    pub(crate) fn take<T: DeserializeOwned>(&mut self) -> Result<T, CallError> {
        let (method, answer) = self.0.next().ok_or_else(|| failed(BATCH, "a response is missing"))?;
        let value = answer.map_err(|error| CallError { method, reason: refused(&error) })?;
        serde_json::from_value(value).map_err(|error| failed(method, &format!("Parse error: {error}")))
    }
}

fn failed(method: &'static str, reason: &str) -> CallError {
    CallError { method, reason: CallReason::Failed(shortened(reason)) }
}
