//! Makes `docs/configuration.md` and the package's configuration files from the options of the servers.

use std::any::TypeId;
use std::path::Path;

use clap::{Arg, ArgAction, Args, Command};

use crate::control::ControlArgs;
use crate::integrate::IntegrateArgs;
use crate::node::{FILE_HELP, NodeArgs};
use crate::node_file::NodeFile;

const BLESS: &str = "TESSERA_BLESS=1 cargo test -p tessera-server reference";
/// On the page, what follows this text is generated.
const MARK: &str = "<!-- The rest is made from the options";
const COMMENT_WIDTH: usize = 118;

/// The keys that the package sets in `node.toml`.
const SET_FOR_NODE: [(&str, &str); 5] = [
    ("data-dir", "/var/lib/tessera"),
    ("mqtt-listen", "127.0.0.1:1883"),
    ("control-url", "http://127.0.0.1:7880"),
    ("push-key-file", "/etc/tessera/push.key"),
    ("server-key-file", "/etc/tessera/server.key"),
];
/// Options that are no keys, or that must not stay in the file of a service.
const NOT_FOR_NODE: [&str; 5] = [
    "config",
    "print-config",
    "init-cluster",
    "exit-with-parent",
    "dev-ca-key-file",
];
/// The unit or a variable gives these, or they are not for a service.
const NOT_FOR_CONTROL: [&str; 5] = [
    "data-dir",
    "bootstrap-platform-key-file",
    "database-url",
    "smtp-url",
    "exit-with-parent",
];
const NOT_FOR_INTEGRATE: [&str; 2] = ["key-file", "exit-with-parent"];

const NODE_FILE_BEGIN: &str = "\
# The configuration of tessera-node.service. Restart the service after a change.
# A key that is commented out shows its default, or in capitals what it takes. `--name` in a text means the key `name`.
# Plain MQTT shows passwords to the network. /usr/share/doc/tessera/tls.md opens ports with TLS.
";
const CONTROL_FILE_BEGIN: &str = r#"# The configuration of tessera-control.service. Restart the service after a change.

# PostgreSQL on this machine, which needs no password. For another one:
# postgres://USER:PASSWORD@HOST/DATABASE?sslmode=verify-full&sslrootcert=/etc/tessera/ca.pem
DATABASE_URL="postgres:///tessera?host=/run/postgresql&user=tessera-control"

# The SMTP server through which mail is sent. Without it, none is.
#TESSERA_SMTP_URL="smtps://USER:PASSWORD@HOST"

# Any of the options below.
OPTIONS=""
"#;
const INTEGRATE_FILE_BEGIN: &str = r#"# The configuration of tessera-integrate.service. Restart the service after a change.

# Any of the options below.
OPTIONS=""
"#;

#[test]
fn the_page_has_all_options() {
    let path = "docs/configuration.md";
    let page = std::fs::read_to_string(root().join(path)).unwrap();
    let (written, _) = page.split_once(MARK).unwrap();
    let (node, control) = (table::<NodeArgs>(), table::<ControlArgs>());
    let integrate = table::<IntegrateArgs>();
    let (about, example) = FILE_HELP.split_once("\n\n").unwrap();
    let made = format!(
        "{written}{MARK}: {BLESS} -->\n\n## tessera node\n\n{node}\n{about}\n\n```toml\n{example}\n```\n\n\
         ## tessera control\n\n{control}\n## tessera integrate\n\n{integrate}"
    );
    check(path, &made);
}

#[test]
fn the_package_has_all_options_in_its_files() {
    check("infra/packages/config/node.toml", &node_file());
    let entry = |option: Arg| {
        format!(
            "\n# {}\n{}",
            usage(&option),
            comment("#     ", &with_default(&option))
        )
    };
    let of_worker = options::<IntegrateArgs>(&NOT_FOR_INTEGRATE)
        .into_iter()
        .map(entry);
    let made = format!("{INTEGRATE_FILE_BEGIN}{}", of_worker.collect::<String>());
    check("infra/packages/config/integrate.env", &made);
    let options = options::<ControlArgs>(&NOT_FOR_CONTROL)
        .into_iter()
        .map(entry);
    let made = format!("{CONTROL_FILE_BEGIN}{}", options.collect::<String>());
    check("infra/packages/config/control.env", &made);
}

#[test]
fn each_default_in_the_file_of_the_package_is_valid_without_its_comment_sign() {
    let is_default = |line: &&str| {
        line.contains(" = ") && !line.starts_with("# ") && !line.contains(char::is_uppercase)
    };
    let file = node_file();
    let lines: Vec<_> = file
        .lines()
        .filter(is_default)
        .map(|line| line.trim_start_matches('#'))
        .collect();
    let read: NodeFile = toml::from_str(&lines.join("\n")).unwrap();
    assert_eq!(
        (read.traces_percent, read.ask_client_certificates),
        (Some(100), Some(false))
    );
}

fn root() -> &'static Path {
    Path::new(concat!(env!("CARGO_MANIFEST_DIR"), "/.."))
}

fn check(path: &str, made: &str) {
    let file = root().join(path);
    if std::env::var_os("TESSERA_BLESS").is_some() {
        std::fs::write(&file, made).unwrap();
    }
    let is_current = std::fs::read_to_string(file).unwrap() == made;
    assert!(is_current, "{path} differs from the code: run `{BLESS}`");
}

fn options<A: Args>(left_out: &[&str]) -> Vec<Arg> {
    let command = A::augment_args(Command::new("tessera"));
    let options = command
        .get_arguments()
        .filter(|option| !option.is_hide_set() && !left_out.contains(&name(option)));
    options.cloned().collect()
}

fn table<A: Args>() -> String {
    let row = |option: Arg| {
        let variable = option
            .get_env()
            .map(|name| format!(", `{}`", name.display()));
        let default = default(&option).map(|value| format!("`{value}`"));
        let (variable, default) = (variable.unwrap_or_default(), default.unwrap_or_default());
        format!(
            "| `{}`{variable} | {default} | {} |\n",
            usage(&option),
            meaning(&option)
        )
    };
    let rows: String = options::<A>(&[]).into_iter().map(row).collect();
    format!("| option, variable | default | meaning |\n|---|---|---|\n{rows}")
}

fn node_file() -> String {
    let entry = |option: Arg| format!("\n{}{}\n", comment("# ", &meaning(&option)), key(&option));
    let keys: String = options::<NodeArgs>(&NOT_FOR_NODE)
        .into_iter()
        .map(entry)
        .collect();
    let example = FILE_HELP
        .lines()
        .map(|line| format!("# {line}").trim_end().to_owned() + "\n");
    format!("{NODE_FILE_BEGIN}{keys}\n{}", example.collect::<String>())
}

/// The line of an option in `node.toml`.
fn key(option: &Arg) -> String {
    let name = name(option);
    if let Some((_, value)) = SET_FOR_NODE.iter().find(|(set, _)| *set == name) {
        return format!("{name} = {value:?}");
    }
    let Some(takes) = takes(option) else {
        return format!("#{name} = false");
    };
    let value = default(option).unwrap_or(takes);
    let numbers = [
        TypeId::of::<u8>(),
        TypeId::of::<u16>(),
        TypeId::of::<u64>(),
        TypeId::of::<usize>(),
    ];
    if numbers
        .iter()
        .any(|number| option.get_value_parser().type_id() == *number)
    {
        format!("#{name} = {value}")
    } else if matches!(option.get_action(), ArgAction::Append) {
        format!("#{name} = [{value:?}]")
    } else {
        format!("#{name} = {value:?}")
    }
}

fn name(option: &Arg) -> &str {
    option.get_long().unwrap()
}

fn usage(option: &Arg) -> String {
    let takes = takes(option).map(|value| format!(" {value}"));
    format!("--{}{}", name(option), takes.unwrap_or_default())
}

/// What stands for its value. `None`: it has none.
fn takes(option: &Arg) -> Option<String> {
    let names = option
        .get_value_names()
        .filter(|_| option.get_action().takes_values());
    names.map(|names| names[0].to_string())
}

fn default(option: &Arg) -> Option<String> {
    let value = option.get_default_values().first();
    value.map(|value| value.display().to_string())
}

fn meaning(option: &Arg) -> String {
    let help = option.get_help().unwrap().to_string();
    format!("{}.", help.trim_end_matches('.'))
}

fn with_default(option: &Arg) -> String {
    let default = default(option).map(|value| format!(" Default: {value}"));
    meaning(option) + &default.unwrap_or_default()
}

/// Breaks a text into lines that begin with `start`.
fn comment(start: &str, text: &str) -> String {
    let mut lines: Vec<String> = Vec::new();
    for word in text.split(' ') {
        match lines.last_mut() {
            Some(line) if line.len() + word.len() < COMMENT_WIDTH => *line += &format!(" {word}"),
            Some(_) | None => lines.push(format!("{start}{word}")),
        }
    }
    lines.join("\n") + "\n"
}
