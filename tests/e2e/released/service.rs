//! The web service to which the recorded integrations deliver.

use serde_json::Value;
use tessera_api_types::IntegrationMessage;
use tessera_sdk::webhook::{HeaderMap, Verifier};
use tokio::sync::mpsc;
use tokio::time::timeout;

use super::Release;
use crate::dev::TIMEOUT;
use crate::integrations_page::web_service;

pub(super) const AUTHORIZATION: &str = "Bearer token of the backend";

pub(super) struct Service {
    pub(super) url: String,
    /// By the name of the integration.
    pub(super) signing_secrets: Value,
    requests: mpsc::Receiver<(HeaderMap, Vec<u8>)>,
}

impl Service {
    pub(super) async fn start(release: Release) -> Self {
        let (url, requests) = web_service().await;
        Self {
            url,
            signing_secrets: release.json("secrets.json")["integrations"].take(),
            requests,
        }
    }

    /// The next messages. They must come with the header and the signature of this integration.
    pub(super) async fn receive(&mut self, name: &str, count: usize) -> Vec<IntegrationMessage> {
        let secret = self.signing_secrets[name]["signing_secret"].as_str();
        let verifier = Verifier::new(secret.unwrap()).unwrap();
        let mut messages = Vec::new();
        while messages.len() < count {
            let request = timeout(TIMEOUT, self.requests.recv()).await;
            let (headers, body) = request.unwrap().unwrap();
            assert_eq!(headers["authorization"], AUTHORIZATION);
            messages.extend(verifier.messages(&headers, &body).unwrap());
        }
        messages
    }
}
