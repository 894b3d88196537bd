//! Scripts written for the last release must still work. Its `command-line.txt` lists the commands, arguments, values
//! and defaults that they may use.

use std::collections::BTreeSet;

use clap::{Arg, Command, CommandFactory as _};

use super::CommandLine;

const RELEASED: &str = include_str!("../../../../tests/released/d90abe7f/command-line.txt");

/// Stands between a command and an argument that it requires.
const REQUIRES: &str = " needs ";
/// The server fills it in now, and only for a new issuer: an update keeps the claim that it had.
const DEFAULT_OF_THE_SERVER: &str = "tessera token-issuer set --username-claim is sub by default";

#[test]
fn the_command_line_accepts_everything_that_the_last_release_accepted() {
    let released: BTreeSet<&str> = RELEASED.lines().collect();
    let mut now = contents();
    now.insert(DEFAULT_OF_THE_SERVER.to_owned());
    let gone = released.iter().filter(|line| !now.contains(**line));
    let gone: Vec<_> = gone.filter(|line| !line.contains(REQUIRES)).collect();
    assert!(gone.is_empty(), "no longer accepted: {gone:#?}");
    let is_newly_required = |line: &&String| {
        let command = line.split_once(REQUIRES).map(|(command, _)| command);
        command.is_some_and(|command| released.contains(command))
            && !released.contains(line.as_str())
    };
    let required: Vec<_> = now.iter().filter(is_newly_required).collect();
    assert!(required.is_empty(), "newly required: {required:#?}");
}

/// All commands with their arguments, values, defaults and environment variables, one in each line.
fn contents() -> BTreeSet<String> {
    let mut command = CommandLine::command();
    command.build();
    let mut lines = BTreeSet::new();
    add_command(&command, "tessera", &mut lines);
    lines
}

fn add_command(command: &Command, path: &str, lines: &mut BTreeSet<String>) {
    lines.insert(path.to_owned());
    for argument in command.get_arguments() {
        add_argument(argument, path, lines);
    }
    for inner in command.get_subcommands() {
        if inner.get_name() != "help" {
            add_command(inner, &format!("{path} {}", inner.get_name()), lines);
        }
    }
}

fn add_argument(argument: &Arg, path: &str, lines: &mut BTreeSet<String>) {
    let long = argument.get_long().map(|name| format!("--{name}"));
    let short = argument.get_short().map(|name| format!("-{name}"));
    let index = argument.get_index().map(|index| format!("<{index}>"));
    for name in long.into_iter().chain(short).chain(index) {
        let mut add = |what: String| lines.insert(format!("{path} {name}{what}"));
        if !argument.get_action().takes_values() {
            add(String::new());
            continue;
        }
        add(" VALUE".to_owned());
        for value in argument.get_possible_values() {
            add(format!(" {}", value.get_name()));
        }
        for default in argument.get_default_values() {
            add(format!(" is {} by default", default.display()));
        }
        if let Some(variable) = argument.get_env() {
            add(format!(" is read from {}", variable.display()));
        }
        if argument.is_required_set() {
            lines.insert(format!("{path}{REQUIRES}{name}"));
        }
    }
}
