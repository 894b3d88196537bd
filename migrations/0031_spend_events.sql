-- Events of spend limits that nodes have not taken yet. Each tenant of the subject gets one, in the order of their ids.
create table spend_events (
    position bigint generated always as identity primary key,
    subject_id bytea not null,
    is_of_organization boolean not null,
    month text not null,
    percent smallint not null,
    is_stopping boolean not null,
    -- The last tenant that has it.
    after_tenant_id bytea not null default '',
    due_at timestamptz not null default now(),
    expires_at timestamptz not null default now() + interval '1 day'
);

create index spend_events_by_subject on spend_events (subject_id, position);
create index spend_events_by_due_time on spend_events (due_at);

-- The same index as before, which now also finds an organization's next tenant.
drop index tenants_by_organization;
create index tenants_by_organization on tenants (organization_id, tenant_id);

alter table spend_events enable row level security;
create policy platform_only on spend_events using ((select tessera_is_platform()));
grant select, insert, update, delete on spend_events to tessera_app;
