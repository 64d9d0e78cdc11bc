//! The proxies in front of a network.

use std::net::IpAddr;

use clap::Args;
use ipnet::IpNet;
use sn17_listen::Proxies;

#[derive(Args, Clone, Debug, Default)]
pub struct ProxyArgs {
    /// Trusted proxies in front of this server, as addresses or networks (10.0.0.0/8), separated by commas. For their
    /// requests, `x-forwarded-for` gives the client's address, and `x-forwarded-host`, `-proto`, `-port` and `forwarded` the one
    /// that it has used.
    #[arg(long, value_name = "IP", value_delimiter = ',', value_parser = read_network, env = "SN17_TRUSTED_PROXIES")]
    trusted_proxies: Vec<IpNet>,
}

impl ProxyArgs {
    pub(super) fn proxies(&self) -> Proxies {
        Proxies::new(self.trusted_proxies.clone())
    }
}

fn read_network(text: &str) -> Result<IpNet, String> {
    let address = || text.parse::<IpAddr>().map(IpNet::from);
    let network = text.parse().or_else(|_| address());
    network.map_err(|_| "neither an IP address nor a network like 10.0.0.0/8".to_owned())
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn proxies_are_addresses_or_networks() {
        for (text, network) in
            [("10.0.0.0/8", "10.0.0.0/8"), ("10.0.0.1", "10.0.0.1/32"), ("2001:db8::1", "2001:db8::1/128")]
        {
            assert_eq!(read_network(text).unwrap().to_string(), network);
        }
        for text in ["", "nginx", "10.0.0.1:80", "10.0.0.0/33"] {
            assert!(read_network(text).is_err(), "{text}");
        }
    }
}
