//! The log of a server, on standard error.

use std::fmt;
use std::io::IsTerminal as _;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use tessera_tenancy::names::escape;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::fmt::format::{DefaultFields, FormatFields, Writer};
use tracing_subscriber::{EnvFilter, Layer, Registry};

pub(crate) const LOG_DEFAULT: &str = "info,openraft=warn";
/// While a node is down, openraft warns many times a second. `tessera_cluster` says it once.
const LESS_OF_RAFT: &str = "openraft=error";

/// Takes what the program logs or traces.
pub(crate) type Output = Box<dyn Layer<Registry> + Send + Sync>;

/// How the lines of the log are written.
#[derive(Debug, Clone, Copy, Default, PartialEq, Eq, clap::ValueEnum, Deserialize, Serialize)]
#[serde(rename_all = "kebab-case")]
pub(crate) enum LogFormat {
    #[default]
    Text,
    Json,
}

pub(crate) fn output(filter_text: &str, format: LogFormat) -> anyhow::Result<Output> {
    let mut filter = EnvFilter::try_new(filter_text)
        .with_context(|| format!("--log {filter_text:?} is not a valid filter"))?;
    if filter_text == LOG_DEFAULT {
        filter = filter.add_directive(LESS_OF_RAFT.parse()?);
    }
    let lines = tracing_subscriber::fmt::layer().with_writer(std::io::stderr);
    let lines: Output = match format {
        LogFormat::Text => Box::new(
            lines
                .fmt_fields(EscapedFields)
                .with_ansi(std::io::stderr().is_terminal()),
        ),
        LogFormat::Json => Box::new(lines.json().flatten_event(true).with_span_list(false)),
    };
    Ok(Box::new(lines.with_filter(filter)))
}

/// Keeps each event on one line. Fields quote what devices and other servers have sent.
struct EscapedFields;

impl<'writer> FormatFields<'writer> for EscapedFields {
    fn format_fields<R: RecordFields>(
        &self,
        mut writer: Writer<'writer>,
        fields: R,
    ) -> fmt::Result {
        let mut text = String::new();
        DefaultFields::new().format_fields(Writer::new(&mut text), fields)?;
        writer.write_str(&escape(&text))
    }
}

#[cfg(test)]
mod tests {
    use tracing_subscriber::layer::SubscriberExt as _;

    use super::*;

    #[test]
    fn a_field_cannot_forge_a_line_of_the_log() {
        let file = tempfile::NamedTempFile::new().unwrap();
        let lines = tracing_subscriber::fmt::layer().with_writer(file.reopen().unwrap());
        let lines = lines.fmt_fields(EscapedFields).with_ansi(false);
        tracing::subscriber::with_default(Registry::default().with(lines), || {
            let foreign = "a\x1b\nINFO b\u{202e}";
            let _span = tracing::info_span!("request", path = %foreign).entered();
            tracing::info!(error = %foreign, "refused {foreign}");
        });
        let text = std::fs::read_to_string(file.path()).unwrap();
        assert_eq!(text.matches(r"\nINFO b\u{202e}").count(), 3, "{text}");
        assert_eq!(escape(text.trim_end()), text.trim_end());
    }
}
