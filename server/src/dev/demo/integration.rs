//! The demo's integration. It forwards telemetry to the second tenant, which stands for another MQTT broker.

use std::path::Path;

use anyhow::Context as _;
use tessera_api_types::context::Context;
use tessera_api_types::{IntegrationPut, MqttTarget};
use tessera_sdk::rest::Client;

use crate::dev::private_file;
use crate::dev::seed::if_found;

const NAME: &str = "telemetry-bridge";
const FILTER: &str = "devices/+/telemetry";

/// Creates it once, and moves it along when the port for MQTT changes. `url_file` has the URL that it was last given, so that
/// an integration which the user has deleted or pointed elsewhere is left alone.
pub(super) async fn ensure(
    platform: &Client,
    context: &Context,
    tenant: &str,
    url_file: &Path,
) -> anyhow::Result<()> {
    let url = format!("mqtt://{}:{}", context.mqtt_host, context.mqtt_port);
    let mut put = IntegrationPut::default();
    put.filters = vec![FILTER.to_owned()];
    if let Ok(former_url) = std::fs::read_to_string(url_file) {
        let found = if_found(platform.api().get_integration(tenant, NAME).await)?;
        let has_moved = |target: &MqttTarget| target.url == former_url && target.url != url;
        let Some(found) = found.filter(|found| found.target.mqtt.as_ref().is_some_and(has_moved))
        else {
            return Ok(());
        };
        put.filters.clone_from(&found.filters);
        put.paused = Some(found.paused);
    }
    let login = context
        .tenants
        .get(1)
        .and_then(|other| other.credentials.first())
        .context("there is no second tenant")?;
    let target = put.target.mqtt.insert(MqttTarget::default());
    target.url.clone_from(&url);
    target.username = Some(login.username.clone());
    target.password = Some(login.password.clone());
    platform.api().put_integration(tenant, NAME, &put).await?;
    Ok(private_file::replace(url_file, url.as_bytes())?)
}
