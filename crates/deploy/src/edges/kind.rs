//! The platforms that run an edge.

/// A platform that an edge is deployed to.
#[derive(Clone, Copy, Debug, PartialEq, Eq, clap::ValueEnum)]
pub enum Edge {
    /// Cloudflare Workers.
    Worker,
    /// Spin.
    Spin,
}

impl Edge {
    /// The output of the edges' stack that names this edge's IAM user.
    pub(super) const fn user_output(self) -> &'static str {
        match self {
            Self::Worker => "WorkerUser",
            Self::Spin => "SpinUser",
        }
    }

    pub(super) const fn secrets_file(self) -> &'static str {
        match self {
            Self::Worker => "worker-secrets.json",
            Self::Spin => "spin.json",
        }
    }

    /// A variable's name on this platform.
    pub(super) fn variable(self, name: &str) -> String {
        match self {
            Self::Worker => name.to_owned(),
            Self::Spin => name.to_lowercase(),
        }
    }
}
