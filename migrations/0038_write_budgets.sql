-- How much each tenant, organization and user has lately made this database keep. Each row is a token bucket, and a missing
-- row is a full one.
create table write_budgets (
    owner_id bytea not null check (octet_length(owner_id) = 16),
    kind text collate "C" not null,
    bytes_per_day double precision not null check (bytes_per_day > 0),
    -- When all that was spent has come back.
    full_at timestamptz not null,
    primary key (owner_id, kind)
);

create index write_budgets_by_time on write_budgets (full_at);

alter table write_budgets enable row level security;
create policy by_owner on write_budgets
    using ((select tessera_is_platform()) or owner_id = (select tessera_tenant())
        or owner_id = any ((select tessera_organizations())::bytea[]));

grant select, insert, update, delete on write_budgets to tessera_app;
