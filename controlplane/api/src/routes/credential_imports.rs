//! `/v1/tenants/{tenant}/credentials/import`

use std::collections::HashSet;
use std::sync::Arc;

use axum::response::Response;
use tessera_api_types::{CredentialImport, ImportResult, ImportedCredential, ImportedCredentials};
use tessera_domain::login::{IMPORT_MAX, check_import_count, check_password_hash};
use tessera_domain::text::check_username;
use tessera_domain::{Scope, Violation};
use tessera_store::{CredentialNew, CredentialRow};
use tessera_tenancy::{CredentialId, Policy};
use utoipa_axum::router::OpenApiRouter;
use utoipa_axum::routes;

use crate::error::{ApiError, field_error};
use crate::extract::{At, Body};
use crate::logins::{PolicyChoice, SharedPolicies};
use crate::outcome::Outcome;
use crate::random::random_bytes;
use crate::resource::Resource;
use crate::routes::collect;
use crate::routes::credentials::{check_nodes_read, check_nodes_verify};
use crate::write::{Write, WriteParams};

/// Longest body, in bytes: the longest user name, hash and policy for each credential.
const BODY_LEN_MAX: usize = IMPORT_MAX * 3_072;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(import_credentials)))
}

/// Creates up to 1,000 credentials with the hashes of their passwords.
///
/// One that is refused does not hinder the others: `results` says what became of each. So an import that was interrupted
/// may be started again: those that exist are refused with `taken`.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/credentials/import", tag = "credentials",
    params(("tenant" = String, Path, description = "Its id or slug"), WriteParams),
    request_body = CredentialImport,
    responses((status = 200, body = ImportedCredentials, description = "What became of each"),
    (status = 202, body = ImportedCredentials, description = "The same; some node has not applied it yet")))]
async fn import_credentials(
    write: Write,
    At(tenant): At<String>,
    body: Body<CredentialImport, BODY_LEN_MAX>,
) -> Result<Response, ApiError> {
    check_import_count("/credentials", body.value.credentials.len())?;
    let read = body.value.credentials.into_iter().map(read_one);
    let read: Vec<Import<(CredentialNew, PolicyChoice)>> = read.collect::<Result<_, _>>()?;
    let app = Arc::clone(&write.app);
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let policies = SharedPolicies::read(tx, tenant.id).await?;
                    let imports = read.into_iter().map(|one| with_policy(one, &policies));
                    let imports: Vec<Import<CredentialNew>> = imports.collect();
                    let new = imports.iter().filter_map(|one| one.as_ref().ok());
                    let new: Vec<CredentialNew> = new.cloned().collect();
                    for one in &new {
                        check_nodes_read(&app, &one.username)?;
                        check_nodes_verify(&app, one.password.as_ref())?;
                    }
                    let created = tx.create_credentials(tenant.id, &new).await?;
                    let config = match created.last() {
                        Some(newest) => newest.config_revision,
                        None => tx.config_revision().await?,
                    };
                    Ok(Outcome::shown(&report(imports, &created), config))
                })
            },
        )
        .await
}

/// One credential of the request, or why it is refused.
type Import<T> = Result<T, Vec<Violation>>;

fn read_one(given: ImportedCredential) -> Result<Import<(CredentialNew, PolicyChoice)>, ApiError> {
    let mut violations = Vec::new();
    let username = check_username("/username", &given.username);
    let username = collect(&mut violations, username);
    let hash = check_password_hash("/password_hash", given.password_hash.expose());
    let hash = collect(&mut violations, hash);
    let choice = PolicyChoice::read(given.policy, given.policy_name);
    let choice = collect(&mut violations, choice);
    let (Some(username), Some(hash), Some(choice)) = (username, hash, choice) else {
        return Ok(Err(violations));
    };
    let new = CredentialNew {
        id: CredentialId::new(random_bytes()?, &username),
        username,
        policy: Policy::AllowAll,
        secret: None,
        password: Some(hash),
        certificates: Vec::new(),
    };
    Ok(Ok((new, choice)))
}

fn with_policy(
    import: Import<(CredentialNew, PolicyChoice)>,
    policies: &SharedPolicies,
) -> Import<CredentialNew> {
    let (new, choice) = import?;
    let policy = policies.find(choice).map_err(|unknown| vec![unknown])?;
    Ok(CredentialNew { policy, ..new })
}

/// Those that are neither refused nor created have a user name that is taken.
fn report(imports: Vec<Import<CredentialNew>>, created: &[CredentialRow]) -> ImportedCredentials {
    let created: HashSet<CredentialId> = created.iter().map(|row| row.id).collect();
    let result = |import: Import<CredentialNew>| {
        let created = import.and_then(|new| {
            let detail = "is taken by another credential of the tenant";
            let taken = || vec![Violation::new("/username", "taken", detail)];
            created.get(&new.id).copied().ok_or_else(taken)
        });
        match created {
            Ok(id) => ImportResult {
                id: Some(id),
                errors: Vec::new(),
            },
            Err(violations) => ImportResult {
                id: None,
                errors: violations.into_iter().map(field_error).collect(),
            },
        }
    };
    ImportedCredentials {
        results: imports.into_iter().map(result).collect(),
        created: created.len().try_into().unwrap_or(u64::MAX),
        applied: None,
    }
}
