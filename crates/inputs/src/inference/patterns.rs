//! Writes texts that a regular expression or a time format matches. Random words hardly ever do.

use regex_syntax::hir::{Class, Hir, HirKind, Repetition};

use crate::texts::WORDS;

use basics::random::Random;

const TEXTS_PER_PATTERN: usize = 12;
/// Number of parts of a pattern that are visited for one text. Nested repetitions could need billions.
const MAX_STEPS: usize = 300;
/// A character of a class comes from the first of these groups that has one.
const CHARACTERS: [&str; 2] = ["abcdenost0123456789ABCKT", " \n\t.,:;-_+*/=<>()[]{}'\"\\#%&@!?$|"];

/// Some texts that match `pattern`. There are none if it has a feature that the parser lacks.
pub fn matching_texts(pattern: &str) -> Vec<String> {
    // A pattern of several lines is nearly always compiled with `re.VERBOSE`.
    let mut parser = regex_syntax::ParserBuilder::new().ignore_whitespace(pattern.contains("\n  ")).build();
    let Ok(parsed) = parser.parse(&translated(pattern)) else { return Vec::new() };
    let mut random = Random::of(pattern);
    (0..TEXTS_PER_PATTERN).filter_map(|_| matching_text(&parsed, &mut random, &mut { MAX_STEPS })).collect()
}

/// Writes a pattern of Python in the syntax of the parser. Look-around becomes part of the match, or goes if it is negative.
fn translated(pattern: &str) -> String {
    let (mut text, mut rest, mut ends, mut is_in_class) = (String::new(), pattern, Vec::new(), false);
    while let Some(character) = rest.chars().next() {
        let look = ["(?=", "(?<=", "(?!", "(?<!"].into_iter().find(|look| !is_in_class && rest.starts_with(look));
        rest = &rest[look.map_or(character.len_utf8(), str::len)..];
        match character {
            '\\' => {
                let escaped = rest.chars().next().unwrap_or('\\');
                rest = rest.get(escaped.len_utf8()..).unwrap_or_default();
                match escaped {
                    'Z' => text.push('$'),
                    '<' | '>' => text.push(escaped),
                    '1'..='9' => text.push_str("(?:)"),
                    _ => text.extend(['\\', escaped]),
                }
            }
            '[' | '&' | '~' | '#' | ' ' if is_in_class => text.extend(['\\', character]),
            '{' if !rest.starts_with(|it: char| it.is_ascii_digit()) => text.push_str("\\{"),
            '(' if !is_in_class => {
                ends.push(if look.is_some_and(|look| look.ends_with('!')) { "){0}" } else { ")" });
                text.push('(');
            }
            ')' if !is_in_class => text.push_str(ends.pop().unwrap_or(")")),
            _ => {
                is_in_class = character == '[' || is_in_class && character != ']';
                text.push(character);
            }
        }
    }
    text
}

/// A word or number that a repeated class matches.
fn natural_run(repetition: &Repetition, random: &mut Random) -> Option<String> {
    let HirKind::Class(Class::Unicode(class)) = repetition.sub.kind() else { return None };
    let word = *random.pick(&WORDS);
    let mut runs = [word.to_owned(), word.to_uppercase(), random.between(1, 120).to_string(), " ".to_owned()];
    if random.chance(15) {
        runs[..3].reverse();
    }
    runs.into_iter().find(|run| {
        (repetition.min..=repetition.max.unwrap_or(u32::MAX)).contains(&(run.len() as u32))
            && run.chars().all(|it| class.iter().any(|range| (range.start()..=range.end()).contains(&it)))
    })
}

/// Three times in a format of `strptime`.
pub fn formatted_times(format: &str) -> [String; 3] {
    const CODES: &str = "%Y %y %m %d %H %I %M %S %f %b %B %a %A %p %z %Z";
    let times = [
        "2024 24 02 29 23 11 59 01 250000 Feb February Thu Thursday PM +0100 UTC",
        "1999 99 12 31 07 07 05 30 5 Dec December Fri Friday AM -0500 GMT",
        "2023 23 07 04 12 12 00 00 000123 Jul July Tue Tuesday PM +0000 UTC",
    ];
    times.map(|time| {
        CODES.split(' ').zip(time.split(' ')).fold(format.to_owned(), |text, (code, it)| text.replace(code, it))
    })
}

fn matching_text(pattern: &Hir, random: &mut Random, steps_left: &mut usize) -> Option<String> {
    *steps_left = steps_left.checked_sub(1)?;
    match pattern.kind() {
        HirKind::Empty | HirKind::Look(_) => Some(String::new()),
        HirKind::Literal(literal) => String::from_utf8(literal.0.to_vec()).ok(),
        HirKind::Class(Class::Bytes(_)) => None,
        HirKind::Class(Class::Unicode(class)) => {
            let is_member = |it: &char| class.iter().any(|range| (range.start()..=range.end()).contains(it));
            let groups = CHARACTERS.iter().map(|group| group.chars().filter(is_member).collect::<Vec<_>>());
            let mut groups = groups.chain([class.iter().map(|range| range.start()).collect()]);
            Some(random.pick(&groups.find(|group| !group.is_empty())?).to_string())
        }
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
        HirKind::Concat(parts) => parts.iter().map(|part| matching_text(part, random, steps_left)).collect(),
        HirKind::Alternation(choices) => matching_text(random.pick(choices), random, steps_left),
    }
}
