//! Finds the e-mail addresses of people.

use super::text::{SecretSpan, is_listed, leading};

/// The names of example domains, without their endings.
const EXAMPLE_DOMAINS: &str = "example test domain host foo bar yourdomain mydomain";
/// These users are programs.
const SERVICE_USERS: &str = "git noreply no-reply";
/// These users are examples at one of the [`SHARED_DOMAINS`]. Any other domain may be a person's own.
const EXAMPLE_USERS: &str = "user username name email you someone test foo example";
const SHARED_DOMAINS: &str = "gmail yahoo outlook hotmail icloud protonmail mail email company server site website";

/// Finds the e-mail address around the `@` at this position.
pub(super) fn around(text: &str, at: usize) -> Option<SecretSpan> {
    let before = text[..at].trim_end_matches(|letter: char| letter.is_alphanumeric() || "._+-".contains(letter));
    let user = &text[before.len()..at];
    let domain = leading(&text[at + 1..], "-._").trim_end_matches(['.', '-']).to_ascii_lowercase();
    let end = at + 1 + domain.len();
    if !user.contains(char::is_alphanumeric) {
        return None;
    }

    let owner = owner_of(&domain)?;
    let is_example = owner.len() < 2
        || is_listed(EXAMPLE_DOMAINS, owner)
        || domain.starts_with("example.")
        || is_listed(SERVICE_USERS, user)
        || (is_listed(EXAMPLE_USERS, user) && is_listed(SHARED_DOMAINS, owner));
    // As in `https://user:password@host.org`.
    let is_in_url =
        before.trim_end_matches(|letter: char| letter.is_ascii_alphanumeric() || letter == ':').ends_with("//");
    // As in `%s@shop.org` and `\n@shop.org`.
    let is_format_or_escape = user.len() == 1 && before.ends_with(['%', '\\']);
    // As in `a@self.net` and `a@model.net(x)`.
    let is_matrix_product = domain.starts_with("self.") || text[end..].starts_with('(');

    if is_example || is_in_url || is_format_or_escape || is_matrix_product {
        return None;
    }
    Some(SecretSpan { range: before.len()..end, kind: "an e-mail address" })
}

/// Returns the `shop` of `mail.shop.co.uk`. Returns `None` if the public suffix list lacks the ending, as it does for the
/// matrix product `a@layer.weight`.
fn owner_of(domain: &str) -> Option<&str> {
    let suffix = psl::suffix(domain.as_bytes()).filter(psl::Suffix::is_known)?;
    let mut labels = domain.rsplit('.');
    let suffix_labels = suffix.as_bytes().split(|byte| *byte == b'.').count();

    // A suffix such as `gov.uk` may have addresses of its own.
    labels.clone().nth(suffix_labels).or_else(|| labels.nth(1))
}
