//! The program `tessera`: client commands for customers and operators. With the feature `server`, which is on by
//! default, it is also the data node, the control plane and development mode.
//!
//! # Contents
//! - `command_line`: commands and options. `early_options`: options that stand before the command. `exit`: exit
//!   codes and error messages.
//! - `access`: which API and key a command uses. `session_file`: the session of a user who has no key. `trust`: which
//!   certificates it trusts.
//! - `input`: text files. `output`: tables for people, JSON for programs.
//! - `commands`: the client commands: those that call the REST API, and `pub` and `sub`. `commands::api` calls any
//!   operation, so others exist only for what people type often.
//! - `import`: takes over the logins of a spreadsheet or of another MQTT server.
//! - `backup`: `backup` and `restore`.
//!
//! The server commands are in the crate `tessera-server`.
//!
//! # Invariants
//! - Results go to standard output, everything else to standard error.
//! - Environment variables are read by the command line's parser only.
//! - Every secret that an option takes can also be given by an environment variable.

mod access;
mod backup;
mod command_line;
mod commands;
mod early_options;
mod exit;
mod import;
mod input;
mod output;
mod session_file;
mod trust;

use std::process::ExitCode;

use clap::{CommandFactory as _, Parser as _};

/// The version, and the commit if the program was built from a clone.
const VERSION: &str = env!("TESSERA_VERSION");

/// Runs the command that the arguments of this process name, and returns its exit code.
pub fn run() -> ExitCode {
    // The parser itself ends the process after `--help` and `--version`, and with code 2 after a wrong argument.
    let command = command_line::CommandLine::command();
    let arguments = early_options::move_behind_command(&command, std::env::args_os());
    let line = command_line::CommandLine::parse_from(arguments);
    let line_breaks = line.line_breaks_of_errors();
    exit::report(line.run(), line_breaks)
}
