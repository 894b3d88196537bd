-- People: users with their sessions and memberships, links that can be used once, and counts of attempts.

create table users (
    user_id bytea primary key check (octet_length(user_id) = 16),
    -- In lower case.
    email text collate "C" not null constraint users_email_key unique,
    -- Whether the user has shown that mail to this address reaches them.
    is_email_verified boolean not null default false,
    name text not null,
    -- Null if the user signs in through an identity provider only.
    password_hash text,
    platform_role text check (platform_role in ('platform-admin', 'platform-viewer')),
    is_blocked boolean not null default false,
    revision bigint not null default nextval('resource_revisions'),
    created_at timestamptz not null default now()
);

create table members (
    organization_id bytea not null references organizations on delete cascade,
    user_id bytea not null references users on delete cascade,
    role text not null check (role in ('viewer', 'developer', 'admin', 'owner')),
    revision bigint not null default nextval('resource_revisions'),
    created_at timestamptz not null default now(),
    primary key (organization_id, user_id)
);

create index members_by_user on members (user_id);

create table user_sessions (
    user_session_id bytea primary key check (octet_length(user_session_id) = 16),
    user_id bytea not null references users on delete cascade,
    key_id text collate "C" not null constraint user_sessions_key_id_key unique,
    digest bytea not null check (octet_length(digest) = 32),
    -- If set, the session reaches only this organization, because its identity provider has signed the user in.
    -- It has no foreign key: deleting an organization must not take a step for each session of its members.
    only_organization_id bytea,
    address text not null,
    user_agent text not null,
    created_at timestamptz not null default now(),
    last_used_at timestamptz not null default now(),
    -- Moves forward while the session is used.
    expires_at timestamptz not null
);

create index user_sessions_by_user on user_sessions (user_id);
create index user_sessions_by_expiry on user_sessions (expires_at);

create table links (
    link_id bytea primary key check (octet_length(link_id) = 16),
    key_id text collate "C" not null constraint links_key_id_key unique,
    digest bytea not null check (octet_length(digest) = 32),
    purpose text not null check (purpose in ('invitation', 'password_reset', 'sign_up')),
    email text collate "C" not null,
    -- A link that was mailed was shown to nobody else. So its use verifies the address.
    is_mailed boolean not null,
    -- Whose password it resets.
    user_id bytea references users on delete cascade,
    -- An invitation without an organization gives a role of the platform.
    organization_id bytea references organizations on delete cascade,
    role text,
    -- Of the organization that a sign-up creates.
    organization_name text,
    -- The user who made it for somebody else, and whether a role of the platform allowed that.
    created_by bytea references users on delete cascade,
    is_from_platform boolean not null default false,
    revision bigint not null default nextval('resource_revisions'),
    created_at timestamptz not null default now(),
    expires_at timestamptz not null,
    check ((purpose = 'invitation') = (role is not null)),
    check ((purpose = 'password_reset') = (user_id is not null)),
    check ((purpose = 'sign_up') = (organization_name is not null))
);

create index links_by_organization on links (organization_id, email);
create index links_by_user on links (user_id) where user_id is not null;
create index links_by_creator on links (created_by) where created_by is not null;
create index links_by_expiry on links (expires_at);

-- What may happen only so often, such as wrong passwords for one account. All control planes count here.
create table attempts (
    kind text collate "C" not null,
    subject bytea not null,
    -- For each attempt, when it ceases to count.
    expiries timestamptz[] not null,
    -- The last of these.
    expires_at timestamptz not null,
    primary key (kind, subject)
);

create index attempts_by_expiry on attempts (expires_at);

alter table users enable row level security;
alter table members enable row level security;
alter table user_sessions enable row level security;
alter table links enable row level security;
alter table attempts enable row level security;

create policy by_organization on members
    using ((select tessera_is_platform()) or organization_id = any ((select tessera_organizations())::bytea[]));
create policy by_organization on links
    using ((select tessera_is_platform()) or organization_id = any ((select tessera_organizations())::bytea[]));
create policy by_organization on attempts
    using ((select tessera_is_platform()) or subject = any ((select tessera_organizations())::bytea[]));
create policy platform_only on user_sessions using ((select tessera_is_platform()));
create policy platform_only on users using ((select tessera_is_platform()));
-- An organization reads its members, and changes none of their accounts.
create policy by_membership on users for select
    using (exists (select from members m
        where m.user_id = users.user_id and m.organization_id = any ((select tessera_organizations())::bytea[])));

grant select, insert, update, delete on users, members, user_sessions, attempts to tessera_app;
grant select, insert, delete on links to tessera_app;
