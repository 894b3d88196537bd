-- An organization with 600 tenants that have usage in this month, and statistics that know many small periods.

set local session_replication_role = replica;
insert into organizations (organization_id, slug, name) values (decode(md5('corp'), 'hex'), 'corp', 'Corp');
insert into tenants (tenant_id, slug, organization_id, plan)
select decode(md5(n::text), 'hex'), 't' || n, organization_id, 'free' from organizations, generate_series(1, 600) n;
insert into usage (tenant_id, step, start, organization_id, payer_id, slug, plan, plan_version, revision)
select tenant_id, '1mo', tessera_running_month(), organization_id, organization_id, slug, plan, 1, 0 from tenants
union all select tenant_id, '1h', now() - n * interval '1 hour', organization_id, null, slug, plan, 1, 0
from tenants, generate_series(1, 1500) n where slug = 't1';
analyze tenants, usage;

set local role tessera_app;
select set_config('tessera.organizations', md5('corp'), true);
