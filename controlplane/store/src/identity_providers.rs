//! Identity providers, and who users are at their issuers.

use tessera_domain::seal::Purpose;
use tessera_domain::sealed_secrets::seal_text;
use tessera_tenancy::{ObjectName, OrganizationId, UserId};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::sealing::read_client_secret;
use crate::store::Tx;

/// What the operator says of an identity provider. Its `Debug` shows no secret.
#[derive(Clone)]
pub struct ProviderSettings {
    /// Its name in paths.
    pub name: ObjectName,
    /// Its name for people.
    pub display_name: String,
    /// The `iss` of its ID tokens.
    pub issuer: String,
    /// The client that the control plane is at the provider.
    pub client_id: String,
    /// The secret of that client.
    pub client_secret: String,
    /// The only organization that its sign-ins reach, if it is bound to one.
    pub organization: Option<OrganizationId>,
    /// If there are any, the claim `hd` must name one of them.
    pub hosted_domains: Vec<String>,
    /// Whether its addresses count as verified, whatever it says of them.
    pub trusts_email: bool,
}

/// An identity provider.
#[derive(Debug, Clone)]
pub struct ProviderRow {
    /// What the operator has said of it.
    pub settings: ProviderSettings,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When it was created.
    pub created_at: OffsetDateTime,
}

/// Who a user is at a provider.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct IdentityRow {
    /// The name of the provider.
    pub provider: String,
    /// The `sub` of the user's ID tokens.
    pub subject: String,
    /// When it was joined to the user.
    pub created_at: OffsetDateTime,
}

/// Whose account an identity opens.
#[derive(Debug, Clone, Copy, PartialEq, Eq)]
pub struct IdentityOwner {
    /// The user.
    pub user: UserId,
    /// If set, it does so only through the providers of this organization.
    pub only_organization: Option<OrganizationId>,
}

struct Row {
    name: String,
    display_name: String,
    issuer: String,
    client_id: String,
    client_secret: String,
    organization_id: Option<Vec<u8>>,
    hosted_domains: Vec<String>,
    trusts_email: bool,
    revision: i64,
    created_at: OffsetDateTime,
}

impl Tx {
    /// Creates or replaces a provider.
    pub async fn put_identity_provider(
        &mut self,
        new: &ProviderSettings,
    ) -> Result<ProviderRow, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"insert into identity_providers (name, display_name, issuer, client_id, client_secret, organization_id,
                hosted_domains, trusts_email)
            values ($1, $2, $3, $4, $5, $6, $7, $8)
            on conflict (name) do update set display_name = $2, issuer = $3, client_id = $4, client_secret = $5,
                organization_id = $6, hosted_domains = $7, trusts_email = $8, revision = excluded.revision
            returning name, display_name, issuer, client_id, client_secret, organization_id, revision, created_at,
                hosted_domains, trusts_email"#,
            new.name.as_str(),
            new.display_name,
            new.issuer,
            new.client_id,
            seal_text(Purpose::ClientSecret, &self.server_key, &new.client_secret)?,
            new.organization.as_ref().map(|id| id.as_bytes().as_slice()),
            &new.hosted_domains,
            new.trusts_email
        )
        .fetch_one(&mut *self.sql)
        .await?;
        self.provider_row(row)
    }

    /// The provider of this name.
    pub async fn identity_provider(
        &mut self,
        name: &ObjectName,
    ) -> Result<Option<ProviderRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select name, display_name, issuer, client_id, client_secret, organization_id, revision, created_at,
                hosted_domains, trusts_email
            from identity_providers where name = $1"#,
            name.as_str()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(|row| self.provider_row(row)).transpose()
    }

    /// Reads a provider, and holds it until the transaction ends.
    pub async fn lock_identity_provider(
        &mut self,
        name: &ObjectName,
    ) -> Result<Option<ProviderRow>, StoreError> {
        // A name that is free has no row to lock, and two requests must not both find it free.
        self.run(sqlx::query!(
            "select pg_advisory_xact_lock(hashtextextended('identity provider ' || $1, 0))",
            name.as_str()
        ))
        .await?;
        self.run(sqlx::query!(
            "select from identity_providers where name = $1 for update",
            name.as_str()
        ))
        .await?;
        self.identity_provider(name).await
    }

    /// At most `limit` providers whose name comes after `after`, by name.
    pub async fn identity_providers(
        &mut self,
        after: &str,
        limit: u32,
    ) -> Result<Vec<ProviderRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select name, display_name, issuer, client_id, client_secret, organization_id, revision, created_at,
                hosted_domains, trusts_email
            from identity_providers where name > $1 order by name limit $2"#,
            after,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(|row| self.provider_row(row)).collect()
    }

    /// The first `limit` providers that are bound to no organization, by name.
    pub async fn unbound_identity_providers(
        &mut self,
        limit: u32,
    ) -> Result<Vec<ProviderRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select name, display_name, issuer, client_id, client_secret, organization_id, revision, created_at,
                hosted_domains, trusts_email
            from identity_providers where organization_id is null order by name limit $1"#,
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(|row| self.provider_row(row)).collect()
    }

    /// Deletes a provider. The identities at its issuer stay.
    pub async fn delete_identity_provider(&mut self, name: &ObjectName) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from identity_providers where name = $1",
            name.as_str()
        );
        self.run(statement).await.map(drop)
    }

    /// The user whom this issuer knows by this subject or object id.
    pub async fn owner_of_identity(
        &mut self,
        issuer: &str,
        subject: &str,
        object_id: Option<&str>,
    ) -> Result<Option<IdentityOwner>, StoreError> {
        let row = sqlx::query!(
            r#"select user_id, only_organization_id from user_identities
            where issuer = $1 and (subject = $2 or object_id = $3) order by subject = $2 desc limit 1"#,
            issuer,
            subject,
            object_id
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        let Some(row) = row else {
            return Ok(None);
        };
        let only_organization = row
            .only_organization_id
            .as_deref()
            .map(id_bytes)
            .transpose()?;
        Ok(Some(IdentityOwner {
            user: UserId::from_bytes(id_bytes(&row.user_id)?),
            only_organization: only_organization.map(OrganizationId::from_bytes),
        }))
    }

    /// Stores what an issuer calls a user now, and how far that identity reaches. An object id stays with its first user.
    pub async fn update_identity(
        &mut self,
        owner: IdentityOwner,
        issuer: &str,
        subject: &str,
        object_id: Option<&str>,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            r#"update user_identities set subject = $3, only_organization_id = $5,
                object_id = coalesce(object_id,
                    (select $4::text where not exists (select from user_identities where issuer = $2 and object_id = $4)))
            where user_id = $1 and issuer = $2"#,
            owner.user.as_bytes(),
            issuer,
            subject,
            object_id,
            owner
                .only_organization
                .as_ref()
                .map(|id| id.as_bytes().as_slice())
        );
        self.run(statement).await.map(drop)
    }

    /// Joins an identity to a user, and returns the time. `None` if it has a user, or the user has one at this issuer.
    pub async fn add_identity(
        &mut self,
        user: UserId,
        issuer: &str,
        subject: &str,
    ) -> Result<Option<OffsetDateTime>, StoreError> {
        let statement = sqlx::query_scalar!(
            r#"insert into user_identities (user_id, issuer, subject) values ($1, $2, $3)
            on conflict do nothing returning created_at"#,
            user.as_bytes(),
            issuer,
            subject
        );
        Ok(statement.fetch_optional(&mut *self.sql).await?)
    }

    /// At most `limit` identities of a user at providers whose name comes after `after`, by that name.
    pub async fn identities(
        &mut self,
        user: UserId,
        after: &str,
        limit: u32,
    ) -> Result<Vec<IdentityRow>, StoreError> {
        let statement = sqlx::query_as!(
            IdentityRow,
            r#"select p.name as provider, i.subject, i.created_at
            from user_identities i join identity_providers p using (issuer)
            where i.user_id = $1 and p.name > $2 order by p.name limit $3"#,
            user.as_bytes(),
            after,
            i64::from(limit)
        );
        Ok(statement.fetch_all(&mut *self.sql).await?)
    }

    /// Deletes a user's identity at the issuer of a provider, and returns it.
    pub async fn delete_identity(
        &mut self,
        user: UserId,
        provider: &ObjectName,
    ) -> Result<Option<IdentityRow>, StoreError> {
        let statement = sqlx::query_as!(
            IdentityRow,
            r#"delete from user_identities i using identity_providers p
            where i.user_id = $1 and p.name = $2 and i.issuer = p.issuer
            returning p.name as provider, i.subject, i.created_at"#,
            user.as_bytes(),
            provider.as_str()
        );
        Ok(statement.fetch_optional(&mut *self.sql).await?)
    }

    /// Leaves a user only the identities at providers of the user's organizations, each for that organization alone.
    pub async fn confine_identities(&mut self, user: UserId) -> Result<(), StoreError> {
        self.run(sqlx::query!(
            r#"update user_identities i set only_organization_id = (
                select m.organization_id from members m join identity_providers p using (organization_id)
                where m.user_id = i.user_id and p.issuer = i.issuer order by m.created_at limit 1)
            where i.user_id = $1 and i.only_organization_id is null"#,
            user.as_bytes()
        ))
        .await?;
        let statement = sqlx::query!(
            "delete from user_identities where user_id = $1 and only_organization_id is null",
            user.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    fn provider_row(&self, row: Row) -> Result<ProviderRow, StoreError> {
        let organization = row.organization_id.as_deref().map(id_bytes).transpose()?;
        Ok(ProviderRow {
            settings: ProviderSettings {
                name: parsed(&row.name, "name of an identity provider")?,
                display_name: row.display_name,
                issuer: row.issuer,
                client_id: row.client_id,
                client_secret: read_client_secret(&self.server_key, &row.name, &row.client_secret),
                organization: organization.map(OrganizationId::from_bytes),
                hosted_domains: row.hosted_domains,
                trusts_email: row.trusts_email,
            },
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
        })
    }
}

impl std::fmt::Debug for ProviderSettings {
    fn fmt(&self, f: &mut std::fmt::Formatter<'_>) -> std::fmt::Result {
        f.debug_struct("ProviderSettings")
            .field("name", &self.name)
            .finish_non_exhaustive()
    }
}
