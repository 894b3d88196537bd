//! The program `tessera`: client commands for customers and operators. With the feature `server`, which is on by
//! default, it is also the data node, the control plane and development mode.
//!
//! # Contents
//! - `command_line`: commands and options. `early_options`: options that stand before the command. `exit`: exit
//!   codes and error messages. `help`: groups and examples. `default_tenant`: lines that leave the tenant out.
//! - `access`: which API and key a command uses. `session_file`: the session of a user who has no key. `trust`: which
//!   certificates it trusts. `api_url`: addresses as people type them.
//! - `input`: text files. `output`: tables for people, JSON for programs. `terminal`: text that fits its width.
//! - `commands`: the client commands: those that call the REST API, and `pub` and `sub`. `commands::api` calls any
//!   operation, so others exist only for what people type often.
//! - `import`: takes over the logins of a spreadsheet or of another MQTT server.
//! - `backup`: `backup` and `restore`. `export`: `tenant export`.
//!
//! The server commands are in the crate `tessera-server`.
//!
//! # Invariants
//! - Results go to standard output, everything else to standard error.
//! - Only a terminal gets wrapped lines, fewer columns and rounded amounts. Scripts rely on what a pipe gets.
//! - Environment variables are read by the command line's parser only.
//! - Every secret that an option takes can also be given by an environment variable.

mod access;
mod api_url;
mod backup;
mod command_line;
mod commands;
mod default_tenant;
mod early_options;
mod exit;
mod export;
mod help;
mod import;
mod input;
mod output;
mod session_file;
mod terminal;
mod trust;
mod units;

use std::process::ExitCode;

use clap::{CommandFactory as _, FromArgMatches as _};

/// The version, and the commit if the program was built from a clone.
const VERSION: &str = env!("TESSERA_VERSION");

/// Runs the command that the arguments of this process name, and returns its exit code.
pub fn run() -> ExitCode {
    match parse() {
        Ok(line) => {
            let line_breaks = line.line_breaks_of_errors();
            exit::report(line.run(), line_breaks)
        }
        Err(error) => exit::report_usage(&error),
    }
}

fn parse() -> Result<command_line::CommandLine, clap::Error> {
    let root = || help::arranged(command_line::CommandLine::command());
    let command = root();
    let arguments = early_options::move_behind_command(&command, std::env::args_os());
    let mut parsed = command.try_get_matches_from(&arguments);
    if default_tenant::may_be_missing(&parsed)
        && let Some(completed) = default_tenant::complete(&root(), &arguments)
    {
        parsed = Ok(completed);
    }
    command_line::CommandLine::from_arg_matches(&parsed?)
}
