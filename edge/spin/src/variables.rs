//! The variables of the edge, from the environment or from Spin.

use std::collections::BTreeMap;

use sn17_aws::settings::Variable;
use sn17_aws::stack_settings::own_edge_variables;
use spin_sdk::variables;

/// Reads the variables of the edge from this host.
///
/// If the environment names the table, as with `wasmtime serve --env`, all variables come from there, and the host need
/// not support Spin's. Otherwise they are Spin's variables: there the environment is part of the manifest, which is no
/// place for secrets and does not name the table.
pub(crate) async fn read() -> BTreeMap<&'static str, String> {
    let names: Vec<&str> = own_edge_variables().map(Variable::name).collect();
    if std::env::var_os(Variable::Table.name()).is_some() {
        return names.into_iter().filter_map(|name| Some((name, std::env::var(name).ok()?))).collect();
    }
    let mut read = BTreeMap::new();
    for name in names {
        match variables::get(name.to_ascii_lowercase()).await {
            Ok(value) => {
                read.insert(name, value);
            }
            Err(variables::Error::Undefined(_)) => {}
            Err(error) => tracing::error!(variable = name, %error, "cannot read a variable"),
        }
    }
    read
}
