-- PostgreSQL changes a published table only if it has a primary key, and from version 18 on only if no column of that key is
-- generated. Triggers now fill such columns, so a control plane of an older version goes on working. No table is rewritten.

alter table usage alter column payer_id drop expression;
alter table invoices alter column payer_id drop expression;
alter table spend_limits alter column subject_id drop expression;
alter table spend_caps alter column subject_id drop expression, alter column payer_id drop expression;

create function tessera_set_payer() returns trigger
    language plpgsql as $$
begin
    new.payer_id := coalesce(new.organization_id, new.tenant_id);
    return new;
end
$$;

create function tessera_set_subject() returns trigger
    language plpgsql as $$
begin
    new.subject_id := coalesce(new.tenant_id, new.organization_id);
    return new;
end
$$;

create trigger set_payer before insert or update of tenant_id, organization_id, payer_id on usage
    for each row when (new.step = '1mo') execute function tessera_set_payer();
create trigger set_payer before insert or update of tenant_id, organization_id, payer_id on invoices
    for each row execute function tessera_set_payer();
create trigger set_payer before insert or update of tenant_id, organization_id, payer_id on spend_caps
    for each row execute function tessera_set_payer();
create trigger set_subject before insert or update of tenant_id, organization_id, subject_id on spend_caps
    for each row execute function tessera_set_subject();
create trigger set_subject before insert or update of tenant_id, organization_id, subject_id on spend_limits
    for each row execute function tessera_set_subject();

-- A tenant has one row for each organization that it had within a step. organization_id may be null, so this column tells them
-- apart in the key. Of the present rows, only those few need a value of their own.
alter table usage add column discriminator uuid not null default '00000000-0000-0000-0000-000000000000';
alter table usage alter column discriminator set default gen_random_uuid();

-- The table may be published already.
alter table usage replica identity full;
update usage set discriminator = default
where (tenant_id, step, start) in (select tenant_id, step, start from usage group by 1, 2, 3 having count(*) > 1);
alter table usage add primary key (tenant_id, step, start, discriminator), replica identity default;
