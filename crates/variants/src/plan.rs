//! Chooses the calls that the prompt of a variant shows, and those that test an answer. It runs no code.

use std::{cmp::Reverse, ops::Range};

use records::variants::Setting;
use runtime::random::Random;
use serde::Serialize;

use crate::{form::Size, survey::Survey, switches::Switched};

/// So many shown examples tell each switch from its other value, and so many tests.
const SHOWN_PER_SWITCH: usize = 2;
const TESTS_PER_SWITCH: usize = 2;
const MIN_SHOWN: usize = 10;
/// A small task shows a short call, a middling one and a long one. These are their places among all, in tenths.
const SMALL_EXAMPLES: [Range<usize>; 3] = [0..3, 3..7, 8..10];
/// The number of ordinary tests, and of the long ones among them. In those, state ends and begins again.
const TESTS: usize = 20;
const LONG_TESTS: usize = 4;
/// So many wide calls are tests besides: the most telling ones, and random ones.
const TELLING_TESTS: usize = 16;
const RANDOM_WIDE_TESTS: usize = 6;
/// So many short calls are tried before a test has to become an example.
const SPARE_CALLS: usize = 40;

/// The calls of a variant, by their indices.
#[derive(Debug, Serialize)]
pub struct CallSplit {
    pub setting: Setting,
    /// They rule out every other setting, except the twins. The rules act on the first ones.
    pub shown: Vec<usize>,
    /// The shortest come first.
    pub tests: Vec<usize>,
    pub wide: Vec<usize>,
    /// Further calls that a prompt could show.
    pub spare: Vec<usize>,
    /// The other settings that no call of the table tells from this one. A test that does so must be shown.
    pub twins: Vec<Setting>,
}

impl CallSplit {
    pub fn new(survey: &Survey, switched: &Switched, setting: Setting, size: Size, random: &mut Random) -> Self {
        // Short calls come first, in an order that differs from variant to variant.
        let mut order = Vec::from_iter((0..survey.tabled).map(|at| (at + random.below(1 + survey.tabled / 3), at)));
        order.sort_unstable();
        let order = order.into_iter().map(|(_, at)| at).collect();
        let mut choice = Choice { survey, setting, order, shown: Vec::new() };
        if size == Size::Small {
            choice.show_few(switched.switches.len(), random);
        } else {
            choice.show_each_rule_alone(switched.rule_count());
            (0..switched.switches.len()).for_each(|bit| choice.show_switch(bit));
        }
        let twins = (0..survey.settings()).filter(|rival| *rival != setting && !choice.rule_out(*rival)).collect();
        while size == Size::Normal
            && choice.shown.len() < MIN_SHOWN
            && choice.show_first(survey.tabled / 3, |_, _| true)
        {}

        let mut wide = Vec::from_iter(survey.calls.ordinary..survey.calls.all.len());
        random.shuffle(wide.get_mut(TELLING_TESTS..).unwrap_or_default());
        wide.truncate(TELLING_TESTS + RANDOM_WIDE_TESTS);
        let tests = choice.tests(switched.switches.len(), random);
        let spare =
            choice.order.iter().copied().filter(|call| !choice.shown.contains(call)).take(SPARE_CALLS).collect();
        Self { setting, shown: choice.shown, tests, wide, spare, twins }
    }

    /// All calls that it names.
    pub fn calls(&self) -> impl Iterator<Item = usize> {
        [&self.shown, &self.tests, &self.wide, &self.spare].into_iter().flatten().copied()
    }
}

struct Choice<'a> {
    survey: &'a Survey,
    setting: Setting,
    order: Vec<usize>,
    shown: Vec<usize>,
}

impl Choice<'_> {
    fn differs(&self, rival: Setting, call: usize) -> bool {
        self.survey.results(rival)[call] != self.survey.results(self.setting)[call]
    }

    /// Whether the other value of one switch gives another result.
    fn acts(&self, bit: usize, call: usize) -> bool {
        self.differs(self.setting ^ 1 << bit, call)
    }

    /// Shows the first new call that `tells` something, after `skipped` places of the order. Returns whether there is one.
    fn show_first(&mut self, skipped: usize, tells: impl Fn(&Self, usize) -> bool) -> bool {
        let mut calls = self.order[skipped..].iter().copied();
        let call = calls.find(|call| !self.shown.contains(call) && tells(self, *call));
        self.shown.extend(call);
        call.is_some()
    }

    fn show_each_rule_alone(&mut self, rule_count: usize) {
        let rules = Vec::from_iter((0..rule_count).filter(|bit| self.setting >> bit & 1 == 1));
        let acting = |choice: &Self, call| rules.iter().filter(|bit| choice.acts(**bit, call)).count();
        for bit in &rules {
            // A very long call is worse than a short one on which several rules act.
            let badness = |(place, call): &(usize, usize)| (10 * place >= 9 * self.order.len(), acting(self, *call));
            let calls = self.order.iter().copied().enumerate().filter(|(_, call)| self.acts(*bit, *call));
            let best = calls.min_by_key(badness).map(|(_, call)| call);
            self.shown.extend(best.filter(|call| !self.shown.contains(call)));
        }
        // A call on which no rule acts shows what all variants do. The very shortest ones say too little.
        self.show_first(self.order.len() / 3, |choice, call| acting(choice, call) == 0);
    }

    /// Shows a few calls of different lengths. Most of the switches that are on act on each, and it rules out many settings.
    fn show_few(&mut self, switch_count: usize, random: &mut Random) {
        let on = Vec::from_iter((0..switch_count).filter(|bit| self.setting >> bit & 1 == 1));
        let mut rivals = Vec::from_iter(0..self.survey.settings());
        for tenths in SMALL_EXAMPLES {
            let mut calls =
                Vec::from_iter(tenths.start * self.survey.tabled / 10..tenths.end * self.survey.tabled / 10);
            random.shuffle(&mut calls);
            let is_last = tenths.end == 10;
            let best = calls.into_iter().min_by_key(|call| {
                let acting = on.iter().filter(|bit| self.acts(**bit, *call)).count();
                let repeats_length = self.shown.iter().all(|shown| self.items(*shown) == self.items(*call));
                (
                    is_last && repeats_length,
                    Reverse(acting),
                    rivals.iter().filter(|rival| !self.differs(**rival, *call)).count(),
                )
            });
            rivals.retain(|rival| best.is_none_or(|call| !self.differs(*rival, call)));
            self.shown.extend(best);
        }
        on.into_iter().for_each(|bit| self.show_switch(bit));
    }

    /// About how many words and numbers a call passes. If all examples had as many, `[:2]` could pass for `[:-1]`.
    fn items(&self, call: usize) -> usize {
        let parts =
            self.survey.calls.all[call].iter().flat_map(|(_, source)| source.split(|it: char| !it.is_alphanumeric()));
        parts.filter(|part| !part.is_empty()).count()
    }

    fn show_switch(&mut self, bit: usize) {
        let told = self.shown.iter().filter(|call| self.acts(bit, **call)).count();
        for _ in told..SHOWN_PER_SWITCH {
            self.show_first(0, |choice, call| choice.acts(bit, call));
        }
    }

    /// Returns false if no call of the table can.
    fn rule_out(&mut self, rival: Setting) -> bool {
        self.shown.iter().any(|call| self.differs(rival, *call))
            || self.show_first(0, |choice, call| choice.differs(rival, call))
    }

    /// Long calls, calls for each switch, and random ones.
    fn tests(&self, switch_count: usize, random: &mut Random) -> Vec<usize> {
        let mut free = Vec::from_iter((0..self.survey.tabled).filter(|call| !self.shown.contains(call)));
        let mut further = Vec::from_iter(self.survey.tabled..self.survey.calls.ordinary);
        let mut long = further.split_off(further.len() * 3 / 4);
        [&mut free, &mut further, &mut long].into_iter().for_each(|calls| random.shuffle(calls));
        let mut tests: Vec<usize> = Vec::new();
        for bit in 0..switch_count {
            let missing = TESTS_PER_SWITCH.saturating_sub(tests.iter().filter(|it| self.acts(bit, **it)).count());
            let telling = free.iter().copied().filter(|call| !tests.contains(call) && self.acts(bit, *call));
            tests.extend(Vec::from_iter(telling.take(missing)));
        }
        free.retain(|call| !tests.contains(call));
        tests.extend(long.into_iter().take(LONG_TESTS));
        tests.extend(further.into_iter().chain(free).take(TESTS.saturating_sub(tests.len())));
        let length = |call: &usize| self.survey.calls.all[*call].iter().map(|(_, source)| source.len()).sum::<usize>();
        tests.sort_by_key(length);
        tests
    }
}
