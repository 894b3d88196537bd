//! Creates a tenant and a credential, publishes over HTTP, and receives the message over MQTT.

use std::env;

use tessera_sdk::mqtt::{self, ConnectOptions, Qos};
use tessera_sdk::rest::{Client, NodeClient, Wait};
use tessera_sdk::types::{DeviceAction, NewCredential, NewMessage, NewTenant};

#[tokio::main]
async fn main() -> Result<(), Box<dyn std::error::Error>> {
    let client = Client::builder(env::var("TESSERA_API_URL")?)
        .api_key(env::var("TESSERA_API_KEY")?)
        .build()?;
    let (api, tenant) = (client.api(), "readme-rust");
    api.create_tenant(&NewTenant::new(tenant, "free")).await?;

    let lamp = NewCredential::new("lamp-1")
        .allow(DeviceAction::Publish, "lamps/{username}")
        .allow(DeviceAction::Subscribe, "lamps/{username}");
    let created = api
        .create_credential(tenant, &lamp)
        .wait(Wait::Applied)
        .await?;
    let username = &created.credential.mqtt_username;
    let secret = created.secret.as_ref().ok_or("it has no secret")?.expose();

    let endpoints = api.get_endpoints(tenant).await?.data;
    let endpoint = endpoints.first().ok_or("there is no endpoint")?;
    let options = ConnectOptions::from_url(&endpoint.url)?.login(username, secret);
    let mut device = mqtt::connect(options).await?;
    device
        .client
        .subscribe("lamps/lamp-1", Qos::AtLeastOnce)
        .await?;

    let urls = endpoints.iter().filter_map(|one| one.http_url.as_ref());
    let nodes = NodeClient::builder(urls).login(username, secret).build()?;
    nodes
        .publish(&NewMessage::new("lamps/lamp-1", "on"))
        .await?;

    let received = device
        .messages
        .next()
        .await
        .ok_or("the connection has ended")?;
    println!("{}", String::from_utf8_lossy(&received.message.payload));

    device.client.disconnect().await;
    api.delete_tenant(tenant).await?;
    Ok(())
}
