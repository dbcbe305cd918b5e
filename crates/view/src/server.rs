//! Answers a browser.
//!
//! Other users of a machine can reach its ports, and so can the scripts of a website. So all pages lie in a folder with a
//! random name, the *token*, which only the printed URL reveals. Links between the pages are relative.

use std::{net::Ipv4Addr, sync::Arc};

use axum::{
    Router,
    extract::State,
    http::{StatusCode, Uri, header},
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
        [] => String::new(),
        [only] => viewer.path_for(only)?,
        several => viewer.path_for(&format!("({})", several.join(") and (")))?,
    };

    let mut random_bytes = [0; 16];
    getrandom::fill(&mut random_bytes).map_err(|error| Failure::Unavailable(format!("no random numbers: {error}")))?;
    let token = hex::encode(random_bytes);

    print_note!("{}; press Ctrl-C to stop", viewer.describe());
    print(&format!("http://{}/{token}/{path}\n", listener.local_addr()?))?;

    let site = Site { viewer, token_hash: blake3::hash(token.as_bytes()) };
    let app = Router::new().fallback(get(answer)).with_state(Arc::new(site));
    Ok(stop.run_until_cancelled(axum::serve(listener, app).into_future()).await.unwrap_or(Ok(()))?)
}

struct Site {
    viewer: Viewer,
    /// Such hashes are compared in constant time.
    token_hash: blake3::Hash,
}

async fn answer(State(site): State<Arc<Site>>, uri: Uri) -> Response {
    let token_and_page = uri.path().trim_start_matches('/').split_once('/');
    let Some((_, page)) = token_and_page.filter(|(token, _)| blake3::hash(token.as_bytes()) == site.token_hash) else {
        return (StatusCode::FORBIDDEN, "open the whole URL that `case2code view` has printed").into_response();
    };

    let page = page.to_owned();
    let work = tokio::task::spawn_blocking(move || respond(&site.viewer, &page, uri.query().unwrap_or_default()));
    let response = work.await.map_err(Failure::from).and_then(|response| response);
    let response = response.map_err(|failure| (StatusCode::INTERNAL_SERVER_ERROR, failure.to_string()));
    ([(header::CONTENT_SECURITY_POLICY, POLICY), (header::X_CONTENT_TYPE_OPTIONS, "nosniff")], response).into_response()
}

fn respond(viewer: &Viewer, path: &str, query: &str) -> Result<Response, Failure> {
    let table = viewer.tables.iter().find(|(name, _)| *name == path);
    if let Some((name, store)) = table {
        let (page, is_valid) = page::render(viewer, name, store, &Query::parse(query))?;
        let status = if is_valid { StatusCode::OK } else { StatusCode::BAD_REQUEST };
        return Ok((status, Html(page)).into_response());
    }

    if path == "report.html"
        && let Some(report) = &viewer.report
    {
        return Ok(Html(std::fs::read(report)?).into_response());
    }
    if path.is_empty() {
        return Ok(Redirect::temporary(&viewer.first_page(query)).into_response());
    }
    Ok((StatusCode::NOT_FOUND, "there is no such page").into_response())
}

impl Viewer {
    fn first_page(&self, query: &str) -> String {
        let first_with_rows = self.tables.iter().find(|(_, store)| store.len() > 0);
        let (table, _) = first_with_rows.unwrap_or(&self.tables[0]);
        format!("{table}?{query}").trim_end_matches('?').to_owned()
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
