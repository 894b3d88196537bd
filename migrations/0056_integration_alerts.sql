-- How customers hear that an integration is in trouble.

alter table integrations
    -- What its checks remember.
    add column health jsonb not null default '{}',
    add column checked_at timestamptz not null default now(),
    add column check_at timestamptz not null default now(),
    -- The fingerprint of the workers that were alive at its last check.
    add column checked_workers bigint not null default 0,
    -- Messages that were dropped since its last check.
    add column new_drops bigint not null default 0,
    -- What nodes had dropped when they were last asked. Null for an older integration, whose drops so far cause no alert.
    add column dropped_by_nodes bigint;
alter table integrations alter column dropped_by_nodes set default 0;

create index integrations_by_check_time on integrations (check_at);
create index integrations_by_checked_workers on integrations (checked_workers);

-- Tenants in which nodes have lately dropped messages. Only these are asked what their integrations have lost.
create table drop_counts (
    tenant_id bytea primary key,
    reported_at timestamptz not null default now(),
    due_at timestamptz not null default now()
);
create index drop_counts_by_due_time on drop_counts (due_at);
insert into drop_counts (tenant_id) select distinct tenant_id from integrations;

-- Alerts whose events no node has taken yet.
create table alert_events (
    position bigint generated always as identity primary key,
    integration_id bytea not null,
    alert jsonb not null,
    due_at timestamptz not null default now(),
    expires_at timestamptz not null default now() + interval '1 day'
);
create index alert_events_by_integration on alert_events (integration_id, position);
create index alert_events_by_due_time on alert_events (due_at);

-- The next mail to the owners of an organization. After a mail, the row stays without alerts until the next may be sent.
create table alert_mails (
    organization_id bytea primary key,
    alerts jsonb,
    due_at timestamptz not null
);
create index alert_mails_by_due_time on alert_mails (due_at);

alter table drop_counts enable row level security;
create policy platform_only on drop_counts using ((select tessera_is_platform()));
alter table alert_events enable row level security;
create policy platform_only on alert_events using ((select tessera_is_platform()));
alter table alert_mails enable row level security;
create policy platform_only on alert_mails using ((select tessera_is_platform()));
grant select, insert, update, delete on drop_counts, alert_events, alert_mails to tessera_app;
