//! Chooses the examples that a prompt shows, and the held-out ones that test an answer.

use basics::random::Random;
use records::{Mark, Origin};

use super::{
    candidate::Candidate,
    evidence::Evidence,
    examples::{ExecutedExample, returns_input},
    lengths::Lengths,
    settings::ShownRange,
};

/// So many examples are left for tests, if enough others remain to be shown.
const MIN_HELD_OUT: usize = 4;
const MAX_HELD_OUT: usize = 24;
/// Few tests raise the same exception, so that they do not dominate a partial reward.
const MAX_TESTS_PER_ERROR: usize = 3;
/// Few tests have an empty input or result, because those say little and are often accidents.
const MAX_EMPTY_TESTS: usize = 3;
/// Two examples of each kind of behaviour are kept for tests where possible.
const TESTS_PER_KIND: usize = 2;
/// With more bytes than this, a prompt shows further examples only if they are necessary.
const MAX_SHOWN_BYTES: usize = 3_000;
/// An example repeats others if so many of them reveal each thing that it does.
const REPEATS: usize = 2;
/// The longest inputs are worth more as tests, so showing one counts so many times as much.
const COST_OF_LONGEST: f64 = 3.0;
/// After so many examples that return their input, a further one counts so many times as much.
const ENOUGH_UNCHANGED: usize = 2;
const COST_OF_UNCHANGED: f64 = 1_000.0;
/// How many examples a prompt of the reference profile shows.
const REFERENCE: ShownRange = ShownRange { min: 3, max: 10 };

/// The examples of a sample, by their indices. Others are left out.
pub(crate) struct Selection {
    /// In the order of the prompt.
    pub shown: Vec<usize>,
    pub tests: Vec<usize>,
}

impl Selection {
    /// The shown examples and the tests, in the order of the column `examples`.
    pub fn all(&self) -> Vec<usize> {
        let mut all = [&self.shown[..], &self.tests].concat();
        all.sort_unstable();
        all
    }
}

/// How unwelcome an example is to a reader. Short inputs that people wrote are best.
fn cost(example: &ExecutedExample) -> f64 {
    let by_origin = match example.origin {
        Some(Origin::Search) => 2.5,
        Some(Origin::Rules) => 1.4,
        Some(Origin::Generator) => 1.2,
        _ => 1.0,
    };
    by_origin * (1.0 + example.size_bytes as f64 / 120.0)
}

/// The examples that a review wants shown. Beyond `max`, those are left out that only repeat others.
fn marked_for_prompt(examples: &[ExecutedExample], evidence: &Evidence, max: usize) -> Vec<usize> {
    let is_marked = |at: &usize| matches!(examples[*at].mark, Some(Mark::Shown | Mark::Needed));
    let mut shown: Vec<usize> = (0..examples.len()).filter(is_marked).collect();
    while shown.len() > max {
        let times_shown = |fact: usize| shown.iter().filter(|it| evidence.facts[**it].contains(fact)).count();
        let repeats = |at: &usize| {
            examples[*at].mark == Some(Mark::Shown) && evidence.facts[*at].ones().all(|it| times_shown(it) > REPEATS)
        };
        let Some(longest) = shown.iter().copied().filter(repeats).max_by_key(|at| examples[*at].size_bytes) else {
            break;
        };
        shown.retain(|at| *at != longest);
    }
    shown
}

/// Chooses the examples of the strict profile.
///
/// The prompt first gets the marked examples. Then it gets those that reveal everything about the code, up to the maximum
/// of `range`, not counting the needed ones. Further ones fill it to a random number from `range`. Of the others, those that need nothing more become tests.
pub(crate) fn strict(candidate: &Candidate, evidence: &Evidence, range: ShownRange, random: &mut Random) -> Selection {
    let examples = candidate.examples;
    let of_kind = |indices: &[usize], like: usize| {
        indices.iter().filter(|it| examples[**it].kind() == examples[like].kind()).count()
    };
    let (wide, mut others): (Vec<usize>, Vec<usize>) = (0..examples.len()).partition(|at| examples[*at].is_wide());
    let ordinary = others.len();
    let costs: Vec<f64> = examples.iter().map(|it| cost(it) * (1.0 + random.below(30) as f64 / 100.0)).collect();
    let lengths = Lengths::new(examples, evidence);
    let factor = |index| if lengths.is_among_longest(index) { COST_OF_LONGEST } else { 1.0 };
    let is_input =
        |index: usize| examples[index].result.is_ok_and(|output| returns_input(examples[index].arguments, output));
    let marked = |mark: Mark| examples.iter().filter(|it| it.mark == Some(mark)).count();
    let max = (range.max + marked(Mark::Needed)).min(ordinary.saturating_sub(MIN_HELD_OUT).max(ordinary.min(3)));
    // Truth values say little, so a prompt needs many of them.
    let says_little = examples.iter().all(|it| it.kind() != "a value");
    let count = random_count(if says_little { range.min.midpoint(range.max) } else { range.min }, range.max, random);
    let count = if marked(Mark::Shown) > 0 { range.min } else { count };
    let fact_count = evidence.of(&others).len();
    let mut shown = marked_for_prompt(examples, evidence, range.max);
    others.retain(|index| !shown.contains(index));
    let (mut times_shown, mut times_left) = (vec![0; fact_count], vec![0; fact_count]);
    shown.iter().flat_map(|index| evidence.facts[*index].ones()).for_each(|fact| times_shown[fact] += 1);
    others.iter().flat_map(|index| evidence.facts[*index].ones()).for_each(|fact| times_left[fact] += 1);
    while shown.len() < max {
        let bytes: usize = shown.iter().map(|it| examples[*it].size_bytes).sum();
        let has_enough_unchanged = shown.iter().filter(|index| is_input(**index)).count() >= ENOUGH_UNCHANGED;
        // Whether the example is necessary, and how much it adds.
        let merit = |index: usize| {
            let (example, facts) = (&examples[index], &evidence.facts[index]);
            let is_surplus = has_enough_unchanged && is_input(index);
            let cost = costs[index] * factor(index) * if is_surplus { COST_OF_UNCHANGED } else { 1.0 };
            let essential = || facts.intersection(&evidence.essential);
            let (new, kind_left) = (essential().filter(|it| times_shown[*it] == 0).count(), of_kind(&others, index));
            if kind_left == 1 && ordinary > max && !candidate.is_sole_refusal(example) {
                return None;
            } else if new > 0 {
                return Some((true, new as f64 / cost));
            }
            // One example does not show when a rare result occurs.
            if example.returns() && of_kind(&shown, index) < 2 && kind_left > TESTS_PER_KIND {
                return Some((true, 0.1 / cost));
            }
            let is_long = bytes + example.size_bytes > MAX_SHOWN_BYTES && shown.len() >= range.min;
            if shown.len() >= count || is_long || kind_left <= TESTS_PER_KIND && shown.len() >= 3 {
                return None;
            }
            let is_alike = |other: &ExecutedExample| {
                other.outcome_key == example.outcome_key || !other.returns() && !example.returns()
            };
            let alike = shown.iter().filter(|it| is_alike(&examples[**it])).count();
            // A second example confirms a rule, but the last one is needed to test it.
            let confirms = essential().filter(|it| times_shown[*it] == 1).count() as f64;
            let needed_as_test = match essential().map(|it| times_left[it]).min() {
                Some(1) => 9,
                Some(2) => 3,
                _ => 0,
            };
            let new_forms = facts.ones().filter(|it| times_shown[*it] == 0 && times_left[*it] > 1).count() as f64;
            let is_unchanged = example.arguments.iter().any(|(_, source)| *source == example.outcome_key);
            let penalty = (1 + alike * alike + usize::from(is_unchanged) + needed_as_test) as f64;
            Some((false, (1.0 + confirms + new_forms).sqrt() / penalty / cost))
        };
        let merits = others.iter().enumerate().filter_map(|(place, index)| Some((merit(*index)?, place)));
        let Some((_, place)) = merits.max_by(|(a, _), (b, _)| a.0.cmp(&b.0).then(a.1.total_cmp(&b.1))) else { break };
        for fact in evidence.facts[others[place]].ones() {
            times_shown[fact] += 1;
            times_left[fact] -= 1;
        }
        shown.push(others.remove(place));
    }
    if candidate.executed.review.is_some() && marked(Mark::Shown) == 0 {
        if !wide.is_empty() {
            lengths.reveal(&mut shown, &mut others);
        }
        // This is the order that they will have once they are marked, so the blind reader gets the final prompt.
        shown.sort_unstable();
    }
    random.shuffle(&mut shown);

    let revealed = evidence.of(&shown);
    others.retain(|index| match examples[*index].mark {
        Some(Mark::Unfair) => false,
        Some(Mark::Test) => evidence.facts[*index].intersection(&evidence.essential).all(|it| revealed.contains(it)),
        _ => evidence.facts[*index].is_subset(&revealed),
    });
    others.sort_by(|a, b| costs[*a].total_cmp(&costs[*b]));
    let (mut tests, mut times_tested) = (Vec::<usize>::new(), vec![0; fact_count]);
    for index in others {
        let facts = || evidence.facts[index].intersection(&evidence.essential);
        let max_of_kind = match examples[index].origin {
            _ if !examples[index].returns() => MAX_TESTS_PER_ERROR,
            // The finds of the search are corner cases, in which reasonable answers differ most.
            Some(Origin::Search) => MIN_HELD_OUT,
            Some(Origin::Generator) if examples[index].kind() == "a value" => MAX_HELD_OUT,
            _ => MAX_HELD_OUT / 2,
        };
        let least_tested = facts().map(|fact| times_tested[fact]).min().unwrap_or(0);
        let is_surplus = examples[index].is_empty()
            && tests.iter().filter(|it| examples[**it].is_empty()).count() >= MAX_EMPTY_TESTS;
        let has_room = tests.len() < MAX_HELD_OUT && !is_surplus;
        if least_tested == 0
            || examples[index].mark == Some(Mark::Test)
            || has_room && (least_tested == 1 || of_kind(&tests, index) < max_of_kind)
        {
            facts().for_each(|fact| times_tested[fact] += 1);
            tests.push(index);
        }
    }
    tests.extend(wide.into_iter().filter(|index| evidence.facts[*index].is_subset(&revealed)));
    lengths.add_tests(&shown, &mut tests);
    Selection { shown, tests }
}

/// The examples that a prompt of the reference profile shows: a random choice.
pub(crate) fn reference(examples: &[ExecutedExample], random: &mut Random) -> Vec<usize> {
    let count = random_count(REFERENCE.min.min(examples.len()), REFERENCE.max.min(examples.len()), random);
    let mut order: Vec<usize> = (0..examples.len()).collect();
    random.shuffle(&mut order);
    order.truncate(count);
    order
}

/// The examples that a sample can ask about, in random order. Their arguments and their output are literals.
pub(crate) fn askable(examples: &[ExecutedExample], random: &mut Random) -> Vec<usize> {
    let is_askable =
        |example: &ExecutedExample| example.returns() && example.has_literal_output && example.has_literal_arguments;
    let mut order: Vec<usize> = (0..examples.len()).filter(|index| is_askable(&examples[*index])).collect();
    order.retain(|index| !examples[*index].is_wide());
    random.shuffle(&mut order);
    order
}

fn random_count(min: usize, max: usize, random: &mut Random) -> usize {
    min + random.below(max.saturating_sub(min) + 1)
}
