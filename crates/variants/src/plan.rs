//! Chooses the calls that the prompt of a variant shows, and those that test an answer. It runs no code.
//!
//! A *rival* is any other setting of the switches. A shown call rules out a rival if the rival gives another result on
//! it.

use std::{cmp::Reverse, ops::Range};

use records::variants::Setting;
use runtime::random::Random;
use serde::Serialize;

use crate::{
    form::Size,
    survey::Survey,
    switches::{Switched, has_bit},
};

/// Each switch should act on this many shown examples.
const SHOWN_PER_SWITCH: usize = 2;
/// Each switch should act on this many tests.
const TESTS_PER_SWITCH: usize = 2;
const MIN_SHOWN: usize = 10;
/// A small task shows a short call, a middling one and a long one. The surveyed calls are sorted by length, and each
/// range says from which tenths of them one call is taken.
const SMALL_EXAMPLES: [Range<usize>; 3] = [0..3, 3..7, 8..10];
/// The number of ordinary tests.
const TESTS: usize = 20;
/// The number of long calls among the ordinary tests. Only a long input lets a state inside the function, such as a run
/// of equal items, end and begin again.
const LONG_TESTS: usize = 4;
/// The number of wide tests that are taken from the start of the wide calls, where the most telling ones stand.
const TELLING_TESTS: usize = 16;
/// The number of wide tests that are taken at random from the other wide calls.
const RANDOM_WIDE_TESTS: usize = 6;
/// The number of short calls kept in reserve as further examples. Only if none of them helps does a test become an
/// example.
const SPARE_CALLS: usize = 40;

/// The calls of a variant, by their indices.
#[derive(Debug, Serialize)]
pub struct CallSplit {
    pub setting: Setting,
    /// The examples of the prompt. They exclude every rival except `twins`. Calls on which a rule acts come first.
    pub shown: Vec<usize>,
    /// The ordinary tests, the shortest first.
    pub tests: Vec<usize>,
    /// The tests that the wide generator has drawn.
    pub wide: Vec<usize>,
    /// Further calls that a prompt could show.
    pub spare: Vec<usize>,
    /// The rivals that agree with this setting on all surveyed calls. A test on which a twin differs must be shown.
    pub twins: Vec<Setting>,
}

impl CallSplit {
    pub fn new(survey: &Survey, switched: &Switched, setting: Setting, size: Size, random: &mut Random) -> Self {
        let switch_count = switched.switches.len();
        let order = roughly_by_length(survey.surveyed, random);
        let mut chooser = CallChooser { survey, setting, order, shown: Vec::new() };

        if size == Size::Small {
            chooser.show_few(switch_count, random);
        } else {
            chooser.show_each_rule_alone(switched.rule_count());
            (0..switch_count).for_each(|bit| chooser.show_switch(bit));
        }
        let twins = chooser.rule_out_rivals();
        if size == Size::Normal {
            chooser.fill_up_examples();
        }

        let wide = wide_tests(survey, random);
        let tests = chooser.tests(switch_count, random);
        let unshown = chooser.order.iter().copied().filter(|call| !chooser.shown.contains(call));
        let spare = unshown.take(SPARE_CALLS).collect();
        Self { setting, shown: chooser.shown, tests, wide, spare, twins }
    }

    /// The indices of all calls in this split.
    pub fn calls(&self) -> impl Iterator<Item = usize> {
        [&self.shown, &self.tests, &self.wide, &self.spare].into_iter().flatten().copied()
    }
}

/// Orders the calls so that short ones tend to come first, in a way that differs from variant to variant. The calls are
/// numbered by length, and each number gets a random addition of up to a third of their count.
fn roughly_by_length(call_count: usize, random: &mut Random) -> Vec<usize> {
    let mut ranked = Vec::from_iter((0..call_count).map(|call| (call + random.below(1 + call_count / 3), call)));
    ranked.sort_unstable();
    ranked.into_iter().map(|(_, call)| call).collect()
}

fn wide_tests(survey: &Survey, random: &mut Random) -> Vec<usize> {
    let mut wide = Vec::from_iter(survey.calls.ordinary..survey.calls.all.len());
    random.shuffle(wide.get_mut(TELLING_TESTS..).unwrap_or_default());
    wide.truncate(TELLING_TESTS + RANDOM_WIDE_TESTS);
    wide
}

/// Chooses the examples of one variant step by step, and then its tests.
struct CallChooser<'a> {
    survey: &'a Survey,
    setting: Setting,
    /// The surveyed calls, in the order in which they are considered as examples.
    order: Vec<usize>,
    shown: Vec<usize>,
}

impl CallChooser<'_> {
    fn differs(&self, rival: Setting, call: usize) -> bool {
        self.survey.results(rival)[call] != self.survey.results(self.setting)[call]
    }

    fn acts(&self, bit: usize, call: usize) -> bool {
        self.differs(self.setting ^ (1 << bit), call)
    }

    fn count_acting(&self, bits: &[usize], call: usize) -> usize {
        bits.iter().filter(|bit| self.acts(**bit, call)).count()
    }

    /// Shows the first call that is wanted and not yet shown, ignoring the first `skipped` calls of the order. Returns
    /// whether there was one.
    fn show_first(&mut self, skipped: usize, is_wanted: impl Fn(&Self, usize) -> bool) -> bool {
        let mut calls = self.order[skipped..].iter().copied();
        let call = calls.find(|call| !self.shown.contains(call) && is_wanted(self, *call));
        self.shown.extend(call);
        call.is_some()
    }

    /// For each rule that is on, shows a call on which it acts together with as few other rules as possible.
    fn show_each_rule_alone(&mut self, rule_count: usize) {
        let rules = Vec::from_iter((0..rule_count).filter(|bit| has_bit(self.setting, *bit)));
        for bit in &rules {
            let candidates = self.order.iter().copied().enumerate().filter(|(_, call)| self.acts(*bit, *call));
            // A call from the longest tenth is worse than a short one on which several rules act.
            let best = candidates.min_by_key(|(position, call)| {
                let is_very_long = 10 * position >= 9 * self.order.len();
                (is_very_long, self.count_acting(&rules, *call))
            });
            if let Some((_, call)) = best
                && !self.shown.contains(&call)
            {
                self.shown.push(call);
            }
        }

        // A call on which no rule acts shows what all variants do. The shortest third of the calls says too little.
        self.show_first(self.order.len() / 3, |chooser, call| chooser.count_acting(&rules, call) == 0);
    }

    /// Shows a few calls of different lengths. It prefers calls on which many switches act, and then those that rule
    /// out many rivals.
    fn show_few(&mut self, switch_count: usize, random: &mut Random) {
        let switches_on = Vec::from_iter((0..switch_count).filter(|bit| has_bit(self.setting, *bit)));
        let mut rivals = Vec::from_iter(0..self.survey.settings());
        let surveyed = self.survey.surveyed;

        for tenths in SMALL_EXAMPLES {
            let mut calls = Vec::from_iter(tenths.start * surveyed / 10..tenths.end * surveyed / 10);
            random.shuffle(&mut calls);

            let is_last = tenths.end == 10;
            let best = calls.into_iter().min_by_key(|call| {
                let acting = self.count_acting(&switches_on, *call);
                // If all examples had the same number of items, `[:2]` could pass for `[:-1]`.
                let repeats_length = self.shown.iter().all(|shown| self.item_count(*shown) == self.item_count(*call));
                let rivals_left = rivals.iter().filter(|rival| !self.differs(**rival, *call)).count();
                (is_last && repeats_length, Reverse(acting), rivals_left)
            });
            if let Some(call) = best {
                rivals.retain(|rival| !self.differs(*rival, call));
                self.shown.push(call);
            }
        }

        switches_on.into_iter().for_each(|bit| self.show_switch(bit));
    }

    /// Estimates how many words and numbers a call passes.
    fn item_count(&self, call: usize) -> usize {
        let arguments = self.survey.calls.all[call].iter().map(|(_, source)| source);
        let parts = arguments.flat_map(|source| source.split(|character: char| !character.is_alphanumeric()));
        parts.filter(|part| !part.is_empty()).count()
    }

    /// Adds examples until the switch acts on `SHOWN_PER_SWITCH` of them, if there are enough such calls.
    fn show_switch(&mut self, bit: usize) {
        let already_shown = self.shown.iter().filter(|call| self.acts(bit, **call)).count();
        for _ in already_shown..SHOWN_PER_SWITCH {
            self.show_first(0, |chooser, call| chooser.acts(bit, call));
        }
    }

    /// Adds an example for each rival that is not ruled out yet. Returns the rivals that no surveyed call rules out.
    fn rule_out_rivals(&mut self) -> Vec<Setting> {
        let mut twins = Vec::new();
        for rival in 0..self.survey.settings() {
            if rival == self.setting || self.shown.iter().any(|call| self.differs(rival, *call)) {
                continue;
            }
            let is_ruled_out = self.show_first(0, |chooser, call| chooser.differs(rival, call));
            if !is_ruled_out {
                twins.push(rival);
            }
        }
        twins
    }

    /// Adds examples until there are `MIN_SHOWN`. It skips the shortest third of the calls.
    fn fill_up_examples(&mut self) {
        while self.shown.len() < MIN_SHOWN {
            let has_added = self.show_first(self.survey.surveyed / 3, |_, _| true);
            if !has_added {
                break;
            }
        }
    }

    /// Chooses the ordinary tests: some for each switch, then long calls, and then random ones.
    fn tests(&self, switch_count: usize, random: &mut Random) -> Vec<usize> {
        let mut unshown = Vec::from_iter((0..self.survey.surveyed).filter(|call| !self.shown.contains(call)));
        let mut unsurveyed = Vec::from_iter(self.survey.surveyed..self.survey.calls.ordinary);
        // These calls are sorted by length, so the last quarter has the longest.
        let mut long = unsurveyed.split_off(unsurveyed.len() * 3 / 4);
        random.shuffle(&mut unshown);
        random.shuffle(&mut unsurveyed);
        random.shuffle(&mut long);

        let mut tests: Vec<usize> = Vec::new();
        for bit in 0..switch_count {
            let present = tests.iter().filter(|test| self.acts(bit, **test)).count();
            let missing = TESTS_PER_SWITCH.saturating_sub(present);
            let candidates = unshown.iter().copied().filter(|call| !tests.contains(call) && self.acts(bit, *call));
            tests.extend(Vec::from_iter(candidates.take(missing)));
        }

        unshown.retain(|call| !tests.contains(call));
        tests.extend(long.into_iter().take(LONG_TESTS));
        tests.extend(unsurveyed.into_iter().chain(unshown).take(TESTS.saturating_sub(tests.len())));

        let length = |call: &usize| self.survey.calls.all[*call].iter().map(|(_, source)| source.len()).sum::<usize>();
        tests.sort_by_key(length);
        tests
    }
}
