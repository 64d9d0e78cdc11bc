//! Why a result was rejected or lost its duel, with a remedy.

use serde::{Deserialize, Serialize};
use sn17_core::diagnosis::Diagnosis;

/// The header with the remedy, in the response to a rejected submission.
pub const REMEDY_HEADER: &str = "x-sn17-remedy";

/// Why a result was rejected or lost its duel, and what its miner can do. It never quotes the prompt.
#[derive(Clone, Debug, PartialEq, Eq, Serialize, Deserialize)]
#[cfg_attr(feature = "openapi", derive(utoipa::ToSchema))]
pub struct MinerDiagnosis {
    /// What decided, such as `quality`, `wrong_subject`, `details` or `flat`. More causes may be added.
    pub cause: String,
    /// The result's largest flaw, such as `blurred` or `upside_down`, if the models have found one.
    pub flaw: Option<String>,
    /// The cause in a few words, with the flaw if that decided. Equal summaries have the same remedy.
    pub summary: String,
    /// What the miner can do.
    pub remedy: String,
}

impl From<Diagnosis> for MinerDiagnosis {
    fn from(diagnosis: Diagnosis) -> Self {
        Self {
            cause: diagnosis.cause.name().to_owned(),
            flaw: diagnosis.flaw.map(|flaw| flaw.name().to_owned()),
            summary: diagnosis.summary(),
            remedy: diagnosis.remedy().to_owned(),
        }
    }
}
