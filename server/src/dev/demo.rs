//! `tessera dev --demo`: a small fleet that shows a newcomer what the console can do.
//!
//! - [`fleet`]: which devices there are, and what they send when. It does no I/O.
//! - [`setup`]: their credentials, and what else the tenant gets through the API.
//! - [`integration`]: forwards their telemetry.
//! - [`connection`]: runs one device over MQTT.
//!
//! The devices are ordinary clients. One that is banned or deleted goes on trying, as a real one would. The next start creates
//! deleted credentials again, and keeps the user's other changes.

mod connection;
mod fleet;
mod integration;
mod setup;

use anyhow::Context as _;
use tessera_api_types::context::Context;
use tessera_sdk::rest::Client;
use tokio::task::JoinSet;

use super::folder::DataFolder;
use super::say;
use super::seed::until_applied;
use connection::Simulation;
use setup::{Secrets, Setup};

/// Prepares the first tenant of the context, and starts its devices. They run until the result is dropped.
pub(super) async fn start(
    platform: &Client,
    context: &Context,
    folder: &DataFolder,
) -> anyhow::Result<JoinSet<()>> {
    let tenant = &context.tenant(None).context("there is no tenant")?.slug;
    let ports: Vec<_> = context.mqtt_ports().collect();
    let mut setup = Setup::new(platform, tenant);
    let secrets_file = &folder.key("demo.json");
    let mut secrets = Secrets::read(secrets_file);
    // The user may have changed the tenant so that a step is refused. The rest of the fleet is still worth running.
    let report = |outcome: anyhow::Result<()>| {
        outcome.unwrap_or_else(|error| say(&format!("the demo is incomplete: {error:#}")));
    };
    report(setup.prepare_tenant().await);
    report(setup.ensure_credentials(&mut secrets).await);
    secrets
        .write(secrets_file)
        .with_context(|| format!("writing {}", secrets_file.display()))?;
    let url_file = folder.path("demo-integration.url");
    let created = integration::ensure(platform, context, tenant, &url_file).await;
    report(created.context("creating the integration"));
    until_applied(platform, setup.revision, ports.len()).await?;

    let simulations = fleet::devices()
        .enumerate()
        .filter_map(|(position, device)| {
            let mut ports = ports.clone();
            let first = position % ports.len();
            ports.rotate_left(first);
            let login = secrets.login_of(tenant, device)?;
            Some(Simulation {
                device,
                login,
                host: context.mqtt_host.clone(),
                ports,
            })
        });
    Ok(simulations.map(Simulation::run).collect())
}
