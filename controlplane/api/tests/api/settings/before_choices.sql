-- Tenants as 0.5.0 has stored them, with the parts of their audit log that show settings.
insert into plans (slug) values ('free');
insert into tenants (tenant_id, slug, plan, settings, template_settings)
select decode(md5(slug), 'hex'), slug, 'free', settings::jsonb, managed::text[] from (values
    ('old', '{}', '{}'),
    ('new', '{"over_rate": "wait", "integration_qos0": "queue"}', '{}'),
    ('sticky', '{"over_rate": "wait", "shared_subscription_strategy": "sticky"}', '{}'),
    ('patched', '{}', '{}'),
    ('adopting', '{"over_rate": "wait"}', '{}'),
    ('created', '{"over_rate": "wait"}', '{}'),
    ('managed', '{"integration_qos0": "queue"}', '{over_rate, maximum_qos}')
) as given (slug, settings, managed);

insert into audit_entries (tenant_id, actor, is_staff, operation, resource, before, after)
select decode(md5(slug), 'hex'), 'system', false, operation, 'tenants/' || slug, before, after from (values
    ('old', 'create_tenant', null, '{"labels":{"a":"\u0000 \"settings\":{"},"settings":{"over_rate":"refuse"}}'),
    ('old', 'ensure_tenant', '{"settings":{"integration_qos0":"live","max_inflight":"auto","over_rate":"refuse"}}',
        '{"settings":{"integration_qos0":"live","max_inflight":"auto","over_rate":"refuse"}}'),
    ('new', 'create_tenant', null, '{"settings":{"integration_qos0":"queue","max_inflight":"auto","over_rate":"wait"}}'),
    ('patched', 'patch_tenant', '{"settings":{"event_log":"on","over_rate":"wait"}}', '{"settings":{"event_log":"off","over_rate":"refuse"}}'),
    ('adopting', 'patch_tenant', '{"settings":{"over_rate":"refuse"}}', '{"settings":{"over_rate":"wait"}}'),
    ('created', 'ensure_tenant', null, '{"settings":{"integration_qos0":"live","max_inflight":"auto","over_rate":"wait"}}')
) as given (slug, operation, before, after);
