//! `tessera node`: its options come from the command line and from a file.

mod flags;
mod options;

use std::collections::BTreeSet;
use std::io::Write as _;

use clap::parser::ValueSource;
use clap::{ArgMatches, Args, FromArgMatches};
use tessera_node::{NodeError, PolicyDelays};

#[cfg(test)]
pub(crate) use self::flags::FILE_HELP;
use self::flags::Flags;
use self::options::node_options;
use crate::node_file::{NodeFile, Text};
use crate::process::{ProcessArgs, notify_ready, restart};

/// Runs a data node.
#[derive(Debug)]
pub struct NodeArgs {
    flags: Flags,
    /// Options that nobody has given, so that they have their defaults.
    defaults: BTreeSet<String>,
}

impl FromArgMatches for NodeArgs {
    fn from_arg_matches(matches: &ArgMatches) -> Result<Self, clap::Error> {
        let is_default =
            |id: &&clap::Id| matches.value_source(id.as_str()) == Some(ValueSource::DefaultValue);
        let defaults = matches.ids().filter(is_default).map(ToString::to_string);
        Ok(Self {
            defaults: defaults.collect(),
            flags: Flags::from_arg_matches(matches)?,
        })
    }

    fn update_from_arg_matches(&mut self, matches: &ArgMatches) -> Result<(), clap::Error> {
        *self = Self::from_arg_matches(matches)?;
        Ok(())
    }
}

impl Args for NodeArgs {
    fn augment_args(command: clap::Command) -> clap::Command {
        Flags::augment_args(command)
    }

    fn augment_args_for_update(command: clap::Command) -> clap::Command {
        Flags::augment_args_for_update(command)
    }
}

impl NodeArgs {
    /// Serves until a signal ends the process. `version` is that of the program.
    pub async fn run(self, version: &'static str) -> anyhow::Result<()> {
        let (print_config, short_delays) = (self.flags.print_config, self.flags.short_delays);
        let config = self.effective_config()?;
        // `--print-config` is the check before an upgraded node is restarted.
        options::level_max(&config)?;
        if print_config {
            crate::log::filter(config.log.as_deref().unwrap_or_default())?;
            let text = toml::to_string(&config)?;
            return Ok(std::io::stdout().lock().write_all(text.as_bytes())?);
        }
        let process = ProcessArgs {
            exit_with_parent: config.exit_with_parent.unwrap_or_default(),
            log: config.log.clone().unwrap_or_default(),
            log_format: config.log_format.unwrap_or_default(),
            traces_url: config.traces_url.clone(),
            traces_percent: config.traces_percent.unwrap_or_default(),
        };
        let (_traces, shutdown) = process.begin("tessera-node", version)?;
        let mut options = node_options(config, version)?;
        if short_delays {
            tracing::warn!(
                "--short-delays is only for tests: a node that leaves gives load balancers no time"
            );
            options.delays = PolicyDelays::SHORT;
        }
        match tessera_node::run(options, notify_ready, Box::pin(shutdown)).await {
            Err(error @ NodeError::MustRestart) => {
                Err(anyhow::Error::new(restart()).context(error))
            }
            ended => Ok(ended?),
        }
    }

    /// What the command line and the file say together.
    fn effective_config(self) -> anyhow::Result<NodeFile> {
        let Self { flags, defaults } = self;
        let file = flags.config.as_deref().map(NodeFile::read).transpose()?;
        let mut merged = file.unwrap_or_default();
        let unset = |id: &str| defaults.contains(id);
        if !unset("mqtt_listen") || merged.listener.is_empty() {
            let flag = Text(flags.mqtt_listen);
            merged.mqtt_listen = pick(flag, merged.mqtt_listen, unset("mqtt_listen"));
        }
        if !flags.listen.is_empty() {
            merged.listen = flags.listen.into_iter().map(Text).collect();
        }
        let admin_listen = Text(flags.admin_listen);
        merged.admin_listen = pick(admin_listen, merged.admin_listen, unset("admin_listen"));
        merged.control_url = pick(flags.control_url, merged.control_url, unset("control_url"));
        let ranges = flags.initial_ranges;
        merged.initial_ranges = pick(ranges, merged.initial_ranges, unset("initial_ranges"));
        merged.usage_interval_seconds = pick(
            flags.usage_interval_seconds,
            merged.usage_interval_seconds,
            unset("usage_interval_seconds"),
        );
        merged.cache_mib = pick(flags.cache_mib, merged.cache_mib, unset("cache_mib"));
        merged.log = pick(flags.process.log, merged.log, unset("log"));
        merged.log_format = pick(
            flags.process.log_format,
            merged.log_format,
            unset("log_format"),
        );
        merged.traces_url = flags.process.traces_url.or(merged.traces_url);
        let percent = flags.process.traces_percent;
        merged.traces_percent = pick(percent, merged.traces_percent, unset("traces_percent"));
        merged.init_cluster = Some(flags.init_cluster || merged.init_cluster == Some(true));
        let with_parent = flags.process.exit_with_parent || merged.exit_with_parent == Some(true);
        merged.exit_with_parent = Some(with_parent);
        let ask = flags.ask_client_certificates || merged.ask_client_certificates == Some(true);
        merged.ask_client_certificates = Some(ask);
        merged.cluster_listen = flags.cluster_listen.map(Text).or(merged.cluster_listen);
        merged.cluster_advertise = flags.cluster_advertise.or(merged.cluster_advertise);
        if !flags.join.is_empty() {
            merged.join = flags.join;
        }
        merged.join_token_file = flags.join_token_file.or(merged.join_token_file);
        merged.join_secret_file = flags.join_secret_file.or(merged.join_secret_file);
        if !flags.founders.is_empty() {
            merged.founders = flags.founders;
        }
        if !flags.roles.is_empty() {
            merged.roles = flags.roles;
        }
        merged.ephemeral = flags.ephemeral.then_some(true).or(merged.ephemeral);
        merged.power_loss_protection = flags
            .power_loss_protection
            .then_some(true)
            .or(merged.power_loss_protection);
        merged.zone = flags.zone.or(merged.zone);
        merged.dedicated_to = flags.dedicated_to.or(merged.dedicated_to);
        merged.cluster_level_max = flags.cluster_level_max.or(merged.cluster_level_max);
        merged.data_dir = flags.data_dir.or(merged.data_dir);
        merged.tls_certificate_file = flags.tls_certificate_file.or(merged.tls_certificate_file);
        merged.tls_key_file = flags.tls_key_file.or(merged.tls_key_file);
        merged.tls_certificate_dir = flags.tls_certificate_dir.or(merged.tls_certificate_dir);
        merged.dev_ca_key_file = flags.dev_ca_key_file.or(merged.dev_ca_key_file);
        merged.http_messages = flags.http_messages.or(merged.http_messages);
        merged.device_domain = flags.device_domain.or(merged.device_domain);
        if !flags.egress_allow.is_empty() {
            merged.egress_allow = flags.egress_allow.into_iter().map(Text).collect();
        }
        merged.egress_ca_file = flags.egress_ca_file.or(merged.egress_ca_file);
        merged.control_ca_file = flags.control_ca_file.or(merged.control_ca_file);
        merged.push_key_file = flags.push_key_file.or(merged.push_key_file);
        merged.server_key_file = flags.server_key_file.or(merged.server_key_file);
        Ok(merged)
    }
}

/// An option that somebody has given comes before the file's, and its default comes after it.
fn pick<T>(flag: T, in_file: Option<T>, is_default: bool) -> Option<T> {
    in_file.filter(|_| is_default).or(Some(flag))
}

#[cfg(test)]
mod tests {
    use clap::{CommandFactory as _, Parser};

    use super::*;

    #[derive(Debug, Parser)]
    struct Line {
        #[command(flatten)]
        node: NodeArgs,
    }

    /// What holds with this file and these options.
    fn effective_config(file: &str, options: &[&str]) -> NodeFile {
        let folder = tempfile::tempdir().unwrap();
        let path = folder.path().join("node.toml");
        std::fs::write(&path, file).unwrap();
        let line = ["node", "--config", path.to_str().unwrap()];
        let line = Line::parse_from(line.iter().chain(options));
        line.node.effective_config().unwrap()
    }

    #[test]
    fn an_option_comes_before_the_file_and_the_file_before_the_default() {
        let file = "data-dir = \"file\"\ncontrol-url = \"http://file\"\ninitial-ranges = 7\nlog = \"file\"";
        let merged = effective_config(file, &["--data-dir", "flag", "--initial-ranges", "2"]);
        assert_eq!(merged.data_dir.unwrap().to_str(), Some("flag"));
        assert_eq!(merged.initial_ranges, Some(2));
        assert_eq!(merged.control_url.unwrap(), "http://file");
        assert_eq!(merged.log.unwrap(), "file");
        assert_eq!(merged.admin_listen.unwrap().to_string(), "127.0.0.1:7881");
        assert_eq!(merged.mqtt_listen.unwrap().to_string(), "127.0.0.1:1883");
    }

    #[test]
    fn the_file_opens_any_number_of_ports() {
        let folder = tempfile::tempdir().unwrap();
        let key = folder.path().join("key");
        std::fs::write(&key, "ab".repeat(32)).unwrap();
        let key = key.display();
        let file = format!(
            r#"
            data-dir = "data"
            push-key-file = "{key}"
            server-key-file = "{key}"
            tls-certificate-file = "node.pem"
            tls-key-file = "node.key"
            tls-certificate-dir = "domains"
            [[listener]]
            on = "mqtts://0.0.0.0:8883"
            certificates = [{{ certificate-file = "a.pem", key-file = "a.key" }}]
            client-certificates = {{ demand = "required", ca-file = "ca.pem", revocation-files = ["r.pem"] }}
            proxies = ["10.0.0.0/8", "::1/128"]
            [[listener]]
            on = "wss://[::]:8084"
            client-certificates = {{ demand = "optional" }}
            session-tickets = false
            "#
        );
        let merged = effective_config(&file, &[]);
        // What is printed says the same as the file.
        let printed = toml::to_string(&merged).unwrap();
        assert_eq!(effective_config(&printed, &[]), merged);
        let options = node_options(merged, "").unwrap();
        let ports: Vec<_> = options
            .listeners
            .iter()
            .map(|port| port.on.to_string())
            .collect();
        assert_eq!(ports, ["mqtts://0.0.0.0:8883", "wss://[::]:8084"]);
        let [first, second] = &options.listeners[..] else {
            panic!("{options:?}")
        };
        assert_eq!(first.proxies.len(), 2);
        assert!(first.session_tickets && !second.session_tickets);
        assert_eq!(first.certificates[0].chain.to_str(), Some("a.pem"));
        assert_eq!(second.certificates[0].chain.to_str(), Some("node.pem"));
        assert_eq!(first.certificate_directory, Some("domains".into()));
        // A port on the command line is one more.
        let merged = effective_config(&file, &["--mqtt-listen", "127.0.0.1:1"]);
        assert_eq!(node_options(merged, "").unwrap().listeners.len(), 3);
    }

    #[test]
    fn the_file_may_have_every_option_of_the_command_line() {
        for argument in Line::command().get_arguments() {
            let name = argument.get_long().unwrap();
            if !["config", "print-config", "short-delays"].contains(&name) {
                let outcome = toml::from_str::<NodeFile>(&format!("{name} = {{}}"));
                let error = outcome.unwrap_err().to_string();
                assert!(!error.contains("unknown field"), "{error}");
            }
        }
    }

    #[test]
    fn the_file_in_the_help_is_valid() {
        let (_, example) = FILE_HELP.split_once(":\n").unwrap();
        let merged = effective_config(example, &[]);
        assert_eq!(merged.listener[0].proxies.len(), 1);
    }

    #[test]
    fn what_is_missing_is_named() {
        let error = node_options(effective_config("", &[]), "")
            .unwrap_err()
            .to_string();
        assert!(error.contains("data-dir is missing"), "{error}");
    }
}
