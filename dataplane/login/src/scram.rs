//! Logins by SCRAM-SHA-256 with a generated secret, which the device does not send.

use futures_util::FutureExt as _;
use tessera_config::Config;
use tessera_login_methods::scram::{
    ClientFirst, Exchange, ScramError, scram_salt, scram_salt_of_nobody,
};
use tessera_tenancy::{CredentialRecord, DeviceUsername, KeyId, SecretDigest, TenantId};

use crate::find_tenant::TenantFinder;
use crate::issued::TokenTenants;
use crate::provider::{Attempt, Shown};
use crate::refused::{Refused, RefusedCause};

/// A login that waits for the device's proof.
#[derive(Debug)]
pub struct ScramLogin {
    exchange: Exchange,
    /// `None`: there is no such device. The exchange goes on as for others.
    device: Option<(TenantId, DeviceUsername)>,
    named_tenant: TenantId,
    /// The client identifier in CONNECT.
    pub(crate) client_id: Box<[u8]>,
}

/// What a device has proved.
#[derive(Debug)]
pub(crate) struct ScramProved {
    pub(crate) tenant: TenantId,
    pub(crate) username: DeviceUsername,
    /// The secret that it knows.
    pub(crate) key_id: KeyId,
    /// The last message for the device.
    pub(crate) answer: String,
}

impl ScramLogin {
    /// The tenant that the device has named, without any proof. If there is no such tenant, this is a made-up one that is
    /// always the same for that name. So the node that continues the exchange does not tell whether a tenant exists.
    pub const fn named_tenant(&self) -> TenantId {
        self.named_tenant
    }

    /// Reads the first message. Returns the answer to it, which looks alike for devices that do not exist.
    pub(crate) fn begin(
        (config, tenant_finder): (&Config, &TenantFinder),
        key_of_nobody: &SecretDigest,
        attempt: &Attempt<'_>,
        message: &[u8],
        random: [u8; 18],
    ) -> Result<(String, Self), RefusedCause> {
        let first = ClientFirst::read(message)?;
        if attempt.username.is_some_and(|sent| sent != first.username) {
            return Err(RefusedCause::OtherUsername);
        }
        let attempt = Attempt {
            username: Some(&first.username),
            password: None,
            ..*attempt
        };
        // As beside a password, a certificate must not keep the device from its tenant. It names one if nothing else does.
        let find = |mut shown| {
            let finding = tenant_finder.find(&attempt, &mut shown, TokenTenants::Unknown, None);
            finding.now_or_never()?.ok()
        };
        let named = find(Shown::Password(&[])).or_else(|| find(Shown::Nothing));
        let key = key_of_nobody.as_bytes();
        let made_up = || {
            let slug = first.username.split('.').next().unwrap_or_default();
            // With another key than that of the salts, which devices see.
            TenantId::from_bytes(scram_salt_of_nobody(&key.map(|byte| !byte), slug))
        };
        let named_tenant = named.as_ref().map_or_else(made_up, |named| named.tenant);
        let found = named.and_then(|named| {
            let username: DeviceUsername = named.username.parse().ok()?;
            let (id, _) = config.credential(named.tenant, &username)?;
            Some((id, (named.tenant, username)))
        });
        let (salt, device) = match found {
            Some((id, device)) => (scram_salt(id), Some(device)),
            None => (scram_salt_of_nobody(key, &first.username), None),
        };
        let (answer, exchange) = first.answer(&salt, random);
        Ok((
            answer,
            Self {
                exchange,
                device,
                named_tenant,
                client_id: attempt.client_id.unwrap_or_default().into(),
            },
        ))
    }

    /// Checks the second message. Each secret is tried, so that it does not matter which one the device has.
    pub(crate) fn finish(&self, config: &Config, message: &[u8]) -> Result<ScramProved, Refused> {
        let tenant = config.tenant(self.named_tenant).map(|_| self.named_tenant);
        let refused = |cause| Refused { tenant, cause };
        let found = self.device.as_ref().and_then(|(tenant, username)| {
            let (_, record) = config.credential(*tenant, username)?;
            Some((*tenant, username, record))
        });
        let secrets = found
            .as_ref()
            .map_or(&[][..], |(_, _, record)| &record.secrets);
        let mut outcome = Err(ScramError::Proof);
        for at in 0..CredentialRecord::SECRETS_MAX {
            let secret = secrets.get(at);
            let keys = secret.and_then(|secret| secret.scram);
            let answer = self.exchange.finish(message, keys.as_slice());
            let answer = answer.map(|answer| (answer, secret.map(|secret| secret.key_id)));
            if outcome.is_err() {
                outcome = answer;
            }
        }
        match (outcome, found) {
            (Ok((answer, Some(key_id))), Some((tenant, username, _))) => Ok(ScramProved {
                tenant,
                username: username.clone(),
                key_id,
                answer,
            }),
            (Err(error), _) => Err(refused(error.into())),
            (Ok(_), _) => Err(refused(RefusedCause::UnknownUser)),
        }
    }
}
