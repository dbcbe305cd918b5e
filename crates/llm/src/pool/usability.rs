//! Judges a server by its unusable answers, beside the others that serve its model.
//!
//! A weak model gives unusable answers on every server, so one of them says little. What counts is how likely a *streak*
//! of them is, given the share that the best server has.

/// A less likely streak is suspicious.
const SUSPICIOUS_CHANCE: f64 = 0.05;

/// A less likely streak shows a broken server.
const BROKEN_CHANCE: f64 = 1.0 / 4_000.0;
/// A broken server has at least this long a streak. One function alone may cause four unusable answers.
const MIN_BROKEN_STREAK: u32 = 6;

/// The counts are halved when they reach this sum, so that they follow the corpus.
const MAX_COUNTED_ANSWERS: u32 = 1_000;

/// What an unusable answer says about its server.
#[derive(Clone, Copy, Debug, PartialEq, Eq)]
pub(crate) enum Suspicion {
    /// The model often answers like this.
    None,
    /// Another server may well give a usable answer.
    Slight,
    /// The server is broken.
    Strong,
}

/// Limits the second opinions that turn out to be unusable too, because these are paid for in vain.
#[derive(Debug)]
pub(crate) struct OpinionCredit {
    /// In hundredths of a request.
    left: i32,
}

impl OpinionCredit {
    const REQUEST: i32 = 100;
    const EARNED_BY_ANSWER: i32 = 3;
    const MAX: i32 = 6 * Self::REQUEST;

    pub fn new() -> Self {
        Self { left: 2 * Self::REQUEST }
    }

    pub fn is_left(&self) -> bool {
        self.left >= Self::REQUEST
    }

    pub fn record_answer(&mut self) {
        self.left = Self::MAX.min(self.left + Self::EARNED_BY_ANSWER);
    }

    pub fn record_vain_opinion(&mut self) {
        self.left = (self.left - Self::REQUEST).max(-Self::MAX);
    }
}

/// The usable and unusable answers of one server.
#[derive(Clone, Copy, Debug, Default)]
pub(super) struct Usability {
    usable: u32,
    /// The unusable answers in streaks that have ended, unless the server was broken.
    unusable: u32,
    streak: u32,
    is_broken: bool,
}

impl Usability {
    pub fn has_made_sense(self) -> bool {
        self.usable > 0
    }

    /// Whether the server has made sense, and has not turned out to be broken since.
    pub fn makes_sense(self) -> bool {
        self.has_made_sense() && !self.is_broken
    }

    /// The share of unusable answers. `None` if there has been no usable one.
    pub fn unusable_share(self) -> Option<f64> {
        self.has_made_sense().then(|| f64::from(self.unusable) / f64::from(self.usable + self.unusable))
    }

    pub fn record_usable(&mut self) {
        let unusable = if self.is_broken { self.unusable } else { self.unusable + self.streak };
        *self = Self { usable: self.usable + 1, unusable, streak: 0, is_broken: false };

        if self.usable + self.unusable >= MAX_COUNTED_ANSWERS {
            self.usable = self.usable.div_ceil(2);
            self.unusable /= 2;
        }
    }

    /// Records an unusable answer. `best` is the record of the server with the lowest share of them.
    pub fn record_unusable(&mut self, best: Self) -> Suspicion {
        self.streak = self.streak.saturating_add(1);
        let chance_with = |share: f64| share.powf(self.streak.into());

        // A few answers prove little, so this share counts one more of each kind.
        let cautious_share = f64::from(best.unusable + 1) / f64::from(best.usable + best.unusable + 2);
        self.is_broken |= self.streak >= MIN_BROKEN_STREAK && chance_with(cautious_share) < BROKEN_CHANCE;

        if self.is_broken {
            Suspicion::Strong
        } else if chance_with(best.unusable_share().unwrap_or_default()) < SUSPICIOUS_CHANCE {
            Suspicion::Slight
        } else {
            Suspicion::None
        }
    }
}

#[cfg(test)]
mod tests {
    use basics::random::Random;

    use super::*;

    /// Returns a record after 2,000 answers of which this share is usable, and what the unusable ones have suggested.
    fn after_answers(usable_percent: usize) -> (Usability, Vec<Suspicion>) {
        let mut random = Random::new(usable_percent as u64, "answers");
        let (mut record, mut suspicions) = (Usability::default(), Vec::new());
        for _ in 0..2_000 {
            if random.chance(usable_percent) {
                record.record_usable();
            } else if record.has_made_sense() {
                suspicions.push(record.record_unusable(record));
            }
        }
        (record, suspicions)
    }

    #[test]
    fn a_sound_server_is_seldom_suspected_however_weak_its_model_is() {
        for usable_percent in [20, 33, 60, 90, 97] {
            let (_, suspicions) = after_answers(usable_percent);
            let count = |wanted| suspicions.iter().filter(|suspicion| **suspicion == wanted).count();
            assert!(count(Suspicion::Slight) <= 120 && count(Suspicion::Strong) <= 20, "{usable_percent}%");
        }
    }

    #[test]
    fn nonsense_shows_sooner_beside_a_better_server_and_is_forgotten() {
        for (usable_percent, longest_streak) in [(100, 6), (33, 24)] {
            let (best, _) = after_answers(usable_percent);
            let mut broken = Usability::default();
            broken.record_usable();

            assert!((0..longest_streak).any(|_| broken.record_unusable(best) == Suspicion::Strong));
            broken.record_usable();
            assert_eq!(broken.unusable_share(), Some(0.0));
        }
    }
}
