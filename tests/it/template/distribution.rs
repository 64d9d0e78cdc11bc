//! What CloudFront passes on, to whom, and what it keeps.

use serde_json::json;
use sn17_core::policy::Policy;

use super::ROOT;
use super::parse::Template;
use crate::deployment::FRONT_HEADER;

#[test]
fn functions_know_the_distribution_by_its_secret() {
    let template = Template::load(ROOT);
    let secret = json!({ "Fn::Sub": "{{resolve:secretsmanager:${FrontSecret}}}" });
    for origin in template.properties("Distribution")["DistributionConfig"]["Origins"].as_array().unwrap() {
        let header = json!([{ "HeaderName": FRONT_HEADER, "HeaderValue": secret }]);
        assert_eq!(origin["OriginCustomHeaders"], header, "{}", origin["Id"]);
    }
    for function in ["Gateway", "Miner"] {
        assert_eq!(template.properties(function)["Environment"]["Variables"]["SN17_FRONT_SECRET"], secret);
    }
}

const PAGE_FILES: &str = "/assets/*";
/// The id of AWS's managed policy of this name.
const CACHING_DISABLED: &str = "4135ea2d-6df8-44a3-9df3-4b5a84be39ad";

#[test]
fn the_pages_files_are_cached_and_nothing_that_is_private_or_an_error() {
    let template = Template::load(ROOT);
    let behaviours =
        template.properties("Distribution")["DistributionConfig"]["CacheBehaviors"].as_array().unwrap();
    let files = behaviours.iter().find(|behaviour| behaviour["PathPattern"] == PAGE_FILES).unwrap();
    assert_eq!(
        (&files["TargetOriginId"], &files["CachePolicyId"]),
        (&json!("gateway"), &json!({ "Ref": "PageFiles" }))
    );
    assert!(files.get("OriginRequestPolicyId").is_none(), "no key reaches the function");
    let policy = &template.properties("PageFiles")["CachePolicyConfig"];
    assert_eq!([&policy["MinTTL"], &policy["DefaultTTL"]], [0, 0], "only what says so itself");
    assert!(policy["MaxTTL"].as_u64() > Some(0));
    let passed_on = &policy["ParametersInCacheKeyAndForwardedToOrigin"];
    assert_eq!(
        [&files["Compress"], &passed_on["EnableAcceptEncodingGzip"]],
        [true, true],
        "CloudFront compresses"
    );
    for (part, behaviour) in [("Cookies", "Cookie"), ("Headers", "Header"), ("QueryStrings", "QueryString")] {
        assert_eq!(passed_on[format!("{part}Config")], json!({ format!("{behaviour}Behavior"): "none" }));
    }
}

#[test]
fn public_pages_are_cached_for_a_minute_by_the_host_in_their_links() {
    let template = Template::load(ROOT);
    let policy = &template.properties("PublicPages")["CachePolicyConfig"];
    assert_eq!([&policy["MinTTL"], &policy["DefaultTTL"], &policy["MaxTTL"]], [0, 0, 60]);
    let key = &policy["ParametersInCacheKeyAndForwardedToOrigin"];
    assert_eq!(
        key["HeadersConfig"]["Headers"],
        json!(["forwarded", "x-forwarded-host", "x-forwarded-port", "x-sn17-host"])
    );
    assert_eq!(
        key["EnableAcceptEncodingGzip"], true,
        "a compressed page reaches only clients that accept it"
    );
    assert_eq!(key["QueryStringsConfig"]["QueryStringBehavior"], "all");
}

#[test]
fn requests_reach_the_function_that_answers_them() {
    let template = Template::load(ROOT);
    let distribution = &template.properties("Distribution")["DistributionConfig"];
    let behaviours = distribution["CacheBehaviors"].as_array().unwrap();
    let miners: Vec<&str> = behaviours
        .iter()
        .filter(|behaviour| behaviour["TargetOriginId"] == "miner")
        .map(|behaviour| behaviour["PathPattern"].as_str().unwrap())
        .collect();
    assert_eq!(
        miners,
        ["/PullTask", "/SubmitResults", "/GetVersion", "/PullView", "/SubmitImage", "/PullVerdicts"]
    );
    assert_eq!(distribution["DefaultCacheBehavior"]["TargetOriginId"], "gateway");
    for behaviour in behaviours.iter().chain([&distribution["DefaultCacheBehavior"]]) {
        // Miners speak plain HTTP.
        let path = behaviour["PathPattern"].as_str().unwrap_or_default();
        assert_eq!(
            behaviour["ViewerProtocolPolicy"],
            if path == "/admin/*" { "https-only" } else { "allow-all" }
        );
        if behaviour["PathPattern"] == PAGE_FILES {
            continue;
        }
        let is_public = ["/s/*", "/duels*", "/leaderboard*", "/oembed"].contains(&path);
        assert_eq!(
            behaviour["CachePolicyId"],
            if is_public { json!({ "Ref": "PublicPages" }) } else { json!(CACHING_DISABLED) }
        );
        assert_eq!(
            behaviour["FunctionAssociations"],
            json!([{ "EventType": "viewer-request", "FunctionARN": { "Fn::GetAtt": ["BodyLimit", "FunctionARN"] } }])
        );
    }
    // Every status that CloudFront keeps and can be told not to: a refusal is for one caller alone.
    let kept = distribution["CustomErrorResponses"].as_array().unwrap();
    let statuses: Vec<u64> = kept
        .iter()
        .filter(|response| response["ErrorCachingMinTTL"] == 0)
        .map(|response| response["ErrorCode"].as_u64().unwrap())
        .collect();
    assert_eq!(statuses, [400, 403, 404, 405, 414, 500, 501, 502, 503, 504]);
    let code = template.properties("BodyLimit")["FunctionCode"]["Fn::Sub"].as_str().unwrap();
    assert!(code.contains(&format!("BYTES_MAX = {};", (6 << 20) - (64 << 10))), "{code}");

    assert_eq!(template.properties("Gateway")["FunctionUrlConfig"]["InvokeMode"], "RESPONSE_STREAM");
    let wait_secs = Policy::default().submissions.wait_secs;
    assert!(template.properties("Miner")["Timeout"].as_u64().unwrap() > wait_secs);
    let origin =
        distribution["Origins"].as_array().unwrap().iter().find(|origin| origin["Id"] == "miner").unwrap();
    assert!(origin["CustomOriginConfig"]["OriginReadTimeout"].as_u64().unwrap() > wait_secs);
}
