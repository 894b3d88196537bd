//! Whether a session may pass from one login to another (protocols/devices.md, Taking a session over).
//!
//! Both must have the same user name. The tenant gives out the names of credentials and certificates. Those of token
//! issuers and login webhooks may be chosen by their users, so they count only if the tenant says so.

use tessera_config::{Config, MessageWriter};
use tessera_tenancy::{CredentialId, ObjectType, PrincipalId, SessionHandover};

use crate::identity::{Identity, Proof};

/// Whether `device` may take over a session of `owner`, which is another principal.
pub(crate) fn is_allowed(config: &Config, device: &Identity, owner: PrincipalId) -> bool {
    let Some(tenant) = config.tenant(device.tenant) else {
        return false;
    };
    // A credential has begun to give the same login its rights.
    if matches!(device.proof, Proof::Object(login) if owner == PrincipalId::of_object(login, &device.username))
    {
        return true;
    }
    let are_trusted = match tenant.settings.effective().session_handover {
        SessionHandover::SameLogin => false,
        SessionHandover::AllLogins => true,
        SessionHandover::CredentialsAndAuthorities => {
            // The login of the owner is often deleted by now. Nothing says what it was, and it cannot come back.
            let objects = config.objects(device.tenant);
            objects.iter().all(|(id, object)| {
                let is_involved = owner.is_of_object(id) || device.proof == Proof::Object(id);
                !is_involved || object.object_type() == ObjectType::CertificateAuthority
            })
        }
    };
    are_trusted && has_same_name(config, device, owner)
}

fn has_same_name(config: &Config, device: &Identity, owner: PrincipalId) -> bool {
    let credential = CredentialId::from_bytes(*owner.as_bytes());
    match config.message_writer(device.tenant, credential) {
        Some(MessageWriter::Present(record) | MessageWriter::Deleted(Some(record))) => {
            record.username == device.username
        }
        Some(MessageWriter::Deleted(None)) => owner.has_username(&device.username),
        None => false,
    }
}
