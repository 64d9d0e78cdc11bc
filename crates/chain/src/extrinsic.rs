//! Builds signed extrinsics for the calls that validators and miners make, without the runtime's metadata.
//!
//! The signature covers the call, the fields that the transaction carries (era, nonce and tip), and values that it does
//! not carry (the runtime's versions, the chain's genesis hash, a block's hash). The parts and their order are those of
//! the runtime's transaction extensions: `CheckNonZeroSender`, `CheckSpecVersion`, `CheckTxVersion`, `CheckGenesis`,
//! `CheckMortality`, `CheckNonce`, `CheckWeight`, `ChargeTransactionPayment`, then some of subtensor's own that carry
//! nothing, and `CheckMetadataHash`, which is switched off.
//!
//! A runtime with other extensions finds the signature invalid and rejects the extrinsic, so nothing needs to be
//! undone. Since the signature covers the versions, an extrinsic that was signed for one runtime is invalid in the
//! next.

use blake2::digest::consts::U32;
use blake2::{Blake2b, Digest as _};
use parity_scale_codec::{Compact, Encode as _};
use sn17_wire::sr25519::Keypair;

use crate::hex_text::BlockHash;
use crate::neurons::Axon;
use crate::weights::vector::Weights;

/// The index of the pallet `SubtensorModule` in the runtime.
pub(crate) const PALLET: u8 = 7;
/// Index of the call `set_weights`.
pub const SET_WEIGHTS: u8 = 0;
/// Index of the call `serve_axon`.
pub const SERVE_AXON: u8 = 4;
/// Index of the call `commit_timelocked_weights`.
pub const COMMIT_TIMELOCKED_WEIGHTS: u8 = 113;
/// Maximum length of a commit in bytes: the runtime's `MAX_CRV3_COMMIT_SIZE_BYTES`.
pub const COMMIT_BYTES_MAX: usize = 5_000;
/// Number of blocks during which an extrinsic is valid, about 13 minutes. The runtime requires a power of two.
pub const LIFE_BLOCKS: u64 = 64;
/// A signing payload longer than this many bytes is hashed before it is signed.
const SIGNED_BYTES_MAX: usize = 256;
/// The version byte of a signed extrinsic, version 4.
const SIGNED_V4: u8 = 0x84;
/// Index of the variant `MultiAddress::Id`.
const ADDRESS_ID: u8 = 0;
/// Index of the variant `MultiSignature::Sr25519`.
const SIGNATURE_SR25519: u8 = 1;

/// A SCALE-encoded call of the pallet `SubtensorModule`.
#[derive(Clone, Debug, PartialEq, Eq)]
pub struct Call(Vec<u8>);

/// A commit is too long for the runtime.
#[derive(Clone, Copy, Debug, PartialEq, Eq, thiserror::Error)]
#[error("the commit has {bytes} bytes, and the limit is {COMMIT_BYTES_MAX}")]
pub struct CommitTooLong {
    /// The commit's length in bytes.
    pub bytes: usize,
}

impl Call {
    /// Sets weights in plain text.
    pub fn set_weights(netuid: u16, weights: &Weights, version_key: u64) -> Self {
        let arguments = (netuid, weights.uids.as_slice(), weights.values.as_slice(), version_key);
        Self((PALLET, SET_WEIGHTS, arguments).encode())
    }

    /// Commits to encrypted weights. The chain decrypts them itself once drand's quicknet has published `reveal_round`.
    ///
    /// # Errors
    /// If the commit, that is the encrypted [`crate::weights::commit_payload`], is too long.
    pub fn commit_timelocked_weights(
        netuid: u16,
        commit: &[u8],
        reveal_round: u64,
        commit_version: u16,
    ) -> Result<Self, CommitTooLong> {
        if commit.len() > COMMIT_BYTES_MAX {
            return Err(CommitTooLong { bytes: commit.len() });
        }
        let arguments = (netuid, commit, reveal_round, commit_version);
        Ok(Self((PALLET, COMMIT_TIMELOCKED_WEIGHTS, arguments).encode()))
    }

    /// Publishes the address at which the signer serves; `version` is that of the serving software.
    pub fn serve_axon(netuid: u16, axon: &Axon, version: u32) -> Self {
        let (address, ip_type): (u128, u8) = match axon.ip {
            std::net::IpAddr::V4(ip) => (ip.to_bits().into(), 4),
            std::net::IpAddr::V6(ip) => (ip.to_bits(), 6),
        };
        let placeholders = [0_u8; 2];
        let arguments = (netuid, version, address, axon.port, ip_type, axon.protocol, placeholders);
        Self((PALLET, SERVE_AXON, arguments).encode())
    }

    /// The SCALE-encoded call.
    pub fn as_bytes(&self) -> &[u8] {
        &self.0
    }
}

/// The chain state that an extrinsic's signature is bound to: on another chain or runtime, or too late, it is invalid.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub struct Binding {
    pub spec_version: u32,
    pub transaction_version: u32,
    /// The hash of the chain's first block.
    pub genesis_hash: BlockHash,
    /// The block from which on the extrinsic is valid, for [`LIFE_BLOCKS`] blocks.
    pub block: u64,
    pub block_hash: BlockHash,
    /// The number of extrinsics that the signer has sent before.
    pub nonce: u32,
}

impl Binding {
    /// The signed fields that the extrinsic carries besides the call: era, nonce, no tip, no metadata hash.
    fn carried(&self) -> Vec<u8> {
        (self.era(), Compact(self.nonce), Compact(0_u64), 0_u8).encode()
    }

    /// The signed values that the extrinsic does not carry, since both sides know them.
    fn implied(&self) -> Vec<u8> {
        let no_metadata_hash = 0_u8;
        let Self { spec_version, transaction_version, genesis_hash, block_hash, .. } = self;
        (spec_version, transaction_version, genesis_hash.0, block_hash.0, no_metadata_hash).encode()
    }

    /// Encodes a mortal era: the low four bits hold the base-2 logarithm of the period less one, the higher bits the
    /// block's position in the period.
    fn era(&self) -> u16 {
        let place = u16::try_from(self.block % LIFE_BLOCKS).expect("it is below 64");
        let power = u16::try_from(LIFE_BLOCKS.trailing_zeros()).expect("it is 6");
        (place << 4) | (power - 1)
    }
}

/// The bytes that a signer must sign for a call.
pub fn to_sign(call: &Call, binding: &Binding) -> Vec<u8> {
    let bytes = [call.as_bytes(), &binding.carried(), &binding.implied()].concat();
    if bytes.len() > SIGNED_BYTES_MAX {
        return Blake2b::<U32>::digest(&bytes).to_vec();
    }
    bytes
}

/// Signs a call and returns the extrinsic; `randomness` must be fresh for each signature.
pub fn sign(call: &Call, binding: &Binding, keypair: &Keypair, randomness: [u8; 32]) -> Vec<u8> {
    let signature = keypair.sign(&to_sign(call, binding), randomness);
    assemble(call, binding, keypair.hotkey().0, signature)
}

/// Builds an extrinsic from a call and a signature that was made elsewhere.
pub fn assemble(call: &Call, binding: &Binding, signer: [u8; 32], signature: [u8; 64]) -> Vec<u8> {
    let head = (SIGNED_V4, ADDRESS_ID, signer, SIGNATURE_SR25519, signature).encode();
    let bytes = [head.as_slice(), &binding.carried(), call.as_bytes()].concat();
    // SCALE puts the length before a list of bytes.
    bytes.encode()
}
