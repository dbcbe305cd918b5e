//! The prompt templates of older releases.

/// The prompts of this release list no allowed modules. The reference profile always uses its wording.
pub const V0_2: &str = "0.2.0";

/// Up to this release, the templates for inputs had an older wording than those of [`V0_8`].
pub const V0_3: &str = "0.3.0";

/// Up to this release, the template for reviews had an older wording than that of [`V0_8`].
pub const V0_7: &str = "0.7.0";

/// The last release whose templates for inputs knew nothing of `*args`.
pub const V0_8: &str = "0.8.0";

/// The last release whose reviewer saw no docstrings, and judged no names.
pub const V0_9: &str = "0.9.0";

/// The last release whose requests dropped refusals, and let no repair decline the function.
pub const V0_10: &str = "0.10.0";

const OLDEST_FIRST: [&str; 6] = [V0_2, V0_3, V0_7, V0_8, V0_9, V0_10];

/// The release, the name and the text of each older template.
const TEMPLATES: [(&str, &str, &str); 18] = [
    (V0_10, "repair", include_str!("../../../prompts/0.10.0/repair.jinja")),
    (V0_10, "review", include_str!("../../../prompts/0.10.0/review.jinja")),
    (V0_10, "review-calls", include_str!("../../../prompts/0.10.0/review-calls.jinja")),
    (V0_10, "review-questions", include_str!("../../../prompts/0.10.0/review-questions.jinja")),
    (V0_10, "write-inputs", include_str!("../../../prompts/0.10.0/write-inputs.jinja")),
    (V0_9, "review", include_str!("../../../prompts/0.9.0/review.jinja")),
    (V0_8, "repair", include_str!("../../../prompts/0.8.0/repair.jinja")),
    (V0_8, "repair-generator", include_str!("../../../prompts/0.8.0/repair-generator.jinja")),
    (V0_8, "review", include_str!("../../../prompts/0.8.0/review.jinja")),
    (V0_8, "review-questions", include_str!("../../../prompts/0.8.0/review-questions.jinja")),
    (V0_8, "write-inputs", include_str!("../../../prompts/0.8.0/write-inputs.jinja")),
    (V0_8, "write-inputs-json", include_str!("../../../prompts/0.8.0/write-inputs-json.jinja")),
    (V0_7, "review", include_str!("../../../prompts/0.7.0/review.jinja")),
    (V0_2, "repair", include_str!("../../../prompts/0.2.0/repair.jinja")),
    // Releases 0.2.0 and 0.3.0 share this file.
    (V0_2, "write-inputs", include_str!("../../../prompts/0.3.0/write-inputs.jinja")),
    (V0_2, "write-inputs-json", include_str!("../../../prompts/0.2.0/write-inputs-json.jinja")),
    (V0_3, "repair", include_str!("../../../prompts/0.3.0/repair.jinja")),
    (V0_3, "write-inputs", include_str!("../../../prompts/0.3.0/write-inputs.jinja")),
];

/// Returns the older texts of the built-in template `name`, as pairs of release and text.
pub fn texts_of(name: &str) -> impl Iterator<Item = (&'static str, &'static str)> {
    let matching = TEMPLATES.into_iter().filter(move |(_, template_name, _)| *template_name == name);
    matching.map(|(release, _, text)| (release, text))
}

/// Returns `release` and all later ones, the oldest first. If a template is not listed for a release, that release
/// had the same text as the next one.
pub fn starting_with(release: &str) -> impl Iterator<Item = &'static str> {
    OLDEST_FIRST.into_iter().skip_while(move |known| *known != release)
}
