//! Changes a regular expression by its structure. The results compile, and keep their groups.

use std::ops::Range;

type Edits = Vec<(Range<usize>, String)>;

/// The patterns that differ from this one in an anchor, an alternative, a quantifier, a class or a flag.
/// `implied` has the anchors that the call makes redundant.
pub fn near_patterns(pattern: &str, implied: &str) -> Vec<String> {
    let is_verbose = pattern.contains("(?x") || pattern.contains("\n ") || pattern.contains("  #");
    let mut edits = Edits::new();
    // For each open group: where its alternatives start, and whether it needs a fixed width.
    let mut groups = vec![(vec![0], false)];
    let mut at = 0;
    while at < pattern.len() {
        let token = token(&pattern[at..], is_verbose);
        let (end, is_fixed) = (at + token.len(), groups.iter().any(|group| group.1));
        let is_implied = implied.contains(token) && (at == 0 || end == pattern.len());
        let others: &[&str] = match token {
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
        };
        edits.extend(others.iter().map(|other| (at..end, (*other).to_owned())));
        match token.as_bytes() {
            [b'[', .., b']'] => change_class(token, at, &mut edits),
            [b'{', _, ..] if !is_fixed => edits.extend(other_counts(token).into_iter().map(|it| (at..end, it))),
            [b'(', .., b')'] => {}
            [b'(', ..] => groups.push((vec![end], token.starts_with("(?<"))),
            b"|" => groups.last_mut().into_iter().for_each(|group| group.0.push(end)),
            b")" => groups.pop().into_iter().for_each(|group| drop_alternatives(pattern, &group.0, at, &mut edits)),
            _ => {}
        }
        at = end;
    }
    groups.pop().into_iter().for_each(|group| drop_alternatives(pattern, &group.0, at, &mut edits));
    if edits.is_empty() {
        edits.push((at..at, "XX".to_owned()));
    }
    edits.into_iter().map(|(range, text)| [&pattern[..range.start], &text, &pattern[range.end..]].concat()).collect()
}

/// The first character or escape sequence.
fn character(text: &str) -> &str {
    let count = match text.as_bytes() {
        [b'\\', b'x', ..] => 4,
        [b'\\', b'u', ..] => 6,
        [b'\\', b'U', ..] => 10,
        [b'\\', b'N', ..] => text.find('}').map_or(2, |at| at + 1),
        [b'\\', rest @ ..] => 1 + rest.iter().take(3).take_while(|it| it.is_ascii_digit()).count().max(1),
        _ => 1,
    };
    text.char_indices().nth(count).map_or(text, |(at, _)| &text[..at])
}

/// The first class, quantifier, opening of a group, comment or character.
fn token(text: &str, is_verbose: bool) -> &str {
    let through = |ends: &[char]| text.find(ends).map_or(text.len(), |at| at + 1);
    let with_mode = |length: usize| length + usize::from(text[length..].starts_with(['?', '+']));
    let length = match text.as_bytes() {
        [b'#', ..] if is_verbose => through(&['\n']),
        [b'[', ..] => {
            let mut at = 1 + usize::from(text.starts_with("[^"));
            at += character(&text[at..]).len();
            while at < text.len() && !text[at..].starts_with(']') {
                at += character(&text[at..]).len();
            }
            text.len().min(at + 1)
        }
        [b'(', b'?', b'#', ..] | [b'(', b'?', b'P', b'=', ..] => through(&[')']),
        // A conditional group is left as it is, with all that follows.
        [b'(', b'?', b'(', ..] => text.len(),
        [b'(', b'?', ..] => through(&[':', '=', '!', '>', ')']),
        [b'*' | b'+' | b'?', ..] => with_mode(1),
        [b'{', ..] if text[1..].trim_start_matches(|it: char| it.is_ascii_digit() || it == ',').starts_with('}') => {
            with_mode(through(&['}']))
        }
        _ => character(text).len(),
    };
    &text[..length]
}

fn other_counts(quantifier: &str) -> Vec<String> {
    let counts = quantifier.trim_matches(['{', '}', '?', '+']);
    let (min, max) = counts.split_once(',').unwrap_or((counts, counts));
    let fewer = min.parse::<u32>().ok().and_then(|min| min.checked_sub(1)).map(|min| format!("{{{min},{max}}}"));
    let more = max.parse::<u16>().ok().map(|max| format!("{{{min},{}}}", u32::from(max) + 1));
    fewer.into_iter().chain(more).collect()
}

fn change_class(class: &str, offset: usize, edits: &mut Edits) {
    let (first, last) = (1 + usize::from(class.starts_with("[^")), class.len() - 1);
    let mut at = first;
    while at < last {
        let mut end = at + character(&class[at..last]).len();
        if class[end..].starts_with('-') && end + 1 < last {
            end += 1 + character(&class[end + 1..last]).len();
        }
        // The next member must not turn into a negation or a range.
        let is_safe = !class[end..].starts_with(['^', '-']) || &class[end..] == "-]";
        if (at, end) == (first, last) {
            edits.push((offset..offset + class.len(), ".".to_owned()));
        } else if is_safe {
            edits.push((offset + at..offset + end, String::new()));
        }
        at = end;
    }
}

fn drop_alternatives(pattern: &str, starts: &[usize], end: usize, edits: &mut Edits) {
    let [_, .., last] = starts else { return };
    let ranges = starts.windows(2).map(|pair| pair[0]..pair[1]).chain(std::iter::once(last - 1..end));
    for range in ranges {
        if pattern[range.clone()].contains('(') {
            // The alternative never matches, but its groups keep their numbers.
            let at = if range.start == last - 1 && range.end == end { end } else { range.end - 1 };
            edits.push((at..at, "(?!)".to_owned()));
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
