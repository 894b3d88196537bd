//! The log of a server, on standard error.

use std::io::IsTerminal as _;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use tracing_subscriber::{EnvFilter, Layer, Registry};

pub(super) const LOG_DEFAULT: &str = "info,openraft=warn";
/// While a node is down, openraft warns many times a second. `tessera_cluster` says it once.
const LESS_OF_RAFT: &str = "openraft=error";

/// Takes what the program logs or traces.
pub(super) type Output = Box<dyn Layer<Registry> + Send + Sync>;

/// How the lines of the log are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(super) enum LogFormat {
    #[default]
    Text,
    Json,
}

pub(super) fn output(filter_text: &str, format: LogFormat) -> anyhow::Result<Output> {
    let mut filter = EnvFilter::try_new(filter_text)
        .with_context(|| format!("--log {filter_text:?} is not a valid filter"))?;
    if filter_text == LOG_DEFAULT {
        filter = filter.add_directive(LESS_OF_RAFT.parse()?);
    }
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
    let lines: Output = match format {
        LogFormat::Text => Box::new(lines.with_ansi(std::io::stderr().is_terminal())),
        LogFormat::Json => Box::new(lines.json().flatten_event(true).with_span_list(false)),
    };
    Ok(Box::new(lines.with_filter(filter)))
}
