//! Checks login, policy, and the way of one message.

use tessera_sdk::mqtt::{
    ConnectError, ConnectOptions, Connected, Qos, ReasonCode, RequestError, connect,
};
use tokio::net::TcpStream;
use tokio::time::{Instant, timeout};

use super::network::TIME_LIMIT;
use super::report::{Outcome, Problem, Report};
use super::tls;
use crate::commands::mqtt_target::Target;

/// Bytes that make the message of the doctor different from others on the topic.
const MARK_BYTES: usize = 8;

/// Logs in as the device does.
pub(super) async fn login(
    target: &Target,
    options: anyhow::Result<ConnectOptions>,
) -> Outcome<Connected> {
    let options = options.map_err(|error| {
        let to_do = "check the files that the options name";
        Problem::new(format!("{error:#}"), "files that can be read", to_do)
    })?;
    let who = match &target.login {
        Some((username, _)) => username.as_str(),
        None => "the owner of the certificate",
    };
    match connect(options.timeout(TIME_LIMIT)).await {
        Ok(connected) => Ok((format!("accepted as {who}"), connected)),
        Err(ConnectError::Refused { reason, text }) => Err(refused(who, reason, text)),
        Err(error) => Err(no_answer(target, &error).await),
    }
}

fn refused(who: &str, reason: ReasonCode, text: Option<String>) -> Problem {
    let is_one_of = |codes: &[ReasonCode]| codes.contains(&reason);
    let (expected, to_do) = if is_one_of(&[
        ReasonCode::BadUserNameOrPassword,
        ReasonCode::NotAuthorized,
        ReasonCode::Banned,
        ReasonCode::BadAuthenticationMethod,
    ]) {
        (
            "a credential that exists, with its current secret, of a tenant that is not suspended and has not banned it",
            "check the username (TENANT.USER) and password; `tessera credential list TENANT` lists the credentials, \
             and `tessera credential rotate TENANT USER` makes a new secret",
        )
    } else if is_one_of(&[
        ReasonCode::QuotaExceeded,
        ReasonCode::ConnectionRateExceeded,
        ReasonCode::MessageRateTooHigh,
    ]) {
        (
            "a tenant below its quotas",
            "`tessera quota get TENANT` shows the quotas; close connections, or ask for a higher quota",
        )
    } else if is_one_of(&[
        ReasonCode::ServerUnavailable,
        ReasonCode::ServerBusy,
        ReasonCode::ServerShuttingDown,
    ]) {
        (
            "a server that is ready",
            "try again in a minute, then check the server log",
        )
    } else {
        ("an accepted connection", "change what the reason names")
    };
    Problem::new(
        format!("{who} is refused: {}", words(reason, text)),
        expected,
        to_do,
    )
}

async fn no_answer(target: &Target, error: &ConnectError) -> Problem {
    let server = &target.server;
    if !server.carrier().is_encrypted() && speaks_tls(target).await {
        let encrypted = server.to_string().replacen("://", "s://", 1);
        return Problem::new(
            "the port speaks TLS, and the client does not",
            "the same on both sides",
            format!("connect to {encrypted}"),
        );
    }
    Problem::new(
        error.to_string(),
        "an MQTT server that answers CONNECT",
        "check that this is the port for MQTT; over WebSocket, check the path; if the server asks for a client \
         certificate, give --certificate-file and --key-file; a server that cannot take the device for a moment closes the \
         connection too, and `tessera connect-attempts TENANT` says why",
    )
}

async fn speaks_tls(target: &Target) -> bool {
    let server = &target.server;
    let opened = timeout(
        TIME_LIMIT,
        TcpStream::connect((server.host(), server.port())),
    )
    .await;
    match opened {
        Ok(Ok(stream)) => tls::handshake(server, stream).await.is_ok(),
        Ok(Err(_)) | Err(_) => false,
    }
}

/// Subscribes to the topic, publishes a message there, and waits for it.
pub(super) async fn check_topic(connected: Connected, topic: &str, report: &mut Report) {
    let client = connected.client.clone();
    let subscribed = client.subscribe(topic, Qos::AtLeastOnce).await;
    let subscribed = allowed("subscribe", topic, subscribed.map(drop));
    let subscribed = report.add("policy for subscribing", subscribed);
    let mark = mark();
    let start = Instant::now();
    let publishing = client.publish_to(topic, mark.clone(), Qos::AtLeastOnce);
    let Ok(published) = timeout(TIME_LIMIT, publishing).await else {
        // A DISCONNECT would wait behind the message.
        report.add::<()>("round trip", Err(unacknowledged()));
        return;
    };
    let published = allowed("publish", topic, published.map(drop));
    let published = report.add("policy for publishing", published);
    if subscribed.and(published).is_some() {
        report.add("round trip", receive(connected, &mark, start).await);
    } else {
        report.skip(
            "round trip",
            "needs a topic for both publishing and subscribing",
        );
    }
    client.disconnect().await;
}

fn unacknowledged() -> Problem {
    Problem::new(
        format!(
            "the message was not acknowledged within {} s",
            TIME_LIMIT.as_secs()
        ),
        "a tenant that has room for it, and is below its rates",
        "`tessera tenant health --tenant TENANT` names the queue or the limit for which publishers wait",
    )
}

fn allowed(action: &str, topic: &str, outcome: Result<(), RequestError>) -> Outcome<()> {
    match outcome {
        Ok(()) => Ok((format!("may {action} to {topic}"), ())),
        Err(RequestError::Refused { reason, text }) => Err(Problem::new(
            format!("may not {action} to {topic}: {}", words(reason, text)),
            format!("a policy that allows {action}={topic}"),
            format!(
                "`tessera credential get TENANT USER` shows the policy, and `tessera credential policy TENANT USER \
                 --allow {action}={topic}` replaces it"
            ),
        )),
        Err(error) => Err(Problem::new(
            error.to_string(),
            "a response from the server",
            "check the topic, and check the server log",
        )),
    }
}

async fn receive(mut connected: Connected, mark: &str, start: Instant) -> Outcome<()> {
    let arrived = timeout(TIME_LIMIT, async {
        while let Some(received) = connected.messages.next().await {
            if received.message.payload == mark.as_bytes() {
                return true;
            }
        }
        false
    });
    if arrived.await == Ok(true) {
        let took = start.elapsed().as_secs_f64() * 1_000.0;
        return Ok((format!("a message came back after {took:.1} ms"), ()));
    }
    Err(Problem::new(
        format!(
            "the message did not come back within {} s",
            TIME_LIMIT.as_secs()
        ),
        "every subscriber to get it",
        "check the server log",
    ))
}

/// The payload of the message.
fn mark() -> String {
    let mut random = [0; MARK_BYTES];
    // Without random bytes, the message of another doctor could be taken for this one.
    getrandom::fill(&mut random).unwrap_or_default();
    format!("tessera doctor {}", tessera_tenancy::encode_hex(&random))
}

fn words(reason: ReasonCode, text: Option<String>) -> String {
    let (name, code) = (reason.name(), reason.as_u8());
    match text {
        Some(text) => format!("{text} ({name}, 0x{code:02X})"),
        None => format!("{name} (0x{code:02X})"),
    }
}
