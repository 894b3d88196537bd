-- Mail that waits for the SMTP server, identity providers, and sign-up.

create table waiting_mail (
    mail_id bytea primary key default uuid_send(gen_random_uuid()),
    -- Address, subject and text, encrypted under the server key: the text may hold a link that signs in.
    sealed bytea not null,
    attempts integer not null default 0,
    -- The next attempt. A control plane claims a mail by moving this ahead.
    due_at timestamptz not null default now(),
    expires_at timestamptz not null
);

create index waiting_mail_by_due_time on waiting_mail (due_at);

alter table waiting_mail enable row level security;
create policy platform_only on waiting_mail using ((select tessera_is_platform()));
-- A mail is queued in the transaction of the change that it tells of, whatever that transaction may see.
create policy anybody_queues on waiting_mail for insert with check (true);

grant select, insert, update, delete on waiting_mail to tessera_app;

create table identity_providers (
    name text collate "C" primary key,
    display_name text not null,
    issuer text collate "C" not null,
    client_id text not null,
    -- Stored whole: it is sent to the provider with each sign-in.
    client_secret text not null,
    -- Without its organization, the provider must go too: it would reach all others then.
    organization_id bytea references organizations on delete cascade,
    revision bigint not null default nextval('resource_revisions'),
    created_at timestamptz not null default now()
);

create index identity_providers_by_organization on identity_providers (organization_id, name);
create index identity_providers_by_issuer on identity_providers (issuer);

-- Who a user is at an issuer. It outlives the provider's row, so that entering the provider again loses no user.
create table user_identities (
    issuer text collate "C" not null,
    subject text collate "C" not null,
    user_id bytea not null references users on delete cascade,
    created_at timestamptz not null default now(),
    primary key (issuer, subject),
    unique (user_id, issuer)
);

create table sign_up_settings (
    only_row boolean primary key default true check (only_row),
    is_enabled boolean not null default false,
    plan text not null default 'free',
    mail_domains text[] not null default '{}',
    sign_ups_per_day integer not null default 100,
    revision bigint not null default nextval('resource_revisions')
);

insert into sign_up_settings default values;

alter table identity_providers enable row level security;
alter table user_identities enable row level security;
alter table sign_up_settings enable row level security;
create policy platform_only on identity_providers using ((select tessera_is_platform()));
create policy platform_only on user_identities using ((select tessera_is_platform()));
create policy platform_only on sign_up_settings using ((select tessera_is_platform()));

grant select, insert, update, delete on identity_providers to tessera_app;
grant select, insert, delete on user_identities to tessera_app;
grant select, update on sign_up_settings to tessera_app;
