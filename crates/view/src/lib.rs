//! Serves the rows of a dataset as web pages: `case2code view`.
//!
//! 1. `tables` reads the samples, rejections and answers of a folder.
//! 2. `store` keeps them in a temporary file, by columns, and searches them.
//! 3. `page` renders the rows that a query finds, and `server` answers a browser.

mod page;
mod server;
mod store;
mod tables;

pub use server::serve;
pub use tables::Viewer;
