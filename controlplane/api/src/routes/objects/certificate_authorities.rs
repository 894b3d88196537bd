//! `/v1/tenants/{tenant}/certificate-authorities`

use axum::response::Response;
use tessera_api_types::{
    CertificateAuthority, CertificateAuthorityPut, ObjectInfo, VerificationCode,
};
use tessera_domain::possession::{accepted_codes, verification_code};
use tessera_domain::{Scope, Violation, policy};
use tessera_login_methods::certificate::{Authority, NoPossession};
use tessera_pem::Validity;
use tessera_tenancy::object::CertificateField;
use tessera_tenancy::{ObjectName, ObjectType, TenantObject, object as stored};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use super::{ObjectResource, ShowContext, WriteContext, name_schema, object_operations};
use crate::error::ApiError;
use crate::input::extract::{At, NoBody};
use crate::input::list::unix_now;
use crate::request::outcome::Outcome;
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::tenants::logins::unnamed_policy;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_certificate_authorities))
        .routes(routes!(
            get_certificate_authority,
            put_certificate_authority,
            delete_certificate_authority
        ))
        .routes(routes!(create_verification_code));
    Resource::new(operations).with_path_part("certificate_authority", name_schema())
}

object_operations! {
    CertificateAuthority, CertificateAuthorityPut, "certificate authorities", "certificate authorities",
    list_certificate_authorities at "/v1/tenants/{tenant}/certificate-authorities",
    get_certificate_authority, put_certificate_authority, delete_certificate_authority
        at "/v1/tenants/{tenant}/certificate-authorities/{certificate_authority}", "certificate_authority"
}

impl ObjectResource for CertificateAuthority {
    type Put = CertificateAuthorityPut;
    const TYPE: ObjectType = ObjectType::CertificateAuthority;
    const WORD: &'static str = "certificate authority";
    const IS_LOGIN: bool = true;

    fn object(
        put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        let offered = Authority::read_all(&put.certificate).map_err(invalid_authority)?;
        let former = match at.former {
            Some(TenantObject::CertificateAuthority(former)) => Some(former),
            _ => None,
        };
        let kept_field = former.map_or(CertificateField::CommonName, |former| former.username_from);
        let former = former.and_then(|former| Authority::read(&former.certificate).ok());
        let known = offered.iter().find(|one| {
            former
                .as_ref()
                .is_some_and(|former| former.der() == one.der())
        });
        let authority = match (proved(&offered, put.verification.as_deref(), at), known) {
            (Ok(proved), None) => unexpired(proved)?,
            (Ok(proved), Some(known)) if proved.der() != known.der() => unexpired(proved)?,
            (Ok(_) | Err(_), Some(known)) => known,
            (Err(violation), None) => return Err(violation.into()),
        };
        let policy = match at.named_or_kept_policy(put.policy, put.policy_name, put.everything)? {
            Some(policy) => policy,
            // No shared policy was forgotten. Its devices have the rights of their credentials, and other names have none.
            None if at.has_policy && at.policies.is_empty() => {
                policy::check("/policy", Vec::new())?
            }
            None => unnamed_policy(at.has_policy)?,
        };
        Ok(TenantObject::CertificateAuthority(
            stored::CertificateAuthority {
                name,
                subject: authority.subject(),
                certificate: authority.text_to_store(put.certificate),
                username_from: put.username_from.unwrap_or(kept_field),
                precedence: None,
                key_id: None,
                policy,
            },
        ))
    }

    fn shown(info: ObjectInfo, object: TenantObject, how: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::CertificateAuthority(object) = object else {
            return None;
        };
        let mut put = CertificateAuthorityPut::default();
        put.certificate = object.certificate;
        put.username_from = Some(object.username_from);
        (put.policy, put.policy_name) = how.policy(&object.policy);
        Some(Self::new(info, put))
    }
}

/// The authority whose key has signed a certificate for a code of this tenant.
fn proved<'a>(
    offered: &'a [Authority],
    verification: Option<&str>,
    at: &WriteContext<'_>,
) -> Result<&'a Authority, Violation> {
    let refused = |detail: String| Violation::new("/verification", "possession_not_proven", detail);
    let Some(verification) = verification else {
        let detail = "is required: a certificate that the authority issued, whose common name is a verification code";
        return Err(refused(detail.to_owned()));
    };
    let codes = accepted_codes(&at.app.server_key, at.tenant, unix_now());
    let mut fault = NoPossession::Issuer;
    for authority in offered {
        match codes
            .each_ref()
            .map(|code| authority.proves_possession(code, verification))
        {
            [Ok(()), _] | [_, Ok(())] => return Ok(authority),
            [Err(NoPossession::Issuer), _] => {}
            [Err(error), _] => fault = error,
        }
    }
    Err(refused(fault.to_string()))
}

/// No device could ever log in with an authority that has expired.
fn unexpired(authority: &Authority) -> Result<&Authority, Violation> {
    let now = unix_now();
    let fault = Validity::of(authority.der()).and_then(|validity| validity.fault(now));
    match fault {
        Some(fault) if authority.not_after() < now => Err(invalid_authority(fault)),
        Some(_) | None => Ok(authority),
    }
}

fn invalid_authority(fault: impl std::fmt::Display) -> Violation {
    Violation::new("/certificate", "invalid_authority", fault.to_string())
}

/// Creates a code that shows whom a certificate authority belongs to.
///
/// Let the authority issue a certificate with this code as its common name, and register the authority with that
/// certificate.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/certificate-authorities/verification-code",
    tag = "certificate authorities",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams),
    responses((status = 200, body = VerificationCode, description = "The code")))]
async fn create_verification_code(
    write: Write,
    At(tenant): At<String>,
    body: NoBody,
) -> Result<Response, ApiError> {
    let key = write.app.server_key.clone();
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let (code, ends_at) = verification_code(&key, tenant.id, unix_now());
                    let ends_at = i64::try_from(ends_at).unwrap_or(i64::MAX);
                    let expires_at = OffsetDateTime::from_unix_timestamp(ends_at);
                    let code = VerificationCode {
                        code,
                        expires_at: expires_at.unwrap_or(OffsetDateTime::UNIX_EPOCH),
                    };
                    let config = tx.config_revision().await?;
                    Ok(Outcome::shown(&code, config).unaudited())
                })
            },
        )
        .await
}
