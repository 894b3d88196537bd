//! Which memberships need the identity provider of their organization, and which sessions came through it.

use tessera_tenancy::{OrganizationId, UserId, UserSessionId};

use crate::convert::unsigned;
use crate::error::StoreError;
use crate::store::Tx;

/// The most providers of one organization that are shown to it.
const PROVIDERS_SHOWN_MAX: i64 = 50;

/// How the members of an organization sign in.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct SingleSignOnRow {
    /// Whether all of them need one of its providers.
    pub is_required: bool,
    /// The name and the display name of each provider, by name.
    pub providers: Vec<(String, String)>,
    /// Its revision: the `ETag`.
    pub revision: u64,
}

impl Tx {
    /// How the members of an organization sign in. It needs the view of the platform.
    pub async fn single_sign_on(
        &mut self,
        organization: OrganizationId,
    ) -> Result<Option<SingleSignOnRow>, StoreError> {
        let found = sqlx::query!(
            "select requires_identity_provider, single_sign_on_revision from organizations where organization_id = $1",
            organization.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(found) = found else {
            return Ok(None);
        };
        let providers = sqlx::query!(
            "select name, display_name from identity_providers where organization_id = $1 order by name limit $2",
            organization.as_bytes(),
            PROVIDERS_SHOWN_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        Ok(Some(SingleSignOnRow {
            is_required: found.requires_identity_provider,
            providers: providers
                .into_iter()
                .map(|row| (row.name, row.display_name))
                .collect(),
            revision: unsigned(found.single_sign_on_revision)?,
        }))
    }

    /// Sets whether all members of a locked organization need one of its providers.
    pub async fn set_provider_required(
        &mut self,
        organization: OrganizationId,
        is_required: bool,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"update organizations set requires_identity_provider = $2, single_sign_on_revision = nextval('resource_revisions')
            where organization_id = $1 and requires_identity_provider <> $2"#,
            organization.as_bytes(),
            is_required
        );
        self.run(statement).await.map(drop)
    }

    /// Notes that the provider of an organization has given this membership, which therefore needs it.
    pub async fn mark_member_from_provider(
        &mut self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "update members set is_from_provider = true where organization_id = $1 and user_id = $2",
            organization.as_bytes(),
            user.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    /// Notes that the user of a session has signed in at the provider of an organization. Organizations that the user has
    /// left are dropped, so the list is as bounded as the memberships.
    pub async fn note_sign_in_at_provider(
        &mut self,
        session: UserSessionId,
        organization: OrganizationId,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"update user_sessions s set provider_organization_ids = array(
                select m.organization_id from members m
                where m.user_id = s.user_id and (m.organization_id = $2 or m.organization_id = any(s.provider_organization_ids)))
            where s.user_session_id = $1"#,
            session.as_bytes(),
            organization.as_bytes()
        );
        self.run(statement).await.map(drop)
    }
}
