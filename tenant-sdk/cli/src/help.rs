//! Arranges the help: commands in groups, a command's own options before the global ones, and examples.

use clap::{Arg, Command};

use crate::exit::CODES_HELP;
use crate::terminal::COLUMNS_DEFAULT;

/// The groups of the first page, each with its commands.
pub(crate) const GROUPS: [(&str, &str); 8] = [
    ("Get started", "sign-in sign-out whoami console dev"),
    (
        "Devices and messages",
        "client presence pub sub retained events event-webhook integration",
    ),
    (
        "Access control",
        "credential policy token token-issuer certificate-authority login-webhook ban import",
    ),
    ("Troubleshooting", "doctor connect-attempts explain trace"),
    (
        "Account and billing",
        "tenant template organization member api-key quota usage plan invoice audit",
    ),
    (
        "Platform administration",
        "platform cluster user domain backup restore operation unknown-tenant salvage",
    ),
    ("Servers", "node control integrate"),
    ("Tools", "api completion"),
];

/// One on each line. A page shows the first ones that begin with its command.
pub(crate) const EXAMPLES: &str = include_str!("help/examples.txt");
const EXAMPLES_SHOWN: usize = 4;

/// The options that say where and how most commands connect and print.
const GLOBAL_OPTIONS: [&str; 6] = [
    "api_url",
    "api_key",
    "session_file",
    "context",
    "ca_file",
    "output",
];

/// The commands that share `list`, `get` and `delete`, with their words for one object and for several.
const OBJECTS: [(&str, &str, &str); 7] = [
    ("ban", "a ban", "bans"),
    (
        "certificate-authority",
        "a certificate authority",
        "certificate authorities",
    ),
    ("domain", "a custom domain", "custom domains"),
    ("event-webhook", "an event webhook", "event webhooks"),
    ("login-webhook", "a login webhook", "login webhooks"),
    ("policy", "a shared policy", "shared policies"),
    ("token-issuer", "a token issuer", "token issuers"),
];

/// Arranges all pages. It does not change what the parser accepts.
pub(crate) fn arranged(root: Command) -> Command {
    let template = first_page(&root);
    root.help_template(template)
        .after_help(format!(
            "Run `tessera COMMAND --help` for options and more examples.\nIf you have only one tenant, most commands let you omit it.\n\n{CODES_HELP}"
        ))
        .max_term_width(COLUMNS_DEFAULT)
        .mut_subcommands(|command| arranged_below("", command))
}

fn first_page(root: &Command) -> String {
    let names = root
        .get_subcommands()
        .map(|command| command.get_name().len());
    let (width, bold) = (names.max().unwrap_or(0), root.get_styles().get_literal());
    let mut page = "{about}\n\n{usage-heading} {usage}\n".to_owned();
    for (title, names) in GROUPS {
        // A program that was built without the servers lacks some.
        let commands: Vec<&Command> = names
            .split(' ')
            .filter_map(|name| root.find_subcommand(name))
            .collect();
        if !commands.is_empty() {
            page += &format!("\n{}\n", heading(root, title));
        }
        for command in commands {
            let about = command.get_about().cloned().unwrap_or_default();
            page += &format!("  {bold}{:width$}{bold:#}  {about}\n", command.get_name());
        }
    }
    let (options, examples) = (
        heading(root, "Options"),
        examples(root, "tessera ").unwrap_or_default(),
    );
    format!("{page}\n{options}\n{{options}}\n\n{examples}{{after-help}}")
}

fn arranged_below(parent: &str, command: Command) -> Command {
    let path = format!("{parent} {}", command.get_name());
    let path = path.trim_start();
    let command = with_global_options_last(with_object_named(parent, command));
    with_examples(command, path).mut_subcommands(|inner| arranged_below(path, inner))
}

fn with_object_named(parent: &str, command: Command) -> Command {
    let words = OBJECTS.iter().find(|(name, _, _)| *name == parent);
    let about = match (command.get_name(), words) {
        ("list", Some((_, _, several))) => format!("List {several}"),
        ("get", Some((_, one, _))) => format!("Show {one}"),
        ("delete", Some((_, one, _))) => format!("Delete {one}"),
        _ => return command,
    };
    command.about(about)
}

pub(crate) fn with_global_options_last(command: Command) -> Command {
    command.mut_args(|argument: Arg| {
        let is_global =
            argument.is_global_set() && GLOBAL_OPTIONS.contains(&argument.get_id().as_str());
        if is_global {
            argument
                .help_heading("Global options")
                .hide_env_values(true)
                .hide_possible_values(true)
        } else {
            argument
        }
    })
}

/// `path` names the command, as in `credential create`.
pub(crate) fn with_examples(mut command: Command, path: &str) -> Command {
    let Some(examples) = examples(&command, &format!("tessera {path} ")) else {
        return command;
    };
    if let Some(own) = command.get_after_long_help().cloned() {
        command = command.after_long_help(format!("{own}\n\n{examples}"));
    }
    match command.get_after_help() {
        Some(_) => command,
        None => command.after_help(examples),
    }
}

fn examples(command: &Command, start: &str) -> Option<String> {
    let own = EXAMPLES
        .lines()
        .filter(|line| line.starts_with(start) || *line == start.trim_end());
    let lines: Vec<String> = own.take(EXAMPLES_SHOWN).map(continued).collect();
    (!lines.is_empty()).then(|| format!("{}\n{}", heading(command, "Examples"), lines.join("\n")))
}

/// Indents an example. A long one continues before an option, in a way that a shell accepts.
fn continued(example: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for part in example.split(" --") {
        match lines.last_mut() {
            Some(line) if format!("{line} --{part} \\").len() <= COLUMNS_DEFAULT => {
                *line += &format!(" --{part}");
            }
            Some(_) => lines.push(format!("    --{part}")),
            None => lines.push(format!("  {part}")),
        }
    }
    lines.join(" \\\n")
}

fn heading(command: &Command, title: &str) -> String {
    let style = command.get_styles().get_header();
    format!("{style}{title}:{style:#}")
}
