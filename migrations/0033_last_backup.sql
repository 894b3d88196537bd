-- The newest backup of all nodes, for the metric of its age.
create table last_backup (
    is_only_row boolean primary key default true check (is_only_row),
    -- The moment of its oldest data.
    data_at timestamptz not null
);

alter table last_backup enable row level security;
create policy platform_only on last_backup using ((select tessera_is_platform()));

grant select, insert, update on last_backup to tessera_app;
