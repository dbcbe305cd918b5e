//! Finds secrets that can be recognised by their format: keys of known services, private keys and passwords in URLs.

use std::ops::Range;

use super::text::{SecretSpan, has_letter_and_digit, is_placeholder, leading};

/// The keys of known services begin with one of these, which are separated by spaces.
const KEY_PREFIXES: &str = "ghp_ gho_ ghu_ ghs_ ghr_ github_pat_ glpat- sk- sk_live_ sk_test_ rk_live_ whsec_ xoxb- \
                            xoxp- xoxa- xoxs- xapp- AIza GOCSPX- hf_ gsk_ xai- npm_ pypi- shpat_ dop_v1_ dckr_pat_";

/// Finds the key that is this word of the text, or that follows it.
pub(super) fn key(text: &str, range: Range<usize>) -> Option<SecretSpan> {
    let word = &text[range.clone()];
    let after = &text[range.end..];
    let token_after = |separator: &str, min_bytes: usize| {
        let value = leading(after.strip_prefix(separator)?, "_-./+=");
        let is_token = value.len() >= min_bytes && has_letter_and_digit(value) && !is_placeholder(value);
        is_token.then(|| SecretSpan::new(range.end + separator.len(), value, "a token"))
    };

    match word {
        "PRIVATE" => private_key(text, range.end),
        "Bearer" | "Basic" | "Token" => token_after(" ", 16),
        // The keys of SendGrid, and Google's access tokens.
        "SG" | "ya29" => token_after(".", 40),
        "hooks" => token_after(".slack.com/services/", 24),
        "discord" | "discordapp" => token_after(".com/api/webhooks/", 24),
        // The first two parts of a JSON Web Token begin with `{"` in Base64.
        _ if word.starts_with("eyJ") && after.starts_with(".eyJ") => token_after(".", 16),
        _ if is_key_of_service(word) => Some(SecretSpan::new(range.start, word, "a key")),
        _ => None,
    }
}

fn is_key_of_service(word: &str) -> bool {
    if word.len() < 20 {
        return false;
    }

    let is_aws_key = word.len() == 20 && (word.starts_with("AKIA") || word.starts_with("ASIA")) && !word.contains('_');
    let is_random = |part: &str| part.len() >= 12 && (has_letter_and_digit(part) || part.contains(char::is_uppercase));
    let has_prefix = || KEY_PREFIXES.split(' ').any(|prefix| word.starts_with(prefix));
    let is_other_key = word.split(['_', '-']).any(is_random) && has_prefix();

    (is_aws_key || is_other_key) && !is_placeholder(word)
}

/// Finds the body of a PEM block, whose header has the word `PRIVATE` right before `at`. A header alone is no secret.
fn private_key(text: &str, at: usize) -> Option<SecretSpan> {
    let after_header = [" KEY-----", " KEY BLOCK-----"].iter().find_map(|end| text[at..].strip_prefix(end))?;
    let header = text[..at].rsplit('-').next()?;
    let body = after_header.split("-----").next()?;

    let is_base64 = |letter: char| letter.is_ascii_alphanumeric() || "+/".contains(letter);
    let has_data = || body.split(|letter| !is_base64(letter)).any(|run| run.len() >= 24);
    if !header.starts_with("BEGIN") || !has_data() {
        return None;
    }
    Some(SecretSpan::new(text.len() - after_header.len(), body, "a private key"))
}

/// Finds the password in `scheme://user:password@host`. `at` is the position of the first colon.
pub(super) fn url_password(text: &str, at: usize) -> Option<SecretSpan> {
    let authority = leading(text[at..].strip_prefix("://")?, "_-.~%!$&*+=:@#^{}");
    let (login, _host) = authority.rsplit_once('@')?;
    let (user, password) = login.split_once(':')?;
    if is_placeholder(password) {
        return None;
    }

    let start = at + "://".len() + user.len() + ":".len();
    Some(SecretSpan::new(start, password, "a password"))
}
