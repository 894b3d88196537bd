//! Lets a caller who has only one tenant leave it out, as in `tessera client list`.
//!
//! The tenant is the first argument of most commands, and the parser cannot make a first argument optional. So a line that
//! lacks it is parsed again, with the option `--tenant` in the place of that argument.

use std::ffi::OsString;

use clap::{Arg, ArgMatches, Command, FromArgMatches as _};
use tessera_api_types::TenantDetails;
use tokio::runtime::Builder;

use crate::access::AccessArgs;
use crate::output::note;

const TENANT: &str = "tenant";

/// Commands that act on a tenant as a whole. A forgotten argument must not choose it.
const ALWAYS_NAMED: [&str; 11] = [
    "backup",
    "cluster",
    "plan",
    "restore",
    "tenant delete",
    "tenant plan",
    "tenant spread",
    "tenant suspend",
    "tenant template",
    "tenant unprotect",
    "unknown-tenant",
];

/// Whether the line was refused, or a topic or a setting was taken for its tenant, as in `retained list a/#`.
pub(crate) fn may_be_missing(parsed: &Result<ArgMatches, clap::Error>) -> bool {
    match parsed {
        Ok(matches) => tenant_in(matches).is_some_and(|name| name.contains(['/', '#', '+', '='])),
        Err(error) => error.use_stderr(),
    }
}

/// The line with the caller's only tenant. `None`: there is no such tenant, or something else is wrong with the line.
pub(crate) fn complete(root: &Command, arguments: &[OsString]) -> Option<ArgMatches> {
    let without = parse(root, arguments, "")?;
    if !tenant_in(&without)?.is_empty() {
        return Some(without);
    }
    let [only] = <[TenantDetails; 1]>::try_from(first_tenants(innermost(&without))?).ok()?;
    let (slug, id) = (only.slug.to_string(), only.id.to_string());
    // In `credential delete acme`, it is the credential that was forgotten.
    if arguments
        .iter()
        .any(|word| word == slug.as_str() || word == id.as_str())
    {
        return None;
    }
    note(&format!("using tenant {slug}"));
    // The parser takes only texts that live as long as the program.
    parse(root, arguments, slug.leak())
}

fn parse(root: &Command, arguments: &[OsString], default: &'static str) -> Option<ArgMatches> {
    let root = root
        .clone()
        .mut_subcommands(|command| with_option("", command, default));
    root.try_get_matches_from(arguments).ok()
}

fn with_option(parent: &str, command: Command, default: &'static str) -> Command {
    let path = format!("{parent} {}", command.get_name());
    let path = path.trim_start();
    if ALWAYS_NAMED.contains(&path) {
        return command;
    }
    let replace = |argument: Arg| {
        if argument.is_positional() && argument.get_id() == TENANT {
            Arg::new(TENANT).long(TENANT).default_value(default)
        } else {
            argument
        }
    };
    command
        .mut_args(replace)
        .mut_subcommands(|inner| with_option(path, inner, default))
}

/// Two are enough to see whether there is only one. After a failure, the caller is asked to name the tenant.
fn first_tenants(matches: &ArgMatches) -> Option<Vec<TenantDetails>> {
    let client = AccessArgs::from_arg_matches(matches).ok()?.client().ok()?;
    let runtime = Builder::new_current_thread().enable_all().build().ok()?;
    runtime
        .block_on(client.api().list_tenants().page_limit(2).collect(2))
        .ok()
}

fn tenant_in(matches: &ArgMatches) -> Option<&String> {
    innermost(matches).try_get_one(TENANT).ok()?
}

fn innermost(matches: &ArgMatches) -> &ArgMatches {
    matches
        .subcommand()
        .map_or(matches, |(_, inner)| innermost(inner))
}

#[cfg(test)]
mod tests {
    use clap::CommandFactory as _;

    use super::*;
    use crate::command_line::CommandLine;

    #[test]
    fn the_tenant_may_be_left_out_unless_all_of_it_is_at_stake() {
        let root = CommandLine::command();
        root.clone()
            .mut_subcommands(|command| with_option("", command, "own"))
            .debug_assert();
        for (line, expected) in [
            ("t client list", Some("own")),
            ("t client list --tenant other", Some("other")),
            ("t credential create --policy p sensor", Some("own")),
            ("t events follow", Some("own")),
            ("t retained list a/#", Some("own")),
            ("t tenant label a=1 b=2", Some("own")),
            ("t credential create", None),
            ("t tenant delete --yes", None),
            ("t restore tenant --from f --yes", None),
        ] {
            let words: Vec<OsString> = line.split(' ').map(OsString::from).collect();
            assert!(
                may_be_missing(&root.clone().try_get_matches_from(&words)),
                "{line}"
            );
            let parsed = parse(&root, &words, "own");
            assert_eq!(
                parsed.as_ref().and_then(tenant_in).map(String::as_str),
                expected,
                "{line}"
            );
        }
    }
}
