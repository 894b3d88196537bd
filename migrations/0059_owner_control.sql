-- An organization suspends its own tenants, caps their limits, and sees which of them are in trouble.

alter table tenants
    add column suspended_by_owner boolean not null default false,
    -- Upper bounds by the name of a limit: the owner's for this tenant, and those of its template.
    add column caps jsonb not null default '{}',
    add column template_caps jsonb not null default '{}';

-- The owner's suspension stops a tenant as its own spend limit does, so control planes of an older version keep it too.
create or replace function tessera_is_stopping(subject bytea) returns boolean
    language sql stable security definer
    return exists (select from spend_limits where subject_id = subject and is_stopping) or tessera_is_suspended(subject)
        or tessera_is_at_credit_limit(subject) or exists (select from tenants where tenant_id = subject and suspended_by_owner);

-- Its state at its last check, as if its tenant were active: resuming a tenant orders no check.
alter table integrations add column checked_state text not null default 'starting';

create index quota_usage_drops on quota_usage (tenant_id, reported_at) where name like 'dropped:%';

-- When `exceeded` last grew. A trigger notes it, so that reports to control planes of an older version count too.
alter table quota_usage add column exceeded_at timestamptz;
create index quota_usage_exceeded on quota_usage (tenant_id, exceeded_at) where exceeded_at is not null;

create function tessera_note_exceeded() returns trigger language plpgsql as $$
begin
    new.exceeded_at := new.reported_at;
    return new;
end
$$;

create trigger note_first_exceeded before insert on quota_usage for each row
    when (new.exceeded > 0) execute function tessera_note_exceeded();
create trigger note_exceeded before update on quota_usage for each row
    when (new.exceeded > old.exceeded) execute function tessera_note_exceeded();

-- What is known of these tenants, of those that the caller sees. `workers` is the fingerprint of the workers that are alive, or
-- null if there are none. `is_served`: nodes report, and have their quorums.
-- `severity` is 2 if messages do not arrive, 1 if something needs attention, and otherwise 0.
-- `near_limits` also has the limits that were lately exceeded, each after `exceeded:`. In `drop_reasons`, those for which no
-- accepted message was lost against the tenant's will stand after `refused:`.
-- The view of an organization sees nothing inside its tenants, so this runs as the owner of the tables, and checks the view itself.
create function tessera_tenant_health(tenant_ids bytea[], workers bigint, is_served boolean, drop_seconds float8)
    returns table (
        found_id bytea, found_slug text, severity int, connections bigint, integration_states jsonb, near_limits text[],
        drop_reasons text[], is_dropping boolean, has_dead_letters boolean, is_behind boolean, rollout_error text
    )
    language plpgsql stable security definer set search_path from current
    set enable_seqscan = off set enable_bitmapscan = off set jit = off as $$
declare
    is_platform constant boolean := coalesce(current_setting('tessera.platform', true) = 'on', false);
    own_id constant bytea := tessera_tenant();
    visible_ids constant bytea[] := tessera_organizations();
    recent_at constant timestamptz := now() - make_interval(secs => drop_seconds);
    recent_ms constant numeric := extract(epoch from recent_at) * 1000;
    late_ms constant numeric := extract(epoch from now() - interval '1 min') * 1000;
begin
    return query select t.tenant_id, t.slug,
        case
            when t.status = 'suspended' or t.stopped_by_organization then 2
            when t.suspended_by_owner then 1
            when t.stopped_by_own_limit or not is_served or t.template_error is not null then 2
            when i.is_failing or i.is_dropping or drops.has_losses then 2
            when i.is_waiting or i.is_late or i.has_dead_letters or near.names is not null then 1
            when exceeded.names is not null or drops.reasons is not null then 1
            else 0
        end,
        coalesce((select usage from quota_usage where tenant_id = t.tenant_id and name = 'connections'), 0),
        coalesce(i.states, '[]'), coalesce(near.names || exceeded.names, '{}'), coalesce(drops.reasons, '{}'),
        coalesce(i.is_dropping, false), coalesce(i.has_dead_letters, false), coalesce(i.is_late, false), t.template_error
    -- The offset keeps the conditions of the view out of the search for the tenant.
    from unnest(tenant_ids) as asked (id), lateral (select * from tenants where tenant_id = asked.id offset 0) t,
        lateral (select jsonb_agg(state) as states, bool_or(state in ('failing', 'no_worker')) as is_failing,
                bool_or(state <> 'active') as is_waiting, bool_or(has_dropped) as is_dropping, bool_or(has_set_aside) as has_dead_letters,
                bool_or(state = 'active' and waiting_ms < late_ms) as is_late
            from (select health @> '{"episode": {"is_dropping": true}}' as has_dropped,
                (progress ->> 'last_dead_letter_ms')::numeric > recent_ms as has_set_aside,
                (progress ->> 'oldest_waiting_ms')::numeric as waiting_ms, case
                    when checked_state = 'paused' then 'paused'
                    when workers is null then 'no_worker'
                    -- A check that is overdue, or that other workers have passed, proves nothing.
                    when checked_state <> 'failing' and (checked_workers <> workers or check_at < now() - interval '15 s') then 'starting'
                    else checked_state
                end as state
                from integrations where tenant_id = t.tenant_id offset 0) each_one) i,
        lateral (select array_agg(name) as names from quota_usage where tenant_id = t.tenant_id and percent >= 80) near,
        lateral (select array_agg('exceeded:' || name) as names from quota_usage
            where tenant_id = t.tenant_id and exceeded_at > recent_at and name not like 'dropped:%') exceeded,
        lateral (select array_agg(case when is_refusal then 'refused:' || reason else reason end) as reasons,
                bool_or(not is_refusal) as has_losses
            from (select substr(name, length('dropped:') + 1) as reason,
                    name in ('dropped:refused', 'dropped:not_authorized') as is_refusal
                from quota_usage where tenant_id = t.tenant_id and name like 'dropped:%' and reported_at > recent_at
                    -- A client chooses when its messages and its session expire.
                    and name not in ('dropped:expired', 'dropped:session_ended')) each_reason) drops
    where is_platform or t.tenant_id = own_id or t.organization_id = any (visible_ids);
end
$$;
