//! Lets Prometheus see each new counter at 0 first.
//!
//! A scrape is one request of Prometheus for the metrics. Its function `rate` compares two scrapes, so it misses all
//! that a series has counted before its first one. The series of a run are new, and a short run would not show at all.
//! So the first scrape of a series gets 0, and the next one gets the true value.

use std::{
    collections::HashSet,
    hash::{DefaultHasher, Hash as _, Hasher as _},
};

use prometheus::proto::{Metric, MetricFamily, MetricType};

/// The series that one Prometheus has got in its last scrape.
#[derive(Clone, Default)]
pub struct KnownSeries {
    hashes: HashSet<u64>,
}

impl KnownSeries {
    /// All series of these metrics.
    pub fn of(families: &[MetricFamily]) -> Self {
        let mut hashes = HashSet::new();
        for family in families {
            hashes.extend(family.get_metric().iter().map(|series| hash(family.name(), series)));
        }
        Self { hashes }
    }

    /// Sets all counters and histograms to 0 that are not known yet, and remembers `families` for the next scrape.
    /// Returns whether a value other than 0 was hidden in this way.
    pub fn start_at_zero(&mut self, families: &mut [MetricFamily]) -> bool {
        let mut has_hidden_count = false;
        for family in families.iter_mut() {
            let name = family.name().to_owned();
            let kind = family.get_field_type();
            for series in family.mut_metric() {
                if !self.hashes.contains(&hash(&name, series)) {
                    has_hidden_count |= reset(series, kind);
                }
            }
        }

        *self = Self::of(families);
        has_hidden_count
    }
}

/// Identifies a series by the name of its metric and by its labels.
fn hash(name: &str, series: &Metric) -> u64 {
    let mut labels: Vec<_> = series.get_label().iter().map(|label| (label.name(), label.value())).collect();
    labels.sort_unstable();

    let mut hasher = DefaultHasher::new();
    (name, labels).hash(&mut hasher);
    hasher.finish()
}

/// Sets a counter or a histogram to 0, and leaves other kinds alone. Returns whether that has changed its count.
fn reset(series: &mut Metric, kind: MetricType) -> bool {
    match kind {
        MetricType::COUNTER => {
            let has_counted = series.get_counter().get_value() > 0.0;
            series.set_counter(Default::default());
            has_counted
        }
        MetricType::HISTOGRAM => {
            let mut histogram = series.get_histogram().clone();
            let has_counted = histogram.get_sample_count() > 0;

            let mut buckets = histogram.get_bucket().to_vec();
            buckets.iter_mut().for_each(|bucket| bucket.set_cumulative_count(0));
            histogram.set_bucket(buckets);
            histogram.set_sample_count(0);
            histogram.set_sample_sum(0.0);
            series.set_histogram(histogram);

            has_counted
        }
        _ => false,
    }
}
