//! Code that exists only to read what older releases have stored.

pub mod evaluation_prompt;
pub mod unlisted_runs;
