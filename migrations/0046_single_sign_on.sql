-- Single sign-on: providers that organizations require, the claims of Entra and Google, and sign-ins through a browser.

alter table organizations
    add column requires_identity_provider boolean not null default false,
    add column single_sign_on_revision bigint not null default nextval('resource_revisions');

grant update (requires_identity_provider, single_sign_on_revision) on organizations to tessera_app;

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

alter table identity_providers
    add column hosted_domains text[] not null default '{}',
    add column trusts_email boolean not null default false;

alter table user_identities
    -- Entra's `tid` and `oid`. Unlike its `sub`, they are the same for every client.
    add column object_id text collate "C",
    -- If set, only the providers of this organization open the account with it.
    add column only_organization_id bytea;

create unique index user_identities_by_object on user_identities (issuer, object_id) where object_id is not null;
create index invitations_by_email on links (email, created_at) where purpose = 'invitation';

grant update on user_identities to tessera_app;

-- A program that waits for a user to approve its sign-in in a browser.
create table browser_sign_ins (
    user_code text collate "C" primary key,
    -- Of the secret that only the program has.
    digest bytea not null unique check (octet_length(digest) = 32),
    address text not null,
    user_agent text not null,
    -- Who has approved it, and in which session. If that session ends first, the program gets none.
    user_id bytea,
    user_session_id bytea,
    expires_at timestamptz not null,
    check ((user_id is null) = (user_session_id is null))
);

create index browser_sign_ins_by_expiry on browser_sign_ins (expires_at);

alter table browser_sign_ins enable row level security;
create policy platform_only on browser_sign_ins using ((select tessera_is_platform()));

grant select, insert, update, delete on browser_sign_ins to tessera_app;
