//! Makes the tables of `docs/command-line.md` from the commands and their options.

use clap::builder::StyledStr;
use clap::{Arg, ArgAction, Args, Command, CommandFactory as _};

use super::CommandLine;
use crate::access::ApiArgs;
use crate::commands::mqtt_target::MqttArgs;
use crate::exit::CODES_HELP;

const BLESS: &str = "TESSERA_BLESS=1 cargo test -p tessera-cli --lib reference";
/// On the page, what follows this text is generated.
const MARK: &str = "<!-- The rest is made from the commands";
/// The commands whose options `docs/configuration.md` has.
const SERVERS: [&str; 3] = ["node", "control", "integrate"];

#[test]
fn the_page_has_all_commands() {
    let path = concat!(env!("CARGO_MANIFEST_DIR"), "/../../docs/command-line.md");
    let page = std::fs::read_to_string(path).unwrap();
    let (written, _) = page.split_once(MARK).unwrap();
    let made = format!("{written}{MARK}: {BLESS} -->\n\n{}", reference());
    if std::env::var_os("TESSERA_BLESS").is_some() {
        return std::fs::write(path, made).unwrap();
    }
    assert!(
        page == made,
        "the page differs from the code: run `{BLESS}`"
    );
}

fn reference() -> String {
    let (api, mqtt) = (options::<ApiArgs>(), options::<MqttArgs>());
    let common = [api.as_slice(), mqtt.as_slice()].concat();
    let mut root = crate::help::arranged(CommandLine::command());
    // This gives each command the options of the commands above it.
    root.build();
    let commands: String = subcommands(&root)
        .map(|command| rows(command, &[], &common))
        .collect();
    format!(
        "{CODES_HELP}\n\n## Options of commands that call the API\n\n{}\n## Options of pub, sub and doctor\n\n{}\n\
         ## Commands\n\nAn argument in brackets is optional, and one with `...` may be repeated.\n\n\
         | command | what it does | further options |\n|---|---|---|\n{commands}",
        option_table(&api),
        option_table(&mqtt)
    )
}

fn options<A: Args>() -> Vec<Arg> {
    let command = A::augment_args(Command::new("tessera"));
    command.get_arguments().cloned().collect()
}

fn option_table(options: &[Arg]) -> String {
    let rows = options.iter().map(|option| {
        let variable = option
            .get_env()
            .map(|name| format!(", `{}`", name.display()));
        let name = format!("`{}`{}", usage(option), variable.unwrap_or_default());
        let defaults = option.get_default_values().iter();
        let default: String = defaults
            .map(|value| format!(" Default: {}.", value.display()))
            .collect();
        row(&[name, sentence(option.get_help()) + &default])
    });
    let rows: String = rows.collect();
    format!("| option, variable | meaning |\n|---|---|\n{rows}")
}

/// The row of a command, or those of its subcommands. Options in `common` are left out.
fn rows(command: &Command, parents: &[&str], common: &[Arg]) -> String {
    let names = [parents, &[command.get_name()]].concat();
    if command.has_subcommands() {
        return subcommands(command)
            .map(|subcommand| rows(subcommand, &names, common))
            .collect();
    }
    let mut line = names.join(" ");
    let mut further = Vec::new();
    for argument in command.get_arguments() {
        let is_common = common.iter().any(|other| {
            usage(other) == usage(argument) && other.get_help() == argument.get_help()
        });
        if is_common || argument.is_hide_set() || argument.get_id() == "help" {
            continue;
        }
        if argument.is_required_set() {
            line += &format!(" {}", usage(argument));
        } else if argument.is_positional() {
            line += &format!(" [{}]", usage(argument));
        } else {
            further.push(format!("`{}`", usage(argument)));
        }
    }
    let further = if SERVERS.contains(&names[0]) {
        "see [Configuration](configuration.md)".to_owned()
    } else {
        further.join(", ")
    };
    row(&[format!("`{line}`"), sentence(command.get_about()), further])
}

fn subcommands(command: &Command) -> impl Iterator<Item = &Command> {
    command
        .get_subcommands()
        .filter(|subcommand| !subcommand.is_hide_set() && subcommand.get_name() != "help")
}

/// For example `--plan PLAN`, `--yes` or `FILTERS...`.
fn usage(argument: &Arg) -> String {
    let long = argument.get_long().map(|name| format!("--{name}"));
    let value = argument
        .get_value_names()
        .filter(|_| argument.get_action().takes_values())
        .map(|names| names[0].to_string());
    let words: Vec<String> = long.into_iter().chain(value).collect();
    let is_repeated = matches!(argument.get_action(), ArgAction::Append);
    words.join(" ") + if is_repeated { "..." } else { "" }
}

fn sentence(help: Option<&StyledStr>) -> String {
    format!("{}.", help.unwrap().to_string().trim_end_matches('.'))
}

fn row(cells: &[String]) -> String {
    let cells: Vec<String> = cells.iter().map(|cell| cell.replace('|', r"\|")).collect();
    format!("| {} |\n", cells.join(" | "))
}
