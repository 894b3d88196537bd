//! `tessera doctor`: finds out why a device cannot connect. It takes the way of a device step by step, and stops
//! where the device would fail.
//!
//! [`report`] has the results, [`network`], [`tls`], [`session`] and [`storage`] the checks.

mod network;
mod report;
mod session;
mod storage;
mod tls;

use anyhow::{Context as _, bail};
use tessera_sdk::rest::Client;

use super::mqtt_target::{MqttArgs, Target};
use crate::access::AccessArgs;
use crate::output::Format;
use crate::session_file::SessionFile;
use crate::trust::host_of;
use report::Report;

/// The topic for a `tessera dev`, whose first credential may use every topic.
const DEV_TOPIC: &str = "tessera/doctor";

const CLIENT_ID_ADVICE: &str = "the checks ran under another ID, so that the device keeps its session; if its rights depend on its ID, \
    ask `tessera policy test TENANT --credential USER --client-id ID`";

#[derive(Debug, clap::Args)]
pub(crate) struct DoctorArgs {
    #[command(flatten)]
    mqtt: MqttArgs,
    /// Topic to test permissions on. One message is published to it.
    #[arg(long)]
    topic: Option<String>,
    /// URL of the console or the API, to check this machine's clock against.
    #[arg(long, value_name = "URL", env = "TESSERA_API_URL", value_parser = crate::api_url::parse)]
    api_url: Option<String>,
    /// API key, to ask whether the tenant's publishers wait for room. Default: your sign-in.
    #[arg(
        long,
        value_name = "KEY",
        env = "TESSERA_API_KEY",
        hide_env_values = true
    )]
    api_key: Option<String>,
    #[command(flatten)]
    session_file: SessionFile,
    /// Output format.
    #[arg(short, long, value_enum, default_value_t)]
    output: Format,
}

impl DoctorArgs {
    pub(crate) async fn run(mut self) -> anyhow::Result<()> {
        // A login with it would disconnect the device, and erase its session with the messages that wait for it.
        let has_client_id = self.mqtt.take_client_id().is_some();
        let context = self.mqtt.context()?;
        let target = self.mqtt.target_over_tls(context.as_ref())?;
        let is_dev = !self.mqtt.names_server();
        let api_url = self.api_url.clone();
        let api_url = api_url.or_else(|| context.filter(|_| is_dev).map(|dev| dev.api_url));
        let topic = self
            .topic
            .as_deref()
            .or_else(|| is_dev.then_some(DEV_TOPIC));
        let mut report = Report::new(&target.server);
        // `None` means that a check failed and the next ones cannot run. The report has the reason.
        let _stopped = self
            .check(&target, api_url.as_deref(), topic, &mut report)
            .await;
        if report.has_passed("login") {
            self.check_storage(&target, api_url, &mut report).await;
        }
        if has_client_id {
            report.skip("client ID", CLIENT_ID_ADVICE);
        }
        report.print(self.output)?;
        match report.failures() {
            0 => Ok(()),
            1 => bail!("1 check failed"),
            failures => bail!("{failures} checks failed"),
        }
    }

    async fn check(
        &self,
        target: &Target,
        api_url: Option<&str>,
        topic: Option<&str>,
        report: &mut Report,
    ) -> Option<()> {
        let server = &target.server;
        let addresses = network::resolve(server.host(), server.port()).await;
        let addresses = report.add("name", addresses)?;
        let stream = report.add("port", network::open(server, &addresses).await)?;
        match api_url {
            Some(url) => {
                let api = Self::api(url, target);
                report.add("clock", network::compare_clocks(&api).await);
            }
            None => report.skip("clock", "give --api-url to compare it with the server's"),
        }
        if server.carrier().is_encrypted() {
            let shown = report.add("TLS", tls::handshake(server, stream).await)?;
            let checked = tls::check_certificate(server.host(), &shown, target);
            report.add("certificate", checked)?;
        } else {
            // A server that serves one connection after the other must not wait for this one.
            drop(stream);
        }
        let options = self.mqtt.options(target).context("reading the options");
        let connected = report.add("login", session::login(target, options).await)?;
        match topic {
            Some(topic) => session::check_topic(connected, topic, report).await,
            None => {
                report.skip("policy", "give --topic to check what the device may do");
                connected.client.disconnect().await;
            }
        }
        Some(())
    }

    async fn check_storage(&self, target: &Target, api_url: Option<String>, report: &mut Report) {
        let username = target.login.as_ref().map(|(username, _)| username.as_str());
        let tenant = username
            .and_then(|name| name.split_once('.'))
            .map(|(tenant, _)| tenant);
        let tenant = self.mqtt.tenant().or(tenant);
        // Without the URL, the API that is configured here may be that of another installation.
        let api = api_url.map(|url| {
            let (context, trust) = self.mqtt.context_and_trust();
            let caller = (self.api_key.clone(), self.session_file.clone());
            AccessArgs::new(url, caller, context, trust).client()
        });
        storage::check(api.and_then(Result::ok), tenant, report).await;
    }

    fn api(url: &str, target: &Target) -> Result<Client, tessera_sdk::rest::Error> {
        let client = Client::builder(url).deadline(network::TIME_LIMIT);
        // One authority signs the certificates of one installation.
        match &target.authorities {
            Some(authorities) if host_of(url) == target.server.host() => {
                client.ca_certificate(authorities.clone())
            }
            Some(_) | None => client,
        }
        .build()
    }
}

#[cfg(test)]
mod tests;
