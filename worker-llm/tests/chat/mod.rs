//! The chat server of all tests. A test gives only what the model says.

#![allow(dead_code, reason = "each program of tests uses a part")]

use axum::{Router, handler::Handler, routing::post};
use serde_json::{Value, json};

/// Starts a server whose model says `answer(prompt)`. Returns the value of `--llm-url`.
pub fn saying(answer: impl Fn(&str) -> String + Clone + Send + Sync + 'static) -> String {
    serve(move |body: String| {
        let request: Value = serde_json::from_str(&body).expect("JSON");
        let prompt = request["messages"][0]["content"].as_str().expect("a prompt");
        std::future::ready(reply(&answer(prompt)))
    })
}

/// Starts a server that leaves whole responses to a handler. Returns the value of `--llm-url`.
pub fn serve<T: 'static>(handler: impl Handler<T, ()>) -> String {
    serve_app(routes(handler)) + "/v1"
}

/// For a server that needs a state or further routes.
pub fn routes<T: 'static, S: Clone + Send + Sync + 'static>(handler: impl Handler<T, S>) -> Router<S> {
    Router::new().route("/v1/chat/completions", post(handler))
}

/// The body of a response. A text that ends with `…` is cut off.
pub fn reply(text: &str) -> String {
    let finish_reason = if text.ends_with('…') { "length" } else { "stop" };
    json!({ "choices": [{ "message": { "content": text }, "finish_reason": finish_reason }] }).to_string()
}

/// Serves on a free port, in a thread of its own. Returns the URL without a path.
pub fn serve_app(app: Router) -> String {
    let listener = std::net::TcpListener::bind("127.0.0.1:0").expect("a free port");
    listener.set_nonblocking(true).expect("a socket of ours");
    let url = format!("http://{}", listener.local_addr().expect("it is bound"));
    std::thread::spawn(move || {
        let runtime = tokio::runtime::Builder::new_current_thread().enable_all().build().expect("a runtime");
        runtime.block_on(async {
            let listener = tokio::net::TcpListener::from_std(listener).expect("a listener");
            axum::serve(listener, app).await
        })
    });
    url
}
