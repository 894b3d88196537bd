//! The members of organizations. Whoever changes them has locked the organization, so that counts are exact.

use tessera_domain::{EmailAddress, MemberRole};
use tessera_tenancy::{OrganizationId, UserId};
use time::OffsetDateTime;

use crate::convert::{id_bytes, parsed, unsigned};
use crate::error::StoreError;
use crate::store::Tx;

/// Owners of one organization that get a mail about it.
const NOTIFIED_OWNERS_MAX: i64 = 100;

/// A member, as its organization sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MemberRow {
    /// The user.
    pub user: UserId,
    /// The user's address.
    pub email: EmailAddress,
    /// Whether that address is verified.
    pub is_email_verified: bool,
    /// Whether the user has a second factor.
    pub has_second_factor: bool,
    /// The user's name.
    pub name: String,
    /// The user's role in the organization.
    pub role: MemberRole,
    /// Its revision: the `ETag`.
    pub revision: u64,
    /// When the user joined.
    pub created_at: OffsetDateTime,
}

/// A membership, as its user sees it.
#[derive(Debug, Clone, PartialEq, Eq)]
pub struct MembershipRow {
    /// The organization.
    pub organization: OrganizationId,
    /// Its slug.
    pub slug: String,
    /// Its name.
    pub name: String,
    /// The user's role in it.
    pub role: MemberRole,
    /// If the role needs a sign-in at a provider of the organization, the name of one: best one that knows the user.
    pub required_provider: Option<String>,
    /// Whether the organization or the platform requires a second factor for the role.
    pub requires_second_factor: bool,
}

struct Row {
    user_id: Vec<u8>,
    email: String,
    is_email_verified: bool,
    has_second_factor: bool,
    name: String,
    role: String,
    revision: i64,
    created_at: OffsetDateTime,
}

impl Tx {
    /// Adds a member, or gives one another role.
    pub async fn put_member(
        &mut self,
        organization: OrganizationId,
        user: UserId,
        role: MemberRole,
    ) -> Result<MemberRow, StoreError> {
        self.run(sqlx::query!(
            r#"insert into members (organization_id, user_id, role) values ($1, $2, $3)
            on conflict (organization_id, user_id) do update set role = excluded.role, revision = excluded.revision"#,
            organization.as_bytes(),
            user.as_bytes(),
            role.as_str()
        ))
        .await?;
        let member = self.member(organization, user).await?;
        member.ok_or(StoreError::Corrupt("member without a user"))
    }

    /// The user as a member of the organization.
    pub async fn member(
        &mut self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<Option<MemberRow>, StoreError> {
        let row = sqlx::query_as!(
            Row,
            r#"select m.user_id, u.email, u.is_email_verified, u.has_second_factor, u.name, m.role, m.revision, m.created_at
            from members m join users u using (user_id) where m.organization_id = $1 and m.user_id = $2"#,
            organization.as_bytes(),
            user.as_bytes()
        )
        .fetch_optional(&mut *self.sql)
        .await?;
        row.map(MemberRow::try_from).transpose()
    }

    /// The member of the organization who has this address.
    pub async fn member_by_email(
        &mut self,
        organization: OrganizationId,
        email: &EmailAddress,
    ) -> Result<Option<MemberRow>, StoreError> {
        match self.user_by_email(email).await? {
            Some(user) => self.member(organization, user.id).await,
            None => Ok(None),
        }
    }

    /// At most `limit` members whose id comes after `after`, by id.
    pub async fn members(
        &mut self,
        organization: OrganizationId,
        after: Option<UserId>,
        limit: u32,
    ) -> Result<Vec<MemberRow>, StoreError> {
        let rows = sqlx::query_as!(
            Row,
            r#"select m.user_id, u.email, u.is_email_verified, u.has_second_factor, u.name, m.role, m.revision, m.created_at
            from members m join users u using (user_id) where m.organization_id = $1 and m.user_id > $2
            order by m.user_id limit $3"#,
            organization.as_bytes(),
            after.as_ref().map(|id| id.as_bytes().as_slice()).unwrap_or_default(),
            i64::from(limit)
        )
        .fetch_all(&mut *self.sql)
        .await?;
        rows.into_iter().map(MemberRow::try_from).collect()
    }

    /// Removes a member.
    pub async fn delete_member(
        &mut self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<(), StoreError> {
        let statement = sqlx::query!(
            "delete from members where organization_id = $1 and user_id = $2",
            organization.as_bytes(),
            user.as_bytes()
        );
        self.run(statement).await.map(drop)
    }

    /// Whether the organization has at least `count` members.
    pub async fn has_members(
        &mut self,
        organization: OrganizationId,
        count: u32,
    ) -> Result<bool, StoreError> {
        let found = sqlx::query_scalar!(
            r#"select count(*) as "count!" from (select from members where organization_id = $1 limit $2) counted"#,
            organization.as_bytes(),
            i64::from(count)
        )
        .fetch_one(&mut *self.sql)
        .await?;
        Ok(found >= i64::from(count))
    }

    /// Whether the organization has an owner besides this user.
    pub async fn has_other_owner(
        &mut self,
        organization: OrganizationId,
        user: UserId,
    ) -> Result<bool, StoreError> {
        let query = sqlx::query_scalar!(
            r#"select exists (select from members where organization_id = $1 and user_id <> $2 and role = 'owner')
                as "exists!""#,
            organization.as_bytes(),
            user.as_bytes()
        );
        Ok(query.fetch_one(&mut *self.sql).await?)
    }

    /// Where mail about an organization goes: the addresses of its owners who are not blocked.
    ///
    /// They need not be verified, or owners who came through a provider or a shown link would get none. So such mail must
    /// hold no secret.
    pub async fn owner_addresses(
        &mut self,
        organization: OrganizationId,
    ) -> Result<Vec<EmailAddress>, StoreError> {
        let addresses = sqlx::query_scalar!(
            r#"select u.email from members m join users u using (user_id)
            where m.organization_id = $1 and m.role = 'owner' and not u.is_blocked
            order by m.user_id limit $2"#,
            organization.as_bytes(),
            NOTIFIED_OWNERS_MAX
        )
        .fetch_all(&mut *self.sql)
        .await?;
        addresses
            .iter()
            .map(|email| parsed(email, "mail address"))
            .collect()
    }

    /// The memberships of a user, by slug. Their number is bounded when the user joins.
    pub async fn memberships(&mut self, user: UserId) -> Result<Vec<MembershipRow>, StoreError> {
        let rows = sqlx::query!(
            r#"select m.organization_id as "organization_id!", o.slug as "slug!", o.name as "name!", m.role as "role!",
                o.requires_second_factor or exists (select from second_factor_settings where is_required_for_members)
                    as "requires_second_factor!",
                (select p.name from identity_providers p
                    left join user_identities i on i.issuer = p.issuer and i.user_id = m.user_id
                    where p.organization_id = m.organization_id and (o.requires_identity_provider or m.is_from_provider)
                    order by i.user_id is null, p.name limit 1) as "required_provider?"
            from members m join organizations o using (organization_id) where m.user_id = $1 order by o.slug"#,
            user.as_bytes()
        )
        .fetch_all(&mut *self.sql)
        .await?;
        let memberships = rows.into_iter().map(|row| {
            Ok(MembershipRow {
                organization: OrganizationId::from_bytes(id_bytes(&row.organization_id)?),
                slug: row.slug,
                name: row.name,
                role: parsed(&row.role, "role")?,
                required_provider: row.required_provider,
                requires_second_factor: row.requires_second_factor,
            })
        });
        memberships.collect()
    }
}

impl TryFrom<Row> for MemberRow {
    type Error = StoreError;

    fn try_from(row: Row) -> Result<Self, StoreError> {
        Ok(Self {
            user: UserId::from_bytes(id_bytes(&row.user_id)?),
            email: parsed(&row.email, "mail address")?,
            is_email_verified: row.is_email_verified,
            has_second_factor: row.has_second_factor,
            name: row.name,
            role: parsed(&row.role, "role")?,
            revision: unsigned(row.revision)?,
            created_at: row.created_at,
        })
    }
}
