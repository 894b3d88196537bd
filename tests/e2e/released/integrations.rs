//! Looks for what `works.py` has left from the fourth release on: the backlogs, dead letters and secrets of integrations.

use std::collections::BTreeSet;

use serde_json::{Value, json};
use tessera_api_types::IntegrationMessage;
use tessera_sdk::rest::Client;
use tokio::process::Child;

use super::control_plane::{ALLOW_LOOPBACK, ControlPlane};
use super::service::{AUTHORIZATION, Service};
use super::{Release, has_members};
use crate::clients::v5;
use crate::dev::{Sandbox, free_port, until};
use crate::figures::get;
use crate::standalone::start_node;

const TENANT: &str = "works";

/// The tenant, and the web service to which it delivers.
struct Works {
    rest: Client,
    recorded: Value,
    service: Service,
}

impl Works {
    async fn new(release: Release, rest: Client) -> Self {
        Self {
            rest,
            recorded: release.json("works.json"),
            service: Service::start(release).await,
        }
    }

    /// Waits until the status has these members.
    async fn until_status(&self, name: &str, expected: &Value) {
        until(&format!("{name} has {expected}"), || async {
            let status = self.rest.api().get_integration_status(TENANT, name).await;
            has_members(&json!(status.unwrap()), expected)
        })
        .await;
    }

    async fn assert_dead_letters_are_listed(&self, name: &str) {
        let mut listed = self.rest.api().list_dead_letters(TENANT, name);
        let recorded = &self.recorded["integrations"][name]["first_dead_letters"];
        for recorded in recorded.as_array().unwrap() {
            let letter = json!(listed.next().await.unwrap().unwrap());
            assert!(has_members(&letter, recorded), "{letter} was {recorded}");
        }
    }

    /// These payloads come next from `backend`. What the release has offered before has the same ID, time and properties.
    async fn assert_backend_delivers(&mut self, payloads: &[&str]) {
        let messages = self.service.receive("backend", payloads.len()).await;
        assert_eq!(payloads_of::<Vec<_>>(&messages), payloads);
        for (message, payload) in messages.iter().zip(payloads) {
            if let Some(offered) = self.recorded["offered"].get(payload) {
                assert!(has_members(&json!(message), offered), "{message:?}");
            }
        }
    }

    async fn assert_dead_letters_are_resent(&mut self) {
        let resend = self.rest.api().resend_dead_letters(TENANT, "backend");
        assert_eq!(resend.await.unwrap().messages, 2);
        self.assert_backend_delivers(&["refused 1", "refused 2"])
            .await;
    }

    /// Through the API, another address would need the secrets again.
    fn move_targets_to_service(&self, control: &ControlPlane) {
        let former = &self.recorded["port"];
        let port = self.service.url.rsplit(':').next().unwrap();
        // A paused inbound bridge still connects, but not with HTTP.
        let closed = free_port();
        let new = format!("case name when 'from-old' then '{closed}' else '{port}' end");
        let update = format!(
            "update integrations set definition = replace(definition, '{former}', {new});
            update templates set contents = replace(contents, ':{former}/', ':{port}/')"
        );
        control.database.sql(&update).unwrap();
    }

    async fn resume(&self, name: &str) {
        let resume = self.rest.api().resume_integration(TENANT, name);
        resume.await.unwrap();
    }
}

fn payloads_of<'a, C: FromIterator<&'a str>>(messages: &'a [IntegrationMessage]) -> C {
    let payloads = messages.iter().map(|message| message.payload.as_deref());
    payloads.map(Option::unwrap).collect()
}

/// A worker of today delivers all that has waited on the nodes of the release. Returns the service and the worker.
pub(super) async fn assert_integrations_go_on(
    release: Release,
    sandbox: &Sandbox,
    control: &ControlPlane,
    mqtt_port: u16,
) -> (Service, Child) {
    let rest = Client::builder(&control.url).api_key(&control.key);
    let mut works = Works::new(release, rest.build().unwrap()).await;
    for (name, recorded) in works.recorded["integrations"].as_object().unwrap() {
        // The time is left out, because this test has moved the clocks of the nodes.
        let mut status = recorded["status"].clone();
        status.as_object_mut().unwrap().remove("oldest_message_at");
        works.until_status(name, &status).await;
        works.assert_dead_letters_are_listed(name).await;
    }

    works.move_targets_to_service(control);
    let admin_port = free_port();
    let arguments = [
        "integrate".to_owned(),
        format!("--control-url={}", control.url),
        format!("--key-file={}", control.integration_key_file.display()),
        format!("--mqtt-url=mqtt://127.0.0.1:{mqtt_port}"),
        format!("--admin-listen=127.0.0.1:{admin_port}"),
        ALLOW_LOOPBACK.to_owned(),
    ];
    let worker = start_node(&arguments, &sandbox.path("worker.log"), admin_port).await;

    let waiting = ["waits 1", "waits 2", "waits 3"];
    works.assert_backend_delivers(&waiting).await;
    let mut device = v5::Client::connect(&release.login(mqtt_port, TENANT), "new").await;
    device.publish("plant/new", "new").await;
    works.assert_backend_delivers(&["new"]).await;
    works.assert_dead_letters_are_resent().await;

    // It was paused after many refusals.
    works.resume("refusing").await;
    let junk = works.service.receive("refusing", 2).await;
    let expected = ["refused junk 100", "refused junk 101"];
    assert_eq!(payloads_of::<Vec<_>>(&junk), expected);

    works.resume("parallel").await;
    let all = works.service.receive("parallel", 7).await;
    let others = ["delivered", "refused 1", "refused 2", "new"];
    let expected: BTreeSet<_> = others.into_iter().chain(waiting).collect();
    assert_eq!(payloads_of::<BTreeSet<_>>(&all), expected);

    let settled = json!({"delivered": 7, "backlog_messages": 0, "dead_letters": 0, "dropped": 0});
    works.until_status("backend", &settled).await;
    let metrics = get(&format!("127.0.0.1:{admin_port}"), "/metrics").1;
    release.assert_metrics("worker metrics", &metrics);
    (works.service, worker)
}

/// A backup has no secrets of integrations, so `backend` is saved again.
pub(super) async fn assert_restored_integration_goes_on(release: Release, rest: Client) {
    let mut works = Works::new(release, rest).await;
    let stored = json!({"backlog_messages": 2, "dead_letters": 2});
    works.until_status("backend", &stored).await;
    works.assert_dead_letters_are_listed("backend").await;

    let http = json!({"url": works.service.url, "headers": {"authorization": AUTHORIZATION}});
    let body = json!({"filters": ["plant/#"], "paused": false, "target": {"http": http}});
    let body = serde_json::from_value(body).unwrap();
    let saved = works.rest.api().put_integration(TENANT, "backend", &body);
    works.service.signing_secrets["backend"] = json!(saved.await.unwrap().value);
    works.assert_backend_delivers(&["waits 1", "waits 2"]).await;
    works.assert_dead_letters_are_resent().await;
}
