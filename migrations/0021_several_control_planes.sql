-- What several control planes need to work as one: requests to nodes and their responses pass from one to another, each
-- learns at once what a node has told another, and a job runs in only one of them.

-- Unlogged, because a row lives for seconds and may hold a tenant's data: it reaches neither the write-ahead log nor a standby.
create unlogged table node_requests (
    node_id text not null,
    request_id bytea not null check (octet_length(request_id) = 16),
    -- JSON. It may have the character 0, which jsonb refuses.
    body bytea not null,
    expires_at timestamptz not null,
    primary key (node_id, request_id)
);

create unlogged table node_responses (
    request_id bytea not null check (octet_length(request_id) = 16),
    node_id text not null,
    body bytea not null,
    expires_at timestamptz not null,
    primary key (request_id, node_id)
);

-- Compressing a body would take longer than it is kept.
alter table node_requests alter column body set storage external;
alter table node_responses alter column body set storage external;

-- A control plane locks a job's row for as long as one step takes.
create table jobs (
    name text primary key,
    due_at timestamptz not null,
    -- When due_at was set. If that lies in the future, the clock was set back, and the job is due.
    scheduled_at timestamptz not null default now()
);

alter table node_requests enable row level security;
alter table node_responses enable row level security;
alter table jobs enable row level security;
create policy platform_only on node_requests using ((select tessera_is_platform()));
create policy platform_only on node_responses using ((select tessera_is_platform()));
create policy platform_only on jobs using ((select tessera_is_platform()));

grant select, insert, delete on node_requests, node_responses to tessera_app;
grant select, insert, update on jobs to tessera_app;

-- Notifies the channel that the trigger names.
create function tessera_notify() returns trigger
    language plpgsql as $$
begin
    perform pg_notify(tg_argv[0], '');
    return null;
end
$$;

create trigger announce after insert on node_requests
    for each statement execute function tessera_notify('tessera_forwarded');
create trigger announce after insert on node_responses
    for each statement execute function tessera_notify('tessera_forwarded');
create trigger announce_new after insert on nodes
    for each row execute function tessera_notify('tessera_nodes');
-- A mere sign of life is not announced, unless it ends a silence.
create trigger announce_changed after update on nodes
    for each row
    when ((old.incarnation, old.applied_revision, old.report -> 'change')
            is distinct from (new.incarnation, new.applied_revision, new.report -> 'change')
        or new.last_seen_at > old.last_seen_at + interval '5 seconds')
    execute function tessera_notify('tessera_nodes');
