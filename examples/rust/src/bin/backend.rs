//! A small backend. It provisions a tenant and a device, follows the device's presence, and sends it each line of the
//! standard input as a command. `examples/README.md` says how to run it.

use std::env;
use std::time::Duration;

use tessera_sdk::mqtt::{self, ConnectOptions, Qos};
use tessera_sdk::rest::generated::StreamEvents;
use tessera_sdk::rest::{Api, Client, Error, EventStream, NodeClient, Wait};
use tessera_sdk::types::DeviceAction::{Publish, Subscribe};
use tessera_sdk::types::{ErrorCode, Event, NewCredential, NewRequest, NewTenant};
use tokio::time::sleep;

type Result<T> = std::result::Result<T, Box<dyn std::error::Error + Send + Sync>>;

const DEVICE: &str = "pump-1";
const PAUSE: Duration = Duration::from_secs(1);
const ATTEMPTS_MAX: u32 = 60;

struct Login {
    username: String,
    secret: String,
}

#[tokio::main]
async fn main() -> Result<()> {
    let tenant = env::args().nth(1).ok_or("usage: backend TENANT")?;
    let client = Client::builder(variable("TESSERA_API_URL")?)
        .api_key(variable("TESSERA_API_KEY")?)
        .build()?;
    let api = client.api();
    let (device, backend) = provision(api, &tenant).await?;

    // The stream is open before the device connects, so it has every event.
    let mut events = api.stream_events(&tenant).client_id(DEVICE);
    let mut attempts = 1..ATTEMPTS_MAX;
    while let Err(error) = events.open().await {
        pause_after(error, attempts.next()).await?;
    }
    let presence = tokio::spawn(follow_presence(events));
    let device = tokio::spawn(simulate_device(variable("TESSERA_MQTT_URLS")?, device));

    let nodes = NodeClient::builder(variable("TESSERA_NODE_URLS")?.split(','))
        .login(backend.username, backend.secret)
        .build()?;
    // Waiting for input blocks only this thread. The tasks run on others.
    for command in std::io::stdin().lines() {
        println!("{DEVICE} answered: {}", ask(&nodes, &command?).await?);
    }

    presence.abort();
    device.abort();
    delete_tenant(api, &tenant).await
}

/// Returns the logins of the device and of this backend.
async fn provision(api: Api<'_>, tenant: &str) -> Result<(Login, Login)> {
    api.create_tenant(&NewTenant::new(tenant, "pro")).await?;
    let device = NewCredential::new(DEVICE)
        .allow(Subscribe, "commands/{username}")
        .allow(Publish, "answers/{username}");
    let backend = NewCredential::new("backend")
        .allow(Publish, "commands/+")
        .allow(Subscribe, "answers/+");
    Ok((
        create_login(api, tenant, &device).await?,
        create_login(api, tenant, &backend).await?,
    ))
}

async fn create_login(api: Api<'_>, tenant: &str, credential: &NewCredential) -> Result<Login> {
    let created = api
        .create_credential(tenant, credential)
        .wait(Wait::Applied)
        .await?
        .value;
    Ok(Login {
        username: created.credential.mqtt_username,
        secret: created
            .secret
            .ok_or("it has no secret")?
            .expose()
            .to_owned(),
    })
}

/// The stream resumes by itself, so nothing is missed while a server is away.
async fn follow_presence(mut events: EventStream<Event, StreamEvents>) {
    while let Some(event) = events.next().await.transpose() {
        match event.as_ref().map(|event| event.kind.as_str()) {
            Ok("tessera.client.connected.v1") => println!("{DEVICE} is online"),
            Ok("tessera.client.disconnected.v1") => println!("{DEVICE} is offline"),
            Ok(_) => {}
            Err(error) => eprintln!("presence is no longer followed: {error}"),
        }
    }
}

/// Sends a command until the device answers. The SDK cannot know that these commands do no harm twice.
async fn ask(nodes: &NodeClient, command: &str) -> Result<String> {
    let mut request = NewRequest::new(
        format!("commands/{DEVICE}"),
        command,
        format!("answers/{DEVICE}"),
    );
    request.timeout_seconds = Some(5);
    let mut attempts = 1..ATTEMPTS_MAX;
    loop {
        match nodes.request(&request).await {
            Ok(answer) => return Ok(answer.payload.ok_or("the answer is no text")?),
            Err(error) => pause_after(error, attempts.next()).await?,
        }
    }
}

/// The SDK does not repeat a deletion that may have been done. Here, a tenant that is gone is as good.
async fn delete_tenant(api: Api<'_>, tenant: &str) -> Result<()> {
    let mut attempts = 1..ATTEMPTS_MAX;
    while let Err(error) = api.delete_tenant(tenant).await
        && error.code() != Some(ErrorCode::NotFound)
    {
        pause_after(error, attempts.next()).await?;
    }
    Ok(())
}

/// Returns the error if waiting cannot help, or if no attempt is left.
async fn pause_after(error: Error, attempt: Option<u32>) -> Result<()> {
    // The device may be reconnecting, and a node may not have the new tenant yet.
    let is_early = matches!(
        error.code(),
        Some(ErrorCode::NoReceivers | ErrorCode::Unauthenticated | ErrorCode::EventLogOff)
    );
    let is_outage = error.status().is_none_or(|status| status >= 500);
    let Some(attempt) = attempt.filter(|_| is_early || is_outage) else {
        return Err(error.into());
    };
    eprintln!("attempt {attempt} has failed: {error}");
    sleep(PAUSE).await;
    Ok(())
}

/// Stands in for the real device. When its connection ends, it goes on to the next node.
async fn simulate_device(urls: String, login: Login) {
    for url in urls.split(',').cycle() {
        if let Err(error) = answer_commands(url, &login).await {
            eprintln!("{DEVICE} at {url}: {error}");
        }
        sleep(PAUSE).await;
    }
}

async fn answer_commands(url: &str, login: &Login) -> Result<()> {
    let options = ConnectOptions::from_url(url)?
        .login(&login.username, &login.secret)
        .client_id(DEVICE);
    let mut connection = mqtt::connect(options).await?;
    connection
        .client
        .subscribe(&format!("commands/{DEVICE}"), Qos::AtLeastOnce)
        .await?;
    while let Some(command) = connection.messages.next().await {
        let answer = format!(
            "done: {}",
            String::from_utf8_lossy(&command.message.payload)
        );
        connection.client.respond(&command.message, answer).await?;
    }
    Err("the connection has ended".into())
}

fn variable(name: &str) -> Result<String> {
    Ok(env::var(name).map_err(|error| format!("{name}: {error}"))?)
}
