//! Requests to a network on either host.

use serde_json::Value;
use sn17_test_support::harness::Process;

pub(crate) struct Network {
    pub(crate) url: String,
    pub(crate) admin_key: String,
    pub(crate) _process: Option<Process>,
}

impl Network {
    /// Sends a request such as `GET /`, with the admin key; the status and the body of the answer.
    pub(crate) fn send(&self, request: &str, header: (&str, &str), body: &Value) -> (u16, Vec<u8>) {
        let (method, path) = request.split_once(' ').unwrap();
        let client = sn17_outbound::client_builder()
            .no_proxy()
            .redirect(reqwest::redirect::Policy::default())
            .build()
            .unwrap();
        let request = client.request(method.parse().unwrap(), format!("{}{path}", self.url));
        let request = request.header("x-admin-key", &self.admin_key).header(header.0, header.1);
        sn17_program::runtime().unwrap().block_on(async {
            let answer = if body.is_null() { request } else { request.json(body) }.send().await.unwrap();
            (answer.status().as_u16(), answer.bytes().await.unwrap().into())
        })
    }

    #[track_caller]
    pub(crate) fn get(&self, path: &str, key: &str) -> Vec<u8> {
        let (status, body) = self.send(&format!("GET {path}"), ("x-api-key", key), &Value::Null);
        assert_eq!(status, 200, "{path}: {}", String::from_utf8_lossy(&body));
        body
    }

    #[track_caller]
    pub(crate) fn json(&self, path: &str, key: &str) -> Value {
        serde_json::from_slice(&self.get(path, key)).unwrap()
    }
}
