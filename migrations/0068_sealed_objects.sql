-- The secrets of token issuers, webhooks and identity providers are sealed with the server key. The database does not have that key,
-- so a job seals the existing ones.
--
-- `sealed_under` is the fingerprint of the key. Null: the row has no secret. Empty: it may have one that is not sealed yet.

alter table tenant_objects add column sealed_under text default '';
create index tenant_objects_by_key on tenant_objects (sealed_under) where sealed_under is not null;

-- A batch that has an object also ends with one. The default is for a former version that still runs.
alter table config_changes add column sealed_under text;
update config_changes set sealed_under = '' where body ->> 'kind' = 'object';
alter table config_changes alter column sealed_under set default '';
create index config_changes_by_key on config_changes (sealed_under) where sealed_under is not null;
grant update (body, earlier_bodies, sealed_under) on config_changes to tessera_app;

update templates set sealed_under = sealed_under || array[''];
