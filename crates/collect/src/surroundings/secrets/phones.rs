//! Finds telephone numbers. A number must have its country's code, the layout of North America, or a telling name beside it.

use phonenumber::country;

use super::text::SecretSpan;

/// A name that ends with one of these says that its value is a telephone number.
const NAME_ENDINGS: [&str; 5] = ["phone", "mobile", "whatsapp", "telefon", "msisdn"];
/// People write these digits into examples.
const EXAMPLE_DIGITS: [&str; 7] = ["123456", "234567", "987654", "876543", "000000", "111111", "999999"];

const MIN_DIGITS: usize = 7;
const MAX_DIGITS: usize = 15;
/// No layout of a number is longer.
const MAX_BYTES: usize = 2 * MAX_DIGITS;

/// Finds the number that begins with the `+`, the `(` or the digit at this position.
pub(super) fn starting_at(text: &str, at: usize) -> Option<SecretSpan> {
    let number = leading_number(&text[at..])?;
    let has_country = number.starts_with('+');
    if !has_country && !has_american_layout(number) {
        return None;
    }

    // After a name or a bracket, it is part of a sum or of a difference.
    if text[..at].ends_with(|letter: char| letter.is_alphanumeric() || "_)]".contains(letter))
        || number.starts_with("+ ")
    {
        return None;
    }

    let parsed = phonenumber::parse((!has_country).then_some(country::US), number).ok()?;
    parsed.is_valid().then(|| span(at, number))
}

/// Whether a value beside this name may be a telephone number.
pub(super) fn is_telling(name: &str) -> bool {
    fn without<'a>(name: &'a str, ending: &str) -> Option<&'a str> {
        let (start, end) = name.split_at_checked(name.len().checked_sub(ending.len())?)?;
        end.eq_ignore_ascii_case(ending).then(|| start.trim_end_matches(['_', '-']))
    }

    let name = name.trim_end_matches(|letter: char| letter.is_ascii_digit() || "_sS".contains(letter));
    let name = ["number", "num", "no"].iter().find_map(|ending| without(name, ending)).unwrap_or(name);
    NAME_ENDINGS.iter().any(|ending| without(name, ending).is_some()) || name.eq_ignore_ascii_case("tel")
}

/// Finds the number that is assigned to a telling name, which ends at this position. Its country is unknown, so any digits count.
pub(super) fn after_name(text: &str, name_end: usize) -> Option<SecretSpan> {
    let after_name = text[name_end..].trim_start_matches(['"', '\'', ']', ' ']);
    let value = after_name.strip_prefix(['=', ':'])?.trim_start_matches(" str");
    let value = value.trim_start_matches(['=', ' ', '[', '"', '\'']);
    Some(span(text.len() - value.len(), leading_number(value)?))
}

fn span(start: usize, number: &str) -> SecretSpan {
    SecretSpan::new(start, number, "a telephone number")
}

/// Returns the digits and separators at the start of a text, if a real telephone number could have these digits.
fn leading_number(text: &str) -> Option<&str> {
    let is_in_number = |(position, byte): &(usize, u8)| match byte {
        b'+' => *position == 0,
        _ => byte.is_ascii_digit() || b" -./()".contains(byte),
    };
    let length = text.bytes().enumerate().take(MAX_BYTES).take_while(is_in_number).count();
    let number = text[..length].trim_end_matches(|letter: char| !letter.is_ascii_digit());

    // A single dot makes a decimal fraction.
    let is_in_word = text[number.len()..].starts_with(|letter: char| letter.is_alphanumeric() || letter == '_');
    if number.len() < MIN_DIGITS || is_in_word || number.matches('.').count() == 1 {
        return None;
    }

    let digits = String::from_iter(number.chars().filter(char::is_ascii_digit));
    if !(MIN_DIGITS..=MAX_DIGITS).contains(&digits.len()) {
        return None;
    }

    // Made-up numbers of North America have 555 as their area code or their exchange.
    let has_555 = [10, 7].iter().any(|length| digits[digits.len().saturating_sub(*length)..].starts_with("555"));
    let is_example = has_555 || EXAMPLE_DIGITS.iter().any(|example| digits.contains(example));
    (!is_example).then_some(number)
}

fn has_american_layout(number: &str) -> bool {
    let layout = || number.bytes().map(|byte| if byte.is_ascii_digit() { b'0' } else { byte });
    ["000-000-0000", "0-000-000-0000", "000.000.0000", "(000) 000-0000", "(000)000-0000"]
        .iter()
        .any(|known| layout().eq(known.bytes()))
}
