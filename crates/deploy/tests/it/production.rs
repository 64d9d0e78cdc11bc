//! A stack of `Stage=prod`, from its deployment to its deletion.

use serde_json::{Value, json};
use sn17_app::Switches;
use sn17_aws::schema::row::Row;
use sn17_core::bans::Bans;
use sn17_core::ledger::{DecisionId, Stored, View};
use sn17_core::policy::Policy;
use sn17_core::state::{Item, Key, Leaderboard, Neuron, Record};
use sn17_core::{Hotkey, ss58};
use sn17_deploy::stack::Stack;
use sn17_test_support::chain_node::{Chain, FakeNode, Reveal, WireNeuron, scale};

use crate::operator::{Operator, attributes};

const CERTIFICATE: &str = "000000000000:certificate/0a1b2c3d-0000-4000-8000-000000000017";

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn it_has_names_and_a_front_pays_its_miners_and_is_deleted_on_purpose_only() {
    let operator = Operator::of("production", "eu-north-1");
    let (account, runtime) = (&operator.account, sn17_program::runtime().unwrap());
    operator.succeeds("sn17 miner new-key hotkey", "");
    let hotkey = ss58::decode(
        serde_json::from_str::<Value>(&operator.read("hotkey")).unwrap()["ss58Address"].as_str().unwrap(),
    )
    .unwrap();
    let validator =
        WireNeuron { hotkey: hotkey.0, validator_permit: true, last_update: 1, ..WireNeuron::at(0) };
    let mut chain = Chain::of_now(&[validator, WireNeuron::at(1)]);
    chain.subnet = scale::subnet(17, false, &[1_000_000_000_000, 0]);
    let node = runtime.block_on(FakeNode::truthful(chain));

    operator.fails("sn17-aws deploy --region eu-central-2", "choose another region");
    operator.fails("sn17-aws deploy --weights", "add Subtensor=URL");
    operator.fails(
        &format!(
            "sn17-aws deploy Domains=eu.example.org CertificateArn=arn:aws:acm:eu-north-1:{CERTIFICATE}"
        ),
        "of us-east-1",
    );
    let deploy = format!(
        "sn17-aws deploy Stage=prod Worker=none AlarmEmail=ops@example.org Subtensor={} ModerationUrl=https://moderation.invalid/v1 \
         Domains=eu.example.org,us.example.org CertificateArn=arn:aws:acm:us-east-1:{CERTIFICATE} --hotkey hotkey --weights --front --edge worker",
        node.endpoint.url().trim_end_matches('/')
    );
    // CloudFront refuses long after the table is made.
    operator.fails(&deploy.replace("us.example.org", "elsewhere.example.org"), "deploy without Domains");
    assert_eq!(operator.stack().status, "ROLLBACK_COMPLETE");
    let said = operator.succeeds(&deploy, "point eu.example.org,us.example.org to");
    let (stack, front) = (operator.stack(), Stack::get(account, "production-front").unwrap());
    let table = json!({ "TableName": stack.output("TableName").unwrap() });
    let table = account.sdk.call("dynamodb", "describe_table", table).unwrap();
    assert_eq!(table["Table"]["DeletionProtectionEnabled"], true);
    let dollars = if stack.parameter("Architecture") == "arm64" { 8681 } else { 10_852 };
    assert!(
        said.contains(&format!("--ip {}", front.output("AddressToPublish").unwrap()))
            && said.contains(&format!("the caps allow ${dollars}")),
        "{said}"
    );
    assert_eq!(
        [front.parameter("EdgeUrl"), front.parameter("DeletionProtection")],
        [&*stack.output("Url").unwrap(), "true"]
    );
    let budgets = || {
        account.sdk.call("budgets", "describe_budgets", json!({ "AccountId": account.id })).unwrap()["Budgets"][0].clone()
    };
    assert_eq!(budgets()["BudgetName"], "production-eu-north-1");
    let switches = json!({ "TableName": stack.output("TableName").unwrap(), "Key": { "pk": { "S": "Z#switches" }, "sk": { "S": "only" } } });
    let switches = account.sdk.call("dynamodb", "get_item", switches).unwrap();
    assert!(
        serde_json::from_str::<Switches>(switches["Item"]["v"]["S"].as_str().unwrap()).unwrap().moderated
    );
    assert_eq!(
        operator.deployed().send("GET /admin/status", ("x-forwarded-proto", "http"), &Value::Null).0,
        403
    );

    check_weights(&operator, &stack, &node);

    let secret = stack.physical_id(account, "ApiKeySecret").unwrap();
    assert!(account.sdk.call("cloudformation", "delete_stack", json!({ "StackName": stack.name })).is_err());
    operator.fails("sn17-aws delete --yes", "add --backup DIR");
    operator.fails("sn17-aws delete --no-backup", "add --yes");
    operator.succeeds("sn17-aws delete --backup last --yes", "remains  the Elastic IPs");
    operator.succeeds("sn17 restore last --dry-run", "last is complete");
    for name in ["production", "production-front", "production-edge"] {
        assert!(Stack::find(account, name).unwrap().is_none(), "{name}");
    }
    assert!(account.secret(&secret).is_ok() && budgets().is_null());
}

fn check_weights(operator: &Operator, stack: &Stack, node: &FakeNode) {
    let invoke = |function| {
        node.change(|chain| chain.make_ago(0));
        stack.invoke(&operator.account, function).map_err(|error| error.to_string())
    };
    let fails = |words: &str| {
        let error = invoke("Weights").unwrap_err();
        assert!(error.contains(words), "{error}");
    };
    assert_eq!(invoke("Chain").unwrap()["miners"], 2);
    let weights = &operator.deployed().json("/admin/status", "")["weights"];
    assert_eq!(weights["expire_at"].as_u64().unwrap() - weights["set_at"].as_u64().unwrap(), 5000 * 12);

    let_a_miner_earn(operator, true);
    fails("synthetic models");
    assert!(node.submitted().is_empty());
    let_a_miner_earn(operator, false);
    assert!(invoke("Weights").unwrap()["sent"].is_string());
    // Subnet 17, the one uid 1 with the whole weight, version key 0.
    assert!(hex::encode(&node.submitted()[0]).ends_with("110004010004ffff0000000000000000"));
    node.change(|chain| chain.verdict = vec![1, 0, 1]);
    fails("no node accepted them");

    let status_after = |reveal| {
        node.change(|chain| {
            chain.subnet = scale::subnet(17, true, &[1_000_000_000_000, 0]);
            chain.commit(0);
            chain.next_epoch(0, reveal);
        });
        invoke("Chain").unwrap();
        operator.deployed().json("/admin/status", "")["weights"].take()
    };
    let dropped = status_after(Reveal::Dropped);
    assert!(dropped["alarm"] == true && dropped["problem"].is_string(), "{dropped}");
    let applied = status_after(Reveal::Applied(&[(1, 65_535)]));
    assert!(applied["alarm"] == false && applied["applied_at"].is_u64(), "{applied}");

    node.answer_with(|_, _, _| Some(sn17_test_support::chain_node::status(503)));
    fails("use other nodes");
}

/// Writes the record of uid 1 with a result, and the leaderboard that the sweeper would make of it.
fn let_a_miner_earn(operator: &Operator, is_synthetic: bool) {
    let (now, policy, hotkey) =
        ((sn17_aws::native::host().now)(), Policy::default(), Hotkey(WireNeuron::at(1).hotkey));
    let mut record =
        Record { last_synthetic: Some(if is_synthetic { now.secs() } else { 0 }), ..Record::fresh(&policy) };
    record.accepted.accept(now, now, &policy.rewards);
    let put = |key, item| {
        let stored = Stored { rev: now.0, decision: DecisionId(1), expires: None, item };
        operator.put_row(&attributes(Row::new(&key, &stored, &[], 4).unwrap()));
        stored
    };
    let mut view = View::default();
    view.insert(Key::Record(hotkey), Some(put(Key::Record(hotkey), Item::Record(record))));
    let miner = Neuron { uid: 1, hotkey, coldkey: None, stake: 0.0, incentive: 0.0 };
    put(
        Key::Leaderboard,
        Item::Leaderboard(Leaderboard::of(&view, &[miner], &Bans::default(), now, &policy)),
    );
}
