-- What version 0.3.0 has stored on 2100-04-11. March is not closed yet. `acme` has got another plan after its last usage, and `gone`
-- was deleted.

insert into plans (slug, limits) values ('free', '{}'), ('pro', '{}');
insert into currency (code) values ('EUR');
insert into plan_prices
select plan, 1, jsonb_build_object('base', base, 'messages', jsonb_build_object('included', 30, 'price', price, 'per', 1),
    'traffic_gib', free, 'connection_minutes', free, 'storage_gib_days', free)
from (values ('free', 300, 1), ('pro', 3000, 5)) plans (plan, base, price),
    jsonb_build_object('included', 0, 'price', 0, 'per', 1) free;

insert into organizations (organization_id, slug, name) values (decode(md5('corp'), 'hex'), 'corp', 'Corp');
insert into tenants (tenant_id, slug, plan, organization_id)
select decode(md5(tenant), 'hex'), tenant, 'pro', organization_id from organizations, unnest(array['acme', 'gone']) tenant;

select set_billing_time('2100-03-20Z');
insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision, messages_in)
select tenant_id, '1mo', now(), organization_id, slug, plan, 1, 1, 40 from tenants;

select set_billing_time('2100-04-11Z');
update tenants set plan = 'free';
insert into usage (tenant_id, step, start, organization_id, slug, plan, plan_version, revision, messages_in)
select tenant_id, '1mo', now(), organization_id, slug, plan, 1, 2, 100 from tenants;
update tenants set plan = 'pro' where slug = 'acme';
delete from tenants where slug = 'gone';
