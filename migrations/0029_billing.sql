-- Prices, invoices and spend limits. Money is in millionths of the currency. A month is its first moment in UTC.
--
-- A payer is an organization, or a tenant that has none. The subject of a spend limit is an organization or a tenant.

-- Billing reads the time only here, so that all control planes and the trigger below agree on when a month ends.
create function tessera_billing_time() returns timestamptz
    language sql stable parallel safe
    return now();

-- It has no row until the first prices are set.
create table currency (
    only_row boolean primary key default true check (only_row),
    code text not null check (code ~ '^[A-Z]{3}$')
);

-- A row holds from its version on. So a version keeps the prices also if an older control plane adds it.
create table plan_prices (
    plan text collate "C" not null references plans (slug),
    version bigint not null,
    -- Null: no prices.
    prices jsonb,
    primary key (plan, version)
);

-- A stored column, because row security keeps queries from using an index on the expression.
alter table usage add column payer_id bytea
    generated always as (case when step = '1mo' then coalesce(organization_id, tenant_id) end) stored;
create index usage_by_payer on usage (start, payer_id, tenant_id) where step = '1mo';

-- A month that has ended, and how far its invoices are written.
create table invoice_runs (
    month timestamptz primary key,
    due_at timestamptz not null,
    finished_at timestamptz,
    -- Where the next step begins, and what that payer's earlier tenants add up to.
    next_payer_id bytea not null default '',
    next_tenant_id bytea not null default '',
    base_charges bigint not null default 0,
    usage_charges bigint not null default 0,
    waived bigint not null default 0
);

-- Invoices have no foreign keys: they outlive their tenants and organizations.
create table tenant_invoices (
    month timestamptz not null,
    payer_id bytea not null,
    tenant_id bytea not null,
    organization_id bytea,
    slug text collate "C" not null,
    plan text collate "C" not null,
    plan_version bigint not null,
    lines jsonb not null,
    base_charges bigint not null,
    usage_charges bigint not null,
    waived bigint not null,
    primary key (month, payer_id, tenant_id)
);

-- One for each payer and month. Exactly one of tenant_id and organization_id is set.
create table invoices (
    month timestamptz not null,
    payer_id bytea not null generated always as (coalesce(organization_id, tenant_id)) stored,
    tenant_id bytea,
    organization_id bytea,
    -- Null if the organization was deleted before.
    slug text collate "C",
    base_charges bigint not null,
    usage_charges bigint not null,
    waived bigint not null,
    primary key (month, payer_id)
);

create index invoices_by_payer on invoices (payer_id, month);

-- The limit of a tenant also names the tenant's organization.
create table spend_limits (
    subject_id bytea primary key generated always as (coalesce(tenant_id, organization_id)) stored,
    tenant_id bytea unique references tenants (tenant_id) on delete cascade,
    organization_id bytea references organizations (organization_id) on delete cascade,
    amount bigint not null check (amount >= 0),
    action text not null check (action in ('notify', 'stop')),
    revision bigint not null default nextval('resource_revisions'),
    -- What the last check has found in this month.
    month timestamptz not null,
    spent bigint not null default 0,
    notified_percent smallint not null default 0,
    is_stopping boolean not null default false
);

create index spend_limits_by_organization on spend_limits (organization_id);
create index spend_limits_by_month on spend_limits (month);

-- How spend limits cap invoices. A row holds from its month on, so an invoice that is written late finds the cap of its month.
create table spend_caps (
    subject_id bytea not null generated always as (coalesce(tenant_id, organization_id)) stored,
    payer_id bytea not null generated always as (coalesce(organization_id, tenant_id)) stored,
    tenant_id bytea,
    organization_id bytea,
    month timestamptz not null,
    -- The cap in that month, and in later ones. Null: no cap.
    first_cap bigint,
    later_cap bigint,
    primary key (subject_id, payer_id, month)
);

-- A cap ends with its limit, also if the limit is deleted with its subject. Otherwise one could use a tenant until its stop,
-- delete it, begin with a new one, and never pay.
create function tessera_end_spend_cap() returns trigger
    language plpgsql as $$
begin
    insert into spend_caps (tenant_id, organization_id, month)
    values (old.tenant_id, old.organization_id, date_trunc('month', tessera_billing_time(), 'UTC'))
    on conflict (subject_id, payer_id, month) do update set first_cap = null, later_cap = null;
    return null;
end
$$;

create trigger end_cap after delete on spend_limits for each row execute function tessera_end_spend_cap();

-- Two queues. Anybody appends, and only the job removes. A subject may stand in them several times, so appending never waits.
-- Limits that must be compared with the usage:
create table spend_checks (
    position bigint generated always as identity primary key,
    subject_id bytea not null,
    -- The check of a large organization takes several steps. It begins anew if its limit or the month has changed.
    limit_revision bigint,
    month timestamptz,
    next_tenant_id bytea not null default '',
    spent bigint not null default 0
);

-- Subjects whose tenants must be stopped or resumed:
create table pending_stops (
    position bigint generated always as identity primary key,
    subject_id bytea not null
);

create index spend_checks_by_subject on spend_checks (subject_id);
create index pending_stops_by_subject on pending_stops (subject_id);

-- `status` remains the operator's, so the end of a stop never ends a suspension.
alter table tenants
    add column stopped_by_own_limit boolean not null default false,
    add column stopped_by_organization boolean not null default false;
create index tenants_by_stop on tenants (organization_id, stopped_by_organization);

-- These two tell every view one fact from rows that it may not see.
create function tessera_is_stopping(subject bytea) returns boolean
    language sql stable security definer
    return exists (select from spend_limits where subject_id = subject and is_stopping);

create function tessera_last_invoiced_month() returns timestamptz
    language sql stable security definer
    return (select max(month) from invoice_runs where finished_at is not null);

do $$
declare
    secured text;
begin
    foreach secured in array array['tenant_invoices', 'invoices', 'spend_limits', 'spend_caps'] loop
        execute format('alter table %I enable row level security', secured);
        execute format('create policy by_owner on %I
            using ((select tessera_is_platform()) or tenant_id = (select tessera_tenant())
                or organization_id = any ((select tessera_organizations())::bytea[]))', secured);
    end loop;
    foreach secured in array array['currency', 'plan_prices', 'invoice_runs', 'spend_checks', 'pending_stops'] loop
        execute format('alter table %I enable row level security', secured);
        execute format('create policy platform_only on %I using ((select tessera_is_platform()))', secured);
    end loop;
    foreach secured in array array['currency', 'plan_prices'] loop
        execute format('create policy read_by_all on %I for select
            using ((select tessera_tenant()) is not null or cardinality((select tessera_organizations())) > 0)', secured);
    end loop;
end
$$;

create policy anybody_appends on spend_checks for insert with check (true);
create policy anybody_appends on pending_stops for insert with check (true);

-- The control plane can change neither an invoice nor the prices of a version.
grant select, insert on currency, plan_prices, tenant_invoices, invoices to tessera_app;
grant select, insert, update on invoice_runs, spend_caps to tessera_app;
grant select, insert, update, delete on spend_limits, spend_checks, pending_stops to tessera_app;
