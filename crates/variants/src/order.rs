//! The order in which the settings of a function are tried.

use std::ops::RangeInclusive;

use python::switches::Switched;
use records::variants::Setting;
use runtime::random::Random;

/// The settings with so many rules on, in a random order in which the numbers of rules take turns.
pub fn in_turns(switched: &Switched, rules: &RangeInclusive<u32>, random: &mut Random) -> Vec<Setting> {
    let mut settings: Vec<Setting> = (0..1 << switched.switches.len()).collect();
    settings.retain(|setting| rules.contains(&switched.rules_on(*setting)));
    random.shuffle(&mut settings);
    let mut seen = vec![0; switched.rule_count() + 1];
    let with_turn = |setting: Setting| {
        let turn = &mut seen[switched.rules_on(setting) as usize];
        *turn += 1;
        (*turn, setting)
    };
    let mut settings: Vec<(usize, Setting)> = settings.into_iter().map(with_turn).collect();
    settings.sort_by_key(|(turn, _)| *turn);
    settings.into_iter().map(|(_, setting)| setting).collect()
}
