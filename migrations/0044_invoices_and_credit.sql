-- Numbers and parties of invoices, credits, and credit limits.

-- The part of `usage_charges` that no cap waives.
alter table invoice_runs add column charged_back bigint not null default 0;

-- Who issues the invoices. It has no row until the operator sets it.
create table seller (
    only_row boolean primary key default true check (only_row),
    party jsonb not null,
    revision bigint not null default nextval('resource_revisions')
);

alter table seller enable row level security;
create policy platform_only on seller using ((select tessera_is_platform()));
create policy read_by_all on seller for select
    using ((select tessera_tenant()) is not null or cardinality((select tessera_organizations())) > 0);
grant select, insert, update on seller to tessera_app;

alter table organizations add column tax_id text, add column customer_id text;
grant update (tax_id, customer_id) on organizations to tessera_app;

create function tessera_buyer(name text, address text, tax_id text, customer_id text) returns jsonb
    language sql stable parallel safe
    return jsonb_build_object('name', name, 'address', address, 'tax_id', tax_id, 'customer_id', customer_id);

-- Null: only its slug was kept.
alter table former_organizations add column buyer jsonb;

create or replace function tessera_keep_former_organization() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into former_organizations (organization_id, slug, buyer)
    values (old.organization_id, old.slug, tessera_buyer(old.name, old.billing_address, old.tax_id, old.customer_id))
    on conflict (organization_id) do update set slug = excluded.slug, buyer = excluded.buyer;
    return null;
end
$$;

-- Invoices that are closed already get no number and no parties. A number comes from no sequence, because a rollback would
-- leave a gap.
alter table invoices
    add column number bigint unique,
    add column closed_at timestamptz,
    add column seller jsonb,
    add column buyer jsonb,
    add column credit bigint not null default 0,
    add column credit_left bigint not null default 0;

-- The tenant's part of the credit that its organization's invoice has used.
alter table tenant_invoices add column organization_credit bigint not null default 0;

-- The mail of all invoices up to the highest number in this column is queued.
alter table invoice_runs add column mailed_number bigint not null default 0;

-- What is left of credits is their sum without `credit` of the closed invoices. They outlive their organization, as its last
-- invoice does.
create table credits (
    credit_id bigint generated always as identity primary key,
    organization_id bytea not null,
    amount bigint not null check (amount > 0),
    description text not null,
    -- The first month whose invoice can use it.
    month timestamptz not null default tessera_running_month(),
    created_at timestamptz not null default tessera_billing_time()
);

create index credits_by_organization on credits (organization_id, credit_id);

-- The operator's limit for an organization. It shares the queues of spend limits. It has a table of its own, because a control
-- plane of an older version would take a row of spend_limits for the customer's.
create table credit_limits (
    organization_id bytea primary key references organizations (organization_id) on delete cascade,
    amount bigint not null check (amount >= 0),
    revision bigint not null default nextval('resource_revisions'),
    -- What the last check has found in this month.
    month timestamptz not null,
    spent bigint not null default 0,
    notified_percent smallint not null default 0,
    is_stopping boolean not null default false
);

create index credit_limits_by_month on credit_limits (month);

alter table credits enable row level security;
alter table credit_limits enable row level security;
create policy by_owner on credits
    using ((select tessera_is_platform()) or organization_id = any ((select tessera_organizations())::bytea[]));
create policy by_owner on credit_limits
    using ((select tessera_is_platform()) or organization_id = any ((select tessera_organizations())::bytea[]));
grant select, insert, delete on credits to tessera_app;
grant select, insert, update, delete on credit_limits to tessera_app;

alter table spend_checks add column is_of_credit_limit boolean not null default false;

create function tessera_is_at_credit_limit(subject bytea) returns boolean
    language sql stable security definer
    return exists (select from credit_limits where organization_id = subject and is_stopping);

create or replace function tessera_is_stopping(subject bytea) returns boolean
    language sql stable security definer
    return exists (select from spend_limits where subject_id = subject and is_stopping) or tessera_is_suspended(subject)
        or tessera_is_at_credit_limit(subject);

-- Another plan changes the charges without any usage.
create function tessera_queue_credit_check() returns trigger
    language plpgsql security definer set search_path from current as $$
begin
    insert into spend_checks (subject_id, is_of_credit_limit)
    select organization_id, true from credit_limits where organization_id = new.organization_id;
    return null;
end
$$;

create trigger queue_credit_check after insert on plan_periods for each row execute function tessera_queue_credit_check();
