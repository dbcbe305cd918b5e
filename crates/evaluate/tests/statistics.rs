//! Checks intervals and p-values against SciPy, and in a simulation. With `--nocapture`, that prints each of its cells.

#![allow(clippy::expect_used, clippy::print_stdout, missing_docs, reason = "a test panics, and reports its figures")]

use evaluate::scores::statistics::{Estimate, by_function, mean_difference, mean_of, p_value};
use runtime::random::Random;

/// Scores with this sum.
fn scores(wins: f64, count: usize) -> Vec<f64> {
    (0..count).map(|at| (wins - at as f64).clamp(0.0, 1.0)).collect()
}

fn differences(gains: usize, losses: usize, count: usize) -> Vec<f64> {
    [vec![1.0; gains], vec![-1.0; losses], vec![0.0; count - gains - losses]].concat()
}

#[test]
fn intervals_are_those_of_scipy() {
    // From `scipy.stats.beta.ppf`.
    for (wins, count, low, high) in [
        (0.0, 12, 0.0, 0.264_648_469),
        (0.2, 12, 0.0, 0.291_385_829),
        (1.0, 12, 0.002_107_593, 0.384_796_165),
        (7.0, 10, 0.347_547_150, 0.933_260_489),
        (0.001, 500, 0.0, 0.007_354_793),
        (250.0, 500, 0.455_285_569, 0.544_714_431),
        (499.0, 500, 0.988_907_523, 0.999_949_366),
        (30_000.0, 1_000_000, 0.029_666_517, 0.030_336_209),
    ] {
        let own = mean_of(&scores(wins, count)).expect("scores");
        assert!((own.low - low).abs() < 1e-8 && (own.high - high).abs() < 1e-8, "{wins} of {count}: {own:?}");
    }
    assert_eq!((mean_of(&[]), mean_difference(&[])), (None, None));
}

#[test]
fn p_values_are_those_of_scipy() {
    // From `scipy.stats.binomtest`.
    for (gains, losses, p) in [
        (0, 0, 1.0),
        (0, 1, 1.0),
        (0, 6, 0.031_25),
        (8, 2, 0.109_375),
        (40, 60, 0.056_887_934),
        (100, 200, 8.014_875_2e-9),
        (50_000, 50_500, 0.115_476_290),
    ] {
        let own = p_value(&differences(gains, losses, gains + losses + 3));
        assert!((own / p - 1.0).abs() < 1e-6, "{gains} to {losses}: {own}");
    }
}

#[test]
fn the_variants_of_a_function_count_once() {
    assert_eq!(by_function([("f/variant-1", 1.0), ("g", 1.0), ("f/variant-2", 0.0)]), [0.5, 1.0]);
}

#[test]
fn one_more_win_lowers_no_end() {
    let rises = |before: Option<Estimate>, after: Option<Estimate>| {
        before.zip(after).is_some_and(|(before, after)| before.low <= after.low && before.high <= after.high)
    };
    for count in (1..=60).chain([500]) {
        // With 5 tasks of each function, a win is a fifth.
        for fifths in 0..5 * count {
            let [before, after] = [fifths, fifths + 1].map(|it| mean_of(&scores(it as f64 / 5.0, count)));
            assert!(rises(before, after), "{before:?} {after:?}");
        }
    }
    for count in 1..=40 {
        for (gains, losses) in (0..count).flat_map(|gains| (0..count - gains).map(move |losses| (gains, losses))) {
            let of = |gains, losses| mean_difference(&differences(gains, losses, count));
            assert!(rises(of(gains, losses), of(gains + 1, losses)), "{gains} {losses} {count}");
            assert!(rises(of(gains, losses + 1), of(gains, losses)), "{gains} {losses} {count}");
        }
    }
}

/// How the answers of an evaluation depend on each other.
#[derive(Clone, Copy, Debug)]
struct Design {
    tasks_per_function: usize,
    answers_per_task: usize,
    /// The chance that a task goes as its function usually does, and an answer as its task.
    likeness: f64,
}

const DESIGNS: [Design; 6] = [
    Design { tasks_per_function: 1, answers_per_task: 1, likeness: 0.0 },
    Design { tasks_per_function: 1, answers_per_task: 10, likeness: 0.0 },
    Design { tasks_per_function: 1, answers_per_task: 10, likeness: 0.8 },
    Design { tasks_per_function: 1, answers_per_task: 10, likeness: 1.0 },
    Design { tasks_per_function: 5, answers_per_task: 1, likeness: 0.7 },
    Design { tasks_per_function: 5, answers_per_task: 4, likeness: 0.9 },
];

impl Design {
    /// The score of each function, for a model with this true rate.
    fn draw(self, items: usize, rate: f64, random: &mut Random) -> Vec<f64> {
        let mut follow = |usual: Option<bool>| match usual {
            Some(usual) if random.with_probability(self.likeness) => usual,
            _ => random.with_probability(rate),
        };
        let of_function = |_| {
            let (function, mut wins) = (follow(None), 0);
            for _ in 0..self.tasks_per_function {
                let task = follow(Some(function));
                wins += (0..self.answers_per_task).filter(|_| follow(Some(task))).count();
            }
            wins as f64 / (self.tasks_per_function * self.answers_per_task) as f64
        };
        (0..items / self.tasks_per_function).map(of_function).collect()
    }

    /// The shares of the draws in which the score's interval holds, that of the difference to a model with half the rate
    /// holds, and two equal models differ.
    fn simulate(self, items: usize, rate: f64, draws: u32) -> [f64; 3] {
        let (mut random, mut counts) = (Random::of(&format!("{self:?} {items} {rate}")), [0; 3]);
        let holds = |estimate: Option<Estimate>, truth| estimate.is_some_and(|it| (it.low..=it.high).contains(&truth));
        for _ in 0..draws {
            let [own, equal, weaker] = [rate, rate, rate / 2.0].map(|rate| self.draw(items, rate, &mut random));
            let lead_over = |other: &[f64]| Vec::from_iter(own.iter().zip(other).map(|(own, other)| own - other));
            counts[0] += u32::from(holds(mean_of(&own), rate));
            counts[1] += u32::from(holds(mean_difference(&lead_over(&weaker)), rate / 2.0));
            counts[2] += u32::from(p_value(&lead_over(&equal)) < 0.05);
        }
        counts.map(|count| f64::from(count) / f64::from(draws))
    }
}

fn check_cells(sizes: &[usize], rates: &[f64]) {
    let mut worst = [1.0_f64, 1.0, 0.0];
    for design in DESIGNS {
        for (&items, &rate) in sizes.iter().flat_map(|items| rates.iter().map(move |rate| (items, rate))) {
            let [score, difference, alarms] = design.simulate(items, rate, 2000);
            println!("{design:?}, {items} items, rate {rate}: {score:.3} {difference:.3} {alarms:.3}");
            worst = [worst[0].min(score), worst[1].min(difference), worst[2].max(alarms)];
        }
    }
    println!("least coverage of a score and of a difference, and most false alarms: {worst:?}");
    assert!(worst[0] >= 0.92 && worst[1] >= 0.92 && worst[2] <= 0.06);
}

#[test]
fn intervals_hold_the_truth_and_equal_models_seldom_differ() {
    check_cells(&[10, 30], &[0.05, 0.5]);
}

#[test]
#[ignore = "it takes minutes"]
fn the_whole_simulation() {
    check_cells(&[10, 30, 100, 500], &[0.01, 0.05, 0.2, 0.5, 0.8, 0.95, 0.99]);
}
