//! The rights of a device whose name an authority, an issuer or a login webhook has confirmed. The credential of that name decides,
//! and the login itself only about other names.

use std::sync::Arc;

use tessera_config::Config;
use tessera_tenancy::{
    CredentialId, CredentialRecord, DeviceUsername, ObjectId, Policy, PrincipalId, TenantId,
    TenantObject, VariableValues,
};

use crate::identity::{Identity, LoggedIn, Proof, TokenTerms};
use crate::refused::RefusedCause;

/// The credential that gives its policy and labels to the device with this name, if one does. An error: it keeps the device out.
pub(crate) fn deciding_credential(
    config: &Config,
    tenant: TenantId,
    login: &TenantObject,
    username: &DeviceUsername,
) -> Result<Option<(CredentialId, Arc<CredentialRecord>)>, RefusedCause> {
    let Some((id, record)) = config.credential(tenant, username) else {
        return Ok(None);
    };
    if !resolved(config, tenant, &record.policy).allows_connect() {
        return Err(RefusedCause::ConnectDenied);
    }
    // The device has none of them, or the credential itself would have let it in.
    if matches!(login, TenantObject::CertificateAuthority(_)) && !record.certificates.is_empty() {
        return Err(RefusedCause::OtherCertificate);
    }
    Ok(record.decides_for(login).then_some((id, record)))
}

/// The device with this name, which the object `login` has confirmed.
pub(crate) fn log_in(
    config: &Config,
    (tenant, login): (TenantId, ObjectId),
    username: DeviceUsername,
    token: Option<Box<TokenTerms>>,
) -> Result<LoggedIn, RefusedCause> {
    let objects = config.objects(tenant);
    let object = objects.get(login).ok_or(RefusedCause::UnknownUser)?;
    let credential = deciding_credential(config, tenant, object, &username)?;
    let identity = Identity {
        tenant,
        principal: principal_of(credential.as_ref().map(|(id, _)| *id), login, &username),
        username,
        proof: Proof::Object(login),
        is_integration: false,
        token,
    };
    let (policy, values) = match &credential {
        Some((_, record)) => (&record.policy, VariableValues::of_labels(&record.labels)),
        None => {
            let policy = object.policy_of_devices();
            (policy.ok_or(RefusedCause::UnknownUser)?, identity.claims())
        }
    };
    Ok(LoggedIn {
        policy: policy.resolved(|id| objects.policy(id)).bound(values),
        identity: Arc::new(identity),
    })
}

/// Stored messages and sessions are judged by their principal, so it is that of whatever gives the rights.
pub(crate) fn principal_of(
    credential: Option<CredentialId>,
    login: ObjectId,
    username: &DeviceUsername,
) -> PrincipalId {
    credential.map_or_else(|| PrincipalId::of_object(login, username), Into::into)
}

/// A policy with the statements of the shared one that it may name.
pub(crate) fn resolved(config: &Config, tenant: TenantId, policy: &Policy) -> Policy {
    policy.resolved(|id| config.objects(tenant).policy(id))
}
