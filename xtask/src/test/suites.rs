//! The test binaries of which parts run elsewhere, by nextest's binary IDs, and the names that select those parts.

use crate::edge::kind::Edge;

/// The black-box suite, part of whose tests need a deployment.
pub(crate) const BLACK_BOX: &str = "sn17-tests::it";

/// Cargo's argument that adds its tests of deployments, and with them the AWS SDK.
pub(crate) const HOSTS_FEATURE: &str = "--features=sn17-tests/hosts";

/// The names of those among them that need no deployment: the tests of templates and manifests.
pub(super) const TEMPLATE_FILTERS: [&str; 3] = ["template::", "spin_manifest::", "wrangler_manifest::"];

/// The black-box test that needs an on-demand stack with an empty table.
pub(super) const ON_DEMAND_FILTER: &str = "on_demand_stack::team_workflow";

/// The tests of `sn17`'s commands.
pub(super) const COMMAND_LINE: &str = "sn17-cli::it";
/// The modules of that suite that test paid jobs end to end.
pub(super) const PAID_JOB_FILTERS: [&str; 2] = ["paid_queue::", "failure_matrix::"];

/// The tests of AWS's adapters.
pub(crate) const ADAPTERS: &str = "sn17-aws::it";
/// Many miners that compete for the tasks of one table, which takes minutes of CPU time.
pub(super) const CONTENTION: &str = "sn17-aws::contention";
/// The tests of `sn17-aws`.
pub(crate) const OPERATING: &str = "sn17-deploy::it";

/// What serves a deployed network. The tests that need it lie in modules of its name.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Host {
    /// The functions.
    Lambda,
    /// The edge on Cloudflare's runtime.
    Worker,
    /// The edge in Spin's world.
    Spin,
}

impl Host {
    pub(super) const fn of(edge: Edge) -> Self {
        match edge {
            Edge::Worker => Self::Worker,
            Edge::Spin => Self::Spin,
        }
    }

    pub(crate) const fn name(self) -> &'static str {
        match self {
            Self::Lambda => "lambda",
            Self::Worker => "worker",
            Self::Spin => "spin",
        }
    }

    /// What the names of its tests hold, and no others.
    pub(crate) const fn filter(self) -> &'static str {
        match self {
            Self::Lambda => "::lambda::",
            Self::Worker => "::worker::",
            Self::Spin => "::spin::",
        }
    }
}

/// What the names of the black-box tests that run images hold, and no others.
pub(crate) const IMAGES_FILTER: &str = "containers::";

/// The tests of the language model's client.
pub(super) const LANGUAGE_MODEL: &str = "sn17-llm::it";
/// The names of those among them that need a real server.
pub(super) const LANGUAGE_MODEL_FILTER: &str = "real";

/// The tests of the scoring models. They share one scorer, because verifying, converting and loading its 1.7 GB takes longer than most tests.
pub(super) const MODELS: &str = "sn17-models::it";

/// The nextest filterset of a binary's tests.
pub(super) fn binary(id: &str) -> String {
    format!("binary_id(={id})")
}

/// The nextest filterset of a binary's tests whose names contain one of `names`.
pub(super) fn part(id: &str, names: &[&str]) -> String {
    let names = Vec::from_iter(names.iter().map(|name| format!("test(~{name})")));
    format!("({} & ({}))", binary(id), names.join(" | "))
}
