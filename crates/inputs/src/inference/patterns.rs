//! Writes texts that a regular expression or a time format matches. Random words hardly ever do.

use regex_syntax::hir::{Class, Hir, HirKind};

use runtime::random::Random;

const TEXTS_PER_PATTERN: usize = 8;
/// Number of parts of a pattern that are visited for one text. Nested repetitions could need billions.
const MAX_STEPS: usize = 300;
/// A character of a class comes from the first of these groups that has one.
const CHARACTERS: [&str; 2] = ["abcdenost12357AB", " \n\t.,:;-_+*/=<>()[]{}'\"\\#%&@!?$|"];

/// Some texts that match `pattern`. There are none if it has a feature that the parser lacks, such as a lookahead.
pub fn matching_texts(pattern: &str) -> Vec<String> {
    // A pattern of several lines is nearly always compiled with `re.VERBOSE`.
    let mut parser = regex_syntax::ParserBuilder::new().ignore_whitespace(pattern.contains("\n  ")).build();
    let Ok(parsed) = parser.parse(&pattern.replace("\\Z", "$")) else { return Vec::new() };
    let mut random = Random::of(pattern);
    (0..TEXTS_PER_PATTERN).filter_map(|_| matching_text(&parsed, &mut random, &mut { MAX_STEPS })).collect()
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
        HirKind::Repetition(repetition) => {
            let count = repetition.min.saturating_add(random.below(3) as u32).min(repetition.max.unwrap_or(u32::MAX));
            (0..count).map(|_| matching_text(&repetition.sub, random, steps_left)).collect()
        }
        HirKind::Capture(group) => matching_text(&group.sub, random, steps_left),
        HirKind::Concat(parts) => parts.iter().map(|part| matching_text(part, random, steps_left)).collect(),
        HirKind::Alternation(choices) => matching_text(random.pick(choices), random, steps_left),
    }
}
