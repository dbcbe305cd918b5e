//! Makes the mutants of a regular expression, for example with another quantifier. Each mutant is a valid pattern with
//! the same groups. In this file, a class is a character class such as `[a-z]`.

use std::ops::Range;

/// Each edit makes one mutant: it has a range of the pattern, and the text that replaces it.
type Edits = Vec<(Range<usize>, String)>;

/// A group whose closing parenthesis has not been read yet. The whole pattern counts as a group too.
struct OpenGroup {
    alternative_starts: Vec<usize>,
    /// Python accepts a look-behind only if it matches a fixed number of characters.
    needs_fixed_width: bool,
}

/// Returns the patterns that differ from this one in an anchor, an alternative, a quantifier, a class or a flag.
/// `implied_anchors` has the anchors that the call makes redundant, as `re.match` does with `^`.
pub fn near_patterns(pattern: &str, implied_anchors: &str) -> Vec<String> {
    let mut edits = structural_edits(pattern, implied_anchors);
    // A pattern without any such structure gets one mutant, which demands more text at its end.
    if edits.is_empty() {
        edits.push((pattern.len()..pattern.len(), "XX".to_owned()));
    }
    edits.into_iter().map(|(range, text)| [&pattern[..range.start], &text, &pattern[range.end..]].concat()).collect()
}

/// Reads the pattern token by token, and collects the edits of each.
fn structural_edits(pattern: &str, implied_anchors: &str) -> Edits {
    // The flag `re.X` is not visible here, so indented lines and comments count as signs of it.
    let is_verbose = pattern.contains("(?x") || pattern.contains("\n ") || pattern.contains("  #");
    let mut edits = Edits::new();
    let mut groups = vec![OpenGroup { alternative_starts: vec![0], needs_fixed_width: false }];

    let mut start = 0;
    while start < pattern.len() {
        let token = first_token(&pattern[start..], is_verbose);
        let end = start + token.len();
        let is_implied = implied_anchors.contains(token) && (start == 0 || end == pattern.len());
        edits.extend(near_tokens(token, is_implied).iter().map(|other| (start..end, (*other).to_owned())));

        let needs_fixed_width = groups.iter().any(|group| group.needs_fixed_width);
        match token.as_bytes() {
            [b'[', .., b']'] => change_class(token, start, &mut edits),
            [b'{', _, ..] if !needs_fixed_width => {
                edits.extend(other_counts(token).into_iter().map(|counts| (start..end, counts)));
            }
            // A token such as `(?i)` is complete, and opens no group.
            [b'(', .., b')'] => {}
            [b'(', ..] => {
                groups.push(OpenGroup { alternative_starts: vec![end], needs_fixed_width: token.starts_with("(?<") })
            }
            b"|" => {
                if let Some(group) = groups.last_mut() {
                    group.alternative_starts.push(end);
                }
            }
            b")" => close_group(pattern, &mut groups, start, &mut edits),
            _ => {}
        }
        start = end;
    }

    close_group(pattern, &mut groups, pattern.len(), &mut edits);
    edits
}

/// Returns the texts that replace a token. An anchor that is implied stays, because dropping it would change nothing.
fn near_tokens(token: &str, is_implied: bool) -> &'static [&'static str] {
    match token {
        "^" | "$" | r"\A" | r"\Z" | r"\b" | "(?i)" | "(?m)" | "(?s)" if !is_implied => &[""],
        "*" => &["+", "?"],
        "+" => &["*", ""],
        "?" => &["", "{0}"],
        "*?" => &["*"],
        "+?" => &["+"],
        r"\d" | r"\S" | "." => &[r"\w"],
        r"\w" => &["[a-zA-Z]"],
        r"\s" => &["[ ]"],
        r"\W" | r"\D" => &[r"\s"],
        _ => &[],
    }
}

/// Returns the first character or escape sequence of the text.
fn first_character(text: &str) -> &str {
    // The number of characters in `\xhh`, `\uhhhh`, `\Uhhhhhhhh`, `\N{name}`, and in `\123` or `\d`.
    let count = match text.as_bytes() {
        [b'\\', b'x', ..] => 4,
        [b'\\', b'u', ..] => 6,
        [b'\\', b'U', ..] => 10,
        [b'\\', b'N', ..] => text.find('}').map_or(2, |at| at + 1),
        [b'\\', rest @ ..] => 1 + rest.iter().take(3).take_while(|byte| byte.is_ascii_digit()).count().max(1),
        _ => 1,
    };
    text.char_indices().nth(count).map_or(text, |(at, _)| &text[..at])
}

/// Returns the first class, quantifier, opening of a group, comment or character of the text.
fn first_token(text: &str, is_verbose: bool) -> &str {
    let length_through = |ends: &[char]| text.find(ends).map_or(text.len(), |at| at + 1);
    // A `?` after a quantifier makes it lazy, and a `+` makes it possessive.
    let with_modifier = |length: usize| length + usize::from(text[length..].starts_with(['?', '+']));
    let is_part_of_counts = |character: char| character.is_ascii_digit() || character == ',';

    let length = match text.as_bytes() {
        [b'#', ..] if is_verbose => length_through(&['\n']),
        [b'[', ..] => class_length(text),
        [b'(', b'?', b'#', ..] | [b'(', b'?', b'P', b'=', ..] => length_through(&[')']),
        // A conditional group is left as it is, with all that follows.
        [b'(', b'?', b'(', ..] => text.len(),
        [b'(', b'?', ..] => length_through(&[':', '=', '!', '>', ')']),
        [b'*' | b'+' | b'?', ..] => with_modifier(1),
        [b'{', ..] if text[1..].trim_start_matches(is_part_of_counts).starts_with('}') => {
            with_modifier(length_through(&['}']))
        }
        _ => first_character(text).len(),
    };
    &text[..length]
}

/// Returns the length of the class, such as `[a-z]`, with which the text starts.
fn class_length(text: &str) -> usize {
    let mut at = 1 + usize::from(text.starts_with("[^"));
    // The first member does not end the class, even if it is a `]`.
    at += first_character(&text[at..]).len();
    while at < text.len() && !text[at..].starts_with(']') {
        at += first_character(&text[at..]).len();
    }
    text.len().min(at + 1)
}

/// For a quantifier such as `{2,5}`, returns one with a lower minimum and one with a higher maximum.
fn other_counts(quantifier: &str) -> Vec<String> {
    let counts = quantifier.trim_matches(['{', '}', '?', '+']);
    let (min, max) = counts.split_once(',').unwrap_or((counts, counts));
    let fewer = min.parse::<u32>().ok().and_then(|min| min.checked_sub(1)).map(|min| format!("{{{min},{max}}}"));
    let more = max.parse::<u16>().ok().map(|max| format!("{{{min},{}}}", u32::from(max) + 1));
    fewer.into_iter().chain(more).collect()
}

/// Adds one edit for each member of a class, which drops that member. A class with only one member becomes `.`.
/// `offset` is the position of the class in the pattern.
fn change_class(class: &str, offset: usize, edits: &mut Edits) {
    let members_start = 1 + usize::from(class.starts_with("[^"));
    let members_end = class.len() - 1;

    let mut start = members_start;
    while start < members_end {
        let mut end = start + first_character(&class[start..members_end]).len();
        let is_range = class[end..].starts_with('-') && end + 1 < members_end;
        if is_range {
            end += 1 + first_character(&class[end + 1..members_end]).len();
        }

        let is_only_member = start == members_start && end == members_end;
        // The next member must not turn into a negation or a range.
        let can_be_dropped = !class[end..].starts_with(['^', '-']) || &class[end..] == "-]";
        if is_only_member {
            edits.push((offset..offset + class.len(), ".".to_owned()));
        } else if can_be_dropped {
            edits.push((offset + start..offset + end, String::new()));
        }
        start = end;
    }
}

/// Ends the innermost group at `group_end`. If it has several alternatives, adds one edit for each, which drops it.
fn close_group(pattern: &str, groups: &mut Vec<OpenGroup>, group_end: usize, edits: &mut Edits) {
    let Some(group) = groups.pop() else { return };
    // A group with only one alternative gets no edit, so return unless there are at least two.
    let [_, .., last_start] = group.alternative_starts[..] else { return };

    // Each range includes the `|` after its alternative. The last range includes the `|` before it instead.
    let last_range = last_start - 1..group_end;
    let earlier_ranges = group.alternative_starts.windows(2).map(|pair| pair[0]..pair[1]);
    for range in earlier_ranges.chain([last_range.clone()]) {
        if pattern[range.clone()].contains('(') {
            // With `(?!)` at its end, the alternative never matches, but its groups keep their numbers.
            let alternative_end = if range == last_range { group_end } else { range.end - 1 };
            edits.push((alternative_end..alternative_end, "(?!)".to_owned()));
        } else {
            edits.push((range, String::new()));
        }
    }
}

#[cfg(test)]
mod tests {
    use super::*;

    #[test]
    fn patterns_change_by_their_structure() {
        assert_eq!(near_patterns("^[a-z_]+$", "^"), ["^[_]+$", "^[a-z]+$", "^[a-z_]*$", "^[a-z_]$", "^[a-z_]+"]);
        assert_eq!(near_patterns("(?<=a{2})(?:é|(c))", ""), ["(?<=a{2})(?:(c))", "(?<=a{2})(?:é|(c)(?!))"]);
        assert_eq!(near_patterns(r"\+{2}", ""), [r"\+{1,2}", r"\+{2,3}"]);
    }
}
