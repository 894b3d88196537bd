-- `tenants.settings` has what was chosen, and nothing else. All other settings follow their one default.
--
-- So far, a value that held when nothing was stored was not stored, even if it was chosen. And a new tenant got `over_rate=wait`
-- and `integration_qos0=queue` stored without a choice. Such a value counts as chosen if the tenant's template has it, or if the
-- tenant is known to have had another one.

-- The `config_revision` of the last record for nodes that had this version's defaults. A job announces the tenants for which the
-- two differ. That includes those that a control plane of the release before announces during the upgrade.
alter table tenants add column defaults_revision bigint not null default 0;

with former (name, if_unset, if_new) as (values
    ('shared_subscription_strategy', 'round_robin', null), ('queue_overflow', 'drop_oldest', null),
    ('protocol_versions', 'all', null), ('maximum_qos', '2', null), ('retain_available', 'yes', null),
    ('wildcard_subscriptions_available', 'yes', null), ('shared_subscriptions_available', 'yes', null),
    ('subscription_ids_available', 'yes', null), ('session_handover', 'credentials_and_authorities', null),
    ('wide_subscriptions', 'refuse', null), ('event_log', 'off', null), ('max_inflight', 'auto', null),
    ('over_rate', 'refuse', 'wait'), ('integration_qos0', 'live', 'queue')
),
-- The settings of tenants as the audit log shows them. Only that part is read as JSON, because the rest may have a zero byte.
shown as materialized (
    select distinct tenant_id, before is null as is_creation,
        substring(state from '"settings":(\{(?:"\w+":"\w+",)*"\w+":"\w+"\})')::jsonb as settings
    from audit_entries, unnest(array[before, after]) as state
    where operation in ('create_tenant', 'ensure_tenant', 'patch_tenant') and state is not null
),
had (tenant_id, name, value) as (
    select tenant_id, key, value from shown, jsonb_each_text(settings)
    -- A creation shows what its request has made of the values of a new tenant. `max_inflight` is as old as the first of these.
    union select tenant_id, 'over_rate', 'wait' from shown where is_creation and settings ? 'max_inflight'
    union select tenant_id, 'integration_qos0', 'queue' from shown where is_creation and settings ? 'integration_qos0'
),
proven (tenant_id, name, value) as (
    select tenant_id, name, coalesce(t.settings -> name, to_jsonb(if_unset))
    from had join former using (name) join tenants t using (tenant_id)
    where had.value <> coalesce(t.settings ->> name, if_unset)
    union select tenant_id, name, coalesce(settings -> name, to_jsonb(if_unset))
    from tenants, unnest(template_settings) as managed (name) join former using (name)
),
chosen as (
    select tenant_id,
        (settings - array(select name from former where if_new = settings ->> name)) || coalesce(choices, '{}') as settings,
        -- Nodes have a record without one of these, which means another value to each version.
        not settings ?& array['over_rate', 'event_log', 'integration_qos0'] as is_stale,
        not (settings || coalesce(choices, '{}')) ?& array['over_rate', 'event_log', 'integration_qos0'] as has_other_value
    from tenants left join (select tenant_id, jsonb_object_agg(name, value) as choices from proven group by tenant_id) of_tenant
        using (tenant_id)
)
update tenants t set settings = chosen.settings,
    defaults_revision = case when is_stale then -1 else config_revision end,
    revision = case when has_other_value then nextval('resource_revisions') else revision end
from chosen where chosen.tenant_id = t.tenant_id;

create index tenants_with_unpushed_defaults on tenants (tenant_id) where defaults_revision <> config_revision;

drop index tenants_with_event_log;
create index tenants_with_event_log on tenants (organization_id)
    where organization_id is not null and settings ->> 'event_log' is distinct from 'off';
