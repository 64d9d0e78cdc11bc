//! List prices of AWS in us-east-1, in US dollars.

/// What is paid for, its price for a million in dollars, and where AWS lists it.
#[derive(Clone, Copy, Debug)]
pub struct Price {
    pub what: &'static str,
    /// Dollars for a million of it.
    pub per_million: f64,
    /// AWS's price list.
    pub page: &'static str,
}

/// DynamoDB on demand, a write request unit.
pub const WRITE_UNIT: Price = Price {
    what: "DynamoDB on demand: write request unit",
    per_million: 0.625,
    page: "<https://aws.amazon.com/dynamodb/pricing/>",
};
/// DynamoDB on demand, a read request unit.
pub const READ_UNIT: Price = Price {
    what: "DynamoDB on demand: read request unit",
    per_million: 0.125,
    page: "<https://aws.amazon.com/dynamodb/pricing/>",
};
/// A request to a Lambda function.
pub const INVOCATION: Price =
    Price { what: "Lambda: request", per_million: 0.2, page: "<https://aws.amazon.com/lambda/pricing/>" };
/// A gibibyte-second of a Lambda function on arm64.
pub const GB_SECOND: Price = Price {
    what: "Lambda on arm64: GB-second",
    per_million: 13.3334,
    page: "<https://aws.amazon.com/lambda/pricing/>",
};
/// A request to a standard queue of SQS.
pub const SQS_REQUEST: Price = Price {
    what: "SQS, standard queue: request",
    per_million: 0.4,
    page: "<https://aws.amazon.com/sqs/pricing/>",
};
pub const S3_PUT: Price =
    Price { what: "S3 Standard: PUT", per_million: 5.0, page: "<https://aws.amazon.com/s3/pricing/>" };
pub const S3_GET: Price =
    Price { what: "S3 Standard: GET", per_million: 0.4, page: "<https://aws.amazon.com/s3/pricing/>" };

pub const GB_SECOND_X86: Price =
    Price { what: "Lambda on x86: GB-second", per_million: 16.6667, page: GB_SECOND.page };
pub const FRONT_REQUEST: Price =
    Price { what: "CloudFront: HTTPS request, with its function", per_million: 1.1, page: CLOUDFRONT_PAGE };
pub const SCHEDULED: Price =
    Price { what: "EventBridge Scheduler: invocation", per_million: 1.0, page: UNCHECKED };
pub const KMS_REQUEST: Price = Price { what: "KMS: request", per_million: 3.0, page: UNCHECKED };

/// Cloudflare Workers Paid, beyond what the plan includes.
pub const WORKER_REQUEST: Price =
    Price { what: "Cloudflare Workers: request", per_million: 0.3, page: WORKERS_PAGE };
pub const WORKER_CPU_MS: Price =
    Price { what: "Cloudflare Workers: CPU ms", per_million: 0.02, page: WORKERS_PAGE };
/// The default models on Bedrock. A judge's tokens are almost all input; prompts are priced at the dearest model's output.
pub const JUDGE_TOKEN: Price =
    Price { what: "Bedrock, Mistral Large 3: input token", per_million: 0.5, page: UNCHECKED };
pub const PROMPT_TOKEN: Price =
    Price { what: "Bedrock, Qwen3 32B: output token", per_million: 0.6, page: UNCHECKED };

/// Every price for a million that is reckoned with.
pub const ALL: [Price; 15] = [
    WRITE_UNIT,
    READ_UNIT,
    INVOCATION,
    GB_SECOND,
    GB_SECOND_X86,
    SQS_REQUEST,
    S3_PUT,
    S3_GET,
    FRONT_REQUEST,
    SCHEDULED,
    KMS_REQUEST,
    WORKER_REQUEST,
    WORKER_CPU_MS,
    JUDGE_TOKEN,
    PROMPT_TOKEN,
];

/// The hours of a month.
pub const HOURS: f64 = 730.0;

const UNCHECKED: &str = "not checked";
const CLOUDFRONT_PAGE: &str = "<https://aws.amazon.com/cloudfront/pricing/>";
const CLOUDWATCH_PAGE: &str = "<https://aws.amazon.com/cloudwatch/pricing/>";
const WORKERS_PAGE: &str = "<https://developers.cloudflare.com/workers/platform/pricing/>";
const FARGATE_PAGE: &str = "<https://aws.amazon.com/fargate/pricing/>";

/// Like [`Price`], for what is bought in small numbers.
#[derive(Clone, Copy, Debug)]
pub struct UnitPrice {
    pub what: &'static str,
    pub dollars: f64,
    pub page: &'static str,
}

pub const ALARM: UnitPrice = UnitPrice { what: "CloudWatch: alarm, a month", dollars: 0.1, page: UNCHECKED };
pub const DASHBOARD: UnitPrice =
    UnitPrice { what: "CloudWatch: dashboard, a month", dollars: 3.0, page: CLOUDWATCH_PAGE };
pub const METRIC: UnitPrice = UnitPrice {
    what: "CloudWatch: custom metric, a month",
    dollars: 0.3,
    page: "<https://aws.amazon.com/cloudwatch/pricing/>",
};
pub const LOG_WRITTEN: UnitPrice =
    UnitPrice { what: "CloudWatch Logs: GB written", dollars: 0.5, page: CLOUDWATCH_PAGE };
pub const LOG_KEPT: UnitPrice =
    UnitPrice { what: "CloudWatch Logs: GB, a month", dollars: 0.03, page: UNCHECKED };
pub const SECRET: UnitPrice =
    UnitPrice { what: "Secrets Manager: secret, a month", dollars: 0.4, page: UNCHECKED };
pub const BLOBS_KEPT: UnitPrice = UnitPrice {
    what: "S3 Standard: GB, a month",
    dollars: 0.023,
    page: "<https://aws.amazon.com/s3/pricing/>",
};
pub const TABLE_KEPT: UnitPrice =
    UnitPrice { what: "DynamoDB: GB with point-in-time recovery, a month", dollars: 0.45, page: UNCHECKED };
pub const UPLOADED: UnitPrice =
    UnitPrice { what: "CloudFront: GB to the origin", dollars: 0.02, page: UNCHECKED };
pub const DOWNLOADED: UnitPrice = UnitPrice {
    what: "CloudFront: GB to the internet",
    dollars: 0.085,
    page: "<https://aws.amazon.com/cloudfront/pricing>",
};
/// A vCPU, and a GB of memory.
pub const FARGATE: [UnitPrice; 2] = [
    UnitPrice { what: "Fargate on x86: vCPU, an hour", dollars: 0.04048, page: FARGATE_PAGE },
    UnitPrice { what: "Fargate on x86: GB, an hour", dollars: 0.004445, page: FARGATE_PAGE },
];
pub const FARGATE_ARM: [UnitPrice; 2] = [
    UnitPrice { what: "Fargate on ARM: vCPU, an hour", dollars: 0.03238, page: FARGATE_PAGE },
    UnitPrice { what: "Fargate on ARM: GB, an hour", dollars: 0.00356, page: FARGATE_PAGE },
];
pub const GPU: UnitPrice = UnitPrice {
    what: "EC2 g5.xlarge, an hour",
    dollars: 1.006,
    page: "<https://aws.amazon.com/ec2/pricing/>",
};
pub const DISK: UnitPrice = UnitPrice { what: "EBS gp3: GB, a month", dollars: 0.08, page: UNCHECKED };
pub const ADDRESS: UnitPrice = UnitPrice {
    what: "public IPv4 address, an hour",
    dollars: 0.005,
    page: "<https://aws.amazon.com/vpc/pricing/>",
};
pub const LOAD_BALANCER: UnitPrice = UnitPrice {
    what: "network load balancer, an hour",
    dollars: 0.0225,
    page: "<https://aws.amazon.com/elasticloadbalancing/pricing/>",
};

pub const WORKERS_PLAN: UnitPrice =
    UnitPrice { what: "Cloudflare Workers Paid, a month", dollars: 5.0, page: WORKERS_PAGE };
pub const EGRESS: UnitPrice = UnitPrice { what: "S3: GB to the internet", dollars: 0.09, page: UNCHECKED };
pub const IMAGE: UnitPrice =
    UnitPrice { what: "Bedrock, Stable Image Core: image", dollars: 0.04, page: UNCHECKED };
/// What Fargate Spot costs of the regular price, at the best discount that AWS names.
pub const SPOT_SHARE_OF_PRICE: f64 = 0.3;

/// Every price for one that is reckoned with.
pub const BY_UNIT: [UnitPrice; 21] = [
    ALARM,
    DASHBOARD,
    METRIC,
    LOG_WRITTEN,
    LOG_KEPT,
    SECRET,
    BLOBS_KEPT,
    TABLE_KEPT,
    UPLOADED,
    DOWNLOADED,
    FARGATE[0],
    FARGATE[1],
    FARGATE_ARM[0],
    FARGATE_ARM[1],
    GPU,
    DISK,
    ADDRESS,
    LOAD_BALANCER,
    WORKERS_PLAN,
    EGRESS,
    IMAGE,
];

impl UnitPrice {
    /// What so many of it cost.
    pub fn of(self, count: f64) -> f64 {
        count * self.dollars
    }
}

impl Price {
    /// What so many of it cost.
    pub fn of(self, count: f64) -> f64 {
        count * self.per_million / 1e6
    }
}
