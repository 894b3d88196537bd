//! `/v1/tenants/{tenant}/domains`

use tessera_api_types::{CustomDomain, CustomDomainPut, Endpoint, ObjectInfo};
use tessera_domain::custom_domain::check_host_name;
use tessera_domain::{Scope, Violation};
use tessera_tenancy::{ObjectName, ObjectType, TenantObject, object};
use utoipa_axum::router::OpenApiRouter;

use super::{ObjectResource, ShowContext, WriteContext, name_schema, object_operations};
use crate::error::ApiError;
use crate::options::TENANT_IN_HOST;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_custom_domains))
        .routes(routes!(
            get_custom_domain,
            put_custom_domain,
            delete_custom_domain
        ));
    Resource::new(operations).with_path_part("domain", name_schema())
}

object_operations! {
    CustomDomain, CustomDomainPut, "custom domains", "tenants",
    list_custom_domains at "/v1/tenants/{tenant}/domains",
    get_custom_domain, put_custom_domain, delete_custom_domain at "/v1/tenants/{tenant}/domains/{domain}", "domain"
}

impl ObjectResource for CustomDomain {
    type Put = CustomDomainPut;
    const TYPE: ObjectType = ObjectType::CustomDomain;
    const WORD: &'static str = "custom domain";
    const READ: Scope = Scope::TenantsRead;
    // Nothing proves who owns a host name, so a customer could claim that of another.
    const WRITE: Scope = Scope::TenantsManage;

    fn object(
        put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        let host = check_host_name("/host", &put.host)?;
        if at.app.endpoints.iter().any(|own| covers(own, &put.host)) {
            let detail = "is a shared host name of this installation";
            return Err(Violation::new("/host", "invalid_domain", detail).into());
        }
        if let Some(TenantObject::CustomDomain(former)) = at.former
            && former.host != host
        {
            let detail = format!(
                "must stay {}, because devices may use it; add another custom domain",
                former.host
            );
            return Err(Violation::new("/host", "invalid_domain", detail).into());
        }
        Ok(TenantObject::CustomDomain(object::CustomDomain {
            name,
            host,
        }))
    }

    fn shown(info: ObjectInfo, object: TenantObject, _: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::CustomDomain(domain) = object else {
            return None;
        };
        let mut put = CustomDomainPut::default();
        put.host = domain.host.to_string();
        Some(Self::new(info, put))
    }
}

/// Whether a host is that of an endpoint, or is in the domain in which the endpoint gives each tenant a name.
fn covers(endpoint: &Endpoint, host: &str) -> bool {
    let own = endpoint.host.to_ascii_lowercase();
    match own.split_once(TENANT_IN_HOST) {
        Some((_, domain)) => format!(".{host}").ends_with(domain),
        None => host == own,
    }
}
