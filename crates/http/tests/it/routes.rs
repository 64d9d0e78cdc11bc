//! The routes of each host, compared with their golden file.

use std::collections::BTreeSet;
use std::sync::{Arc, Mutex};

use axum::Router;
use axum::body::Body;
use axum::http::Request;
use sn17_core::policy::Policy;
use sn17_http::{HttpOptions, Observer, Routes};

use crate::world::{options, world_with};

/// Each program or function, and the routes that it serves.
const HOSTS: [(&str, Routes); 5] = [
    ("serve", Routes::All),
    ("gateway", Routes::Clients),
    ("miner", Routes::Miners),
    ("edge", Routes::Edge),
    ("collector", Routes::Collector),
];
const METHODS: [&str; 5] = ["DELETE", "GET", "PATCH", "POST", "PUT"];
/// A method that no route has: the router refuses it where it knows the path.
const UNUSED: &str = "TRACE";

#[tokio::test]
async fn the_list_of_routes_matches_its_snapshot() {
    let mut served = BTreeSet::new();
    for (host, routes) in HOSTS {
        let refusal = Arc::new(Mutex::new(None));
        let observed = Arc::clone(&refusal);
        let observer = Observer::new(move |served| *observed.lock().unwrap() = served.refusal);
        let host_options = HttpOptions { routes, observer: Some(observer), ..options() };
        let world = world_with(Policy::default(), host_options).await;
        let is_wrong_method = async |method: &str, path: &str| {
            let request = Request::builder().method(method).uri(path.replace('*', "1")).body(Body::empty());
            world.send(request.unwrap()).await;
            refusal.lock().unwrap().is_some_and(|refused| refused.reason == "method")
        };
        for path in paths_of(&world.router) {
            if !is_wrong_method(UNUSED, &path).await {
                continue;
            }
            for method in METHODS {
                if !is_wrong_method(method, &path).await {
                    served.insert(format!("{host} {method} {path}\n"));
                }
            }
        }
    }
    sn17_snapshots::check("routes", &String::from_iter(served));
}

/// The paths of a router, with a `*` for each part that may be anything. Axum lists them only in its `Debug` output.
pub(crate) fn paths_of(router: &Router) -> Vec<String> {
    let text = format!("{router:?}");
    let paths = text.split('"').filter(|part| part.starts_with('/') && !part.contains("__private"));
    let is_any = |part: &str| if part.starts_with('{') { "*".to_owned() } else { part.to_owned() };
    let paths: Vec<_> = paths.map(|path| path.split('/').map(is_any).collect::<Vec<_>>().join("/")).collect();
    assert!(paths.contains(&"/healthz".to_owned()), "axum shows paths in another way: {text}");
    paths
}
