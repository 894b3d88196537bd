//! Exit codes and error messages. Scripts rely on the codes: new ones may be added, existing ones never change.

use std::io::{self, Write as _};
use std::process::ExitCode;

use tessera_api_types::Problem;
use tessera_sdk::mqtt::{ConnectError, ReasonCode, RequestError};
use tessera_sdk::rest;

use crate::output::{escape, escape_lines, note};
use crate::terminal::{COLUMNS_DEFAULT, error_columns, fit};

/// The text about exit codes in `--help`.
pub(crate) const CODES_HELP: &str = "Exit codes: 0 success, 1 other error, 2 wrong arguments, \
    3 not authorised or over a quota on objects (such as tenants), 4 not found, 5 conflict, \
    7 throttled or over a quota on connections or messages.";

/// The exit codes of errors.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub(crate) enum Code {
    Failed = 1,
    WrongArgument = 2,
    NotAuthorised = 3,
    NotFound = 4,
    Conflict = 5,
    Throttled = 7,
}

/// An argument that is found wrong after the parser of the command line has accepted it.
#[derive(Debug)]
pub(crate) struct WrongArgument(pub(crate) String);

impl std::fmt::Display for WrongArgument {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for WrongArgument {}

/// The API has done its part, and the caller may not do the rest.
#[derive(Debug)]
pub(crate) struct NotAuthorised(pub(crate) String);

impl std::fmt::Display for NotAuthorised {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.write_str(&self.0)
    }
}

impl std::error::Error for NotAuthorised {}

/// What a line break in the error of a command is.
#[derive(Debug, Clone, Copy)]
pub(crate) enum LineBreaks {
    /// The command's own: a server that does not start shows the end of a log, or the wrong line of its file.
    #[cfg_attr(
        not(feature = "server"),
        expect(dead_code, reason = "only servers have such errors")
    )]
    Own,
    /// Part of what a device, a server or a file has said.
    Foreign,
}

/// Prints an error to standard error and returns its exit code.
pub(crate) fn report(outcome: anyhow::Result<()>, line_breaks: LineBreaks) -> ExitCode {
    let Err(error) = outcome else {
        return ExitCode::SUCCESS;
    };
    if is_closed_pipe(&error) {
        // In `tessera sub | head`, `head` closes the pipe when it has enough lines. That is no error.
        return ExitCode::SUCCESS;
    }
    let text = match (error_columns(), line_breaks) {
        (Some(columns), LineBreaks::Foreign) => fit(&message_for_people(&error), columns),
        (None, _) | (_, LineBreaks::Own) => message(&error, line_breaks),
    };
    // If standard error is closed, the message cannot be shown.
    writeln!(io::stderr(), "{text}").unwrap_or_default();
    if is_connection_refused(&error) {
        note(
            "could not connect: check the host and port. For a local server, is `tessera dev` running?",
        );
    }
    ExitCode::from(code_of(&error) as u8)
}

/// Prints the help, the version or what is wrong with the arguments, and returns the exit code.
pub(crate) fn report_usage(error: &clap::Error) -> ExitCode {
    // The parser wraps neither its errors nor the line of usage, but only it prints in bold.
    let text = error.to_string();
    let columns = if error.use_stderr() {
        error_columns().unwrap_or(usize::MAX)
    } else {
        COLUMNS_DEFAULT
    };
    let fitted = fit(&text, columns);
    let printed = match (fitted == text, error.use_stderr()) {
        (true, _) => error.print(),
        (false, true) => io::stderr().write_all(fitted.as_bytes()),
        (false, false) => io::stdout().write_all(fitted.as_bytes()),
    };
    printed.unwrap_or_default();
    if error.use_stderr() {
        ExitCode::from(Code::WrongArgument as u8)
    } else {
        ExitCode::SUCCESS
    }
}

fn message_for_people(error: &anyhow::Error) -> String {
    let causes = error.chain().map(|cause| {
        let problem = cause
            .downcast_ref::<rest::Error>()
            .and_then(rest::Error::problem);
        problem.map_or_else(|| cause.to_string(), problem_for_people)
    });
    escape(&format!(
        "tessera: {}",
        causes.collect::<Vec<_>>().join(": ")
    ))
}

/// Says each fault once. The request's id helps only if the fault is the server's.
fn problem_for_people(problem: &Problem) -> String {
    let mut text = problem.detail.clone();
    for field in problem
        .errors
        .iter()
        .filter(|field| !problem.detail.contains(&field.detail))
    {
        text += &format!(
            "; {}: {}",
            field.pointer.trim_start_matches('/'),
            field.detail
        );
    }
    if problem.status >= 500 {
        text += &format!(" (request {})", problem.request_id);
    }
    text
}

fn message(error: &anyhow::Error, line_breaks: LineBreaks) -> String {
    let text = format!("tessera: {error:#}");
    match line_breaks {
        LineBreaks::Own => escape_lines(&text),
        LineBreaks::Foreign => escape(&text),
    }
}

pub(crate) fn code_of(error: &anyhow::Error) -> Code {
    error
        .chain()
        .find_map(code_of_cause)
        .unwrap_or(Code::Failed)
}

fn code_of_cause(cause: &(dyn std::error::Error + 'static)) -> Option<Code> {
    if cause.is::<WrongArgument>() {
        return Some(Code::WrongArgument);
    }
    if cause.is::<NotAuthorised>() {
        return Some(Code::NotAuthorised);
    }
    if let Some(error) = cause.downcast_ref::<rest::Error>() {
        return Some(error.status().map_or(Code::Failed, code_of_status));
    }
    let reason = match (cause.downcast_ref(), cause.downcast_ref()) {
        (Some(ConnectError::Refused { reason, .. }), _)
        | (_, Some(RequestError::Refused { reason, .. })) => *reason,
        (Some(_) | None, Some(_) | None) => return None,
    };
    Some(code_of_reason(reason))
}

const fn code_of_status(status: u16) -> Code {
    match status {
        // This includes `quota_exceeded`, which no retry mends.
        401 | 403 => Code::NotAuthorised,
        404 | 410 => Code::NotFound,
        409 | 412 | 428 => Code::Conflict,
        429 => Code::Throttled,
        _ => Code::Failed,
    }
}

fn code_of_reason(reason: ReasonCode) -> Code {
    // `ReasonCode` has many variants; only these have an exit code of their own.
    let is_one_of = |codes: &[ReasonCode]| codes.contains(&reason);
    if is_one_of(&[
        ReasonCode::BadUserNameOrPassword,
        ReasonCode::NotAuthorized,
        ReasonCode::Banned,
        ReasonCode::BadAuthenticationMethod,
    ]) {
        Code::NotAuthorised
    } else if is_one_of(&[
        ReasonCode::QuotaExceeded,
        ReasonCode::MessageRateTooHigh,
        ReasonCode::ConnectionRateExceeded,
        ReasonCode::ServerBusy,
    ]) {
        Code::Throttled
    } else {
        Code::Failed
    }
}

fn is_connection_refused(error: &anyhow::Error) -> bool {
    error
        .chain()
        .any(|cause| match (cause.downcast_ref(), cause.downcast_ref()) {
            (Some(rest::Error::Transport { never_sent, .. }), _) => *never_sent,
            (_, Some(ConnectError::Io { source, .. })) => {
                source.kind() == io::ErrorKind::ConnectionRefused
            }
            (Some(_) | None, Some(_) | None) => false,
        })
}

fn is_closed_pipe(error: &anyhow::Error) -> bool {
    error
        .chain()
        .filter_map(|cause| cause.downcast_ref::<io::Error>())
        .any(|error| error.kind() == io::ErrorKind::BrokenPipe)
}

#[cfg(test)]
mod tests {
    use super::*;
    use anyhow::Context as _;

    #[test]
    fn the_words_of_a_server_stay_text() {
        let error = anyhow::anyhow!("a\x1b[2J\nb").context("connecting");
        let foreign = message(&error, LineBreaks::Foreign);
        assert_eq!(foreign, r"tessera: connecting: a\u{1b}[2J\nb");
        let own = message(&error, LineBreaks::Own);
        assert_eq!(own, "tessera: connecting: a\\u{1b}[2J\nb");
    }

    #[test]
    fn people_read_each_fault_once_and_a_request_id_only_for_faults_of_the_server() {
        for (status, end) in [(422, ""), (500, " (request r1)")] {
            let problem = serde_json::json!({
                "type": "", "title": "", "status": status, "detail": "plan: is not offered", "instance": "",
                "code": "validation_failed", "request_id": "r1",
                "errors": [{"pointer": "/plan", "code": "x", "detail": "is not offered"}],
            });
            let text = problem_for_people(&serde_json::from_value(problem).unwrap());
            assert_eq!(text, format!("plan: is not offered{end}"));
        }
    }

    #[test]
    fn errors_give_the_codes_that_scripts_rely_on() {
        let status = |status| rest::Error::UnexpectedAnswer {
            url: String::new(),
            status,
            detail: String::new(),
        };
        for (given, code) in [
            (401, Code::NotAuthorised),
            (403, Code::NotAuthorised),
            (404, Code::NotFound),
            (409, Code::Conflict),
            (412, Code::Conflict),
            (429, Code::Throttled),
            (500, Code::Failed),
        ] {
            let error = Err::<(), _>(status(given))
                .context("creating a tenant")
                .unwrap_err();
            assert_eq!(code_of(&error), code, "{given}");
        }
        let refused = |reason| anyhow::Error::new(ConnectError::Refused { reason, text: None });
        assert_eq!(
            code_of(&refused(ReasonCode::NotAuthorized)),
            Code::NotAuthorised
        );
        assert_eq!(
            code_of(&refused(ReasonCode::QuotaExceeded)),
            Code::Throttled
        );
        let reason = ReasonCode::QuotaExceeded;
        let request = anyhow::Error::new(RequestError::Refused { reason, text: None });
        assert_eq!(code_of(&request), Code::Throttled);
        assert_eq!(code_of(&anyhow::anyhow!("anything")), Code::Failed);
    }
}
