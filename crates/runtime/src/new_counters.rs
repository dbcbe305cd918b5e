//! Lets Prometheus see each new counter at 0 first.
//!
//! `rate` needs two samples, so it misses all that a series has counted before its first scrape. The series of a run are
//! new, and a short run would not show at all. So the first scrape of a series gets 0, and the next one the true value.

use std::{
    collections::HashSet,
    hash::{DefaultHasher, Hash as _, Hasher as _},
};

use prometheus::proto::{Metric, MetricFamily, MetricType};

/// The series that one Prometheus has got in its last scrape, as hashes.
#[derive(Clone, Default)]
pub struct KnownSeries(HashSet<u64>);

impl KnownSeries {
    /// Sets the counters and histograms to 0 that the last scrape lacked. Returns whether that has hidden any count.
    pub fn start_at_zero(&mut self, families: &mut [MetricFamily]) -> bool {
        let earlier = std::mem::replace(self, Self::of(families));
        let mut has_hidden = false;
        for family in families {
            let (name, kind) = (family.name().to_owned(), family.get_field_type());
            for series in family.mut_metric().iter_mut().filter(|series| !earlier.0.contains(&hash(&name, series))) {
                has_hidden |= reset(series, kind);
            }
        }
        has_hidden
    }

    pub fn of(families: &[MetricFamily]) -> Self {
        let mut known = HashSet::new();
        for family in families {
            known.extend(family.get_metric().iter().map(|series| hash(family.name(), series)));
        }
        Self(known)
    }
}

fn hash(name: &str, series: &Metric) -> u64 {
    let mut labels: Vec<_> = series.get_label().iter().map(|label| (label.name(), label.value())).collect();
    labels.sort_unstable();
    let mut hasher = DefaultHasher::new();
    (name, labels).hash(&mut hasher);
    hasher.finish()
}

/// Returns whether the series had counted anything.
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
