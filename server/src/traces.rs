//! Sends spans to a collector of OpenTelemetry.
//!
//! Only spans with the field `otel.kind` are sent, and no log lines, so that no topic or client identifier leaves the
//! process by accident. These spans have the level DEBUG: without a collector, each costs one comparison.
//! A thread sends them from a bounded queue. If the collector is slow, spans are dropped and nobody waits.

use std::time::Duration;

use anyhow::{Context as _, ensure};
use opentelemetry::KeyValue;
use opentelemetry::trace::TracerProvider as _;
use opentelemetry_otlp::WithExportConfig as _;
use opentelemetry_sdk::Resource;
use opentelemetry_sdk::error::OTelSdkResult;
use opentelemetry_sdk::propagation::TraceContextPropagator;
use opentelemetry_sdk::trace::{Sampler, SdkTracerProvider, SpanData, SpanExporter};
use tessera_outage::Outage;
use tracing::Level;
use tracing_subscriber::Layer as _;
use tracing_subscriber::filter::filter_fn;

use crate::log::Output;

/// How long a process that stops waits until its last spans are sent.
const LAST_SPANS_LIMIT: Duration = Duration::from_secs(2);

/// Sends the last spans when it is dropped.
#[derive(Debug)]
pub(crate) struct Traces(SdkTracerProvider);

impl Traces {
    pub(crate) fn start(
        service: &'static str,
        version: &'static str,
        url: &str,
        percent: u8,
    ) -> anyhow::Result<Self> {
        ensure!(
            url.starts_with("http://") || url.starts_with("https://"),
            "traces-url must begin with http:// or https://"
        );
        ensure!(
            percent <= 100,
            "traces-percent is {percent}: the most is 100"
        );
        let exporter = opentelemetry_otlp::SpanExporter::builder()
            .with_http()
            .with_endpoint(url)
            .build();
        let collector = Collector {
            exporter: exporter.context("traces-url cannot be used")?,
            outage: Outage::default(),
        };
        let resource = Resource::builder()
            .with_service_name(service)
            .with_attribute(KeyValue::new("service.version", version));
        let provider = SdkTracerProvider::builder()
            .with_resource(resource.build())
            .with_sampler(Sampler::TraceIdRatioBased(f64::from(percent) / 100.0))
            .with_batch_exporter(collector);
        opentelemetry::global::set_text_map_propagator(TraceContextPropagator::new());
        Ok(Self(provider.build()))
    }

    pub(crate) fn output(&self) -> Output {
        let spans = tracing_opentelemetry::layer()
            .with_tracer(self.0.tracer("tessera"))
            .with_location(false)
            .with_threads(false)
            .with_target(false)
            .with_tracked_inactivity(false);
        let is_sent =
            filter_fn(|what| what.is_span() && what.fields().field("otel.kind").is_some());
        Box::new(spans.with_filter(is_sent.with_max_level_hint(Level::DEBUG)))
    }
}

impl Drop for Traces {
    fn drop(&mut self) {
        if let Err(error) = self.0.shutdown_with_timeout(LAST_SPANS_LIMIT) {
            tracing::warn!(%error, "the last spans were not sent");
        }
    }
}

/// Logs when sending begins to fail, and when it works again. The library says nothing.
#[derive(Debug)]
struct Collector {
    exporter: opentelemetry_otlp::SpanExporter,
    outage: Outage,
}

impl SpanExporter for Collector {
    async fn export(&self, spans: Vec<SpanData>) -> OTelSdkResult {
        let sent = self.exporter.export(spans).await;
        match &sent {
            Ok(()) => {
                if let Some(lasted) = self.outage.note_success() {
                    tracing::warn!(?lasted, "the collector takes spans again");
                }
            }
            Err(error) if self.outage.note_failure() => {
                tracing::warn!(%error, "the collector takes no spans; they are dropped");
            }
            Err(_logged) => {}
        }
        sent
    }

    fn shutdown_with_timeout(&self, timeout: Duration) -> OTelSdkResult {
        self.exporter.shutdown_with_timeout(timeout)
    }

    fn set_resource(&mut self, resource: &Resource) {
        self.exporter.set_resource(resource);
    }
}
