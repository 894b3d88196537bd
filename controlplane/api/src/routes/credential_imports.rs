//! `/v1/tenants/{tenant}/credentials/import`

use std::collections::HashMap;

use axum::response::Response;
use serde_json::json;
use tessera_api_types::{CredentialImport, ImportResult, ImportedCredential, ImportedCredentials};
use tessera_domain::labels::violations_of_credential;
use tessera_domain::login::{IMPORT_MAX, check_import_count, check_password_hash};
use tessera_domain::text::check_username;
use tessera_domain::{Scope, Violation};
use tessera_store::{CredentialToImport, ImportRefusal};
use tessera_tenancy::{CredentialId, Policy};
use utoipa_axum::router::OpenApiRouter;

use crate::error::{ApiError, field_error};
use crate::input::extract::{At, Body};
use crate::random::random_bytes;
use crate::request::audit::Audit;
use crate::request::outcome::Outcome;
use crate::request::write::{Write, WriteParams};
use crate::routes::collect;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::tenants::logins::{
    PolicyChoice, SharedPolicies, certificates_of, has_policy, unnamed_policy,
};

/// Longest body, in bytes: the longest user name, hash, policy, labels and fingerprints for each credential.
const BODY_LEN_MAX: usize = IMPORT_MAX * 5_888;

pub(crate) fn resource() -> Resource {
    Resource::new(OpenApiRouter::new().routes(routes!(import_credentials)))
}

/// Creates up to 1,000 credentials with the hashes of their passwords, their certificates, or neither.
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
    let given = body
        .value
        .credentials
        .into_iter()
        .zip(id_starts(random_bytes()?));
    let read: Vec<_> = given.map(|(one, start)| read_one(one, start)).collect();
    write
        .in_tenant(
            &[Scope::CredentialsWrite],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let policies = SharedPolicies::read(tx, tenant.id).await?;
                    let unnamed = unnamed_policy(has_policy(tx, tenant.id).await?);
                    let imports = read.into_iter();
                    let imports = imports.map(|one| with_policy(one, &policies, &unnamed));
                    let imports: Vec<Import<CredentialToImport>> = imports.collect();
                    let new = imports.iter().filter_map(|one| one.as_ref().ok());
                    let new: Vec<&CredentialToImport> = new.collect();
                    let refused = tx.import_credentials(tenant.id, &new).await?;
                    let config = tx.config_revision().await?;
                    let audit = audit_of(&new, &refused);
                    Ok(Outcome::shown(&report(imports, &refused), config).audited(audit))
                })
            },
        )
        .await
}

/// One credential of the request, or why it is refused.
type Import<T> = Result<T, Vec<Violation>>;

/// The random parts of the ids of one import. They follow each other, so the credentials stand together in the indexes of the
/// database and on the disks of the nodes, and few pages are written.
fn id_starts(random: [u8; 8]) -> impl Iterator<Item = [u8; 6]> {
    let first = u64::from_be_bytes(random);
    (0..).map(move |index| {
        let [_, _, start @ ..] = first.wrapping_add(index).to_be_bytes();
        start
    })
}

fn read_one(
    given: ImportedCredential,
    id_start: [u8; 6],
) -> Import<(CredentialToImport, Option<PolicyChoice>)> {
    let mut violations = Vec::new();
    let username = check_username("/username", &given.username);
    let username = collect(&mut violations, username);
    let hash = given.password_hash.as_ref();
    let hash = hash.map(|hash| check_password_hash("/password_hash", hash.expose()));
    let hash = collect(&mut violations, hash.transpose());
    let certificates = collect(&mut violations, certificates_of(&given.certificates));
    let choice = PolicyChoice::read(given.policy, given.policy_name, given.everything);
    let choice = collect(&mut violations, choice);
    violations.extend(violations_of_credential(&given.labels).into_iter().next());
    let (Some(username), Some(password), Some(certificates), Some(choice), true) =
        (username, hash, certificates, choice, violations.is_empty())
    else {
        return Err(violations);
    };
    let new = CredentialToImport {
        id: CredentialId::new(id_start, &username),
        username,
        policy: Policy::AllowAll,
        password,
        certificates,
        labels: given.labels,
    };
    Ok((new, choice))
}

fn with_policy(
    import: Import<(CredentialToImport, Option<PolicyChoice>)>,
    policies: &SharedPolicies,
    unnamed: &Result<Policy, Violation>,
) -> Import<CredentialToImport> {
    let (new, choice) = import?;
    let policy = choice.map_or_else(|| unnamed.clone(), |choice| policies.find(choice));
    let policy = policy.map_err(|violation| vec![violation])?;
    Ok(CredentialToImport { policy, ..new })
}

/// One entry for the whole request, with the user names that it has created.
fn audit_of(new: &[&CredentialToImport], refused: &HashMap<CredentialId, ImportRefusal>) -> Audit {
    let new = new.iter().filter(|one| !refused.contains_key(&one.id));
    let usernames: Vec<&str> = new.map(|one| one.username.as_str()).collect();
    Audit::named("credentials").after(&json!({"created": usernames.len(), "usernames": usernames}))
}

fn report(
    imports: Vec<Import<CredentialToImport>>,
    refused: &HashMap<CredentialId, ImportRefusal>,
) -> ImportedCredentials {
    let result = |import: Import<CredentialToImport>| {
        let created = import.and_then(|new| {
            let (pointer, code) = match refused.get(&new.id) {
                None => return Ok(new.id),
                Some(ImportRefusal::UsernameTaken) => ("/username", "taken"),
                Some(ImportRefusal::CertificateTaken) => ("/certificates", "certificate_taken"),
            };
            let detail = "is taken by another credential of the tenant";
            Err(vec![Violation::new(pointer, code, detail)])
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
    let results: Vec<ImportResult> = imports.into_iter().map(result).collect();
    let created = results.iter().filter(|one| one.id.is_some()).count();
    ImportedCredentials {
        results,
        created: created.try_into().unwrap_or(u64::MAX),
        applied: None,
    }
}
