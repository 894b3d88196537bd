//! The log of a server, on standard error.

use std::fmt;
use std::io::IsTerminal as _;

use anyhow::Context as _;
use serde::{Deserialize, Serialize};
use tessera_tenancy::names::escape;
use tracing_subscriber::field::RecordFields;
use tracing_subscriber::filter::LevelFilter;
use tracing_subscriber::fmt::format::{DefaultFields, FormatFields, Writer};
use tracing_subscriber::{EnvFilter, Layer, Registry};

pub(crate) const LOG_DEFAULT: &str = "info,openraft=warn";
/// Libraries that log only if a filter asks for them, each with the directive that silences it. Tessera logs their lasting
/// failures itself, once.
const NOISY: [(&str, &str); 4] = [
    // It logs an error for each call to a node that has stopped, and for each planned change of leader.
    ("openraft", "openraft=off"),
    // It warns of each connection that it loses.
    ("sqlx", "sqlx_core::pool=off"),
    // These two log what the servers of tenants say.
    ("rskafka", "rskafka=off"),
    ("tokio_postgres", "tokio_postgres=off"),
];
const LEVELS: &str = "off, error, warn, info, debug and trace";
/// How the modules that log begin. Any other single word in a filter is taken for a misspelled level.
const MODULES: [&str; 14] = [
    "tessera",
    "openraft",
    "foca",
    "redb",
    "sqlx",
    "axum",
    "tower",
    "hyper",
    "h2",
    "reqwest",
    "rustls",
    "tokio",
    "tungstenite",
    "opentelemetry",
];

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
    let filter = filter(filter_text)?;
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

/// Reads the value of `--log`.
pub(crate) fn filter(text: &str) -> anyhow::Result<EnvFilter> {
    let invalid = || {
        format!(
            "--log {text:?} is not a valid filter: expected a level, or a comma-separated list of MODULE=LEVEL. \
            The levels are {LEVELS}"
        )
    };
    let parts = text
        .split(',')
        .map(str::trim)
        .filter(|part| !part.is_empty());
    let directives: Option<Vec<String>> = parts.map(directive).collect();
    let mut directives = directives.with_context(invalid)?;
    if text == LOG_DEFAULT {
        // The text of the default is released, and names openraft.
        directives.truncate(1);
    }
    let is_verbose = |directive: &String| {
        directive
            .parse()
            .is_ok_and(|level: LevelFilter| level >= LevelFilter::DEBUG)
    };
    for (library, silence) in NOISY {
        if !directives
            .iter()
            .any(|directive| directive.starts_with(library) || is_verbose(directive))
        {
            directives.push(silence.to_owned());
        }
    }
    EnvFilter::try_new(directives.join(",")).with_context(invalid)
}

/// One part of a filter, as the library reads it. `None`: it is a single word that is neither a level nor a module. The
/// library would take it for a module, and log nothing.
fn directive(part: &str) -> Option<String> {
    let level_at = part.rfind('=').map_or(0, |at| at + 1);
    let (selector, level) = part.split_at(level_at);
    if level.eq_ignore_ascii_case("warning") {
        return Some(format!("{selector}warn"));
    }
    let is_known = part.contains(['=', '['])
        || part.contains("::")
        || part.parse::<LevelFilter>().is_ok()
        || MODULES.iter().any(|module| part.starts_with(module));
    is_known.then(|| part.to_owned())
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

    /// Which of four lines a filter lets pass.
    fn logged(filter_text: &str) -> String {
        let file = tempfile::NamedTempFile::new().unwrap();
        let lines = tracing_subscriber::fmt::layer().with_writer(file.reopen().unwrap());
        let lines = lines
            .without_time()
            .with_level(false)
            .with_target(false)
            .with_ansi(false);
        let lines = lines.with_filter(filter(filter_text).unwrap());
        tracing::subscriber::with_default(Registry::default().with(lines), || {
            tracing::debug!(target: "tessera_node::run", "debug");
            tracing::info!(target: "tessera_api", "info");
            tracing::warn!(target: "tessera_api", "warn");
            tracing::error!(target: "openraft::replication", "raft");
        });
        let text = std::fs::read_to_string(file.path()).unwrap();
        text.split_whitespace().collect::<Vec<_>>().join(" ")
    }

    #[test]
    fn a_filter_selects_by_level_and_module_and_has_openraft_only_if_asked() {
        for (filter_text, expected) in [
            (LOG_DEFAULT, "info warn"),
            ("INFO", "info warn"),
            ("warn", "warn"),
            ("Warning", "warn"),
            ("2", "warn"),
            ("off", ""),
            ("tessera_api=warning", "warn"),
            ("tessera_node", "debug"),
            ("warn, tessera_node::run=debug,", "debug warn"),
            ("warn,sqlx,[request{id=7}]=debug", "warn"),
            ("warn,openraft=error", "warn raft"),
            ("debug", "debug info warn raft"),
        ] {
            assert_eq!(logged(filter_text), expected, "{filter_text}");
        }
    }

    #[test]
    fn a_wrong_level_is_refused_with_the_right_ones() {
        for wrong in [
            "verbose",
            "err",
            "7",
            "info debug",
            "inof,openraft=warn",
            "info,tessera_node=loud",
        ] {
            let error = filter(wrong).unwrap_err().to_string();
            assert!(error.contains(wrong) && error.contains(LEVELS), "{error}");
        }
    }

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
