//! Chooses the examples that a prompt shows. The others are held out and serve as the sample's tests.

use fixedbitset::FixedBitSet;
use foldhash::HashMap;

use super::{coverage::Coverage, examples::ExecutedExample, settings::ShownRange};
use runtime::random::Random;

/// A function with fewer examples holds none out.
const MIN_EXAMPLES_TO_HOLD_OUT: usize = 5;
const MIN_HELD_OUT: usize = 2;
/// The smallest number of shown examples rises by one for every three branches of the function.
const BRANCHES_PER_EXAMPLE: usize = 3;
/// With more bytes than this, a prompt shows further examples only if they are necessary.
const MAX_SHOWN_BYTES: usize = 8_000;
/// How many examples a prompt of the reference profile shows.
const REFERENCE: ShownRange = ShownRange { min: 3, max: 10 };

/// What an example would add to those that a prompt already shows. The best example is added next. The fields are in
/// order of importance.
#[derive(PartialEq, Eq, PartialOrd, Ord)]
struct Merit {
    /// The prompt does not show two different outputs yet, and this is a new one.
    adds_needed_output: bool,
    /// How many points (see [`Coverage`]) this example reaches and no shown one does.
    new_points: usize,
    /// The examples that are not shown still reach every point that this example and a shown one reach.
    leaves_tests: bool,
    /// If the prompt shows this example too, at most 60% of the shown ones have its output, or at most 30% raise an
    /// exception on purpose. While it shows fewer than `min` examples, these are shares of `min`.
    is_varied: bool,
    /// The shown examples have at most [`MAX_SHOWN_BYTES`].
    is_short: bool,
}

/// The examples that are shown so far.
struct Shown<'a> {
    examples: &'a [ExecutedExample<'a>],
    coverage: &'a Coverage,
    /// The smallest number of examples to show.
    min: usize,
    can_hold_out: bool,
    indices: Vec<usize>,
    points: FixedBitSet,
    /// For each point, how many examples reach it that are not shown.
    held_out_counts: Vec<usize>,
    /// Whether an example that is not shown reaches a point that no shown one reaches.
    has_new_points: bool,
    /// Points that shown examples reach, and exactly one that is not shown.
    last_tests: FixedBitSet,
    bytes: usize,
    /// For each example, the number of its group. Examples with equal outputs form a group, see [`outcome_groups`].
    groups: Vec<usize>,
    /// How many examples of each group are shown.
    counts_by_group: Vec<usize>,
    output_count: usize,
}

impl<'a> Shown<'a> {
    fn new(examples: &'a [ExecutedExample<'a>], coverage: &'a Coverage, min: usize, can_hold_out: bool) -> Self {
        let held_out_counts = coverage.reached_counts();
        let points = FixedBitSet::with_capacity(held_out_counts.len());
        Self {
            examples,
            coverage,
            min,
            can_hold_out,
            indices: Vec::new(),
            last_tests: points.clone(),
            points,
            held_out_counts,
            has_new_points: true,
            bytes: 0,
            groups: outcome_groups(examples),
            counts_by_group: vec![0; examples.len()],
            output_count: 0,
        }
    }

    /// Whether another example may show something new.
    fn needs_more(&self) -> bool {
        self.has_new_points || self.output_count < 2
    }

    fn merit(&self, index: usize) -> Merit {
        let (example, points) = (&self.examples[index], self.coverage.points(index));
        let same_group = self.counts_by_group[self.groups[index]];
        let max_percent = match example.result {
            Ok(_) => 60,
            Err(raised) if raised.explicit => 30,
            // The input does not suit the function, so the example teaches little.
            Err(_) => 0,
        };
        Merit {
            adds_needed_output: self.output_count < 2 && example.returns() && same_group == 0,
            new_points: if self.has_new_points { points.difference_count(&self.points) } else { 0 },
            leaves_tests: !self.can_hold_out || points.is_disjoint(&self.last_tests),
            is_varied: (same_group + 1) * 100 <= self.min.max(self.indices.len() + 1) * max_percent,
            is_short: self.bytes + example.size_bytes <= MAX_SHOWN_BYTES,
        }
    }

    fn add(&mut self, index: usize) {
        let (example, points) = (&self.examples[index], self.coverage.points(index));
        self.indices.push(index);
        self.points.union_with(points);
        for point in points.ones() {
            self.held_out_counts[point] -= 1;
            self.last_tests.set(point, self.held_out_counts[point] == 1);
        }
        self.has_new_points = self.points.zeroes().any(|point| self.held_out_counts[point] > 0);
        self.bytes += example.size_bytes;
        let same_group = &mut self.counts_by_group[self.groups[index]];
        self.output_count += usize::from(example.returns() && *same_group == 0);
        *same_group += 1;
    }
}

/// The examples that a prompt of the strict profile shows, in the order in which it shows them.
///
/// Their number is a random one from `range`. Functions with many branches get more. The number is also higher if more
/// examples are needed to reach every statement and branch and to kill every mutant, and lower if each further example
/// would make the prompt worse (see [`Merit`]).
pub(super) fn strict(
    examples: &[ExecutedExample],
    coverage: &Coverage,
    range: ShownRange,
    random: &mut Random,
) -> Vec<usize> {
    let can_hold_out = examples.len() >= MIN_EXAMPLES_TO_HOLD_OUT;
    let max = range.max.min(examples.len() - if can_hold_out { MIN_HELD_OUT } else { 0 });
    let min = (range.min + coverage.branch_count / BRANCHES_PER_EXAMPLE).min(max);
    let count = random_count(min, max, random);
    let mut others: Vec<usize> = (0..examples.len()).collect();
    random.shuffle(&mut others);
    let mut shown = Shown::new(examples, coverage, min, can_hold_out);
    while shown.indices.len() < max && (shown.indices.len() < count || shown.needs_more()) {
        // Of several equal ones, `max_by` returns the last in the random order.
        let merits = others.iter().enumerate().map(|(place, index)| (shown.merit(*index), place));
        let Some((merit, place)) = merits.max_by(|(a, _), (b, _)| a.cmp(b)) else { break };
        let is_necessary = shown.indices.len() < min || merit.adds_needed_output || merit.new_points > 0;
        let is_welcome = shown.indices.len() < count && merit.leaves_tests && merit.is_varied && merit.is_short;
        if !is_necessary && !is_welcome {
            break;
        }
        shown.add(others.remove(place));
    }
    random.shuffle(&mut shown.indices);
    shown.indices
}

/// The examples that a prompt of the reference profile shows: a random choice.
pub(super) fn reference(examples: &[ExecutedExample], random: &mut Random) -> Vec<usize> {
    let count = random_count(REFERENCE.min.min(examples.len()), REFERENCE.max.min(examples.len()), random);
    let mut order: Vec<usize> = (0..examples.len()).collect();
    random.shuffle(&mut order);
    order.truncate(count);
    order
}

/// The examples that a sample can ask about, in random order. Their arguments and their output are literals.
pub(super) fn askable(examples: &[ExecutedExample], random: &mut Random) -> Vec<usize> {
    let is_askable =
        |example: &ExecutedExample| example.returns() && example.has_literal_output && example.has_literal_arguments;
    let mut order: Vec<usize> = (0..examples.len()).filter(|index| is_askable(&examples[*index])).collect();
    random.shuffle(&mut order);
    order
}

fn random_count(min: usize, max: usize, random: &mut Random) -> usize {
    min + random.below(max.saturating_sub(min) + 1)
}

/// Groups the examples by their outcomes, and returns the number of each example's group. All exceptions are one group,
/// because their messages often repeat the input and would look like variety.
fn outcome_groups(examples: &[ExecutedExample]) -> Vec<usize> {
    let mut numbers = HashMap::with_capacity_and_hasher(examples.len(), Default::default());
    let outcomes = examples.iter().map(|example| example.returns().then_some(&*example.outcome_key));
    let number = |outcome| {
        let next = numbers.len();
        *numbers.entry(outcome).or_insert(next)
    };
    outcomes.map(number).collect()
}

#[cfg(test)]
mod tests {
    use std::collections::{BTreeMap, BTreeSet};

    use python::{CoveragePoint, CoveragePoints};
    use records::{Execution, Outcome};

    use super::*;

    /// Makes an execution from each pair of output and lines. The output `!` stands for an exception.
    fn executions(table: &[(&str, &[u32])]) -> Vec<Execution> {
        let execution = |(at, (output, lines)): (usize, &(&str, &[u32]))| {
            let outcome = match *output {
                "!" => Outcome::Error(records::RaisedError {
                    class: "ValueError".into(),
                    message: at.to_string(),
                    explicit: true,
                }),
                output => Outcome::Return(output.into()),
            };
            let arguments = vec![("a".into(), at.to_string())];
            let input = format!("{{'a': {at}}}");
            Execution { input, arguments, outcome, literal: true, lines: Some(lines.to_vec()), killed: Vec::new() }
        };
        table.iter().enumerate().map(execution).collect()
    }

    #[test]
    fn shown_and_held_out_examples_reach_all_points() {
        let table: [(&str, &[u32]); 12] = [
            ("1", &[1, 2, 9]),
            ("1", &[1, 2, 9]),
            ("1", &[1, 2, 9]),
            ("1", &[1, 2, 9]),
            ("1", &[1, 2, 9]),
            ("1", &[1, 2, 9]),
            ("2", &[1, 3, 9]),
            ("3", &[1, 3, 9]),
            ("!", &[1, 4]),
            ("!", &[1, 4]),
            ("4", &[1, 5, 9]),
            ("5", &[1, 2, 9]),
        ];
        let point = |line: u32| CoveragePoint { lines: line..=line, unless: None };
        let anatomy = CoveragePoints { statements: [1, 2, 3, 4, 5, 9].map(point).to_vec(), branches: Vec::new() };
        let executions = executions(&table);
        let examples: Vec<ExecutedExample> = executions.iter().filter_map(ExecutedExample::new).collect();
        let coverage = Coverage::new(&anatomy, 0, &examples);
        let lines = |of: &[usize]| of.iter().flat_map(|at| table[*at].1).copied().collect::<BTreeSet<u32>>();
        let mut counts = BTreeSet::new();
        for seed in 0..300 {
            let shown = strict(&examples, &coverage, ShownRange::default(), &mut Random::new(seed, "f"));
            let held_out: Vec<usize> = (0..examples.len()).filter(|at| !shown.contains(at)).collect();
            assert_eq!(lines(&shown), BTreeSet::from([1, 2, 3, 4, 5, 9]), "{shown:?}");
            // Only one example reaches line 5, so it is shown.
            assert_eq!(lines(&held_out), BTreeSet::from([1, 2, 3, 4, 9]), "{shown:?}");
            let mut outcomes: BTreeMap<usize, usize> = BTreeMap::new();
            shown.iter().for_each(|at| *outcomes.entry(outcome_groups(&examples)[*at]).or_default() += 1);
            assert!(outcomes.values().all(|same| same * 10 <= shown.len() * 6), "{outcomes:?}");
            assert_eq!(shown.iter().collect::<BTreeSet<_>>().len(), shown.len());
            counts.insert(shown.len());
        }
        assert_eq!(counts, BTreeSet::from([5, 6, 7, 8]));
    }

    #[test]
    fn few_shown_examples_raise_an_exception() {
        let outputs = ["1", "2", "3", "4", "5", "6", "7", "8", "!", "!", "!", "!", "!", "!", "!", "!"];
        let executions = executions(&outputs.map(|output| (output, &[1][..])));
        let examples: Vec<ExecutedExample> = executions.iter().filter_map(ExecutedExample::new).collect();
        let coverage = Coverage::new(&CoveragePoints::default(), 0, &examples);
        for seed in 0..50 {
            let shown = strict(&examples, &coverage, ShownRange::default(), &mut Random::new(seed, "f"));
            let raising = shown.iter().filter(|at| !examples[**at].returns()).count();
            assert!(raising * 10 <= shown.len() * 3, "{raising} of {}", shown.len());
        }
    }

    #[test]
    fn long_examples_are_held_out() {
        let long = "1".repeat(5_000);
        let table: [(&str, &[u32]); 7] =
            [("1", &[1]), (&long, &[1]), ("2", &[1]), ("3", &[1]), (&long, &[1]), ("4", &[1]), ("5", &[1])];
        let executions = executions(&table);
        let examples: Vec<ExecutedExample> = executions.iter().filter_map(ExecutedExample::new).collect();
        let coverage = Coverage::new(&CoveragePoints::default(), 0, &examples);
        for seed in 0..50 {
            let shown = strict(&examples, &coverage, ShownRange { min: 3, max: 5 }, &mut Random::new(seed, "f"));
            assert!(
                shown.iter().filter(|at| examples[**at].outcome_key.len() > 1_000).count() <= 1 || shown.len() == 3
            );
        }
    }
}
