//! The parts of the OpenAI API that we use: chat completions and plain completions.
//!
//! - `request` builds the body of a request.
//! - `reply` holds what the model has answered.
//! - `response_body` reads a reply from the JSON that a server has sent.

mod reply;
mod request;
mod response_body;

pub use self::{
    reply::{Choice, Reply},
    request::{Request, request_seed},
};
