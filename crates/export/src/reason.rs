//! Why a source mesh cannot meet a request.

use std::fmt;

#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Reason {
    Requested,
    /// The mesh is to be printed, but is not watertight.
    Open,
    /// The simplifier cannot reach this budget.
    Budget(u32),
    /// Each part needs at least one triangle.
    Parts {
        parts: usize,
        budget: u32,
    },
    /// Processing the mesh would take too much memory.
    TooLarge,
}

impl fmt::Display for Reason {
    fn fmt(&self, formatter: &mut fmt::Formatter<'_>) -> fmt::Result {
        match self {
            Self::Requested => write!(formatter, "a rebuild was requested"),
            Self::Open => write!(formatter, "the source mesh is not watertight, so it cannot be printed"),
            Self::Budget(budget) => {
                write!(formatter, "the source mesh cannot be simplified to {budget} triangles")
            }
            Self::Parts { parts, budget } => {
                write!(
                    formatter,
                    "the source mesh has {parts} parts, which do not fit into {budget} triangles"
                )
            }
            Self::TooLarge => write!(formatter, "the source mesh has too many triangles for this export"),
        }
    }
}
