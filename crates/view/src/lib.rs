//! Serves the rows of a dataset as web pages: `case2code view`.
//!
//! 1. `viewer` finds the samples, rejections and answers of a folder.
//! 2. `store` searches them where they are. It reads a `block` at a time, and only the columns that a query names.
//! 3. `page` renders the rows that a query finds, and `server` answers a browser.

mod block;
mod page;
mod server;
mod store;
mod viewer;

pub use server::{listen, serve};
pub use viewer::Viewer;
