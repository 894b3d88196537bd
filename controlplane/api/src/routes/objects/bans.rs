//! `/v1/tenants/{tenant}/bans`

use tessera_api_types::{Ban, BanPut, ObjectInfo};
use tessera_domain::ban::NewBan;
use tessera_tenancy::{ObjectName, ObjectType, TenantObject};
use time::OffsetDateTime;
use utoipa_axum::router::OpenApiRouter;

use super::{ObjectResource, ShowContext, WriteContext, name_schema, object_operations};
use crate::error::ApiError;
use crate::input::list::unix_now;
use crate::routing::handler::routes;
use crate::routing::resource::Resource;

pub(crate) fn resource() -> Resource {
    let operations = OpenApiRouter::new()
        .routes(routes!(list_bans))
        .routes(routes!(get_ban, put_ban, delete_ban));
    Resource::new(operations).with_path_part("ban", name_schema())
}

object_operations! {
    Ban, BanPut, "bans", "bans",
    list_bans at "/v1/tenants/{tenant}/bans",
    get_ban, put_ban, delete_ban at "/v1/tenants/{tenant}/bans/{ban}", "ban"
}

impl ObjectResource for Ban {
    type Put = BanPut;
    const TYPE: ObjectType = ObjectType::Ban;
    const WORD: &'static str = "ban";

    fn object(
        put: Self::Put,
        name: ObjectName,
        at: &WriteContext<'_>,
    ) -> Result<TenantObject, ApiError> {
        let former = match at.former {
            Some(TenantObject::Ban(former)) => Some(former),
            _ => None,
        };
        let kept = former.map(|former| NewBan {
            client_ids: former.client_ids.clone(),
            usernames: former.usernames.clone(),
            addresses: former.addresses.iter().cloned().map(String::from).collect(),
            ..NewBan::default()
        });
        let kept = kept.unwrap_or_default();
        let new = NewBan {
            client_ids: put.client_ids.unwrap_or(kept.client_ids),
            usernames: put.usernames.unwrap_or(kept.usernames),
            addresses: put.addresses.unwrap_or(kept.addresses),
            reason: put.reason,
            expires_at: put.expires_at,
        };
        let ban = new.check(name, former, unix_now())?;
        Ok(TenantObject::Ban(ban))
    }

    fn shown(info: ObjectInfo, object: TenantObject, _: &ShowContext<'_>) -> Option<Self> {
        let TenantObject::Ban(ban) = object else {
            return None;
        };
        let time =
            |seconds: u64| OffsetDateTime::from_unix_timestamp(seconds.try_into().ok()?).ok();
        let mut put = BanPut::default();
        put.reason = ban.reason;
        put.expires_at = ban.expires_at_seconds.and_then(time);
        let mut shown = Self::new(info, put);
        shown.client_ids = ban.client_ids;
        shown.usernames = ban.usernames;
        shown.addresses = ban.addresses.into_iter().map(String::from).collect();
        Some(shown)
    }
}
