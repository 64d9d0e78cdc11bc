//! Sends extrinsics: finds what their signature is bound to, asks the runtime whether they are valid, and submits them.

use std::fmt;
use std::time::Duration;

use sn17_core::{Hotkey, ss58};
use sn17_wire::sr25519::Keypair;

use crate::call_error::CallError;
use crate::endpoint::Endpoint;
use crate::extrinsic::{self, Binding, Call};
use crate::hex_text::BlockHash;
use crate::metagraph::Snapshot;
use crate::node::Node;
use crate::reader::{DecodeError, Reader};

/// The runtime function that validates an extrinsic as nodes do before a block includes it.
const VALIDATE_FUNCTION: &str = "TaggedTransactionQueue_validate_transaction";
/// Index of the variant `TransactionSource::External`: the extrinsic is treated as if another node had sent it.
const SOURCE_EXTERNAL: u8 = 2;

/// A client of the node that extrinsics are sent to.
#[derive(Debug)]
pub struct Sender {
    node: Node,
}

/// Why an extrinsic could not be checked, or was not sent.
#[derive(Debug, thiserror::Error)]
pub enum SendError {
    /// The node did not answer, or refused.
    #[error(transparent)]
    Call(#[from] CallError),
    /// The runtime was upgraded since the snapshot was taken.
    #[error("the runtime is at spec version {found} and was at {expected}")]
    OtherRuntime {
        /// Its spec version now.
        found: u32,
        /// Its spec version at the snapshot.
        expected: u32,
    },
    /// The runtime's answer does not match its layout.
    #[error("{VALIDATE_FUNCTION}: {0}")]
    Decode(#[from] DecodeError),
    /// The runtime found the extrinsic invalid, so it was not sent.
    #[error("not sent: {0}")]
    Refused(Validity),
}

/// Whether [`Sender::perform`] sends the call.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Mode {
    /// The runtime only validates the extrinsic.
    DryRun,
    /// The extrinsic is sent if the runtime finds it valid.
    Send,
}

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Outcome {
    /// The chain state that the signature is bound to.
    pub binding: Binding,
    pub verdict: Validity,
    /// The extrinsic's hash, if it was sent.
    pub sent: Option<BlockHash>,
}

/// The runtime's verdict on an extrinsic that it validated without running it.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Validity {
    Valid {
        /// Number of blocks for which it stays valid.
        longevity_blocks: u64,
    },
    /// It is invalid: a variant of `InvalidTransaction`.
    Invalid {
        /// The variant's index.
        index: u8,
        /// The runtime's own error number, for index 7 (`Custom`).
        custom: Option<u8>,
    },
    /// The runtime cannot tell whether it is valid: a variant of `UnknownTransaction`.
    Unknown {
        /// The variant's index.
        index: u8,
        /// The runtime's own error number, for index 2 (`Custom`).
        custom: Option<u8>,
    },
}

impl Sender {
    /// Creates the node's client without sending anything.
    pub fn new(endpoint: Endpoint, answer_within: Duration) -> Result<Self, CallError> {
        Ok(Self { node: Node::new(endpoint, answer_within, None)? })
    }

    /// Signs a call and has the runtime validate it. In [`Mode::Send`], submits it if it is valid. `randomness` must be
    /// fresh for each call.
    ///
    /// # Errors
    /// [`SendError::Refused`] if it should be sent but is not valid; other errors if a request to the node fails or the
    /// runtime has changed.
    pub async fn perform(
        &self,
        call: &Call,
        snapshot: &Snapshot,
        keypair: &Keypair,
        randomness: [u8; 32],
        mode: Mode,
    ) -> Result<Outcome, SendError> {
        let binding = self.binding(snapshot, &keypair.hotkey()).await?;
        let extrinsic = extrinsic::sign(call, &binding, keypair, randomness);
        let verdict = self.rehearse(&extrinsic, snapshot.block_hash).await?;
        let sent = match (mode, verdict) {
            (Mode::DryRun, _) => None,
            (Mode::Send, Validity::Valid { .. }) => Some(self.send(&extrinsic).await?),
            (Mode::Send, Validity::Invalid { .. } | Validity::Unknown { .. }) => {
                return Err(SendError::Refused(verdict));
            }
        };
        Ok(Outcome { binding, verdict, sent })
    }

    /// The chain state that the signer's next extrinsic is bound to; it is valid from the snapshot's block on.
    ///
    /// # Errors
    /// If the node does not answer, or its runtime has another version than the snapshot.
    pub async fn binding(&self, snapshot: &Snapshot, signer: &Hotkey) -> Result<Binding, SendError> {
        let runtime = self.node.runtime_version(snapshot.block_hash).await?;
        if runtime.spec_version != snapshot.spec_version {
            return Err(SendError::OtherRuntime {
                found: runtime.spec_version,
                expected: snapshot.spec_version,
            });
        }
        Ok(Binding {
            spec_version: runtime.spec_version,
            transaction_version: runtime.transaction_version,
            genesis_hash: self.node.first_block().await?,
            block: snapshot.block,
            block_hash: snapshot.block_hash,
            nonce: self.node.next_nonce(&ss58::encode(signer)).await?,
        })
    }

    /// Has the runtime validate an extrinsic on the state after a block: its signature, its nonce and everything else
    /// that is checked before it runs. Nothing is sent to the chain.
    ///
    /// # Errors
    /// If the node does not answer, or its answer is not a verdict.
    pub async fn rehearse(&self, extrinsic: &[u8], block: BlockHash) -> Result<Validity, SendError> {
        let arguments = [&[SOURCE_EXTERNAL], extrinsic, &block.0].concat();
        let answer = self.node.runtime_call(VALIDATE_FUNCTION, arguments, block).await?;
        Ok(Validity::decode(&answer)?)
    }

    /// Submits an extrinsic and returns its hash. This does not wait for a block to include it.
    ///
    /// # Errors
    /// If the node does not answer, or refuses it.
    pub async fn send(&self, extrinsic: &[u8]) -> Result<BlockHash, SendError> {
        Ok(self.node.submit(extrinsic.to_vec()).await?)
    }
}

impl Validity {
    /// Decodes a `Result<ValidTransaction, TransactionValidityError>`.
    ///
    /// # Errors
    /// If the bytes are cut off, or are of another type.
    pub fn decode(bytes: &[u8]) -> Result<Self, DecodeError> {
        let mut reader = Reader::new(bytes);
        let verdict = if reader.fixed::<bool>("result")? {
            let is_unknown = reader.fixed::<bool>("error")?;
            let index = reader.fixed("error.kind")?;
            let custom_index = if is_unknown { 2 } else { 7 };
            let custom = if index == custom_index { Some(reader.fixed("error.custom")?) } else { None };
            if is_unknown { Self::Unknown { index, custom } } else { Self::Invalid { index, custom } }
        } else {
            reader.fixed::<u64>("priority")?;
            reader.fixed::<Vec<Vec<u8>>>("requires")?;
            reader.fixed::<Vec<Vec<u8>>>("provides")?;
            let longevity_blocks = reader.fixed("longevity")?;
            reader.fixed::<bool>("propagate")?;
            Self::Valid { longevity_blocks }
        };
        reader.finish()?;
        Ok(verdict)
    }
}

impl fmt::Display for Validity {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        /// Descriptions of the variants of `InvalidTransaction`, by index.
        const INVALID: [&str; 13] = [
            "the call is not expected",
            "the fee cannot be paid",
            "the nonce is in the future",
            "the nonce has been used",
            "the signature is bad",
            "the block it is bound to is too old",
            "the block is full",
            "rejected by the runtime's own rules",
            "mandatory calls only",
            "mandatory calls only",
            "the signer is not allowed",
            "something implied cannot be determined",
            "the origin is unknown",
        ];
        let with_number = |formatter: &mut fmt::Formatter<'_>, custom: &Option<u8>| match custom {
            Some(number) => write!(formatter, " (number {number})"),
            None => Ok(()),
        };
        match self {
            Self::Valid { longevity_blocks } => write!(formatter, "valid for {longevity_blocks} blocks"),
            Self::Invalid { index, custom } => {
                let name = INVALID.get(usize::from(*index)).copied().unwrap_or("for an unknown reason");
                write!(formatter, "invalid: {name}")?;
                with_number(formatter, custom)
            }
            Self::Unknown { index, custom } => {
                write!(formatter, "validity unknown: reason {index}")?;
                with_number(formatter, custom)
            }
        }
    }
}
