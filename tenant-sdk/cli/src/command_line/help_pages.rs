//! Every page of the help fits a terminal, and its examples can be typed.

use clap::{Command, CommandFactory as _};

use super::CommandLine;
use crate::help::{EXAMPLES, GROUPS, arranged};
use crate::terminal::{fit, width};

fn root() -> Command {
    let mut root = arranged(CommandLine::command()).term_width(80);
    root.build();
    root
}

fn pages(command: &mut Command) -> String {
    let own = format!("{}{}", command.render_help(), command.render_long_help());
    let inner = command
        .get_subcommands_mut()
        .filter(|inner| inner.get_name() != "help");
    inner.map(pages).chain([own]).collect()
}

#[test]
fn every_page_fits_80_columns() {
    let all = fit(&pages(&mut root()), 80);
    let wide: Vec<_> = all.lines().filter(|line| width(line) > 80).collect();
    assert!(wide.is_empty(), "{wide:#?}");
}

#[test]
fn every_command_is_in_one_group_and_has_an_example() {
    let root = arranged(CommandLine::command());
    let mut names: Vec<_> = root.get_subcommands().map(Command::get_name).collect();
    let mut grouped: Vec<_> = GROUPS
        .iter()
        .flat_map(|(_, names)| names.split(' '))
        .collect();
    names.sort_unstable();
    grouped.sort_unstable();
    assert_eq!(names, grouped);
    for command in root.get_subcommands() {
        assert!(command.get_after_help().is_some(), "{command}");
    }
}

#[test]
fn every_example_is_accepted() {
    let mut root = root();
    for example in EXAMPLES.lines() {
        let parsed =
            root.try_get_matches_from_mut(example.split(' ').map(|word| word.trim_matches('\'')));
        assert!(parsed.is_ok(), "{example}: {}", parsed.unwrap_err());
    }
}

#[test]
fn own_options_come_before_global_ones() {
    let help = root().try_get_matches_from(["tessera", "credential", "create", "--help"]);
    let page = help.unwrap_err().to_string();
    let order = ["--no-wait", "Global options:", "--api-url", "Examples:"];
    assert!(
        order.map(|part| page.find(part).unwrap()).is_sorted(),
        "{page}"
    );
}
