//! How the attempts at a task have ended.

/// What the attempts at a task have come to. All but an object are submitted as an empty result.
#[derive(Debug, PartialEq, Eq)]
pub(super) enum Ending {
    /// The splat, and the generator's own mesh.
    Object(Vec<u8>, Option<Vec<u8>>),
    /// The generator does not make such things.
    Passed,
    /// The network would refuse all that was made; the reason for the last object.
    Refused(String),
    /// The generator has made nothing.
    Failed,
}

impl Ending {
    pub(super) const fn take_original(&mut self) -> Option<Vec<u8>> {
        if let Self::Object(_, original) = self { original.take() } else { None }
    }
}
