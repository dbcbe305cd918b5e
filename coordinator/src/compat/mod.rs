//! Reads what older releases have stored, so that this release can continue their runs.

pub mod evaluation_prompt;
pub mod first_format;
pub mod fleet_name;
pub mod older_parts;
pub mod retired_flags;
pub mod run_settings;
