//! A provider with OpenAI's Batch API, as its documentation describes it.

use std::sync::{Arc, Mutex, MutexGuard};

use axum::{
    Router,
    extract::{Path, RawQuery, State},
    http::StatusCode,
    routing::{get, post},
};
use serde_json::{Value, json};

use crate::{
    chat::{self, serve_app},
    review::Scene,
};

/// What becomes of one request of a batch.
pub enum Fate {
    Answered,
    Expired,
    Cancelled,
    Status(u16),
    /// HTTP 400 with this error.
    Error(Value),
}

/// Gets the number of the batch, from 0, and the prompt.
type Fates = Box<dyn Fn(usize, &str) -> Fate + Send>;

pub struct Books {
    /// A deleted file is empty.
    pub files: Vec<String>,
    pub batches: Vec<Value>,
    /// The body of each answered request of a batch.
    pub paid: Vec<String>,
    /// A batch with more requests fails, because the queue is too short.
    pub max_requests: usize,
    /// It refuses direct requests and `temperature`, checks files for a while, and writes statuses with a capital.
    pub is_azure: bool,
    /// The batches from this number on are still in progress.
    pub first_running: usize,
    has_unchecked_file: bool,
    fates: Fates,
    complete: Arc<dyn Fn(String) -> String + Send + Sync>,
}

pub struct Provider {
    pub url: String,
    books: Arc<Mutex<Books>>,
}

type Shared = State<Arc<Mutex<Books>>>;

impl Provider {
    /// Its model is that of the scene.
    pub fn start(scene: &Scene, fates: impl Fn(usize, &str) -> Fate + Send + 'static) -> Self {
        let (files, batches, paid) = Default::default();
        let (fates, complete) = (Box::new(fates), Arc::clone(&scene.complete));
        let books = Arc::new(Mutex::new(Books {
            files,
            batches,
            paid,
            max_requests: 50_000,
            is_azure: false,
            first_running: usize::MAX,
            has_unchecked_file: false,
            fates,
            complete,
        }));
        let direct = async |State(books): Shared, body: String| match &*books.lock().expect("no panic") {
            Books { is_azure: true, .. } => refusal("OperationNotSupported"),
            books => (StatusCode::OK, (books.complete)(body)),
        };
        let delete =
            async |State(books): Shared, Path(id): Path<usize>| books.lock().expect("no panic").files[id].clear();
        let check = async |State(books): Shared| {
            books.lock().expect("no panic").has_unchecked_file = false;
            json!({ "status": "Processed" }).to_string()
        };
        let content =
            async |State(books): Shared, Path(id): Path<usize>| books.lock().expect("no panic").files[id].clone();
        let status = async |State(books): Shared, Path(id): Path<usize>| {
            let books = books.lock().expect("no panic");
            let running = json!({ "status": "in_progress" });
            if id < books.first_running { books.batches[id].to_string() } else { running.to_string() }
        };
        let routes = Router::new()
            .route("/files", post(upload))
            .route("/files/{id}", get(check).delete(delete))
            .route("/files/{id}/content", get(content))
            .route("/batches", post(create).get(list))
            .route("/batches/{id}", get(status));
        let app = chat::routes(direct)
            .route("/openai/deployments/any/chat/completions", post(direct))
            .nest("/v1", routes.clone())
            .nest("/openai", routes);
        Self { url: serve_app(app.with_state(Arc::clone(&books))) + "/v1", books }
    }

    pub fn books(&self) -> MutexGuard<'_, Books> {
        self.books.lock().expect("no panic")
    }
}

impl Books {
    fn store(&mut self, content: String) -> Value {
        self.files.push(content);
        (self.files.len() - 1).to_string().into()
    }

    /// The lines of the output file and of the error file, in reverse order.
    pub fn results_for(&mut self, number: usize, requests: &str) -> [String; 2] {
        let mut results = [String::new(), String::new()];
        for line in requests.lines().rev() {
            let request: Value = serde_json::from_str(line).expect("a line of JSON");
            let id = request["custom_id"].as_str().filter(|id| id.len() <= 64).expect("a short id");
            assert_eq!([&request["method"], &request["url"]], ["POST", "/v1/chat/completions"]);
            let prompt = request["body"]["messages"][0]["content"].as_str().expect("a prompt");
            let fate = match request["body"].get("temperature").filter(|_| self.is_azure) {
                Some(_) => Fate::Error(json!({ "code": "unsupported_value", "param": "temperature" })),
                None => (self.fates)(number, prompt),
            };
            let (response, error) = match fate {
                Fate::Error(error) => (json!({ "status_code": 400, "body": { "error": error } }), Value::Null),
                Fate::Answered => {
                    self.paid.push(request["body"].to_string());
                    let body: Value =
                        serde_json::from_str(&(self.complete)(request["body"].to_string())).expect("JSON");
                    (json!({ "status_code": 200, "body": body }), Value::Null)
                }
                Fate::Expired => (Value::Null, json!({ "code": "batch_expired", "message": "Not run in time." })),
                Fate::Cancelled => (Value::Null, json!({ "code": "batch_cancelled", "message": "Cancelled." })),
                Fate::Status(code) => {
                    (json!({ "status_code": code, "body": { "error": { "message": "No." } } }), Value::Null)
                }
            };
            let file = usize::from(response["status_code"] != 200);
            results[file] += &format!("{}\n", json!({ "custom_id": id, "response": response, "error": error }));
        }
        results
    }
}

async fn upload(State(books): Shared, form: String) -> String {
    assert!(form.contains("name=\"purpose\"\r\n\r\nbatch\r\n") && form.contains(".jsonl\""), "{form:.300}");
    let content = form.rsplit("\r\n\r\n").next().and_then(|rest| rest.split("\r\n--").next()).expect("a file");
    let mut books = books.lock().expect("no panic");
    books.has_unchecked_file = books.is_azure;
    let status = if books.is_azure { "pending" } else { "processed" };
    json!({ "id": books.store(content.to_owned()), "created_at": 1, "status": status }).to_string()
}

fn refusal(code: &str) -> (StatusCode, String) {
    (StatusCode::BAD_REQUEST, json!({ "error": { "code": code } }).to_string())
}

async fn create(State(books): Shared, body: String) -> (StatusCode, String) {
    let (mut books, mut batch) = (books.lock().expect("no panic"), serde_json::from_str::<Value>(&body).expect("JSON"));
    assert_eq!([&batch["endpoint"], &batch["completion_window"]], ["/v1/chat/completions", "24h"]);
    if books.has_unchecked_file {
        return refusal("invalidPayload");
    }
    let file: usize = batch["input_file_id"].as_str().and_then(|id| id.parse().ok()).expect("a file");
    let (number, requests) = (books.batches.len(), books.files[file].clone());
    (batch["id"], batch["created_at"]) = (number.to_string().into(), 1.into());
    batch["requests"] = requests.lines().count().into();
    if requests.lines().count() > books.max_requests {
        batch["status"] = "failed".into();
        batch["errors"] = json!({ "data": [{ "code": "token_limit_exceeded" }] });
    } else {
        let [output, errors] = books.results_for(number, &requests);
        let early_end = ["expired", "cancelled"].into_iter().find(|end| errors.contains(&format!("batch_{end}")));
        batch["status"] = early_end.unwrap_or(if books.is_azure { "Completed" } else { "completed" }).into();
        for (name, lines) in [("output_file_id", output), ("error_file_id", errors)] {
            batch[name] = if lines.is_empty() { Value::Null } else { books.store(lines) };
        }
    }
    books.batches.push(batch);
    (StatusCode::OK, json!({ "id": number.to_string(), "status": "validating" }).to_string())
}

/// The newest batch of the account is somebody else's, and a page has only one.
async fn list(State(books): Shared, RawQuery(query): RawQuery) -> String {
    let mut batches = books.lock().expect("no panic").batches.clone();
    batches.push(json!({ "id": batches.len().to_string(), "input_file_id": "other", "created_at": 2 }));
    let after = query.and_then(|query| query.split_once("after=")?.1.parse().ok()).unwrap_or(batches.len());
    json!({ "data": [batches[after - 1]], "has_more": after > 1 }).to_string()
}
