//! Finds the credentials of a tenant that match a filter, with bounded work for each page.

use tessera_domain::labels::LabelFilter;
use tessera_tenancy::names::USERNAME_LEN_MAX;
use tessera_tenancy::{CredentialId, DeviceUsername, TenantId};

use crate::convert::id_bytes;
use crate::error::StoreError;
use crate::store::Tx;

/// Rows that one statement of a search examines. User names and prefixes are found by an index.
pub const EXAMINED_MAX: u32 = 5_000;

/// Which credentials are wanted. A credential must match every part.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct CredentialFilter {
    /// Its user name.
    pub username: Option<DeviceUsername>,
    /// What its user name begins with.
    pub prefix: String,
    /// A label that it has.
    pub label: Option<LabelFilter>,
}

/// The result of one search.
#[derive(Debug, Clone, Default, PartialEq, Eq)]
pub struct FoundCredentials {
    /// The ids and user names, by user name.
    pub found: Vec<(CredentialId, String)>,
    /// The user name after which the next search goes on. `None`: there are no more.
    pub end: Option<String>,
}

impl Tx {
    /// At most `limit` credentials that match, and whose user name comes after `after`.
    pub async fn find_credentials(
        &mut self,
        tenant: TenantId,
        filter: &CredentialFilter,
        after: &str,
        limit: u32,
    ) -> Result<FoundCredentials, StoreError> {
        self.prefer_index_scans().await?;
        let (first, last) = filter.usernames();
        let label = filter.label.as_ref();
        // The last row that may be examined comes in any case: it says where the search has stopped.
        let rows = sqlx::query!(
            r#"select credential_id as "credential_id!", username as "username!", matches as "matches!",
                place = $7 as "is_last!"
            from (select credential_id, username, row_number() over (order by username rows unbounded preceding) as place,
                    not integration and ($5::text is null
                        or coalesce(labels ->> $5::text = coalesce($6::text, labels ->> $5::text), false)) as matches
                from credentials where tenant_id = $1 and username > $2 and username between $3 and $4
                order by username limit $7) examined
            where matches or place = $7
            order by username limit $8"#,
            tenant.as_bytes(),
            after,
            first,
            last,
            label.map(|label| label.name.as_str()),
            label.and_then(|label| label.value.as_deref()),
            i64::from(EXAMINED_MAX),
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let is_full = rows.len() >= limit as usize;
        let end = rows.last().filter(|row| is_full || row.is_last);
        let end = end.map(|row| row.username.clone());
        let mut found = Vec::new();
        for row in rows.into_iter().filter(|row| row.matches) {
            let id = CredentialId::from_bytes(id_bytes(&row.credential_id)?);
            found.push((id, row.username));
        }
        Ok(FoundCredentials { found, end })
    }
}

impl CredentialFilter {
    /// The first and the last user name that can match. If none can, the first one is the larger.
    fn usernames(&self) -> (String, String) {
        let first = self.prefix.clone();
        let last = first.clone() + &char::MAX.to_string().repeat(USERNAME_LEN_MAX);
        match &self.username {
            Some(name) => (first.max(name.to_string()), last.min(name.to_string())),
            None => (first, last),
        }
    }
}
