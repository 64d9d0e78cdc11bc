//! The refusal for each error of the other crates.

use axum::http::StatusCode;
use sn17_app::ports::{PortError, PortErrorKind};
use sn17_app::{AddKeyError, AddTaskError, AgainError, BatchError, PromptRefusal};
use sn17_teams::decisions::batch::cancellation::UNFINISHED_RETRY_SECS;
use sn17_teams::decisions::batch::submission::RowRejection;
use sn17_wire::client::ClientError;
use sn17_wire::dendrite::HeaderError;
use sn17_wire::dendrite::btauth::BtauthError;
use sn17_wire::submission::ScanError;
use sn17_wire::synapse;
use sn17_wire::v1::{FieldError, ProblemKind};

use super::{Refusal, Words};

/// Seconds after which to retry a request that failed because a port was not available.
const PORT_RETRY_SECS: u64 = 2;

impl From<PortError> for Refusal {
    fn from(error: PortError) -> Self {
        match error.kind {
            PortErrorKind::Conflict | PortErrorKind::Throttled | PortErrorKind::Unavailable => {
                tracing::warn!(%error, "a backend service is unavailable");
                Self::busy(
                    "port",
                    "the network is temporarily unavailable: try again shortly",
                    PORT_RETRY_SECS,
                )
            }
            PortErrorKind::NotFound | PortErrorKind::Corrupt => {
                tracing::error!(%error, "a backend service failed");
                Self::internal("port")
            }
        }
    }
}

impl From<AddKeyError> for Refusal {
    fn from(error: AddKeyError) -> Self {
        match error {
            AddKeyError::Owner { .. } => Self::bad_request("malformed_body", error.to_string()),
            AddKeyError::Port(error) => error.into(),
        }
    }
}

impl From<ClientError> for Refusal {
    fn from(error: ClientError) -> Self {
        let (reason, invariant) = match &error {
            ClientError::MissingApiKey
            | ClientError::MisplacedApiKey(_)
            | ClientError::MalformedApiKey
            | ClientError::EmptyApiKey
            | ClientError::UnknownApiKey => ("api_key", "AU-1"),
            ClientError::MissingContentType
            | ClientError::MissingBoundary
            | ClientError::InvalidJson(_)
            | ClientError::Field(_)
            | ClientError::PictureInJson(_)
            | ClientError::PromptAndImage
            | ClientError::NoPrompt
            | ClientError::Model(_)
            | ClientError::Seed(_) => ("malformed_body", ""),
            ClientError::PromptTooShort { .. } | ClientError::PromptCharacter(_) => ("prompt", ""),
            ClientError::PromptRefused(_) => ("prompt_refused", ""),
            ClientError::PromptUnchecked => ("prompt_unchecked", ""),
            ClientError::PromptTooLong { .. } => ("prompt", "IN-1"),
            ClientError::ImageTooLarge { .. }
            | ClientError::ImagePixels { .. }
            | ClientError::ImageTooWide { .. }
            | ClientError::ImageTooTall { .. } => ("image", "IN-1"),
            ClientError::ImageUnreadable(_) | ClientError::ImageFormat(_) => ("image", ""),
            ClientError::MissingTaskId
            | ClientError::MisnamedTaskId(_)
            | ClientError::MalformedTaskId
            | ClientError::Query(_)
            | ClientError::QueryName { .. } => ("query", ""),
            ClientError::BodyTooLarge { .. } | ClientError::JsonTooLarge { .. } => ("body_too_large", "IN-1"),
            ClientError::TaskNotFound(_) | ClientError::NoResults(_) | ClientError::NoSuccess { .. } => {
                ("no_result", "")
            }
            ClientError::UserRate => ("quota", ""),
            ClientError::AddressRate => ("address_rate", ""),
            ClientError::KeyRate => ("key_rate", ""),
            ClientError::QueueFull => ("queue_full", ""),
        };
        let status = status_of(error.status());
        let usual = Self::new(status, reason, "").upholding(invariant);
        Self {
            kind: own_kind(&error).map_or(usual.kind, |(kind, _)| kind),
            words: Words::Client(error),
            ..usual
        }
    }
}

/// The kind of an error whose status does not tell it, and the field of `/v1` that it is about.
#[expect(clippy::wildcard_enum_match_arm, reason = "the status of all others tells their kind")]
pub(super) const fn own_kind(error: &ClientError) -> Option<(ProblemKind, Option<&'static str>)> {
    use ClientError as Error;
    Some(match error {
        Error::MissingApiKey
        | Error::MisplacedApiKey(_)
        | Error::MalformedApiKey
        | Error::EmptyApiKey
        | Error::UnknownApiKey => (ProblemKind::Unauthorized, None),
        Error::PromptTooShort { .. } | Error::PromptTooLong { .. } | Error::PromptCharacter(_) => {
            (ProblemKind::InvalidField, Some("prompt"))
        }
        Error::PromptRefused(_) => (ProblemKind::PromptRefused, Some("prompt")),
        Error::ImageTooLarge { .. }
        | Error::ImagePixels { .. }
        | Error::ImageTooWide { .. }
        | Error::ImageTooTall { .. }
        | Error::ImageUnreadable(_)
        | Error::ImageFormat(_) => (ProblemKind::InvalidField, Some("image")),
        Error::MissingTaskId
        | Error::MisnamedTaskId(_)
        | Error::MalformedTaskId
        | Error::Query(_)
        | Error::QueryName { .. } => (ProblemKind::InvalidField, None),
        Error::UserRate => (ProblemKind::QuotaExceeded, None),
        _ => return None,
    })
}

impl From<FieldError> for Refusal {
    fn from(error: FieldError) -> Self {
        match error {
            FieldError::Body(error) => error.into(),
            FieldError::Field(field) => Self::field(field),
        }
    }
}

/// A person must free the disk, so a client should not keep its user waiting.
const DISK_FULL_RETRY_SECS: u64 = 600;

impl From<AddTaskError> for Refusal {
    fn from(error: AddTaskError) -> Self {
        match error {
            AddTaskError::QueueFull { retry_after_secs } => {
                Self::from(ClientError::QueueFull).retry_after(retry_after_secs)
            }
            AddTaskError::ScoringBehind { retry_after_secs } => {
                Self::busy("queue_full", error.to_string(), retry_after_secs).upholding("LD-2")
            }
            AddTaskError::QuotaExceeded { retry_after_secs } => {
                Self::from(ClientError::UserRate).retry_after(retry_after_secs)
            }
            AddTaskError::Prompt(PromptRefusal::Refused(reason)) => ClientError::PromptRefused(reason).into(),
            AddTaskError::Prompt(PromptRefusal::Unchecked { retry_after_secs }) => {
                Self::from(ClientError::PromptUnchecked).retry_after(retry_after_secs)
            }
            AddTaskError::HasClock => {
                Self::field(sn17_wire::v1::WrongField::new("queue_secs", error.to_string()))
            }
            AddTaskError::OnlyOnDemand(field) => {
                Self::field(sn17_wire::v1::WrongField::new(field, error.to_string()))
            }
            AddTaskError::WrongMiners(fault) => Self::field(sn17_wire::v1::WrongField::new("miners", fault)),
            AddTaskError::Unsupported(field) => Self::field(field),
            AddTaskError::LibraryFull(sentence) => Self::new(StatusCode::FORBIDDEN, "library_full", sentence),
            AddTaskError::DiskFull => Self::busy("disk_full", error.to_string(), DISK_FULL_RETRY_SECS),
            AddTaskError::OtherRequest => Self {
                kind: ProblemKind::KeyReused,
                ..Self::new(
                    StatusCode::UNPROCESSABLE_ENTITY,
                    "idempotency_key",
                    "this `Idempotency-Key` was already used for a different request: use a new key for each new task",
                )
            },
            AddTaskError::InFormerTeam => Self {
                kind: ProblemKind::KeyReused,
                ..Self::new(StatusCode::UNPROCESSABLE_ENTITY, "idempotency_key", error.to_string())
            },
            AddTaskError::Port(error) => error.into(),
        }
    }
}

impl From<AgainError> for Refusal {
    fn from(error: AgainError) -> Self {
        match error {
            AgainError::NoTask => Self::unknown_task(),
            AgainError::NoPicture | AgainError::NoSeed => {
                Self::new(StatusCode::CONFLICT, "again", error.to_string())
            }
            AgainError::Port(error) => error.into(),
        }
    }
}

impl From<BatchError> for Refusal {
    fn from(error: BatchError) -> Self {
        match error {
            BatchError::NoLibrary => Self::new(StatusCode::CONFLICT, "no_library", error.to_string()),
            BatchError::Cancelling => {
                Self::busy("batch_cancelling", error.to_string(), UNFINISHED_RETRY_SECS)
            }
            BatchError::Invalid(field, detail) => Self::field(sn17_wire::v1::WrongField::new(field, detail)),
            BatchError::Rejected(RowRejection::UnknownBatch) => {
                Self::not_found("unknown_batch", error.to_string())
            }
            BatchError::Rejected(RowRejection::Cancelled | RowRejection::PlanOutdated) => {
                Self::new(StatusCode::CONFLICT, "batch_changed", error.to_string())
            }
            BatchError::Task(error) => error.into(),
            BatchError::Retry(error) => error.into(),
            BatchError::Port(error) => error.into(),
        }
    }
}

impl From<HeaderError> for Refusal {
    fn from(error: HeaderError) -> Self {
        let (reason, invariant) = match &error {
            HeaderError::TooOld { .. } | HeaderError::OutdatedClient | HeaderError::TooFarAhead { .. } => {
                ("nonce_window", "AU-2")
            }
            HeaderError::Replayed => ("replay", "AU-2"),
            HeaderError::MissingHotkey
            | HeaderError::InvalidHotkey(_)
            | HeaderError::MissingNonce
            | HeaderError::MalformedNonce
            | HeaderError::MissingUuid
            | HeaderError::MalformedUuid
            | HeaderError::MissingSignature
            | HeaderError::MalformedSignature
            | HeaderError::MalformedTimeout
            | HeaderError::MissingAxonHotkey
            | HeaderError::ForeignAxonHotkey
            | HeaderError::BodyHash
            | HeaderError::SignatureMismatch
            | HeaderError::ForeignBodyHotkey => ("signature", "AU-1"),
        };
        Self::new(status_of(error.status()), reason, error.to_string()).upholding(invariant)
    }
}

impl From<BtauthError> for Refusal {
    fn from(error: BtauthError) -> Self {
        if let BtauthError::Header(error) = error {
            return error.into();
        }
        let message = format!("Not Verified with error: {error}");
        Self::new(StatusCode::UNAUTHORIZED, "signature", message).upholding("AU-1")
    }
}

impl From<synapse::BodyError> for Refusal {
    fn from(error: synapse::BodyError) -> Self {
        match error {
            synapse::BodyError::Malformed(_) => Self::bad_request("malformed_body", error.to_string()),
            synapse::BodyError::Hotkey(error) => error.into(),
        }
    }
}

impl From<ScanError> for Refusal {
    fn from(error: ScanError) -> Self {
        let status = status_of(error.status());
        let reason =
            if status == StatusCode::PAYLOAD_TOO_LARGE { "body_too_large" } else { "malformed_body" };
        Self::new(status, reason, error.to_string()).upholding("IN-1")
    }
}

fn status_of(code: u16) -> StatusCode {
    StatusCode::from_u16(code).unwrap_or(StatusCode::BAD_REQUEST)
}
