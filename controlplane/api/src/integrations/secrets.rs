//! The secrets of an integration. They are stored sealed, and leave the control plane only towards workers.

use std::collections::BTreeMap;

use serde::{Deserialize, Serialize};
use tessera_api_types::{IntegrationTarget, Secret};
use tessera_domain::seal::Purpose;
use tessera_store::{IntegrationRow, SecretNew, SecretsAtRest};
use tessera_tenancy::object::WebhookSecret;
use tessera_tenancy::{GeneratedSecret, ObjectId, SecretKind, ServerKey, TenantId};

use crate::app::App;
use crate::error::ApiError;
use crate::random::random_secret;

/// Its JSON is what is sealed.
#[derive(Debug, Clone, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct Secrets {
    /// The password of the managed credential.
    pub(crate) login: Secret,
    pub(crate) signing: Option<WebhookSecret>,
    pub(crate) target: TargetSecrets,
}

/// The write-only members of a target.
#[derive(Debug, Clone, Default, PartialEq, Eq, Serialize, Deserialize)]
pub(crate) struct TargetSecrets {
    pub(crate) headers: Option<BTreeMap<String, Secret>>,
    pub(crate) password: Option<Secret>,
    pub(crate) client_key: Option<Secret>,
}

impl Secrets {
    /// A new login, and nothing else.
    pub(crate) fn generate() -> Result<Self, ApiError> {
        let login = random_secret(SecretKind::Device)?;
        Ok(Self {
            login: Secret::new(login.expose().to_owned()),
            signing: None,
            target: TargetSecrets::default(),
        })
    }

    /// `None` if they are another integration's, were altered, or need a server key that is gone.
    pub(crate) fn open(server: &ServerKey, row: &IntegrationRow) -> Option<Self> {
        let text = Purpose::IntegrationSecrets.open(server, &row.sealed_secrets)?;
        serde_json::from_slice(text.strip_prefix(owner(row.tenant, row.id).as_slice())?).ok()
    }

    /// What is stored of them. It opens for no other tenant or integration.
    pub(crate) fn at_rest(
        &self,
        app: &App,
        tenant: TenantId,
        id: ObjectId,
    ) -> Result<SecretsAtRest, ApiError> {
        let sealing = || {
            let text = [owner(tenant, id), serde_json::to_vec(self).ok()?].concat();
            let (server, password) = (&app.server_key, self.login.expose());
            let (fingerprints, chosen) = (
                server.short_fingerprints(),
                app.device_secret_key.position(),
            );
            Some(SecretsAtRest {
                sealed: Purpose::IntegrationSecrets.seal(server, &text)?,
                sealed_under: fingerprints.first()?.to_string(),
                login: SecretNew {
                    key_id: GeneratedSecret::parse_device(password).ok()?.key_id(),
                    digest: server.digests(password.as_bytes()).nth(chosen)?,
                    scram: None,
                },
                login_under: fingerprints.get(chosen)?.to_string(),
            })
        };
        sealing().ok_or_else(|| {
            tracing::error!(integration = %id, "the secrets of an integration cannot be encrypted");
            ApiError::internal()
        })
    }
}

fn owner(tenant: TenantId, id: ObjectId) -> Vec<u8> {
    [*tenant.as_bytes(), *id.as_bytes()].concat()
}

impl TargetSecrets {
    /// Leaves the target without secrets.
    pub(crate) fn take_from(target: &mut IntegrationTarget) -> Self {
        let mut taken = Self::default();
        taken.swap_with(target);
        taken
    }

    /// The target with these secrets.
    pub(crate) fn put_into(mut self, mut target: IntegrationTarget) -> IntegrationTarget {
        self.swap_with(&mut target);
        target
    }

    fn swap_with(&mut self, target: &mut IntegrationTarget) {
        if let Some(http) = &mut target.http {
            std::mem::swap(&mut self.headers, &mut http.headers);
        } else if let Some(postgresql) = &mut target.postgresql {
            std::mem::swap(&mut self.password, &mut postgresql.password);
        } else if let Some(kafka) = &mut target.kafka {
            std::mem::swap(&mut self.password, &mut kafka.password);
            std::mem::swap(&mut self.client_key, &mut kafka.client_key);
        } else if let Some(mqtt) = &mut target.mqtt {
            std::mem::swap(&mut self.password, &mut mqtt.password);
            std::mem::swap(&mut self.client_key, &mut mqtt.client_key);
        }
    }

    /// The stored ones in place of those that a request omits, and none in place of empty ones.
    pub(crate) fn or_stored(self, stored: Self) -> Self {
        let has_text = |secret: &Secret| !secret.expose().is_empty();
        Self {
            headers: self
                .headers
                .or(stored.headers)
                .filter(|headers| !headers.is_empty()),
            password: self.password.or(stored.password).filter(has_text),
            client_key: self.client_key.or(stored.client_key).filter(has_text),
        }
    }

    /// The names of the members that are present.
    pub(crate) fn names(&self) -> Vec<String> {
        let names = [
            self.headers.as_ref().map(|_| "headers"),
            self.password.as_ref().map(|_| "password"),
            self.client_key.as_ref().map(|_| "client_key"),
        ];
        names.into_iter().flatten().map(str::to_owned).collect()
    }

    /// The texts that a target gets, and so could repeat: also the token after `Bearer`.
    pub(crate) fn sent_texts(&self) -> impl Iterator<Item = &str> {
        let values = self
            .headers
            .iter()
            .flat_map(BTreeMap::values)
            .chain(&self.password);
        values
            .map(Secret::expose)
            .flat_map(|text| [text, text.rsplit(' ').next().unwrap_or(text)])
    }
}
