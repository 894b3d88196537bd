//! Warns of user names that already begin with their tenant, as they do in a list of what devices send.
//!
//! They are imported as they are: `acme.meter-1` is a valid name, and a device of another broker may have it.

use tessera_sdk::rest::Client;
use tessera_tenancy::TenantSlug;

use crate::output::note;

/// `tenant` is a slug or an id. For an id, it takes a client whose key may read the tenant.
pub(super) async fn warn<'a>(
    client: Option<&Client>,
    tenant: &str,
    usernames: impl Iterator<Item = &'a str>,
) {
    let mut with_dot = usernames.filter(|name| name.contains('.')).peekable();
    if with_dot.peek().is_none() {
        return;
    }
    let Some(slug) = slug_of(client, tenant).await else {
        return;
    };
    let prefix = format!("{slug}.");
    let mut doubled = with_dot.filter(|name| name.starts_with(&prefix));
    if let Some(first) = doubled.next() {
        note(&format!(
            "warning: usernames that begin with `{prefix}`: {}. The tenant is added to each name, so a device must connect as \
             {prefix}{first}. To connect as {first}, remove `{prefix}` from the names in the file",
            1 + doubled.count()
        ));
    }
}

async fn slug_of(client: Option<&Client>, tenant: &str) -> Option<TenantSlug> {
    if let Ok(slug) = tenant.parse() {
        return Some(slug);
    }
    Some(client?.api().get_tenant(tenant).await.ok()?.value.slug)
}
