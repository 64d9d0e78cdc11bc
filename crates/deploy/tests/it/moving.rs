//! Networks of a release move between `serve` and a stack.

use serde_json::{Value, json};

use crate::network::Network;
use crate::operator::Operator;

/// What a client has in a released network.
struct Client {
    key: &'static str,
    kept: &'static str,
    sha256: &'static str,
    page: &'static str,
}

const OF_FOLDER: Client = Client {
    key: "e1383139-fac0-4af8-a88d-0127f3bd0da0",
    kept: "01a2bf77-19b2-729e-839d-6afd9237ae02",
    sha256: "d169b9c819b3c71c3f0a082e3386c785aa620e796b64313b466d8bc684ca2c45",
    page: "/s/w0raerehex3px9v3",
};
const OF_TABLE: Client = Client {
    key: "e87c5cb7-49a1-49ea-8876-33acdcdab9c0",
    kept: "01a2bf95-7f0f-78a5-aa33-3b9a6428b078",
    sha256: "de69960085250d4a7f61b7054d0f8697d1d2686bb0af81407c2e536266d48eb5",
    page: "/s/yrw7c12bxjsqs17m",
};

impl Client {
    /// Checks the kept file and its page; the webhook secret, the ids of the tasks, and the ratings.
    #[track_caller]
    fn visit(&self, network: &Network) -> Value {
        let Self { key, kept, sha256, page } = *self;
        assert_eq!(
            hex::encode(sn17_app::sha256(&network.get(&format!("/get_result?id={kept}"), key))),
            sha256
        );
        assert!(String::from_utf8_lossy(&network.get(page, key)).contains("a green cactus"));
        let column = |path, list: &str, name: &str| {
            let values: Vec<Value> = network.json(path, key)[list]
                .as_array()
                .unwrap()
                .iter()
                .map(|row| row[name].clone())
                .collect();
            assert!(!values.is_empty() && !values.contains(&Value::Null), "{path} has no {name}");
            values
        };
        json!({
            "secret": network.json("/v1/usage", key)["webhook_secret"].as_str().unwrap(),
            "tasks": column("/v1/tasks", "tasks", "id"),
            "ratings": column("/admin/standings", "miners", "rating"),
            "scores": column("/admin/standings", "miners", "average_score"),
        })
    }

    fn add_task(&self, network: &Network) -> u16 {
        network.send("POST /add_task", ("x-api-key", self.key), &json!({ "prompt": "a red robot" })).0
    }
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_released_folder_moves_to_a_stack_and_back_though_each_step_is_killed() {
    let operator = Operator::of("moved", "us-west-2").with_released("803c31f");
    let before = OF_FOLDER.visit(&operator.serve("data"));
    operator.succeeds("sn17 backup first --data data", "first is written");

    let restore = "sn17-aws restore first Worker=none --policy policy.json";
    for step in ["it is empty", "files    copying", "table    writing", "queues   sending"] {
        operator.kills(restore, step);
    }
    operator.fails("sn17-aws resume", "unfinished restore: run `sn17-aws restore` again");
    operator.succeeds(restore, "table    writing 0 of");
    operator.succeeds(restore, "is restored from first already");
    let (stack, deployed) = (operator.stack(), operator.deployed());
    assert_eq!(OF_FOLDER.visit(&deployed), before);
    assert!(stack.output("ModelsUri").unwrap().ends_with("/models/open-7/"));
    assert_eq!(&*deployed.admin_key, operator.read("data/admin-key").trim());

    operator.succeeds("sn17-aws pause --wait 1", "still open");
    assert_eq!((OF_FOLDER.add_task(&deployed), OF_FOLDER.visit(&deployed)), (503, before.clone()));
    for step in ["table    reading", "files    copying", "opening the store"] {
        operator.kills("sn17-aws backup second", step);
        operator.fails("sn17 restore second --dry-run", "not a complete backup");
    }
    assert!(
        operator
            .succeeds("sn17-aws backup second", "files    copying 0 of")
            .contains("second is written and checked")
    );
    operator.fails("sn17-aws backup second", "already exists");
    operator.fails("sn17-aws restore second", "moved is not changed");
    operator.succeeds("sn17 restore second --data back", "next: sn17 serve --data back");
    operator.verify_indexes("back");
    assert_eq!(OF_FOLDER.visit(&operator.serve("back")), before);

    operator.succeeds("sn17-aws pause --hard", "is paused");
    assert_eq!(OF_FOLDER.add_task(&deployed), 429);
    operator.succeeds("sn17-aws resume", "is running");
    assert_eq!(OF_FOLDER.add_task(&deployed), 200);
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn a_key_that_one_stack_has_revoked_stays_revoked_in_the_next() {
    let operator = Operator::of("revoking", "ap-southeast-2").with_released("803c31f");
    let prefix = &OF_FOLDER.key[..8];
    operator.succeeds("sn17 backup saved --data data", "saved is written");
    operator.succeeds("sn17-aws restore saved Worker=none", &format!("the API key {prefix} of "));
    let first = operator.deployed();
    let revocation = format!("DELETE /admin/keys/{prefix}");
    assert_eq!(first.send(&revocation, ("accept", "application/json"), &Value::Null).0, 200);
    let admin_secret = operator.stack().physical_id(&operator.account, "AdminKeySecret").unwrap();
    operator.account.set_secret(&admin_secret, &"7".repeat(64)).unwrap();

    let next = Operator::of("revoked", "ap-southeast-2");
    let saved = operator.path("saved");
    next.succeeds(&format!("sn17-aws restore {} Worker=none", saved.display()), "is revoked");
    assert_eq!(next.deployed().send("GET /v1/usage", ("x-api-key", OF_FOLDER.key), &Value::Null).0, 401);
    assert_ne!(&*next.deployed().admin_key, operator.read("data/admin-key").trim());
}

#[test]
#[ignore = "needs the emulator; `cargo xtask ci aws-operations` runs it"]
fn the_released_table_is_backed_up_for_serve_and_a_deleted_file_comes_back() {
    let operator = Operator::of("released", "eu-central-1").with_released("803c31f-aws");
    operator.succeeds("sn17-aws deploy Worker=none --policy policy.json", "nobody gets alarms");
    let (stack, sdk, names) = (operator.stack(), &operator.account.sdk, operator.load_released_stack());
    let [table, bucket, secret] =
        ["Table", "Bucket", "ApiKeySecret"].map(|id| stack.physical_id(&operator.account, id).unwrap());

    operator.succeeds("sn17-aws backup whole", "whole is written and checked");
    operator.succeeds("sn17 restore whole --data data", "is restored");
    operator.verify_indexes("data");
    let served = operator.serve("data");
    let ratings = &OF_TABLE.visit(&served)["ratings"];
    assert_eq!(ratings[0]["rating"], 1_662.236_729_916_490_7);
    assert_eq!(ratings[1]["rating"], 1_337.763_270_083_509_3);
    assert!(String::from_utf8_lossy(&served.get("/duels/gallery", "")).contains("a blue glazed teapot"));
    assert_eq!(operator.read("data/scored-by"), "open-7\n");

    let kept = names.iter().find(|name| name.starts_with("kept/") && name.ends_with("/1")).unwrap();
    sdk.call("s3", "delete_object", json!({ "Bucket": bucket, "Key": kept })).unwrap();
    operator.fails("sn17-aws delete --backup lacking --wait 0 --yes", &format!("{kept} is missing"));
    operator.succeeds(
        &format!("sn17-aws backup mended --table {table} --bucket {bucket} --secret {secret}"),
        "mended is written",
    );
    std::fs::remove_file(operator.path("mended/blobs").join(kept)).unwrap();
    operator.fails("sn17-aws restore mended", "nothing is restored");
}
