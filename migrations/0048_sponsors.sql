-- A link or a user session ends with its sponsor: the API key, or the user of the platform, on whose authority it exists.
alter table links
    add column sponsor_key_id bytea references api_keys (api_key_id) on delete cascade,
    add column sponsor_user_id bytea references users on delete cascade,
    add constraint links_sponsor_check check (num_nonnulls(sponsor_key_id, sponsor_user_id) <= 1);
alter table user_sessions
    add column sponsor_key_id bytea references api_keys (api_key_id) on delete cascade,
    add column sponsor_user_id bytea references users on delete cascade,
    add constraint user_sessions_sponsor_check check (num_nonnulls(sponsor_key_id, sponsor_user_id) <= 1);

create index links_by_sponsor_key on links (sponsor_key_id) where sponsor_key_id is not null;
create index links_by_sponsor_user on links (sponsor_user_id) where sponsor_user_id is not null;
create index user_sessions_by_sponsor_key on user_sessions (sponsor_key_id) where sponsor_key_id is not null;
create index user_sessions_by_sponsor_user on user_sessions (sponsor_user_id) where sponsor_user_id is not null;

update links set sponsor_user_id = created_by where is_from_platform;

-- Only the audit log knows which key has made an existing link. If that key is gone, the link expires now.
with platform_keys as materialized (
    -- The text of an id is its bits, after two zeros, in Crockford's Base32.
    select api_key_id, expires_at, 'key_' || (
        select string_agg(substr('0123456789abcdefghjkmnpqrstvwxyz',
            substring(b'00' || ('x' || encode(api_key_id, 'hex'))::bit(128) from place for 5)::integer + 1, 1), '' order by place)
        from generate_series(1, 126, 5) as place) as actor
    from api_keys where owner_id = ''
), makers as (
    select l.link_id, k.api_key_id, case when k.api_key_id is null then now() else k.expires_at end as ends_at
    from links l
    cross join lateral (
        select actor from audit_entries
        where resource = case l.purpose when 'invitation' then 'invitations/' else 'users/' end || l.email
            and operation in ('create_invitation', 'create_platform_invitation', 'create_password_reset_link', 'create_sign_in_link')
            and organization_id is not distinct from l.organization_id and starts_with(actor, 'key_') and at >= l.created_at
        order by at limit 1) entry
    left join platform_keys k on k.actor = entry.actor
    where l.is_from_platform and l.created_by is null
)
update links l set sponsor_key_id = m.api_key_id, expires_at = least(l.expires_at, m.ends_at)
from makers m where m.link_id = l.link_id;

-- For the stream of an organization's events.
create index tenants_with_event_log on tenants (organization_id) where settings ->> 'event_log' = 'on';
