//! The frame, the style and the parts that all HTML pages share. A page needs no network and no script.

mod filters;

use anyhow::Context as _;
use minijinja::{AutoEscape, Environment, value::Serde};
use runtime::human;
use serde_json::Value;

const SHARED: [(&str, &str); 7] = [
    ("page.html", include_str!("page.html")),
    ("parts.html", include_str!("parts.html")),
    ("run_answers.html", include_str!("run_answers.html")),
    ("run_details.html", include_str!("run_details.html")),
    ("run_funnel.html", include_str!("run_funnel.html")),
    ("samples.html", include_str!("samples.html")),
    ("style.css", include_str!("style.css")),
];

/// Renders a template, which may use the shared ones. All values are escaped.
pub fn render(template: &str, values: &Value) -> anyhow::Result<String> {
    let mut environment = Environment::new();
    environment.set_auto_escape_callback(|_| AutoEscape::Html);
    environment.add_filter("number", human::count);
    environment.add_filter("counted", filters::counted);
    environment.add_filter("amount", filters::amount);
    environment.add_filter("duration", human::seconds);

    for (name, text) in SHARED {
        environment.add_template(name, text)?;
    }
    environment.render_str(template, Serde(values)).context("rendering a page")
}
