//! Decides which requests pass a proxy.
//!
//! The variables `http_proxy`, `https_proxy`, `all_proxy` and `no_proxy` decide, as in curl.

use std::net::IpAddr;

use hyper_util::client::proxy::matcher::Matcher;
use reqwest::Url;

/// Whether the URL names this machine. `0.0.0.0` does too, because servers print it as their address.
pub(crate) fn is_local(url: &Url) -> bool {
    let host = url.host_str().unwrap_or_default();
    match host.trim_matches(['[', ']']).parse::<IpAddr>() {
        Ok(address) => address.is_loopback() || address.is_unspecified(),
        Err(_) => host == "localhost",
    }
}

/// The address of the proxy for this URL, without its password.
pub(crate) fn address_for(url: &Url) -> Option<String> {
    if is_local(url) {
        return None;
    }

    let uri = url.as_str().parse().ok()?;
    let proxy = Matcher::from_env().intercept(&uri)?;
    Some(proxy.uri().to_string().trim_end_matches('/').to_owned())
}
