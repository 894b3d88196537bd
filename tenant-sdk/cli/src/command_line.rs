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
    arg_required_else_help = true,
    max_term_width = 100
)]
#[command(after_help = crate::exit::CODES_HELP)]
pub(crate) struct CommandLine {
    #[command(subcommand)]
    command: Command,
}

#[derive(Debug, clap::Subcommand)]
enum Command {
    /// Starts a complete installation on this machine, for development.
    #[cfg(feature = "server")]
    Dev(Box<tessera_server::DevArgs>),
    /// Prints a link that signs in to the web console. It needs the rights of a platform administrator.
    Console(ConsoleArgs),
    /// Tenants. Each has its own MQTT clients and topics.
    Tenant(TenantArgs),
    /// Credentials of devices.
    Credential(CredentialArgs),
    /// Takes over the logins of mosquitto or EMQX, with their passwords and rules.
    Import(Box<ImportArgs>),
    /// Policies that credentials share, and what a policy decides.
    Policy(Box<PolicyCommandArgs>),
    /// Short-lived tokens for browsers and apps.
    Token(TokenArgs),
    /// Who issues tokens (JWT) for devices.
    TokenIssuer(TokenIssuerArgs),
    /// Who issues certificates for devices.
    CertificateAuthority(Box<CertificateAuthorityArgs>),
    /// Web services that decide who may connect.
    LoginWebhook(Box<LoginWebhookArgs>),
    /// Web services that get the events of a tenant.
    EventWebhook(Box<EventWebhookArgs>),
    /// The MQTT clients of a tenant: which devices are online.
    Client(ClientArgs),
    /// Bans, which keep clients out by their identifier, user name or address.
    Ban(Box<BanArgs>),
    /// Maps a customer's own host names to its tenant.
    Domain(Box<DomainArgs>),
    /// The retained messages of a tenant.
    Retained(Box<RetainedArgs>),
    /// The event log of a tenant: which devices have connected and disconnected.
    Events(EventsArgs),
    /// Which devices are online, and when the others were last seen. It needs the event log.
    Presence(PresenceArgs),
    /// Shows why devices of a tenant could not connect in the last 24 hours.
    ConnectAttempts(ConnectAttemptsArgs),
    /// Explains whether a device would get a message now, and if not, why. Nothing is published.
    Explain(Box<ExplainArgs>),
    /// Shows the packets, refusals and drops of one client or topic filter as they happen.
    Trace(Box<TraceArgs>),
    /// Quotas of tenants.
    Quota(QuotaArgs),
    /// Shows what a tenant, an organization or the platform has used, over time or by tenant.
    Usage(Box<UsageArgs>),
    /// Invoices, and the preview of the running month.
    Invoice(InvoiceArgs),
    /// Shows who changed what, the newest first. Below each change stands what differs.
    Audit(Box<AuditArgs>),
    /// Work that continues after its request was answered.
    Operation(OperationArgs),
    /// Tenants that have data on nodes but are missing in the control plane's database, for example after a restore.
    UnknownTenant(UnknownTenantArgs),
    /// Backs up a tenant or the nodes while they serve, to a folder or to S3. The same command continues an interrupted backup.
    Backup(Box<BackupArgs>),
    /// Restores a tenant or the data of nodes from a backup. The same command continues an interrupted restore.
    Restore(Box<RestoreArgs>),
    /// Customers that own tenants.
    Organization(OrganizationArgs),
    /// The people of an organization, and their roles.
    Member(MemberArgs),
    /// Plans and their quotas.
    Plan(PlanArgs),
    /// API keys of a tenant, an organization or the platform.
    ApiKey(ApiKeyArgs),
    /// The people who sign in.
    User(UserArgs),
    /// The installation: its nodes and its configuration.
    Platform(PlatformArgs),
    /// Shows the name and the role of the API key, or of the user who has signed in.
    Whoami(WhoamiArgs),
    /// Signs in through the browser, or with a password or a link, and keeps the session for the commands that follow.
    #[command(visible_alias = "login")]
    SignIn(Box<SignInArgs>),
    /// Ends the session of sign-in.
    #[command(visible_alias = "logout")]
    SignOut(SignOutArgs),
    #[command(about = api::ABOUT)]
    Api(Box<ApiCallArgs>),
    /// Publishes a message.
    Pub(Box<PublishArgs>),
    /// Subscribes and prints the messages that it receives.
    Sub(Box<SubscribeArgs>),
    /// Finds out why a device cannot connect.
    ///
    /// Checks the server's name, port, TLS, certificate, clock, the login, the policy and a round trip, one after the
    /// other. Without options it checks the running `tessera dev`. The exit code is 0 only if all is well.
    Doctor(Box<DoctorArgs>),
    /// Prints a script with which a shell completes these commands when you press Tab.
    ///
    /// For bash: `source <(tessera completion bash)`. Put the line into .bashrc to have it in every shell.
    Completion {
        /// The shell.
        shell: clap_complete::Shell,
    },
    /// Runs a data node.
    #[cfg(feature = "server")]
    Node(Box<tessera_server::NodeArgs>),
    /// Clusters of several data nodes.
    Cluster(ClusterArgs),
    /// Keeps what can be used of a stopped node's damaged files, and says what is lost.
    ///
    /// Use it only if no other node has a copy. A member of a cluster with a majority repairs itself, and loses nothing.
    #[cfg(feature = "server")]
    Salvage(crate::commands::salvage::SalvageArgs),
    /// Runs a control plane.
    #[cfg(feature = "server")]
    Control(Box<tessera_server::ControlArgs>),
}

impl CommandLine {
    pub(crate) const fn line_breaks_of_errors(&self) -> LineBreaks {
        #[cfg(feature = "server")]
        if matches!(
            self.command,
            Command::Dev(_) | Command::Node(_) | Command::Control(_)
        ) {
            return LineBreaks::Own;
        }
        LineBreaks::Foreign
    }

    pub(crate) fn run(self) -> anyhow::Result<()> {
        match self.command {
            Command::Console(args) => on_this_thread(args.run()),
            Command::Tenant(args) => on_this_thread(args.run()),
            Command::Credential(args) => on_this_thread(args.run()),
            Command::Import(args) => on_this_thread(args.run()),
            Command::Policy(args) => on_this_thread(args.run()),
            Command::TokenIssuer(args) => on_this_thread(args.run()),
            Command::CertificateAuthority(args) => on_this_thread(args.run()),
            Command::LoginWebhook(args) => on_this_thread(args.run()),
            Command::EventWebhook(args) => on_this_thread(args.run()),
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
        }
    }
}

fn print_completion(shell: clap_complete::Shell) -> anyhow::Result<()> {
    let mut script = Vec::new();
    let mut command = CommandLine::command().mut_subcommand("api", with_operations);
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
