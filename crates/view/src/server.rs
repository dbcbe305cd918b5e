//! Answers a browser.

use std::sync::Arc;

use axum::{
    Router,
    extract::{Request, State},
    http::{StatusCode, header},
    response::{Html, IntoResponse, Redirect, Response},
    routing::get,
};
use runtime::{error::Failure, shutdown::CancellationToken};
use tokio::net::TcpListener;

use crate::{
    Viewer,
    page::{self, Query},
};

/// The pages have no scripts and load nothing, whatever a corpus contains.
const POLICY: &str = "default-src 'none'; style-src 'unsafe-inline'; form-action 'self'; frame-ancestors 'none'";

/// Answers requests until `stop` is cancelled.
///
/// # Errors
/// The listener fails.
pub async fn serve(viewer: Viewer, listener: TcpListener, stop: &CancellationToken) -> std::io::Result<()> {
    let app = Router::new().fallback(get(answer)).with_state(Arc::new(viewer));
    stop.run_until_cancelled(axum::serve(listener, app).into_future()).await.unwrap_or(Ok(()))
}

async fn answer(State(viewer): State<Arc<Viewer>>, request: Request) -> Response {
    // Another site could point its own name to this machine, and then read the pages.
    let host = request.headers().get(header::HOST).and_then(|host| host.to_str().ok()).unwrap_or_default();
    let name = host.rsplit_once(':').filter(|(_, port)| !port.ends_with(']')).map_or(host, |(name, _)| name);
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
    Ok(match (path, table, &viewer.report) {
        (_, Some((name, store)), _) => {
            let (page, is_valid) = page::render(viewer, name, store, &Query::parse(query))?;
            (if is_valid { StatusCode::OK } else { StatusCode::BAD_REQUEST }, Html(page)).into_response()
        }
        ("/report.html", _, Some(report)) => Html(std::fs::read(report)?).into_response(),
        ("/", ..) => Redirect::temporary(&viewer.first_page(query)).into_response(),
        _ => (StatusCode::NOT_FOUND, "there is no such page").into_response(),
    })
}

impl Viewer {
    fn first_page(&self, query: &str) -> String {
        let table = self.tables.iter().find(|(_, store)| store.len() > 0).map_or(self.tables[0].0, |(name, _)| name);
        format!("/{table}?{query}").trim_end_matches('?').to_owned()
    }

    /// The path of the page that shows the rows that meet a condition.
    ///
    /// # Errors
    /// The condition is not valid.
    pub fn path_for(&self, condition: &str) -> Result<String, Failure> {
        let (name, store) = &self.tables[0];
        let invalid = |problem| Failure::Usage(format!("--where '{condition}': {problem}"));
        dataset::input::Condition::new(condition, &store.columns()).map_err(invalid)?;
        Ok(page::link(name, "", condition, 1))
    }
}
