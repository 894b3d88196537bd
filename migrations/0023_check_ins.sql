-- Which cluster serves the tenants of this database, and what each node says about itself.

-- One row. A control plane locks it before it accepts a cluster.
create table cluster_roster (
    only_row boolean primary key default true check (only_row),
    -- The accepted cluster with its present and former members; null until the first node has checked in.
    roster jsonb
);

alter table cluster_roster enable row level security;
create policy platform_only on cluster_roster using ((select tessera_is_platform()));

insert into cluster_roster default values;

create table node_check_ins (
    -- A number of 64 bits without a sign, in decimal.
    node_id text primary key,
    incarnation bigint not null,
    -- Its cluster, the fingerprints of its keys, and its problem.
    profile jsonb not null,
    checked_in_at timestamptz not null default now(),
    -- Since when it has checked in without a gap. All that time, a control plane and this database have worked.
    regular_since timestamptz not null default now()
);

alter table node_check_ins enable row level security;
create policy platform_only on node_check_ins using ((select tessera_is_platform()));

grant select, update on cluster_roster to tessera_app;
grant select, insert, update on node_check_ins to tessera_app;
