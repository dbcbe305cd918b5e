//! Answers a browser.

use std::{net::Ipv4Addr, sync::Arc};

use axum::{
    Router,
    extract::{Request, State},
    http::{StatusCode, header},
    response::{Html, IntoResponse, Redirect, Response},
    routing::get,
};
use runtime::{command::print, error::Failure, print_note, shutdown::CancellationToken};
use tokio::net::TcpListener;

use crate::{
    Viewer,
    page::{self, Query},
};

/// The pages have no scripts and load nothing, whatever a corpus contains.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";

const DEFAULT_PORT: u16 = 8642;

/// Listens on the port that the user has chosen. Without one, takes the default port, or else any free one.
pub async fn listen(chosen_port: Option<u16>) -> Result<TcpListener, Failure> {
    let bind = |port| TcpListener::bind((Ipv4Addr::LOCALHOST, port));
    if let Some(port) = chosen_port {
        return bind(port).await.map_err(|error| Failure::Unavailable(format!("--port {port}: {error}")));
    }

    match bind(DEFAULT_PORT).await {
        Ok(listener) => Ok(listener),
        Err(_) => Ok(bind(0).await?),
    }
}

/// Prints the URL of the samples that meet all `conditions`, and answers requests until `stop` is cancelled.
///
/// # Errors
/// A condition is not valid, or the listener fails.
pub async fn serve(
    viewer: Viewer,
    conditions: &[String],
    listener: TcpListener,
    stop: &CancellationToken,
) -> Result<(), Failure> {
    let path = match conditions {
        [] => "/".to_owned(),
        [only] => viewer.path_for(only)?,
        several => viewer.path_for(&format!("({})", several.join(") and (")))?,
    };

    print_note!("{}; press Ctrl-C to stop", viewer.describe());
    print(&format!("http://{}{path}\n", listener.local_addr()?))?;

    let app = Router::new().fallback(get(answer)).with_state(Arc::new(viewer));
    Ok(stop.run_until_cancelled(axum::serve(listener, app).into_future()).await.unwrap_or(Ok(()))?)
}

async fn answer(State(viewer): State<Arc<Viewer>>, request: Request) -> Response {
    // Another site could point its own DNS name to this machine, and its scripts could then read the pages. Such
    // requests have that name in the header `Host`, so only local names are accepted.
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let name = match host.rsplit_once(':') {
        // The colons inside an IPv6 address, such as `[::1]`, begin no port.
        Some((name, port)) if !port.ends_with(']') => name,
        _ => host,
    };
    if !["localhost", "127.0.0.1", "[::1]"].contains(&name) {
        return (StatusCode::FORBIDDEN, "open this page as localhost or 127.0.0.1").into_response();
    }

    let uri = request.uri().clone();
    let work = tokio::task::spawn_blocking(move || respond(&viewer, uri.path(), uri.query().unwrap_or_default()));
    let response = work.await.map_err(Failure::from).and_then(|response| response);
    let response = response.map_err(|failure| (StatusCode::INTERNAL_SERVER_ERROR, failure.to_string()));
    ([(header::CONTENT_SECURITY_POLICY, POLICY), (header::X_CONTENT_TYPE_OPTIONS, "nosniff")], response).into_response()
}

fn respond(viewer: &Viewer, path: &str, query: &str) -> Result<Response, Failure> {
    let table = viewer.tables.iter().find(|(name, _)| path.strip_prefix('/') == Some(name));
    if let Some((name, store)) = table {
        let (page, is_valid) = page::render(viewer, name, store, &Query::parse(query))?;
        let status = if is_valid { StatusCode::OK } else { StatusCode::BAD_REQUEST };
        return Ok((status, Html(page)).into_response());
    }

    if path == "/report.html"
        && let Some(report) = &viewer.report
    {
        return Ok(Html(std::fs::read(report)?).into_response());
    }
    if path == "/" {
        return Ok(Redirect::temporary(&viewer.first_page(query)).into_response());
    }
    Ok((StatusCode::NOT_FOUND, "there is no such page").into_response())
}

impl Viewer {
    fn first_page(&self, query: &str) -> String {
        let first_with_rows = self.tables.iter().find(|(_, store)| store.len() > 0);
        let (table, _) = first_with_rows.unwrap_or(&self.tables[0]);
        format!("/{table}?{query}").trim_end_matches('?').to_owned()
    }

    /// The path of the page that shows the rows that meet a condition.
    ///
    /// # Errors
    /// The condition is not valid.
    fn path_for(&self, condition: &str) -> Result<String, Failure> {
        let (name, store) = &self.tables[0];
        let invalid = |problem| Failure::Usage(format!("--where '{condition}': {problem}"));
        dataset::input::Condition::new(condition, &store.columns()).map_err(invalid)?;
        Ok(page::link(name, "", condition, 1))
    }
}
