//! Writes texts that a regular expression or a time format matches. Random words would hardly ever match.

use regex_syntax::hir::{Class, ClassUnicode, Hir, HirKind, Repetition};

use crate::texts::WORDS;

use basics::random::Random;

const TEXTS_PER_PATTERN: usize = 12;
/// Number of parts of a pattern that are visited for one text. Nested repetitions could need billions.
const MAX_STEPS: usize = 300;
/// To match a character class, a character is taken from the first of these strings that contains a member of the
/// class.
const CHARACTERS: [&str; 2] = ["abcdenost0123456789ABCKT", " \n\t.,:;-_+*/=<>()[]{}'\"\\#%&@!?$|"];

/// Some texts that match `pattern`. There are none if it has a feature that the parser lacks.
pub fn matching_texts(pattern: &str) -> Vec<String> {
    // A pattern with indented lines is nearly always compiled with `re.VERBOSE`, which ignores whitespace in it.
    let mut parser = regex_syntax::ParserBuilder::new().ignore_whitespace(pattern.contains("\n  ")).build();
    let Ok(parsed) = parser.parse(&translated(pattern)) else { return Vec::new() };

    let mut random = Random::of(pattern);
    let mut texts = Vec::new();
    for _ in 0..TEXTS_PER_PATTERN {
        let mut steps_left = MAX_STEPS;
        texts.extend(matching_text(&parsed, &mut random, &mut steps_left));
    }
    texts
}

/// Translates a Python regular expression into the syntax of the `regex_syntax` parser, which has no look-around. A
/// positive look-around becomes an ordinary group. A negative one becomes a group that is repeated zero times, so that
/// its text is never written.
fn translated(pattern: &str) -> String {
    let mut text = String::new();
    let mut rest = pattern;
    // For each open group, this has the text that closes it.
    let mut group_ends = Vec::new();
    let mut is_in_class = false;

    while let Some(character) = rest.chars().next() {
        let look_around = if is_in_class {
            None
        } else {
            ["(?=", "(?<=", "(?!", "(?<!"].into_iter().find(|start| rest.starts_with(start))
        };
        rest = &rest[look_around.map_or(character.len_utf8(), str::len)..];

        match character {
            '\\' => {
                let escaped = rest.chars().next().unwrap_or('\\');
                rest = rest.get(escaped.len_utf8()..).unwrap_or_default();
                push_escape(&mut text, escaped);
            }
            // Python takes these characters literally here, but the parser does not.
            '[' | '&' | '~' | '#' | ' ' if is_in_class => text.extend(['\\', character]),
            '{' if !rest.starts_with(|next: char| next.is_ascii_digit()) => text.push_str("\\{"),
            '(' if !is_in_class => {
                let is_negative = look_around.is_some_and(|start| start.ends_with('!'));
                group_ends.push(if is_negative { "){0}" } else { ")" });
                text.push('(');
            }
            ')' if !is_in_class => text.push_str(group_ends.pop().unwrap_or(")")),
            '[' | ']' => {
                is_in_class = character == '[';
                text.push(character);
            }
            _ => text.push(character),
        }
    }
    text
}

/// Appends the translation of a backslash with this character after it.
fn push_escape(text: &mut String, escaped: char) {
    match escaped {
        'Z' => text.push('$'),
        '<' | '>' => text.push(escaped),
        // The parser has no back references, so they become empty groups.
        '1'..='9' => text.push_str("(?:)"),
        _ => text.extend(['\\', escaped]),
    }
}

/// Returns a word, a number or a space that a repeated class such as `\w+` matches.
fn natural_run(repetition: &Repetition, random: &mut Random) -> Option<String> {
    let HirKind::Class(Class::Unicode(class)) = repetition.sub.kind() else { return None };

    // A run is a candidate text for the whole repetition. The first run that matches is taken. The word usually gets
    // the first try, and sometimes the number does.
    let word = *random.pick(&WORDS);
    let mut runs = [word.to_owned(), word.to_uppercase(), random.between(1, 120).to_string(), " ".to_owned()];
    if random.chance(15) {
        runs[..3].reverse();
    }

    let lengths = repetition.min..=repetition.max.unwrap_or(u32::MAX);
    runs.into_iter()
        .find(|run| lengths.contains(&(run.len() as u32)) && run.chars().all(|character| is_member(class, character)))
}

fn is_member(class: &ClassUnicode, character: char) -> bool {
    class.iter().any(|range| (range.start()..=range.end()).contains(&character))
}

/// Chooses a member of a class, from the [`CHARACTERS`] if possible, and otherwise from the starts of its ranges.
fn random_member(class: &ClassUnicode, random: &mut Random) -> Option<char> {
    let members_in = |group: &&str| group.chars().filter(|character| is_member(class, *character)).collect::<Vec<_>>();
    let range_starts = class.iter().map(|range| range.start()).collect();
    let choices = CHARACTERS.iter().map(members_in).chain([range_starts]).find(|members| !members.is_empty())?;
    Some(*random.pick(&choices))
}

/// Writes three fixed times in a format of `strptime`. Each time is given as one value for each of the `CODES`.
pub fn formatted_times(format: &str) -> [String; 3] {
    const CODES: &str = "%Y %y %m %d %H %I %M %S %f %b %B %a %A %p %z %Z";
    let times = [
        "2024 24 02 29 23 11 59 01 250000 Feb February Thu Thursday PM +0100 UTC",
        "1999 99 12 31 07 07 05 30 5 Dec December Fri Friday AM -0500 GMT",
        "2023 23 07 04 12 12 00 00 000123 Jul July Tue Tuesday PM +0000 UTC",
    ];
    times.map(|time| {
        CODES.split(' ').zip(time.split(' ')).fold(format.to_owned(), |text, (code, value)| text.replace(code, value))
    })
}

/// Writes a random text that the pattern matches. Returns `None` if the steps run out, or if a part cannot be written.
fn matching_text(pattern: &Hir, random: &mut Random, steps_left: &mut usize) -> Option<String> {
    *steps_left = steps_left.checked_sub(1)?;
    match pattern.kind() {
        HirKind::Empty | HirKind::Look(_) => Some(String::new()),
        HirKind::Literal(regex_syntax::hir::Literal(bytes)) => String::from_utf8(bytes.to_vec()).ok(),
        HirKind::Class(Class::Bytes(_)) => None,
        HirKind::Class(Class::Unicode(class)) => random_member(class, random).map(String::from),
        HirKind::Repetition(repetition)
            if random.chance(80)
                && let Some(run) = natural_run(repetition, random) =>
        {
            Some(run)
        }
        HirKind::Repetition(repetition) => {
            let count = repetition.min.saturating_add(random.below(3) as u32).min(repetition.max.unwrap_or(u32::MAX));
            (0..count).map(|_| matching_text(&repetition.sub, random, steps_left)).collect()
        }
        HirKind::Capture(group) => matching_text(&group.sub, random, steps_left),
        HirKind::Concat(components) => {
            components.iter().map(|component| matching_text(component, random, steps_left)).collect()
        }
        HirKind::Alternation(choices) => matching_text(random.pick(choices), random, steps_left),
    }
}
