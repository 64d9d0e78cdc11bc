//! The suites of which parts run elsewhere, and the names by which these parts are told apart.

/// The black-box suite, part of whose tests need a deployment.
pub(crate) const BLACK_BOX: &str = "tests/it";

/// Cargo's argument that adds its tests of deployments, and with them the AWS SDK.
pub(crate) const HOSTS_FEATURE: &str = "--features=sn17-tests/hosts";

/// Tests that are left to `--hosts`, by suite and parts of their names: they need a tool or the real models, or take long.
pub(crate) const WITH_HOSTS: [(&str, &[&str]); 11] = [
    (
        BLACK_BOX,
        &[
            "crash::",
            "crowd::",
            "curl::",
            "damage::",
            "duels::",
            "hostile::",
            "judges::",
            "memory::",
            "redirector::",
            "workshop::",
            "wrong_folder::",
            "a_node_that_lies",
        ],
    ),
    ("cli/it", &["own_mesh"]),
    ("http/it", &["a_season_"]),
    ("jobs", &["exhibit::", "original::"]),
    ("llm/it", &["pleading::"]),
    ("mesh/it", &["odd_splats::", "any_number_of_triangles"]),
    ("models/it", &["open::", "editions::", "perceptual::", "sensitivity::", "tokenizer::"]),
    ("render", &["wgpu::"]),
    ("render/it", &["wgpu::", "on_a_device", "likeness::", "neutral::", "profile::"]),
    ("splat", &["procedural::"]),
    ("store/it", &["kill::"]),
];

/// The tests of AWS's adapters.
pub(crate) const ADAPTERS: &str = "aws/it";
/// The tests of `sn17-aws`.
pub(crate) const OPERATING: &str = "aws-cli/it";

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
    pub(super) const ALL: [Self; 3] = [Self::Lambda, Self::Worker, Self::Spin];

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

/// What their names hold, and no others of the program.
pub(crate) const LANGUAGE_MODEL_FILTER: &str = "real";

/// The test program that has them.
pub(crate) const LANGUAGE_MODEL: &str = "llm/it";
