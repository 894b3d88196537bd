-- Billing and lists read only the rows that they need, also in an organization with very many tenants.

-- With this condition, only a statement that names payers can use the index. PostgreSQL would otherwise search all of it for one
-- tenant, because it expects a month to have as few rows as any other period.
drop index usage_by_payer;
create index usage_by_payer on usage (start, payer_id, tenant_id) where step = '1mo' and payer_id is not null;

-- If most tenants have the same value in a column, all indexes of their organization look equally good, and the wrong one reads
-- every tenant. So these two functions ask for an order that only the right one has. With `=`, that order would be ignored.
create or replace function tessera_is_plan_offered(wanted text) returns boolean
    language sql stable set enable_sort = off set jit = off
    return tessera_is_platform()
        or exists (select from tenants where tenant_id = (select tessera_tenant()) and plan = wanted)
        or exists (select from organizations o where organization_id = any ((select tessera_organizations())::bytea[])
            and (wanted = any (plans) or wanted = (select plan from tenants t
                where t.organization_id = o.organization_id and plan >= wanted order by plan limit 1)));

-- Some tenants of a subject that do not agree with its limits or its suspension.
create function tessera_outdated_tenants(subject bytea, tenants_max bigint) returns setof bytea
    language plpgsql stable set enable_sort = off set jit = off as $$
declare
    wrong_stop constant boolean := not tessera_is_stopping(subject);
    wrong_suspension constant boolean := not tessera_is_suspended(subject);
begin
    return query select tenant_id from tenants where tenant_id = subject and stopped_by_own_limit = wrong_stop
    union all (select tenant_id from tenants
        where organization_id = subject and stopped_by_organization between wrong_stop and wrong_stop
        order by stopped_by_organization)
    union all (select tenant_id from tenants
        where organization_id = subject and stopped_by_suspension between wrong_suspension and wrong_suspension
        order by stopped_by_suspension)
    limit tenants_max;
end
$$;
