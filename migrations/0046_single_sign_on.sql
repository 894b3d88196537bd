-- Organizations that require their identity provider, and what a session has proved.

alter table organizations add column requires_identity_provider boolean not null default false;

-- A membership that the organization's provider has given needs that provider, whatever the organization requires.
alter table members add column is_from_provider boolean not null default false;

-- Only members who have no other way to sign in are marked, so the upgrade locks nobody out.
update members m set is_from_provider = true
from users u
where u.user_id = m.user_id and u.password_hash is null and not u.is_email_verified
    and exists (select from user_identities i join identity_providers p using (issuer)
        where i.user_id = m.user_id and p.organization_id = m.organization_id);

-- The organizations at whose providers the user has signed in since the session began.
alter table user_sessions add column provider_organization_ids bytea[] not null default '{}';
