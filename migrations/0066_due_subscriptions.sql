-- Nodes subscribe an integration, so that its messages wait also while it has no worker.

-- When a node is next asked to store its filters. Null: nodes have them. Existing integrations may never have had a worker.
alter table integrations add column subscribe_at timestamptz default now();
create index integrations_by_subscribe_time on integrations (subscribe_at) where subscribe_at is not null;

-- It has the integrations of `template_revision`, and gets the policies and logins when nodes have subscribed those.
alter table tenants add column template_waits boolean not null default false;
