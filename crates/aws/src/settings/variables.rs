//! The variables of the environment, and which of them each kind of host reads.

/// The kind of host whose environment is read.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Role {
    /// The function that serves clients and operators.
    Gateway,
    /// The function that serves miners.
    Miner,
    /// The function behind the table's stream.
    Dispatch,
    /// The function that handles timers and repairs.
    Sweeper,
    /// The function that asks the chain who is registered.
    Chain,
    /// The worker or function that scores, and may judge too.
    Scorer,
    /// The worker that has results compared.
    Duelist,
    /// A host at the edge, which has neither the SDK's own configuration nor queues.
    Edge,
}

impl Role {
    pub const ALL: [Self; 8] = [
        Self::Gateway,
        Self::Miner,
        Self::Dispatch,
        Self::Sweeper,
        Self::Chain,
        Self::Scorer,
        Self::Duelist,
        Self::Edge,
    ];

    /// The variables it reads, required ones first.
    pub const fn variables(self) -> &'static [Variable] {
        use Variable::*;
        match self {
            Self::Gateway => &[
                Table,
                Bucket,
                ScoringQueueUrl,
                ScoringDeadLettersUrl,
                ValidatorHotkey,
                ApiKeySecretId,
                AdminKeySecretId,
                JudgingQueueUrl,
                Shards,
                Policy,
                RefusedWords,
                JudgeUrl,
                Judge,
                EdgeUrl,
                PublicUrl,
                NetworkName,
                Contact,
                FrontSecret,
                Stage,
            ],
            Self::Miner => &[
                Table,
                Bucket,
                ScoringQueueUrl,
                ValidatorHotkey,
                Shards,
                Policy,
                RefusedWords,
                JudgeUrl,
                Judge,
                WaitingMiners,
                EdgeUrl,
                FrontSecret,
                Stage,
            ],
            Self::Dispatch => &[Table, ScoringQueueUrl, TimersQueueUrl, JudgingQueueUrl],
            Self::Sweeper => &[
                Table,
                Bucket,
                ScoringQueueUrl,
                ScoringDeadLettersUrl,
                TimersQueueUrl,
                JudgingQueueUrl,
                ValidatorHotkey,
                Shards,
                Policy,
                RefusedWords,
                JudgeUrl,
                Judge,
                PublicUrl,
                NetworkName,
                Contact,
            ],
            Self::Chain => &[Table, Bucket, ValidatorHotkey, Shards, Policy, JudgeUrl, Judge, Stage],
            Self::Scorer => &[
                Table,
                Bucket,
                ScoringQueueUrl,
                ValidatorHotkey,
                JudgingQueueUrl,
                Shards,
                Policy,
                JudgeUrl,
                Judge,
            ],
            Self::Duelist => &[Table, Bucket, JudgingQueueUrl, ValidatorHotkey, Shards, Policy, JudgeUrl],
            Self::Edge => &[
                Table,
                Bucket,
                ValidatorHotkey,
                ApiKeySecret,
                Region,
                AccessKeyId,
                SecretAccessKey,
                SessionToken,
                EndpointUrl,
                Shards,
                Policy,
                RefusedWords,
                Judge,
                EdgeUrl,
                PublicUrl,
                StackUrl,
                NetworkName,
                Contact,
                Stage,
            ],
        }
    }
}

/// A variable of the environment.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub enum Variable {
    Table,
    Bucket,
    ScoringQueueUrl,
    ScoringDeadLettersUrl,
    TimersQueueUrl,
    JudgingQueueUrl,
    Shards,
    Policy,
    RefusedWords,
    JudgeUrl,
    Judge,
    WaitingMiners,
    ValidatorHotkey,
    ApiKeySecretId,
    AdminKeySecretId,
    EdgeUrl,
    PublicUrl,
    StackUrl,
    NetworkName,
    Contact,
    FrontSecret,
    Stage,
    ApiKeySecret,
    Region,
    AccessKeyId,
    SecretAccessKey,
    SessionToken,
    EndpointUrl,
}

impl Variable {
    /// Its name in the environment.
    pub const fn name(self) -> &'static str {
        match self {
            Self::Table => "SN17_TABLE",
            Self::Bucket => "SN17_BUCKET",
            Self::ScoringQueueUrl => "SN17_SCORING_QUEUE_URL",
            Self::ScoringDeadLettersUrl => "SN17_SCORING_DEAD_LETTERS_URL",
            Self::TimersQueueUrl => "SN17_TIMERS_QUEUE_URL",
            Self::JudgingQueueUrl => "SN17_JUDGING_QUEUE_URL",
            Self::Shards => "SN17_SHARDS",
            Self::Policy => "SN17_POLICY",
            Self::RefusedWords => "SN17_REFUSED_WORDS",
            Self::JudgeUrl => "SN17_JUDGE_URL",
            Self::Judge => "SN17_JUDGE",
            Self::WaitingMiners => "SN17_WAITING_MINERS",
            Self::ValidatorHotkey => "SN17_VALIDATOR_HOTKEY",
            Self::ApiKeySecretId => "SN17_API_KEY_SECRET_ID",
            Self::AdminKeySecretId => "SN17_ADMIN_KEY_SECRET_ID",
            Self::EdgeUrl => "SN17_EDGE_URL",
            Self::PublicUrl => "SN17_PUBLIC_URL",
            Self::StackUrl => "SN17_STACK_URL",
            Self::NetworkName => "SN17_NETWORK_NAME",
            Self::Contact => "SN17_CONTACT",
            Self::FrontSecret => "SN17_FRONT_SECRET",
            Self::Stage => "SN17_STAGE",
            Self::ApiKeySecret => "SN17_API_KEY_SECRET",
            Self::Region => "AWS_REGION",
            Self::AccessKeyId => "AWS_ACCESS_KEY_ID",
            Self::SecretAccessKey => "AWS_SECRET_ACCESS_KEY",
            Self::SessionToken => "AWS_SESSION_TOKEN",
            Self::EndpointUrl => "AWS_ENDPOINT_URL",
        }
    }
}
