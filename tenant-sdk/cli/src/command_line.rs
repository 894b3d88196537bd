//! The commands of the command line.

use std::future::Future;
use std::io::Write as _;
use std::pin::{Pin, pin};

use clap::CommandFactory as _;
use tokio::runtime::Builder;

use crate::backup::{BackupArgs, RestoreArgs};
use crate::commands::api::{self, ApiCallArgs, with_operations};
use crate::commands::api_key::ApiKeyArgs;
use crate::commands::audit::AuditArgs;
use crate::commands::ban::BanArgs;
use crate::commands::client::ClientArgs;
use crate::commands::cluster::ClusterArgs;
use crate::commands::connect_attempts::ConnectAttemptsArgs;
use crate::commands::console::ConsoleArgs;
use crate::commands::credential::CredentialArgs;
use crate::commands::doctor::DoctorArgs;
use crate::commands::domain::DomainArgs;
use crate::commands::events::EventsArgs;
use crate::commands::explain::ExplainArgs;
use crate::commands::integration::IntegrationArgs;
use crate::commands::invoice::InvoiceArgs;
use crate::commands::issuer::{CertificateAuthorityArgs, TokenIssuerArgs};
use crate::commands::member::MemberArgs;
use crate::commands::operation::OperationArgs;
use crate::commands::organization::OrganizationArgs;
use crate::commands::plan::PlanArgs;
use crate::commands::platform::{PlatformArgs, WhoamiArgs};
use crate::commands::policy::PolicyCommandArgs;
use crate::commands::presence::PresenceArgs;
use crate::commands::publish::PublishArgs;
use crate::commands::quota::QuotaArgs;
use crate::commands::retained::RetainedArgs;
use crate::commands::sign_in::{SignInArgs, SignOutArgs};
use crate::commands::subscribe::SubscribeArgs;
use crate::commands::template::TemplateArgs;
use crate::commands::tenant::TenantArgs;
use crate::commands::token::TokenArgs;
use crate::commands::trace::TraceArgs;
use crate::commands::unknown_tenant::UnknownTenantArgs;
use crate::commands::usage::UsageArgs;
use crate::commands::user::UserArgs;
use crate::commands::webhook::{EventWebhookArgs, LoginWebhookArgs};
use crate::exit::LineBreaks;
use crate::import::ImportArgs;

/// Tessera: a multi-tenant MQTT cloud.
#[derive(Debug, clap::Parser)]
#[command(
    name = "tessera",
    version = crate::VERSION,
    arg_required_else_help = true
)]
pub(crate) struct CommandLine {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Run a complete local installation for development.
    #[cfg(feature = "server")]
    Dev(Box<tessera_server::DevArgs>),
    /// Print the URL of the web console.
    ///
    /// With `tessera dev`, or when a platform administrator gives an email address, it prints a one-time sign-in link.
    Console(ConsoleArgs),
    /// Manage tenants, each with its own clients and topics.
    Tenant(TenantArgs),
    /// Define things once for many tenants.
    Template(TemplateArgs),
    /// Manage device credentials.
    Credential(CredentialArgs),
    /// Import users and ACLs from Mosquitto or EMQX.
    Import(Box<ImportArgs>),
    /// Manage and test topic permissions.
    Policy(Box<PolicyCommandArgs>),
    /// Create short-lived tokens for browsers and apps.
    Token(TokenArgs),
    /// Manage JWT issuers for device authentication.
    TokenIssuer(TokenIssuerArgs),
    /// Manage CAs for client certificates.
    CertificateAuthority(Box<CertificateAuthorityArgs>),
    /// Authenticate devices with your own HTTP service.
    LoginWebhook(Box<LoginWebhookArgs>),
    /// Send tenant events to your HTTP endpoint.
    #[command(visible_alias = "webhook", alias = "webhooks")]
    EventWebhook(Box<EventWebhookArgs>),
    /// Deliver messages to PostgreSQL, HTTP, Kafka or MQTT.
    Integration(Box<IntegrationArgs>),
    /// Inspect and disconnect MQTT clients.
    Client(ClientArgs),
    /// Block clients by client ID, username or IP address.
    Ban(Box<BanArgs>),
    /// Manage custom domains.
    Domain(Box<DomainArgs>),
    /// Manage retained messages.
    Retained(Box<RetainedArgs>),
    /// List or follow connection and session events.
    Events(EventsArgs),
    /// Show who is online, and when others were last seen.
    ///
    /// Requires the event log.
    Presence(PresenceArgs),
    /// List failed connections of the last 24 hours.
    ConnectAttempts(ConnectAttemptsArgs),
    /// Explain why a message would not be delivered.
    ///
    /// Nothing is published.
    Explain(Box<ExplainArgs>),
    /// Trace a client or topic filter live.
    Trace(Box<TraceArgs>),
    /// View and override tenant limits.
    #[command(visible_alias = "limits", alias = "limit")]
    Quota(QuotaArgs),
    /// Show usage over time or by tenant.
    Usage(Box<UsageArgs>),
    /// View invoices and this month's preview.
    Invoice(InvoiceArgs),
    /// Show who changed what, newest first.
    Audit(Box<AuditArgs>),
    /// Check the progress of a background operation.
    Operation(OperationArgs),
    /// Adopt or delete orphaned tenant data.
    ///
    /// These tenants have data on nodes but are missing from the database, for example after a restore.
    UnknownTenant(UnknownTenantArgs),
    /// Back up to a directory or S3, without downtime.
    ///
    /// Run the same command again to resume an interrupted backup.
    Backup(Box<BackupArgs>),
    /// Restore from a backup.
    ///
    /// Run the same command again to resume an interrupted restore.
    Restore(Box<RestoreArgs>),
    /// Manage organizations, which own tenants.
    Organization(OrganizationArgs),
    /// Manage organization members and their roles.
    Member(MemberArgs),
    /// View and manage plans.
    Plan(PlanArgs),
    /// Manage API keys.
    ApiKey(ApiKeyArgs),
    /// Invite users and platform administrators.
    User(UserArgs),
    /// Inspect nodes and the platform configuration.
    Platform(PlatformArgs),
    /// Show the current user or API key.
    Whoami(WhoamiArgs),
    /// Sign in with a browser, a password or a link.
    #[command(visible_alias = "login")]
    SignIn(Box<SignInArgs>),
    /// Sign out.
    #[command(visible_alias = "logout")]
    SignOut(SignOutArgs),
    #[command(about = api::ABOUT)]
    Api(Box<ApiCallArgs>),
    /// Publish a message.
    Pub(Box<PublishArgs>),
    /// Subscribe to topics and print messages.
    Sub(Box<SubscribeArgs>),
    /// Diagnose why a device cannot connect.
    ///
    /// Checks DNS, port, TLS, certificate, clock, authentication, permissions, a round trip and storage. Without options, it checks
    /// the running `tessera dev`. Exits with 0 only if no check fails.
    Doctor(Box<DoctorArgs>),
    /// Generate a shell completion script.
    ///
    /// For bash, add `source <(tessera completion bash)` to .bashrc.
    Completion {
        /// Shell to generate the script for.
        shell: clap_complete::Shell,
    },
    /// Run a data node.
    #[cfg(feature = "server")]
    Node(Box<tessera_server::NodeArgs>),
    /// Inspect the cluster, and drain or remove nodes.
    Cluster(ClusterArgs),
    /// Recover data from a stopped node's damaged files.
    ///
    /// Reports what is lost. Use it only if no other node has a copy: in a cluster with a majority, a node repairs itself
    /// without loss.
    #[cfg(feature = "server")]
    Salvage(crate::commands::salvage::SalvageArgs),
    /// Run a control plane.
    #[cfg(feature = "server")]
    Control(Box<tessera_server::ControlArgs>),
    /// Run an integration worker.
    #[cfg(feature = "server")]
    Integrate(Box<tessera_server::IntegrateArgs>),
}

impl CommandLine {
    pub(crate) const fn line_breaks_of_errors(&self) -> LineBreaks {
        #[cfg(feature = "server")]
        if matches!(
            self.command,
            Command::Dev(_) | Command::Node(_) | Command::Control(_) | Command::Integrate(_)
        ) {
            return LineBreaks::Own;
        }
        LineBreaks::Foreign
    }

    pub(crate) fn run(self) -> anyhow::Result<()> {
        match self.command {
            Command::Console(args) => on_this_thread(args.run()),
            Command::Tenant(args) => on_this_thread(args.run()),
            Command::Template(args) => on_this_thread(args.run()),
            Command::Credential(args) => on_this_thread(args.run()),
            Command::Import(args) => on_this_thread(args.run()),
            Command::Policy(args) => on_this_thread(args.run()),
            Command::TokenIssuer(args) => on_this_thread(args.run()),
            Command::CertificateAuthority(args) => on_this_thread(args.run()),
            Command::LoginWebhook(args) => on_this_thread(args.run()),
            Command::EventWebhook(args) => on_this_thread(args.run()),
            Command::Integration(args) => on_this_thread(args.run()),
            Command::Client(args) => on_this_thread(args.run()),
            Command::Ban(args) => on_this_thread(args.run()),
            Command::Domain(args) => on_this_thread(args.run()),
            Command::Retained(args) => on_this_thread(args.run()),
            Command::Events(args) => on_this_thread(args.run()),
            Command::Presence(args) => on_this_thread(args.run()),
            Command::ConnectAttempts(args) => on_this_thread(args.run()),
            Command::Explain(args) => on_this_thread(args.run()),
            Command::Trace(args) => on_this_thread(args.run()),
            Command::Quota(args) => on_this_thread(args.run()),
            Command::Operation(args) => on_this_thread(args.run()),
            Command::UnknownTenant(args) => on_this_thread(args.run()),
            Command::Backup(args) => on_this_thread(args.run()),
            Command::Restore(args) => on_this_thread(args.run()),
            Command::Organization(args) => on_this_thread(args.run()),
            Command::Plan(args) => on_this_thread(args.run()),
            Command::ApiKey(args) => on_this_thread(args.run()),
            Command::User(args) => on_this_thread(args.run()),
            Command::Platform(args) => on_this_thread(args.run()),
            Command::Whoami(args) => on_this_thread(args.run()),
            Command::Token(args) => on_this_thread(args.run()),
            Command::Usage(args) => on_this_thread(args.run()),
            Command::Invoice(args) => on_this_thread(args.run()),
            Command::Audit(args) => on_this_thread(args.run()),
            Command::Member(args) => on_this_thread(args.run()),
            Command::SignIn(args) => on_this_thread(args.run()),
            Command::SignOut(args) => on_this_thread(args.run()),
            Command::Api(args) => on_this_thread(args.run()),
            Command::Completion { shell } => print_completion(shell),
            Command::Pub(args) => on_this_thread(args.run()),
            Command::Sub(args) => on_this_thread(args.run()),
            Command::Doctor(args) => on_this_thread(args.run()),
            // `dev` needs this thread: the kernel ends a child process when the thread that started it ends.
            #[cfg(feature = "server")]
            Command::Dev(args) => on_this_thread(args.run()),
            #[cfg(feature = "server")]
            Command::Salvage(args) => args.run(),
            Command::Cluster(args) => on_this_thread(args.run()),
            #[cfg(feature = "server")]
            Command::Node(args) => on_all_cores(args.run(crate::VERSION)),
            #[cfg(feature = "server")]
            Command::Control(args) => on_all_cores(args.run(crate::VERSION)),
            #[cfg(feature = "server")]
            Command::Integrate(args) => on_all_cores(args.run(crate::VERSION)),
        }
    }
}

fn print_completion(shell: clap_complete::Shell) -> anyhow::Result<()> {
    let mut script = Vec::new();
    let mut command =
        crate::help::arranged(CommandLine::command()).mut_subcommand("api", with_operations);
    clap_complete::generate(shell, &mut command, "tessera", &mut script);
    Ok(std::io::stdout().lock().write_all(&script)?)
}

fn on_this_thread(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    block_on(Builder::new_current_thread(), pin!(work))
}

#[cfg(feature = "server")]
fn on_all_cores(work: impl Future<Output = anyhow::Result<()>>) -> anyhow::Result<()> {
    block_on(Builder::new_multi_thread(), pin!(work))
}

/// This is not generic, so that the runtime is not compiled again for each command.
fn block_on(
    mut runtime: Builder,
    work: Pin<&mut dyn Future<Output = anyhow::Result<()>>>,
) -> anyhow::Result<()> {
    runtime.enable_all().build()?.block_on(work)
}

#[cfg(feature = "server")]
#[cfg(test)]
mod help_pages;
#[cfg(feature = "server")]
#[cfg(test)]
mod reference;
#[cfg(test)]
mod released;

#[cfg(test)]
mod tests {
    use super::*;
    use clap::Parser as _;

    #[test]
    fn the_definitions_of_the_command_line_are_valid() {
        CommandLine::command().debug_assert();
    }

    #[test]
    fn documented_command_lines_are_accepted() {
        for line in [
            "tessera sub sensors/#",
            "tessera sub --context /x/dev.json sensors/#",
            "tessera pub --as demo.device-2 sensors/1/temp 21.5",
            "tessera pub --context /x/dev.json --tenant tiny --repeat 1000 storm hello",
            "tessera quota set tiny publishes_per_second=5000",
            "tessera quota reset tiny publishes_per_second",
            "tessera quota --context /x/dev.json set tiny publishes_per_second=5000",
            "tessera tenant set tiny queue_overflow=refuse_publisher",
            "tessera tenant delete tiny --yes --wait",
            "tessera operation get op_00000000000000000000000000",
            "tessera unknown-tenant delete ten_00000000000000000000000000 --yes",
            "tessera credential delete tiny sensor --purge-messages",
            "tessera credential create tiny sensor --allow publish=up/{username}/#",
            "tessera credential policy tiny sensor --allow subscribe=# --deny subscribe=a",
            "tessera credential policy tiny sensor --everything",
            "tessera import mosquitto tiny --passwords passwd --acl acl --dry-run",
            "tessera import emqx tiny users.csv --salt-position prefix --policy devices",
            "tessera credential policy tiny sensor --policy device --no-wait",
            "tessera credential create tiny sensor --password-file p --policy device",
            "tessera credential login tiny sensor --end-passwords",
            "tessera policy set tiny device --allow publish=up/{username} --deny connect",
            "tessera policy test tiny --credential sensor-7 --publish v1/sensor-7/up/x",
            "tessera policy test tiny --policy device --client-id c --connect",
            "tessera tenant label tiny stage=live --remove region",
            "tessera tenant create tiny --if-missing",
            "tessera quota set tiny connections=5 --only",
            "tessera completion bash",
            "tessera api create_tenant slug=tiny plan=free --no-wait -o json",
            "tessera user invite ada@example.com --platform-admin",
            "tessera user invite ada@example.com --organization corp --role owner --show-link",
            "tessera sign-in ada@example.com --password-file -",
            "tessera login --link tsl_x --name Ada",
            "tessera cluster token --data-dir /var/lib/tessera",
            "tessera cluster status --data-dir /var/lib/tessera",
            "tessera cluster leave --data-dir /var/lib/tessera 7",
            "tessera cluster stay --data-dir /var/lib/tessera 7",
            "tessera cluster remove --data-dir /var/lib/tessera 7 --yes",
            "tessera node --data-dir d --push-key-file p --server-key-file s --cluster-listen 10.0.0.2:7882 --join 10.0.0.1:7882 --join-token-file t",
            "tessera doctor",
            "tessera doctor --url mqtts://acme.mqtt.example.com:8883 --username sensor --password-file p --topic up/1",
            "tessera -V",
        ] {
            let parsed = CommandLine::try_parse_from(line.split(' '));
            let is_accepted = parsed.map_or_else(|error| !error.use_stderr(), |_| true);
            assert!(is_accepted, "{line}");
        }
    }

    #[cfg(feature = "server")]
    #[test]
    fn the_server_commands_accept_their_options() {
        for line in [
            "tessera dev --ephemeral --mqtt-port 1 --api-port 2 --ready-file r",
            "tessera dev --data-dir d --database-url postgres://x",
            "tessera node --data-dir d --mqtt-listen 127.0.0.1:0 --admin-listen 127.0.0.1:0 \
             --control-url http://c --push-key-file p --server-key-file s --init-cluster \
             --exit-with-parent",
            "tessera control --data-dir d --listen 127.0.0.1:0 --database-url postgres://x \
             --push-key-file p --server-key-file s --bootstrap-platform-key-file k \
             --exit-with-parent",
            "tessera control --data-dir d --database-url postgres://x --tls-listen 0.0.0.0:7443 \
             --tls-certificate-file c --tls-key-file k",
        ] {
            let parsed = CommandLine::try_parse_from(line.split_whitespace());
            assert!(parsed.is_ok(), "{line}: {}", parsed.unwrap_err());
        }
        for refused in [
            "tessera dev --ephemeral --data-dir d",
            "tessera dev --mqtt-port 0",
        ] {
            assert!(
                CommandLine::try_parse_from(refused.split(' ')).is_err(),
                "{refused}"
            );
        }
    }
}
