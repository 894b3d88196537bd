//! `/v1/tenants/{tenant}/policies`

use std::sync::atomic::Ordering;

use axum::response::Response;
use tessera_api_types::{ErrorCode, ObjectInfo, PolicyPut, PolicyRename, SharedPolicy};
use tessera_domain::{Violation, policy};
use tessera_tenancy::{
    NameError, ObjectName, ObjectType, Statement, Statements, TenantObject, VariableSource, object,
};
use utoipa_axum::router::OpenApiRouter;

use super::{
    ObjectResource, ShowContext, WriteContext, found, name_schema, object_operations, store,
};
use crate::app::App;
use crate::error::ApiError;
use crate::input::extract::{At, Body};
use crate::request::write::{Write, WriteParams};
use crate::routing::handler::routes;
use crate::routing::resource::Resource;
use crate::shape;
use crate::templates::managed::refuse_copied_object;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_policies))
        .routes(routes!(get_policy, put_policy, delete_policy))
        .routes(routes!(rename_policy));
    Resource::new(operations).with_path_part("policy", name_schema())
}

object_operations! {
    SharedPolicy, PolicyPut, "shared policies", "policies",
    list_policies at "/v1/tenants/{tenant}/policies",
    get_policy, put_policy, delete_policy at "/v1/tenants/{tenant}/policies/{policy}", "policy"
}

impl ObjectResource for SharedPolicy {
    type Put = PolicyPut;
    const TYPE: ObjectType = ObjectType::Policy;
    const WORD: &'static str = "policy";

    fn object(
        put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        let statements = put.statements.into_iter().map(Statement::from);
        let statements = policy::check_statements("/statements", statements.collect())?;
        refuse_unpushed_labels(at.app, &statements)?;
        Ok(TenantObject::Policy(object::SharedPolicy {
            name,
            statements,
        }))
    }

    fn shown(info: ObjectInfo, object: TenantObject, _: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::Policy(object) = object else {
            return None;
        };
        let mut put = PolicyPut::default();
        put.statements = shape::statements_of(&object.statements);
        Some(Self::new(info, put))
    }
}

/// Gives a shared policy another name.
///
/// Credentials, token issuers, certificate authorities and login webhooks go on using it, and show the new name.
#[utoipa::path(post, path = "/v1/tenants/{tenant}/policies/{policy}/rename", tag = "policies",
    params(("tenant" = String, Path, description = "Its id or slug"),
        ("policy" = String, Path, description = "Its name"), WriteParams,
        ("If-Match" = Option<String>, Header, description = "The `ETag` that was read")),
    request_body = PolicyRename,
    responses((status = 200, body = SharedPolicy, description = "Renamed"),
    (status = 202, body = SharedPolicy, description = "Renamed; some node has not applied it yet")))]
async fn rename_policy(
    write: Write,
    At((tenant, name)): At<(String, String)>,
    body: Body<PolicyRename>,
) -> Result<Response, ApiError> {
    let precondition = write.precondition();
    let invalid = |error: NameError| Violation::new("/name", "invalid_name", error.to_string());
    let new_name: ObjectName = body.value.name.parse().map_err(invalid)?;
    write
        .in_tenant(
            &[SharedPolicy::WRITE],
            &tenant,
            &body.bytes,
            |tx, tenant| {
                Box::pin(async move {
                    let row = found::<SharedPolicy>(tx, tenant.id, &name).await?;
                    refuse_copied_object(&tenant, &row)?;
                    precondition.check(row.revision)?;
                    let holder = tx
                        .object(tenant.id, ObjectType::Policy, new_name.as_str())
                        .await?;
                    if holder.is_some_and(|holder| holder.id != row.id) {
                        return Err(ApiError::taken(
                            ErrorCode::SlugTaken,
                            "/name",
                            "another policy",
                        ));
                    }
                    let mut renamed = row.object.clone();
                    if let TenantObject::Policy(policy) = &mut renamed {
                        policy.name = new_name;
                    }
                    store::<SharedPolicy>(tx, &tenant, Some(row), renamed).await
                })
            },
        )
        .await
}

/// Refuses `{label.NAME}` until the labels of an older database are pushed. A node that lacked the labels of one of its
/// credentials would deny that device, and drop its stored messages.
fn refuse_unpushed_labels(app: &App, statements: &Statements) -> Result<(), ApiError> {
    let mut variables = statements.as_slice().iter().flat_map(Statement::variables);
    if variables.any(|one| one.source == VariableSource::Label)
        && app.is_pushing_labels.load(Ordering::Relaxed)
    {
        let detail = "`{label.NAME}` in a shared policy is not available until the upgrade has sent all existing labels \
            to the broker; try again in a minute";
        return Err(ApiError::new(ErrorCode::UpgradeNeeded, detail));
    }
    Ok(())
}
