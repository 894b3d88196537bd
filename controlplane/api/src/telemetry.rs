//! What operators learn of this process: `request_log` has the log line and the span of each request, and `metrics` the pages
//! for Prometheus.

pub(crate) mod metrics;
pub(crate) mod request_log;
