-- Second factors, who must have one, and links that change the address of a user.

-- Organizations read this of their members. They never see the factor itself.
alter table users add column has_second_factor boolean not null default false;

-- Until its user has `has_second_factor`, a row is a setup that waits for its first code.
create table second_factors (
    user_id bytea primary key references users on delete cascade,
    -- The key of TOTP, encrypted under the server key that has the fingerprint `sealed_under`.
    sealed_key bytea not null,
    sealed_under text collate "C" not null,
    -- Only the session that was shown the key can finish the setup.
    setup_session_id bytea not null,
    -- The time step of the last code that was accepted. Only later ones are accepted now.
    last_step bigint not null default 0,
    -- Of the recovery codes that were not used yet.
    recovery_digests bytea[] not null default '{}'
);

create index second_factors_by_server_key on second_factors (sealed_under);

create table second_factor_settings (
    only_row boolean primary key default true check (only_row),
    is_required_for_staff boolean not null default false,
    is_required_for_members boolean not null default false,
    revision bigint not null default nextval('resource_revisions')
);

insert into second_factor_settings default values;

alter table second_factors enable row level security;
alter table second_factor_settings enable row level security;
create policy platform_only on second_factors using ((select tessera_is_platform()));
create policy platform_only on second_factor_settings using ((select tessera_is_platform()));

grant select, insert, update, delete on second_factors to tessera_app;
grant select, update on second_factor_settings to tessera_app;

alter table organizations add column requires_second_factor boolean not null default false;
grant update (requires_second_factor) on organizations to tessera_app;

-- In a link that changes an address, `user_id` says whose, and `email` is the new one.
alter table links
    drop constraint links_purpose_check,
    add constraint links_purpose_check
        check (purpose in ('invitation', 'password_reset', 'sign_up', 'sign_in', 'email_change')),
    drop constraint links_user_check,
    add constraint links_user_check
        check ((purpose in ('password_reset', 'sign_in', 'email_change')) = (user_id is not null));

create index links_by_email on links (email);
