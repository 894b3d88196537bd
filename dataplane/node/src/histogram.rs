//! Histograms in the form of Prometheus, from the [`Times`] that other crates count.

use prometheus::proto::{Bucket, Histogram, LabelPair, Metric, MetricFamily, MetricType};
use tessera_shard::{Times, TimesSoFar};

/// The name and the value of a label.
pub(crate) type Label = (&'static str, &'static str);

/// A histogram with one set of series for each of `parts`.
pub(crate) fn histogram<'a>(
    name: &str,
    help: &str,
    parts: impl IntoIterator<Item = (Option<Label>, &'a Times)>,
) -> MetricFamily {
    let mut family = MetricFamily::default();
    family.set_name(name.to_owned());
    family.set_help(help.to_owned());
    family.set_field_type(MetricType::HISTOGRAM);
    family.set_metric(parts.into_iter().map(part).collect());
    family
}

fn part((label, times): (Option<Label>, &Times)) -> Metric {
    let TimesSoFar { up_to, count, sum } = times.so_far();
    let buckets = up_to.into_iter().map(|(bound, count)| {
        let mut bucket = Bucket::default();
        bucket.set_upper_bound(bound.as_secs_f64());
        bucket.set_cumulative_count(count);
        bucket
    });
    let mut histogram = Histogram::default();
    histogram.set_bucket(buckets.collect());
    histogram.set_sample_count(count);
    histogram.set_sample_sum(sum.as_secs_f64());
    let mut metric = Metric::from_label(label.map(label_pair).into_iter().collect());
    metric.set_histogram(histogram);
    metric
}

fn label_pair((name, value): Label) -> LabelPair {
    let mut pair = LabelPair::default();
    pair.set_name(name.to_owned());
    pair.set_value(value.to_owned());
    pair
}
